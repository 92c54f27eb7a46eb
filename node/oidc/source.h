/* Where an issuer's keys come from. */
#ifndef OIDC_SOURCE_H
#define OIDC_SOURCE_H

#include "base/bytes.h"
#include "base/err.h"

#include <stdbool.h>

struct source_stop { /* ends what waits */
    bool (*stopped)(void *arg);
    void *arg;
};

bool source_is_file(const char *source);
/* The text of the JWK Set. keys "": the issuer's discovery document names the address. */
int source_read(const char *issuer, const char *keys, const struct source_stop *stop,
                struct bytes *out, struct err *err);

#endif
