/* What is told of groups and of how far they are behind: steps of a walk over those that are
 * coordinated here, and how far the partitions are that are led here. */
#include "broker/groups.h"
#include "broker/quarantine.h"
#include "broker/stable.h"

int16_t broker_group(struct broker *b, struct slice group_id, const struct group_shard **out)
{
    struct coordinator *c;
    int16_t error = groups_find(b, group_id, true, &c);
    *out = error ? NULL : c->shard;
    return error;
}

/* The serving one with the smallest index that is not below `from`. */
static struct coordinator *next_coordinator(const struct broker *b, int32_t from)
{
    struct coordinator *best = NULL;
    for (struct coordinator *c = b->coordinators; c; c = c->next) {
        int32_t at = c->partition->index;
        if (c->state == COORDINATOR_SERVES && at >= from && (!best || at < best->partition->index))
            best = c;
    }
    return best;
}

bool broker_groups_walk(struct broker *b, struct broker_walk *w, size_t rows,
                        void (*group)(void *arg, const struct group_fact *g),
                        void (*offset)(void *arg, const struct group_offset_fact *o), void *arg)
{
    struct coordinator *c = next_coordinator(b, w->partition);
    if (!c)
        return false;
    w->inside = w->inside && c->partition->index == w->partition;
    w->partition = c->partition->index;
    w->inside = group_walk(c->shard, !w->inside, rows, group, offset, arg);
    w->partition += !w->inside;
    return true;
}

bool broker_groups_next(struct broker *b, struct broker_walk *w,
                        void (*group)(void *arg, const struct group_fact *g), void *arg)
{
    const struct coordinator *c = next_coordinator(b, w->partition);
    if (!c)
        return false;
    w->partition = c->partition->index + 1;
    group_each(c->shard, group, arg);
    return true;
}

bool broker_lag_place(const struct broker *b, struct slice topic, int32_t partition,
                      uint8_t topic_id[16], int32_t *leader)
{
    const struct topic_row *t = topic_by_name(b, topic);
    if (!t || partition < 0 || partition >= t->view->partitions_n)
        return false;
    memcpy(topic_id, t->id.bytes, sizeof t->id.bytes);
    *leader = t->view->partition[partition].leader;
    return true;
}

/* ---- offsets without a record ---- */

/* So many batches without any are passed over; behind them nothing is known. */
enum { EMPTY_MAX = 10000 };

struct lag_search {
    struct broker *b;
    const struct partition *p;
    int64_t from;
    uint32_t passed;
    bool found;
};

static bool lag_visit(void *arg, int64_t base_offset, struct slice bytes)
{
    struct lag_search *s = arg;
    struct wire_batch batch;
    struct admit_cursor c;
    s->found = wire_batch_parse(bytes, &batch, NULL) != 0 || ++s->passed > EMPTY_MAX;
    if (!s->found && batch.attributes & WIRE_BATCH_TRANSACTIONAL &&
        (batch.attributes & WIRE_BATCH_CONTROL ||
         partition_is_aborted(s->p, batch.producer_id, base_offset)))
        return true;
    s->found = s->found || wire_batch_offsets(&batch) == batch.records_count;
    if (s->found || batch.records_count == 0)
        return !s->found;
    s->found = !admit_cursor_open(&c, broker_scratch(s->b), 0, bytes);
    while (!s->found && wire_record_next(&c.it, &c.record, NULL) == 1)
        s->found = wire_record_offset(&c.batch, &c.record) >= s->from;
    return !s->found;
}

/* Where refused records went to the quarantine, or transactions have left markers and aborted
 * records, nothing may be left to read below the end; many clients commit the place behind the last
 * record that they got. */
static bool lag_is_none(struct broker *b, struct partition *p, int64_t from)
{
    struct lag_search s = {.b = b, .p = p, .from = from};
    return (p->outcomes || quarantine_exists(b, p->topic)) &&
           plog_scan(b->store, p->log, from, lag_visit, &s, NULL) == 0 && !s.found;
}

bool broker_lag_look(struct broker *b, const uint8_t topic_id[16], int32_t partition,
                     int64_t offset, int64_t time_of, bool may_look, struct broker_lag *out)
{
    const struct topic_row *t = topic_by_id(b, topic_id);
    struct partition *p =
        t && partition >= 0 && partition < t->partitions_n ? t->partition[partition] : NULL;
    struct err err = {0};
    *out = (struct broker_lag){.time_ms = -1};
    /* A new leader does not know at first how far its predecessor was (KIP-207). */
    if (!p || !p->lead || p->high_watermark < replica_leader_epoch_start(p->lead))
        return false;
    out->known = true;
    out->start = plog_start_offset(p->log);
    out->end = p->high_watermark;
    out->first = offset > out->start ? offset : out->start;
    if (offset < 0 || out->first >= out->end || out->first == time_of || !may_look)
        return false;
    if (plog_time_at(b->store, p->log, out->first, &out->time_ms, &err))
        out->time_ms = -1;
    if (lag_is_none(b, p, out->first)) {
        out->end = out->first;
        out->time_ms = -1;
    }
    return true;
}
