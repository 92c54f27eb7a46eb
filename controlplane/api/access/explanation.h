/* Decisions about access, for people. */
#ifndef API_EXPLANATION_H
#define API_EXPLANATION_H

#include "access/rules.h"
#include "api/visible.h"

/* The reason for a decision, without the names that are hidden from the viewer. */
const char *api_decision_text(struct api_ctx *x, struct viewer *s, const struct access_answer *a);
/* Changes a denial of `q` if the handler of the request accepts another permission instead. */
void api_decide_alternatives(struct api_ctx *x, const struct access_question *q,
                             struct access_answer *decision);
/* Is the name empty, or that of the caller or of its token? */
bool api_is_own_name(const struct api_ctx *x, struct slice name);

#endif
