/* Describes what a request attempts to change (attempt.c). Internal to this module. */
#ifndef API_ATTEMPT_H
#define API_ATTEMPT_H

#include "api/internal.h"

/* The request's route and caller must be known. *out stays empty for a read-only request. */
void attempt_describe(struct api_ctx *x, struct api_attempt *out);

#endif
