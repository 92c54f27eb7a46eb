#include "plants.h"

#include "decide/access/difference.h"

static enum plant planted;

void plant_set(enum plant plant)
{
    planted = plant;
}

static bool is_overlooked(const struct access_item *s)
{
    if (s->direction != DIRECTION_GAINS)
        return false;
    if (planted == PLANT_FURTHER_WRITER)
        return s->change->kind == DOCUMENT_PRODUCER && s->change->was &&
               s->holder_kind == HOLDER_PRINCIPAL;
    return planted == PLANT_DENY_ENDS && s->cause == CAUSE_DENY;
}

void __real_access_difference(const struct access_transition *t, struct access_difference *out);
void __wrap_access_difference(const struct access_transition *t, struct access_difference *out);
void __wrap_access_difference(const struct access_transition *t, struct access_difference *out)
{
    size_t n = 0;
    __real_access_difference(t, out);
    for (size_t i = 0; i < out->n; i++) {
        struct access_item s = out->item[i];
        if (planted == PLANT_NEW_TOPIC && s.cause == CAUSE_DELIVERY &&
            !view_topic_by_name(t->before, s.name))
            s.operations &= ~(uint32_t)OPERATION_UNMASKED;
        if (!is_overlooked(&s))
            out->item[n++] = s;
    }
    out->n = n;
}
