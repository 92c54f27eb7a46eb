/* Terminates TLS on dedicated threads. After the handshake, when a client sends its first data,
 * the listener's server receives the plaintext end of a socket pair and the client's verified
 * identity. Data then passes in both directions through bounded buffers, so the server sees an
 * ordinary socket and its backpressure reaches the client. The server of a `direct` listener
 * instead receives the client's own socket after the handshake, with the TLS session as a filter.
 *
 *   tlsproxy_start   binds the listeners, reads the files and starts the threads
 *   tlsproxy_open    starts accepting on a listener that has `waits` set
 *   tlsproxy_stop    stops accepting; connections stay until their other end is closed
 *   tlsproxy_join    ends the threads, and closes the connections that they still have
 *   tlsproxy_free    joins if necessary; all filters must have been freed */
#ifndef TLSPROXY_TLSPROXY_H
#define TLSPROXY_TLSPROXY_H

#include "address/filter.h"
#include "address/sockets.h"
#include "base/bytes.h"
#include "base/err.h"
#include "base/metrics.h"

#include <stdbool.h>
#include <stdint.h>

struct tlsproxy;

enum tlsproxy_certificates { /* client certificates */
                             TLSPROXY_CERTIFICATES_NONE,
                             TLSPROXY_CERTIFICATES_OPTIONAL,
                             TLSPROXY_CERTIFICATES_REQUIRED,
};

/* An accepted client. */
struct tlsproxy_client {
    int fd;                 /* ownership passes to the callee */
    struct filter *filter;  /* likewise, and it owns the slices below; NULL unless `direct` */
    struct slice peer;      /* "127.0.0.1:5000" */
    struct slice principal; /* from its certificate; SLICE_NULL: none presented */
};

struct tlsproxy_listener {
    const char *host, *whom; /* whom: for messages, e.g. "Kafka clients" */
    char advertised[256];    /* the host that clients expect in the certificate; "": unknown */
    int port;                /* 0: any free port */
    bool waits;              /* accept only after tlsproxy_open */
    bool plain_too;          /* also accept plaintext clients */
    bool direct;             /* no socket pair: the server encrypts on its own thread */
    bool awaits_data;        /* with `direct`: the server gets no client that is still silent */
    enum sockets_use use;    /* whose descriptors its connections take */
    enum tlsproxy_certificates certificates;
    /* A client with a certificate must reconnect after this long, or when the certificate
     * expires. 0: only when it expires. */
    int64_t lifetime_ms;
    void (*enter)(void *arg, const struct tlsproxy_client *g); /* runs on a TLS thread */
    void *arg;
};

struct tlsproxy_config {
    /* Files (httpclient/keyfile.h), reloaded when they change. client_ca and client_crl may be
     * "". */
    const char *certificate, *key, *client_ca, *client_crl;
    const char *password_file;            /* for encrypted files; NULL or "": none */
    const char *rules;                    /* principal mapping: policy/access/mapping.h */
    const struct tlsproxy_listener *door; /* all borrowed during tlsproxy_start */
    size_t doors_n;
    uint32_t connections_max; /* for the listeners of each `use` together */
    unsigned cores;           /* 0: the processors available */
};

int tlsproxy_start(struct tlsproxy **out, const struct tlsproxy_config *config, struct err *err);
/* Loads the files as tlsproxy_start does, without listening. */
int tlsproxy_check(const struct tlsproxy_config *config, struct err *err);
int tlsproxy_port(const struct tlsproxy *f, size_t door);
void tlsproxy_open(struct tlsproxy *f, size_t door);
void tlsproxy_stop(struct tlsproxy *f);
void tlsproxy_join(struct tlsproxy *f);
void tlsproxy_free(struct tlsproxy *f); /* NULL is allowed */

/* Gets the earliest expiry of the server certificate and its intermediates, and when renewal is
 * due. */
void tlsproxy_certificate(const struct tlsproxy *f, int64_t *end_ms, int64_t *due_ms);
/* The same for the revocation lists; INT64_MAX if there are none. */
void tlsproxy_lists(const struct tlsproxy *f, int64_t *end_ms, int64_t *due_ms);
/* When the server certificate becomes valid. */
int64_t tlsproxy_begin_ms(const struct tlsproxy *f);
/* Gets the reason why the current files cannot be loaded. Returns false if they are in use. */
enum { TLSPROXY_PROBLEM_BYTES = 512 };
bool tlsproxy_problem(const struct tlsproxy *f, char out[TLSPROXY_PROBLEM_BYTES]);
/* Whether that reason is only that clients would reject the new certificate. */
bool tlsproxy_is_holding_back(const struct tlsproxy *f);
/* The SHA-256 fingerprint of the certificate that is presented now. */
enum { TLSPROXY_DIGEST_BYTES = 32 };
void tlsproxy_digest(const struct tlsproxy *f, uint8_t out[TLSPROXY_DIGEST_BYTES]);
void tlsproxy_metrics(const struct tlsproxy *f, struct metric_set *out);

#endif
