#include "broker/partitions/emptying.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/tiering.h"

#include "base/minmax.h"

/* Coordinators and object stores keep state in their logs, and serve it from memory. */
static bool holds_records(const struct topic_row *t)
{
    return !t->view->internal && !view_is_object_store(t->view);
}

void emptying_begin(struct broker *b)
{
    ASSERT(b->view->development);
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; holds_records(t) && i < t->partitions_n; i++) {
            struct partition *p = t->partition[i];
            if (!p || plog_end_offset(p->log) <= p->emptied_offset)
                continue;
            p->emptied_offset = plog_end_offset(p->log);
            p->is_emptying = true;
        }
    }
}

/* IDs and signatures are loaded again from the local log, so its start must have moved first. */
static void advance(struct broker *b, struct partition *p)
{
    int64_t offset = min_i64(p->emptied_offset, p->high_watermark);
    if (min_i64(start_for_clients(p), plog_start_offset(p->log)) >= p->emptied_offset) {
        once_memory_restart(b, p);
        rebuild_replay_anew(b, p);
        p->is_emptying = false;
    } else if (p->tier) {
        tiering_delete_before(b, p, offset);
    } else {
        start_wish(b, p, offset);
    }
}

bool emptying_advance(struct broker *b)
{
    bool is_done = true;
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++) {
            struct partition *p = t->partition[i];
            if (p && p->is_emptying && p->lead)
                advance(b, p);
            is_done &= !p || !p->is_emptying;
        }
    }
    return is_done;
}
