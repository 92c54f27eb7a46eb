/* What a call wants to change (attempt.c). Internal to the room. */
#ifndef API_ATTEMPT_H
#define API_ATTEMPT_H

#include "api/internal.h"

/* Of a call whose route and caller are known; *out stays empty when it only reads. */
void attempt_describe(struct api_ctx *x, struct api_attempt *out);

#endif
