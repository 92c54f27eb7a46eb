/* One proxied connection (a "passage"): TLS on the client's side, a plaintext socket pair on the
 * other, and the data that either side has not accepted yet. It belongs to one thread (struct
 * carrier) at a time. Internal to the module. */
#ifndef TLSPROXY_CONNECTION_H
#define TLSPROXY_CONNECTION_H

#include "address/address.h"
#include "policy/access/mapping.h"
#include "tlsproxy/tlsproxy.h"

#include <openssl/ssl.h>
#include <sys/queue.h>

struct passage;

/* Per-thread state and buffers, used by the thread's connections in turn. */
struct scratch {
    int epoll_fd;
    uint64_t now_ms;
    struct slice input;      /* client data for OpenSSL to read */
    uint8_t *cipher, *plain; /* the most recently read data */
    struct bytes sealed;     /* OpenSSL's output for the client */
};

struct tlsproxy_stats {
    _Atomic uint64_t handshakes, failed, refused, in_bytes, out_bytes;
    _Atomic uint32_t open, open_by_use[SOCKETS_ADMIN + 1];
    _Atomic uint32_t unserved; /* not passed to a server yet */
};

/* The listener state that its connections need. */
struct door {
    struct tlsproxy_listener is; /* `host` is cleared */
    const struct mapping *mapping;
    struct tlsproxy_stats *stats;
};

/* A descriptor registered with epoll. */
struct side {
    struct passage *passage; /* NULL: not part of a connection */
    int fd;                  /* -1: none */
    uint32_t armed;
};

struct backlog {
    uint8_t *p; /* owned */
    size_t at, n;
};

enum passage_state {
    PASSAGE_HANDSHAKE,
    PASSAGE_SILENT,  /* handshake done, no data yet */
    PASSAGE_HEARD,   /* of a direct listener: its first data is in `in` */
    PASSAGE_OPEN,    /* passed to the server */
    PASSAGE_REFUSED, /* alert sent; further input is discarded */
};

struct passage {
    TAILQ_ENTRY(passage) link;
    struct scratch *scratch; /* the owning thread's */
    const struct door *door;
    enum passage_state state;
    struct side client, inner;
    SSL *ssl;                      /* owned */
    struct backlog in, out, early; /* early: arrived with the end of the handshake */
    uint32_t in_chunk, out_chunk;
    bool client_ended, inner_ended; /* end of stream received from that side */
    bool client_told, inner_told;   /* end of stream forwarded to that side */
    bool deaf;                      /* the server no longer reads */
    bool dead;
    bool is_served;  /* it no longer counts in tlsproxy_stats.unserved */
    int descriptors; /* counted by sockets_count */
    size_t shaken_bytes;
    uint64_t began_ms, deadline_ms; /* deadline_ms: 0: none */
    uint64_t until_ms;              /* when the client must reconnect; 0: never */
    bool leaves;                    /* must reconnect: its input is no longer read */
    uint64_t dismissed_ms;          /* since when */
    uint64_t edition;               /* version of the trust store that verified it */
    char peer[ADDRESS_TEXT_BYTES];
    char principal[MAPPING_NAME_MAX + 1]; /* "": none */
    char why[256];                        /* reason for a failure */
};

/* All the descriptors that a client of this listener needs, including the server's. */
static inline unsigned door_descriptors(const struct door *door)
{
    return door->is.direct ? 1 : 3;
}

/* Whether the descriptors for clients of this listener are almost used up. */
static inline bool door_lacks_descriptors(const struct door *door)
{
    return sockets_spare(door->is.use) < 2 * (int64_t)door_descriptors(door);
}

struct passage *passage_new(SSL_CTX *ctx, BIO_METHOD *method, const struct door *door, int fd,
                            const struct address *from);
void passage_free(struct passage *s);
/* Gives the client's socket to the caller, who counts it from now on. */
int passage_take_socket(struct passage *s);
/* Attaches the connection to the calling thread. Returns false if it has ended. */
bool passage_join(struct passage *s, struct scratch *scratch);
void passage_leave(struct passage *s);
/* Handles epoll events. Returns false if the connection has ended or failed (see `why`). */
bool passage_ready(struct passage *s, const struct side *side, uint32_t events);
/* Makes the client reconnect. Requests that were already read receive their responses first. */
void passage_dismiss(struct passage *s);
/* Before closing, sends the client any server output that is already available. */
void passage_finish(struct passage *s);
/* Creates the BIO method through which OpenSSL uses the thread's scratch buffers. */
BIO_METHOD *passage_method(void);

#endif
