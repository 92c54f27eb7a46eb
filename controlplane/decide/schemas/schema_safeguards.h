/* safeguards.schemas: guards against changes that every compatibility level allows, because their
 * harm follows from a subject's history. Internal to the module. */
#ifndef DECIDE_SCHEMA_SAFEGUARDS_H
#define DECIDE_SCHEMA_SAFEGUARDS_H

#include "decide/plan.h"

struct schema_step {
    int index; /* of the document */
    const struct contract *contract;
    bool is_key, is_compatibility_required;
    const struct schema *now, *was;     /* of one format */
    const struct view_subject *subject; /* may be NULL */
};

void safeguards_check_schema(struct plan *p, const struct schema_step *step);
void safeguards_check_accept(struct plan *p, int index, const struct contract *k,
                             const struct view_topic *old);

#endif
