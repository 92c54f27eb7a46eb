/* TLS ends here, in threads of its own. Who comes to a door is shaken hands with; when it has said
 * its first word, the plain end of a socket pair goes to whoever serves that door, with what the
 * handshake has proven. From then on bytes are carried both ways between bounded buffers, so who
 * serves sees an ordinary socket, and its back-pressure reaches the client.
 *
 *   tlsproxy_start   binds the doors, reads the files, starts the threads
 *   tlsproxy_open    lets in those who came to a door that was to wait
 *   tlsproxy_stop    nobody new; who is there stays until its other end is closed
 *   tlsproxy_free    ends what is left */
#ifndef TLSPROXY_TLSPROXY_H
#define TLSPROXY_TLSPROXY_H

#include "base/bytes.h"
#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

struct tlsproxy;

enum tlsproxy_certificates { /* of those who come */
                             TLSPROXY_CERTIFICATES_NONE,
                             TLSPROXY_CERTIFICATES_OPTIONAL,
                             TLSPROXY_CERTIFICATES_REQUIRED,
};

/* Who has come in. */
struct tlsproxy_client {
    int fd;                 /* the callee's from now on */
    struct slice peer;      /* "127.0.0.1:5000" */
    struct slice principal; /* that its certificate stands for; SLICE_NULL: it showed none */
};

struct tlsproxy_listener {
    const char *host, *whom; /* whom: for messages, "Kafka clients" */
    int port;                /* 0: a free one */
    bool waits;              /* for tlsproxy_open */
    bool plain_too;          /* who does not begin with TLS is let in as it is */
    enum tlsproxy_certificates certificates;
    /* Who has shown a certificate is to come anew after so long, or when that ends; 0: only then.
     */
    int64_t lifetime_ms;
    void (*enter)(void *arg, const struct tlsproxy_client *g); /* on a thread of the front */
    void *arg;
};

struct tlsproxy_config {
    /* Files (httpclient/keyfile.h), read anew when they change; client_ca, client_crl "": none. */
    const char *certificate, *key, *client_ca, *client_crl;
    const char *password_file;            /* of those that are encrypted; NULL or "": none */
    const char *rules;                    /* of names: policy/mapping.h */
    const struct tlsproxy_listener *door; /* all borrowed during tlsproxy_start */
    size_t doors_n;
    uint32_t connections_max; /* of all doors */
};

int tlsproxy_start(struct tlsproxy **out, const struct tlsproxy_config *config, struct err *err);
int tlsproxy_port(const struct tlsproxy *f, size_t door);
void tlsproxy_open(struct tlsproxy *f, size_t door);
void tlsproxy_stop(struct tlsproxy *f);
void tlsproxy_free(struct tlsproxy *f); /* NULL is allowed */

/* When the certificate that is shown, or one between it and its authority, ends, and from when on
 * there should be a new one. */
void tlsproxy_certificate(const struct tlsproxy *f, int64_t *end_ms, int64_t *due_ms);
/* The same of the revocation lists; INT64_MAX: there are none. */
void tlsproxy_lists(const struct tlsproxy *f, int64_t *end_ms, int64_t *due_ms);
/* Why the files as they are now cannot be loaded. False: they are in use. */
enum { TLSPROXY_PROBLEM_BYTES = 512 };
bool tlsproxy_problem(const struct tlsproxy *f, char out[TLSPROXY_PROBLEM_BYTES]);
/* The SHA-256 fingerprint of the certificate that is presented now. */
enum { TLSPROXY_DIGEST_BYTES = 32 };
void tlsproxy_digest(const struct tlsproxy *f, uint8_t out[TLSPROXY_DIGEST_BYTES]);
void tlsproxy_metrics(const struct tlsproxy *f, struct bytes *out); /* Prometheus text */

#endif
