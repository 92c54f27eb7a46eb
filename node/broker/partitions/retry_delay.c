#include "broker/partitions/retry_delay.h"
#include "broker/partitions/unread.h"

#include "base/log.h"
#include "catalogue/development.h"
#include "policy/delivery/dead_letters.h"

int64_t retry_wait_ms(const struct broker *b, const struct partition *p)
{
    return development_retry_delay_ms(b->view->development, view_ladder_delay_ms(p->topic->view));
}

/* Records appended by this time are due. While the clock is uncertain, the earlier time is used,
 * unless the time has kept pace with the steady clock, which began at it. Otherwise the doubt after
 * a long stop would hold all retries for an hour. */
static int64_t due_until_ms(const struct broker *b, const struct partition *p)
{
    int64_t set_ms = b->time_ms - b->now_ms;
    bool has_kept_pace = set_ms >= -GROUP_TIME_SET_MS && set_ms <= GROUP_TIME_SET_MS;
    return (has_kept_pace ? b->time_ms : b->early_ms) - retry_wait_ms(b, p);
}

static bool still_waits(const struct partition *p, int64_t until_ms)
{
    const struct partition_waiting *w = &p->waiting;
    return partition_has_version(p, w->version) && w->found_ms <= until_ms &&
           until_ms < w->appended_ms && w->offset >= plog_start_offset(p->log);
}

/* Returns the first offset in log order that is not due, so that no later record is delivered
 * early if two leaders' clocks differ. The log is searched once for each batch that becomes due. */
static int64_t first_waiting(const struct broker *b, struct partition *p)
{
    int64_t until_ms = due_until_ms(b, p), offset = -1, appended_ms = -1;
    struct err err = {0};
    if (still_waits(p, until_ms))
        return p->waiting.offset;
    p->waiting = (struct partition_waiting){0};
    if (plog_find_time(b->store, p->log, until_ms + 1, &offset, &appended_ms, &err)) {
        log_event(LOG_ERROR, "broker", "which retries are due cannot be read",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_T("why", err.msg));
        return plog_start_offset(p->log);
    }
    if (offset < 0 || offset >= p->high_watermark) /* it may still be truncated */
        return p->high_watermark;
    p->waiting = (struct partition_waiting){.offset = offset,
                                            .appended_ms = appended_ms,
                                            .found_ms = until_ms,
                                            .version = partition_version(p)};
    return offset;
}

int64_t ladder_bound(const struct broker *b, struct partition *p, bool skips_delay, int64_t bound)
{
    if (!view_is_rung(p->topic->view) || skips_delay)
        return bound;
    int64_t waiting = first_waiting(b, p);
    return waiting < bound ? waiting : bound;
}

int64_t ladder_due_in_ms(const struct broker *b, const struct partition *p)
{
    if (!view_is_rung(p->topic->view))
        return INT64_MAX;
    int64_t until_ms = due_until_ms(b, p);
    return still_waits(p, until_ms) ? p->waiting.appended_ms - until_ms : INT64_MAX;
}

bool ladder_is_read_whole(const struct broker *b, struct slice topic, struct slice group)
{
    char room[LADDER_NAME_SIZE];
    struct view_resolved r = view_resolve(b->view, topic);
    return r.kind == TOPIC_RETRY && r.of && slice_eq(ladder_group(&r.parent, room), group);
}

/* ---- metrics ---- */

/* Counts over the partitions that this node leads. Returns false if it leads none. */
static bool count_held(const struct broker *b, const struct topic_row *t, uint64_t *n)
{
    bool leads = false;
    *n = 0;
    for (int32_t i = 0; i < t->partitions_n; i++) {
        struct partition *p = t->partition[i];
        if (!p || !p->lead)
            continue;
        int64_t from = view_is_rung(t->view) ? first_waiting(b, p) : plog_start_offset(p->log);
        *n += (uint64_t)unread_count(b, p, from, p->high_watermark);
        leads = true;
    }
    return leads;
}

void ladder_add_held(const struct broker *b, enum topic_kind kind, struct metric_set *out)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_name, &it);) {
        const struct topic_row *t = it.value;
        const struct ladder_name *l = &t->view->parent;
        char room[LADDER_NAME_SIZE], rung = (char)('0' + l->rung);
        uint64_t n;
        if (t->view->kind != kind || !count_held(b, t, &n))
            continue;
        const struct slice label[] = {l->topic, derived_name_group(l, room), slice_of(&rung, 1)};
        metric_add(out, (double)n, label, kind == TOPIC_RETRY ? 3 : 2);
    }
}
