/* Named tokens. Internal to the module. */
#ifndef DECIDE_DECIDE_TOKEN_H
#define DECIDE_DECIDE_TOKEN_H

#include "catalogue/access/tokens.h"
#include "decide/plan.h"

/* Makes no checks. */
void plan_revoke_token(struct plan *p, const struct view_token *t);

#endif
