/* One connection: TLS on the client's side, a plain socket pair on the other, and what either has
 * not taken yet. It belongs to one thread (struct carrier) at a time. Internal to the room. */
#ifndef TLSPROXY_CONNECTION_H
#define TLSPROXY_CONNECTION_H

#include "address/address.h"
#include "policy/mapping.h"
#include "tlsproxy/tlsproxy.h"

#include <openssl/ssl.h>

struct passage;

/* What a thread has for all of its connections, one after the other. */
struct scratch {
    int epoll_fd;
    uint64_t now_ms;
    struct slice input;      /* of the client, for TLS to take */
    uint8_t *cipher, *plain; /* what was read last */
    struct bytes sealed;     /* of TLS, for the client */
};

struct tlsproxy_stats {
    _Atomic uint64_t handshakes, failed, refused, in_bytes, out_bytes;
    _Atomic uint32_t open;
};

/* A door as its connections see it. */
struct door {
    struct tlsproxy_listener is; /* without its texts */
    const struct mapping *mapping;
    struct tlsproxy_stats *stats;
};

/* What epoll tells of. */
struct side {
    struct passage *passage; /* NULL: not one of a passage */
    int fd;                  /* -1: none */
    uint32_t armed;
};

struct backlog {
    uint8_t *p; /* owned */
    size_t at, n;
};

enum passage_state {
    PASSAGE_HANDSHAKE,
    PASSAGE_SILENT,  /* proven, and nothing said */
    PASSAGE_OPEN,    /* somebody serves it */
    PASSAGE_REFUSED, /* told why; what it still sends is thrown away */
};

struct passage {
    struct passage *next, *prev;
    struct scratch *scratch; /* of its thread */
    const struct door *door;
    enum passage_state state;
    struct side client, inner;
    SSL *ssl;                      /* owned */
    struct backlog in, out, early; /* early: came with the end of the handshake */
    uint32_t in_chunk, out_chunk;
    bool client_ended, inner_ended; /* no more comes from there */
    bool client_told, inner_told;   /* and it knows that no more comes from the other */
    bool deaf;                      /* nobody reads what the client says */
    bool dead;
    size_t shaken_bytes;
    uint64_t began_ms, deadline_ms; /* deadline_ms: 0: none */
    uint64_t until_ms;              /* then it is to come anew; 0: never */
    bool leaves;                    /* for that: nothing more is taken from the client */
    uint64_t edition;               /* of what its certificate has been judged by */
    char peer[ADDRESS_TEXT_BYTES];
    char principal[MAPPING_NAME_MAX + 1]; /* "": none */
    char why[256];                        /* of a failure */
};

struct passage *passage_new(SSL_CTX *ctx, BIO_METHOD *method, const struct door *door, int fd,
                            const struct address *from);
void passage_free(struct passage *s);
/* From now on it is of this thread. False: it has ended. */
bool passage_join(struct passage *s, struct scratch *scratch);
void passage_leave(struct passage *s);
/* False: it has ended, or could not go on (why). */
bool passage_ready(struct passage *s, const struct side *side, uint32_t events);
/* The client is to come anew: what it has said already is answered first. */
void passage_dismiss(struct passage *s);
/* The end of all: what was said to the client and has come this far is sent. */
void passage_finish(struct passage *s);
/* What TLS reads from and writes to: the scratch of the passage's thread. */
BIO_METHOD *passage_method(void);

#endif
