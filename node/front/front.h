/* TLS ends here, in threads of its own. Who comes to a door is shaken hands with; when it has said
 * its first word, the plain end of a socket pair goes to whoever serves that door, with what the
 * handshake has proven. From then on bytes are carried both ways between bounded buffers, so who
 * serves sees an ordinary socket, and its back-pressure reaches the client.
 *
 *   front_start   binds the doors, reads the files, starts the threads
 *   front_open    lets in those who came to a door that was to wait
 *   front_stop    nobody new; who is there stays until its other end is closed
 *   front_free    ends what is left */
#ifndef FRONT_FRONT_H
#define FRONT_FRONT_H

#include "base/bytes.h"
#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

struct front;

enum front_certificates { /* of those who come */
                          FRONT_CERTIFICATES_NONE,
                          FRONT_CERTIFICATES_OPTIONAL,
                          FRONT_CERTIFICATES_REQUIRED,
};

/* Who has come in. */
struct front_guest {
    int fd;                 /* the callee's from now on */
    struct slice peer;      /* "127.0.0.1:5000" */
    struct slice principal; /* that its certificate stands for; SLICE_NULL: it showed none */
};

struct front_door {
    const char *host, *whom; /* whom: for messages, "Kafka clients" */
    int port;                /* 0: a free one */
    bool waits;              /* for front_open */
    bool plain_too;          /* who does not begin with TLS is let in as it is */
    enum front_certificates certificates;
    /* Who has shown a certificate is to come anew after so long, or when that ends; 0: only then.
     */
    int64_t lifetime_ms;
    void (*enter)(void *arg, const struct front_guest *g); /* on a thread of the front */
    void *arg;
};

struct front_config {
    /* Files (web/keyfile.h), read anew when they change; client_ca, client_crl "": none. */
    const char *certificate, *key, *client_ca, *client_crl;
    const char *password_file;     /* of those that are encrypted; NULL or "": none */
    const char *rules;             /* of names: policy/mapping.h */
    const struct front_door *door; /* all borrowed during front_start */
    size_t doors_n;
    uint32_t connections_max; /* of all doors */
};

int front_start(struct front **out, const struct front_config *config, struct err *err);
int front_port(const struct front *f, size_t door);
void front_open(struct front *f, size_t door);
void front_stop(struct front *f);
void front_free(struct front *f); /* NULL is allowed */

/* When the certificate that is shown, or one between it and its authority, ends, and from when on
 * there should be a new one. */
void front_certificate(const struct front *f, int64_t *end_ms, int64_t *due_ms);
/* The same of the revocation lists; INT64_MAX: there are none. */
void front_lists(const struct front *f, int64_t *end_ms, int64_t *due_ms);
/* Why the files as they are now cannot be loaded. False: they are in use. */
enum { FRONT_PROBLEM_BYTES = 512 };
bool front_problem(const struct front *f, char out[FRONT_PROBLEM_BYTES]);
/* The SHA-256 fingerprint of the certificate that is presented now. */
enum { FRONT_DIGEST_BYTES = 32 };
void front_digest(const struct front *f, uint8_t out[FRONT_DIGEST_BYTES]);
void front_metrics(const struct front *f, struct bytes *out); /* Prometheus text */

#endif
