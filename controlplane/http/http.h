/* The HTTP server: HTTP/1.1 on a libuv loop, strict parser, absolute deadlines, bounded bodies. It
 * knows nothing of the resources: a request is handed to the handler, which answers once, at any
 * later time, from the loop's thread. */
#ifndef HTTP_HTTP_H
#define HTTP_HTTP_H

#include "base/err.h"
#include "base/http_message.h"

#include <uv.h>

enum { HTTP_PRINCIPAL_MAX = 512 }; /* bytes */

struct filter;
struct http_admission;
struct http_place;

/* What the servers of a group, each on its own thread, count against their limits together. */
struct http_totals {
    _Atomic unsigned connections;
    _Atomic size_t queued_bytes;
};

/* What http_limits.choose keeps with a connection. */
struct http_placement {
    unsigned stay;  /* for its own use; 0 at first, and after a move has failed */
    bool must_move; /* only the destination can serve the current request */
};

/* A connection on its way to a server, possibly from another one. */
struct http_client {
    int fd;
    unsigned tag;
    char peer[64];
    char principal[HTTP_PRINCIPAL_MAX + 1]; /* "": none */
    struct bytes input;                     /* read from the socket but not yet handled */
    struct filter *filter; /* owned; NULL: none. With one, the connection stays in its group. */
    struct bytes wire;     /* the filter's unsent output */
    struct http_totals *totals; /* of the group within which it moves, and still counts; or NULL */
    struct http_place *place;   /* owned; in that group's admission, or NULL */
    struct http_placement placement;
};
struct http_client *http_client_new(int fd, unsigned tag, struct slice peer,
                                    struct slice principal);
void http_client_free(struct http_client *client); /* closes the socket */
/* The same when no server can take it. If a request has been read, it first gets a 503 with this
 * problem, as far as the socket accepts that at once. */
void http_client_refuse(struct http_client *client, const char *code, const char *detail);

struct http_server;
struct http_stream_hooks;
typedef void (*http_handler)(void *arg, const struct http_request *req);

struct http_limits {
    size_t max_body_bytes;   /* of one request */
    size_t max_bodies_bytes; /* of all connections together */
    /* Asked with the head of a request whose body may exceed strange_body_bytes: is the sender
     * known? It calls either http_read_body or http_answer, now or later. Of a stranger no more
     * than strange_body_bytes are read, or strange_large_bytes while all bodies together take less
     * than a quarter of their limit. Beyond that, the request is handled without its body, and the
     * connection ends with the response. NULL: all are known. */
    http_handler identify;
    /* May rewrite the problem with which the server itself rejects a path or a body. May be NULL.
     */
    void (*shape_error)(struct slice target, struct http_response *r);
    size_t strange_body_bytes, strange_large_bytes;
    /* If set, this replaces the handler and all of the above (stream.h). */
    const struct http_stream_hooks *streams;
    size_t max_queued_bytes; /* of its unsent output: see http_server_is_congested */
    /* If is_foreign returns true for a request's head, the connection leaves this server with the
     * request unread, and `transfer` takes it. May be NULL. */
    bool (*is_foreign)(void *arg, const struct http_request *head);
    void (*transfer)(void *arg, struct http_client *client);
    /* For a server of a group; otherwise NULL. `choose` is asked once for each request. Unless it
     * returns NULL, `move` takes the connection to that destination with the request unread. */
    struct http_totals *totals;
    void *(*choose)(void *arg, const struct http_request *head, struct http_placement *placement);
    void (*move)(void *destination, struct http_client *client);
    /* Decides who gives way below max_connections (admission.h). NULL: whoever comes next. */
    struct http_admission *admission;
    bool is_proxied; /* the TLS proxy has two of the SOCKETS_ADMIN for each connection */
    unsigned max_connections;
    const char *max_connections_name; /* for the log; NULL: that of the admin listener */
    unsigned head_timeout_ms, body_min_bytes_per_s, idle_timeout_ms, write_timeout_ms;
};

/* address "127.0.0.1", or a name: at all its addresses; port 0 picks a free one (http_server_port
 * tells). ERR_UNAVAILABLE: it is in use or not there yet. NULL: it does not listen, and serves who
 * is handed to it. */
int http_server_start(struct http_server **out, uv_loop_t *loop, const char *address, int port,
                      const struct http_limits *limits, http_handler handler, void *arg,
                      struct err *err);
/* Serves a connected socket, the server's from now on; on the loop's thread. Who is at its other
 * end is known already. */
void http_server_take(struct http_server *s, int fd, struct slice peer, struct slice principal);
/* The same for a client, which is taken. */
void http_server_resume(struct http_server *s, struct http_client *client);
/* Adds a listener, whose requests carry the tag. *got receives its port. */
int http_server_listen(struct http_server *s, const char *address, int port, unsigned tag, int *got,
                       struct err *err);
/* Changes http_limits.max_bodies_bytes and max_queued_bytes. */
void http_server_set_memory(struct http_server *s, size_t bodies_bytes, size_t queued_bytes);
int http_server_port(const struct http_server *s);
void http_answer(struct http_server *s, uint64_t request_id, struct http_response *resp);
/* The result of http_limits.identify. */
void http_read_body(struct http_server *s, uint64_t request_id, bool known);
/* Instead of an answer: 101, and the connection goes on with another protocol elsewhere. Its
 * socket, the caller's from now on; -1: the client has gone, or has not waited, and the request is
 * to be answered. `fields` are further header lines, each with its CRLF. */
int http_take(struct http_server *s, uint64_t request_id, const char *protocol, const char *fields);
/* The connection of a request that has no response yet; NULL: it has gone. */
struct http_conn *http_server_conn(const struct http_server *s, uint64_t request_id);
unsigned http_server_connections(const struct http_server *s);
/* Stops accepting, lets running requests end within grace_ms, frees the server, then calls back. A
 * failed start frees by itself, in the next turn of the loop. */
void http_server_stop(struct http_server *s, unsigned grace_ms, void (*done)(void *arg), void *arg);

#endif
