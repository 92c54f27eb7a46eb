/* Reads the text that a file, a command or a link's secret gives as a token. */
#ifndef MIRROR_BEARER_H
#define MIRROR_BEARER_H

#include "base/arena.h"

struct bearer {
    struct slice token; /* in the text or the arena; empty: the text has none */
    int64_t expires_ms; /* Unix time; 0: unknown */
};

/* The text is the token, or the JSON response of a token endpoint (RFC 6749 section 5.1). White
 * space around it is ignored. The expiry is the claim "exp" of a JWT, or else follows from
 * "expires_in" and time_ms. Nothing is verified. */
struct bearer bearer_parse(struct slice text, int64_t time_ms, struct arena *a);

#endif
