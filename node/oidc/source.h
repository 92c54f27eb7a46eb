/* Reads an issuer's keys from a file or a URL. */
#ifndef OIDC_SOURCE_H
#define OIDC_SOURCE_H

#include "base/bytes.h"
#include "base/err.h"

#include <stdbool.h>

struct source {
    const char *issuer, *keys;            /* keys "": use the issuer's discovery document */
    const char *authorities, *token_file; /* "": none */
    bool (*stopped)(void *arg);           /* returns true to cancel a wait */
    void *arg;
    /* Receives the token endpoint whenever the discovery document is read. May be NULL. */
    struct bytes *token_endpoint;
};

bool source_is_file(const char *source);
/* Reads the text of the JWK Set. */
int source_read(const struct source *s, struct bytes *out, struct err *err);

enum { SOURCE_URL_MAX = 2048 };
/* Reads the URL in this member of the issuer's discovery document. ERR_UNSUPPORTED: it has none. */
int source_discover(const struct source *s, const char *member, char found[SOURCE_URL_MAX],
                    struct err *err);
/* Sends a GET request or, with a form, a POST request. `fields` are further header lines. */
int source_exchange(const struct source *s, const char *url, struct slice fields, struct slice form,
                    int *status, struct bytes *out, struct err *err);

#endif
