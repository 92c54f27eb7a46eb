#include "broker/partitions/produce.h"
#include "broker/partitions/produce_steps.h"

void append_begin(struct append *a, uint32_t parts_n)
{
    a->part = arena_zalloc(a->arena, parts_n, sizeof *a->part);
    a->parts_n = parts_n;
    a->holds = parts_n + 1; /* one for the caller */
    for (struct produce_part *part = a->part; part != a->part + parts_n; part++) {
        part->append = a;
        part->acks = a->acks;
        part->base_offset = part->start_offset = part->append_time_ms = -1;
    }
}

/* Clients may not write to topics that the cluster writes itself, and rejected records go to no
 * other topics. */
static bool origin_may_write(enum append_origin origin, const struct view_topic *t)
{
    if (origin == APPEND_STANDBY)
        return true;
    if (view_is_object_store(t) || origin == APPEND_OBJECT)
        return view_is_object_store(t) && (origin == APPEND_OBJECT || origin == APPEND_RESTORE);
    if (t->kind == TOPIC_DEAD_LETTERS) /* a redrive writes here too */
        return true;
    return !t->internal &&
           (view_is_quarantine(t) ? !append_is_validated(origin) : origin != APPEND_QUARANTINE);
}

void append_add(struct broker *b, struct produce_part *part, struct partition *p,
                struct slice records)
{
    ASSERT(part->append->holds > 0);
    enum append_origin origin = part->append->origin;
    const struct view_topic *t = p->topic->view;
    if (!origin_may_write(origin, t)) {
        append_fail(b, part, WIRE_E_INVALID_TOPIC_EXCEPTION,
                    view_is_quarantine(t)
                        ? "a quarantine accepts only records that its topic rejected"
                        : "the topic is internal");
        return;
    }
    if (origin != APPEND_RESTORE && view_history(t, p->index).refilling) {
        append_fail(b, part, WIRE_E_NOT_LEADER_OR_FOLLOWER, "a restore is refilling the partition");
        return;
    }
    part->partition = p;
    span_begin(b, part, records);
    if (append_is_validated(origin))
        produce_admit(b, part, records);
    else
        produce_enqueue(b, part, records);
}
