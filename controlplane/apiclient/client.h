/* A small blocking HTTP/1.1 client (docs/decisions/0008): one request per connection, to Writ's own
 * server, plain or over TLS, with time-outs. */
#ifndef APICLIENT_CLIENT_H
#define APICLIENT_CLIENT_H

#include "base/bytes.h"
#include "base/err.h"
#include "httpclient/stream.h"

enum { CLIENT_PINS_MAX = 100 }; /* the most nodes of a cluster */

enum client_release { CLIENT_RELEASE_UNKNOWN, CLIENT_RELEASE_SUPPORTED, CLIENT_RELEASE_TOO_OLD };

struct client_target {
    bool tls;       /* https:// */
    char host[256]; /* name or address */
    char port[6];
    /* For TLS. The name that certificates must be of, "": the host; files in PEM: authorities, ""
     * the system's; a certificate with its key to show, "" none. Each for all servers. */
    char name[256], authorities[1024], certificate[1024];
    char password_file[1024]; /* of the certificate's key; "": none */
    char node_chain[1024];    /* the local node's certificates, trusted for other nodes; or "" */
    struct stream_pin pin[CLIENT_PINS_MAX]; /* client_learn_pins */
    size_t pins_n;
    /* The server with the URL `socket_for` is reached through this Unix socket; "": none is. */
    char socket[1040], socket_for[400];
    char token[4096];  /* bearer token, "user:password", or "" */
    char others[1024]; /* further servers, with commas: tried when the first does not answer */
    char reason[401];  /* for the audit log, or "" */
    int64_t answer_timeout_ms; /* 0: 2 minutes, as an apply waits for leases */
    bool connected; /* the last client_call reached a server, so it may have taken effect */
    enum client_release release; /* of the node, as answer_check_release has found */
    bool *lacks_tls;             /* as in stream_to */
    uint64_t standby_version;    /* the last change that a standby should copy; 0: none */
    /* Asked while a call waits; true ends it with ERR_UNAVAILABLE. NULL: nobody can. */
    bool (*stopped)(void *arg);
    void *arg;
};

/* How a client that connects to every node finds them. The functions report failures in the
 * caller's way, and their results are passed on to the caller. */
struct client_cluster {
    struct client_target *target;
    const char *caller; /* names the client in the nodes' logs */
    /* The items of GET /v1/nodes as a JSON array, and the ID of the node that responded, or -1. */
    int (*list_nodes)(const void *arg, struct bytes *items, int32_t *own);
    int (*reject)(const char *why); /* the list cannot be used; returns nonzero */
    const void *arg;
};

/* Sets a function that is called five times a second while any call of this process waits for a
 * response, and once at the end. since_ms is monotonic. Call it before starting threads. */
void client_set_wait_hook(void (*hook)(int64_t since_ms, bool ended));

/* "https://host:port", "host:port", "host", "[::1]:port"; several of them, with commas. After an
 * https:// entry, those without a scheme use TLS too. Sets only where they are, and `name`. */
int client_target_parse(struct client_target *t, const char *server, struct err *err);
/* How many servers it names. */
size_t client_target_count(const struct client_target *t);
/* The first server becomes the last one; false: there is no other. */
bool client_target_next(struct client_target *t);

/* ERR_UNAVAILABLE: nobody there, or no answer in time; ERR_CORRUPT: not an answer of HTTP. body
 * NULL: none; otherwise JSON. *status and *answer are of a whole answer. The first server that says
 * that it lives is asked, and stands first in *t from then on. */
int client_call(struct client_target *t, const char *method, const char *path,
                const struct bytes *body, int *status, struct bytes *answer, struct err *err);

struct client_upgraded {
    struct stream *stream; /* NULL after an error */
    int32_t node;          /* the one that has responded; -1: the response does not say */
};

/* Asks the first server to go on with another protocol on the same connection (HTTP's Upgrade),
 * which is the caller's from then on. */
int client_upgrade(const struct client_target *t, const char *path, const char *protocol,
                   struct client_upgraded *out, struct err *err);

/* Reaches the first server through the admin socket in its data directory from now on. False: there
 * is none. */
bool client_target_use_socket(struct client_target *t, const char *directory);

/* Asks the local node, through its socket, which certificates the nodes present, and trusts exactly
 * those from now on, whoever issued them. The nodes report them over their authenticated peer
 * connections. False: there is no socket or no response, or the user has named the authorities. */
bool client_learn_pins(struct client_target *t);

/* What a status without a problem document suggests about a proxy in between; "" if nothing. */
const char *client_proxy_hint(int status);

/* What a node tells through the status socket in its data folder: one JSON object, then the end. */
int client_status(const char *folder, struct bytes *answer, struct err *err);

#endif
