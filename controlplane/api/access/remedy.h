/* Advice for the operations of a team's login that the access preview lists. */
#ifndef API_ACCESS_REMEDY_H
#define API_ACCESS_REMEDY_H

#include "access/rules.h"
#include "api/internal.h"

/* The document or request that would end this denial, in x's arena. Returns NULL if the principal
 * is not a team's login, or if there is no advice. */
const char *api_login_remedy(struct api_ctx *x, const struct access_question *q,
                             const struct access_answer *answer);

#endif
