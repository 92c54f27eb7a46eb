/* The requests that begin a connection to a source: ApiVersions, the SASL login, and Metadata for
 * the cluster ID. It takes responses and returns requests. */
#ifndef MIRROR_SOURCE_HANDSHAKE_H
#define MIRROR_SOURCE_HANDSHAKE_H

#include "mirror/problem.h"
#include "sasl/client.h"
#include "wire/api.h"
#include "wire/header.h"
#include "wire/message.h"

enum { HANDSHAKE_NONCE_BYTES = 24 };

/* The client's ID, and the advice in problems, which names the client's own settings. */
struct handshake_terms {
    const char *client_id, *client;
    const char *check_address, *check_login, *add_login, *remove_login, *change_mechanism;
    const char *tls, *certificate;
    bool accepts_old_brokers; /* it needs no leader epochs, which Metadata has from version 7 */
};

struct handshake {
    /* Set by the caller, who zeroes the rest. */
    struct sasl_credential *credential;  /* NULL: no login */
    const struct handshake_terms *terms; /* NULL: those of a link */
    bool uses_tls;
    bool is_site; /* the connection was upgraded from HTTP */
    uint8_t nonce[HANDSHAKE_NONCE_BYTES];

    struct wire_request_header request; /* the latest one; all zero before handshake_begin */
    struct version_range {
        int16_t first, last;
    } offered[WIRE_API_SLOTS];
    struct sasl_client sasl;
    int64_t session_ms; /* KIP-368; 0: unlimited */
    struct mirror_problem problem;
    const struct wire_metadata_response *metadata; /* refers to the last frame and its arena */
};

enum handshake_next { HANDSHAKE_SEND, HANDSHAKE_DONE, HANDSHAKE_FAILED };

void handshake_begin(struct handshake *h, struct bytes *out);
enum handshake_next handshake_take(struct handshake *h, struct slice frame, struct arena *a,
                                   struct bytes *out);
/* Sets the problem that most probably made the connection fail at this point. */
void handshake_explain_failure(struct handshake *h, const char *why);
/* Appends a frame in the highest common version up to max_version (0: any), and sets `request`.
 * Returns false with a problem if it cannot. */
bool handshake_encode(struct handshake *h, int16_t api_key, int16_t max_version, const void *body,
                      struct bytes *out);
void handshake_end(struct handshake *h);

/* Returns the struct wire_..._response, or NULL if the frame is no valid response to the request.
 */
void *source_decode(const struct wire_request_header *request, struct slice frame, struct arena *a);

#endif
