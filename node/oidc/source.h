/* Where an issuer's keys come from. */
#ifndef OIDC_SOURCE_H
#define OIDC_SOURCE_H

#include "base/bytes.h"
#include "base/err.h"

#include <stdbool.h>

struct source {
    const char *issuer, *keys; /* keys "": the issuer's discovery document names the address */
    const char *authorities, *token_file; /* "": none */
    bool (*stopped)(void *arg);           /* ends what waits */
    void *arg;
};

bool source_is_file(const char *source);
/* The text of the JWK Set. */
int source_read(const struct source *s, struct bytes *out, struct err *err);

#endif
