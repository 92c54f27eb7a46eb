/* Consumers that read any tiered partition at arbitrary offsets and times, and compare the
 * responses with the archive (87). After the faults, they read all of it. */
#include "harness/tiered.h"

#include "base/minmax.h"
#include "broker/partitions/tier/limits.h"
#include "log/batch.h"

#include <inttypes.h>
#include <stdio.h>

enum { FETCH_VERSION = 12, LIST_VERSION = 5, EARLIEST = -2 };

static void check_start_told(struct cluster *c, const struct auditor *a, int64_t start)
{
    struct tiered_partition *t = a->of;
    if (start < 0)
        return;
    if (start < a->told_start) /* 13 */
        cluster_violation(c, "%s: the log start goes back from %" PRId64 " to %" PRId64, t->label,
                          a->told_start, start);
    if (t->row.version && start > t->row.start)
        cluster_violation(c, "%s: clients hear of log start %" PRId64 ", but the row has %" PRId64,
                          t->label, start, t->row.start);
    if (t->row.version)
        t->told_start = max_i64(t->told_start, start);
}

static bool has_records(struct slice batch, int64_t from)
{
    int64_t offset, time_ms;
    return log_batch_find_time(batch, from, INT64_MIN, &offset, &time_ms);
}

/* Batches without records may be left out or made up. Returns the next offset. */
static int64_t check_records(struct cluster *c, const struct auditor *a, struct slice records)
{
    const struct tiered_partition *t = a->of;
    size_t at = tiered_seek(t, a->offset);
    int64_t next = a->offset;
    for (struct wire_batch b; records.n > 0; records = slice_from(records, b.bytes.n)) {
        if (wire_batch_parse(records, &b, NULL) || !wire_batch_crc_ok(&b)) {
            cluster_violation(c, "%s: damaged bytes are served at %" PRId64, t->label, next);
            break;
        }
        next = wire_batch_last_offset(&b) + 1;
        int64_t erased = tiered_first_erased(c, t, &b, a->swept);
        if (erased >= 0) /* 135 */
            cluster_violation(c, "%s: the erased offset %" PRId64 " has returned", t->label,
                              erased);
        while (at < a->archived &&
               (t->batch[at].is_given_up || !has_records(t->batch[at].bytes, a->offset)))
            at++;
        if (at >= a->archived || (b.records_count == 0 && next <= t->batch[at].first))
            continue;
        if (b.records_count > 0 && next <= t->batch[at].first)
            continue; /* it has only records below the offset, or is not archived */
        bool is_same = c->options.modes & MODE_BIT(masks) /* then its values may differ */
                           ? b.base_offset == t->batch[at].first
                           : tiered_batches_match(c, t, b.bytes, t->batch[at].bytes);
        if (t->batch[at].first >= t->row.start && !is_same)
            cluster_violation(c, "%s: the batch served at %" PRId64 " is not the one at %" PRId64,
                              t->label, b.base_offset, t->batch[at].first);
        else
            at = tiered_seek(t, next);
    }
    return next;
}

static void fetch_heard(struct cluster *c, struct auditor *a,
                        const struct wire_fetch_response_partition *p)
{
    struct tiered_partition *t = a->of;
    if (p->error_code == WIRE_E_OFFSET_OUT_OF_RANGE && t->row.version && a->offset >= t->row.start)
        cluster_violation(c,
                          "%s: offset %" PRId64 " is out of range, but the log starts at %" PRId64,
                          t->label, a->offset, t->row.start);
    if (p->error_code)
        return;
    check_start_told(c, a, p->log_start_offset);
    int64_t next = check_records(c, a, p->records);
    c->tiered->reads += next > a->offset;
    if (!c->ending || a->offset > max_i64(t->audited, t->row.start) || next <= t->audited)
        return;
    t->audited = next;
    /* In a cache for one piece, each piece that nobody reads stops all readers for seconds. */
    if (c->tiered->config.cache_bytes < c->tiered->config.piece_bytes)
        c->slow_auditors_until_us = c->now_us + 2 * TIER_UNREAD_KEPT_MS * INT64_C(1000);
}

/* The start may have risen meanwhile, so only a record that is still there can be missed. */
static void lookup_heard(struct cluster *c, const struct auditor *a,
                         const struct wire_list_offsets_response_partition *p)
{
    const struct tiered_partition *t = a->of;
    int64_t offset = -1, time_ms = -1;
    if (p->error_code || !t->row.version)
        return;
    if (a->time_ms == EARLIEST) {
        check_start_told(c, a, p->offset);
        return;
    }
    if (t->had_placeholder || t->doomed_n > 0) /* the times of lost records are unknown */
        return;
    size_t at = tiered_seek(t, p->offset >= 0 ? min_i64(p->offset, t->row.start) : t->row.start);
    int64_t from = p->offset >= 0 ? min_i64(p->offset, t->row.start) : t->row.start;
    while (at < a->archived &&
           !log_batch_find_time(t->batch[at].bytes, from, a->time_ms, &offset, &time_ms))
        at++;
    c->tiered->lookups++;
    if (p->offset >= 0 && p->offset < a->told_start)
        cluster_violation(c, "%s: a time is found at %" PRId64 ", below the log start", t->label,
                          p->offset);
    bool is_archived = at < a->archived && (p->offset < 0 || p->offset >= t->row.start);
    if (is_archived && !tiered_is_erased(c, t, p->offset) &&
        (p->offset != offset || p->timestamp != time_ms))
        cluster_violation(c, "%s: a time is found at %" PRId64 ", and is at %" PRId64, t->label,
                          p->offset, offset);
}

/* A deposed leader may say anything about offsets that it never had. */
static void auditor_heard(struct cluster *c, struct line *l, void *answer)
{
    struct auditor *a = (struct auditor *)l;
    const struct wire_fetch_response *fetched = answer;
    const struct wire_list_offsets_response *listed = answer;
    if (!c->ending)
        line_pause(c, l);
    if (!answer || a->of->is_removed || a->of->leader_epoch != a->leader_epoch)
        return;
    if (l->api == WIRE_FETCH)
        fetch_heard(c, a, fetched->responses[0].partitions);
    else
        lookup_heard(c, a, listed->topics[0].partitions);
}

static void ask_fetch(struct cluster *c, struct auditor *a, struct slice topic, int leader)
{
    struct wire_fetch_request req = wire_fetch_request_default;
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    p.partition = a->of->id.partition;
    p.current_leader_epoch = a->leader_epoch;
    p.fetch_offset = a->offset;
    p.partition_max_bytes = (int32_t)cluster_between(c, c->ending ? 20000 : 1, 20000);
    t.topic = topic;
    t.partitions = &p;
    t.partitions_n = 1;
    req.max_wait_ms = c->ending || cluster_random(c, 8) ? 200 : 0;
    req.min_bytes = 1;
    req.max_bytes = 1 << 20;
    req.topics = &t;
    req.topics_n = 1;
    line_ask(c, &a->line, leader, WIRE_FETCH, FETCH_VERSION, &req);
}

static void ask_time(struct cluster *c, struct auditor *a, struct slice topic, int leader)
{
    struct wire_list_offsets_request req = wire_list_offsets_request_default;
    struct wire_list_offsets_request_topic t = wire_list_offsets_request_topic_default;
    struct wire_list_offsets_request_partition p = wire_list_offsets_request_partition_default;
    const struct tiered_batch *b = &a->of->batch[cluster_random(c, a->of->batches_n)];
    int64_t time_ms = max_i64(log_batch_newest(b->bytes) + cluster_between(c, -1, 1), 0);
    p.partition_index = a->of->id.partition;
    p.current_leader_epoch = a->leader_epoch;
    p.timestamp = a->time_ms = cluster_random(c, 4) ? time_ms : EARLIEST;
    t.name = topic;
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    line_ask(c, &a->line, leader, WIRE_LIST_OFFSETS, LIST_VERSION, &req);
}

static bool is_audited(const struct tiered_partition *t)
{
    return max_i64(t->audited, t->row.start) >= t->row.end;
}

static struct tiered_partition *choose_partition(struct cluster *c)
{
    struct tiered *all = c->tiered;
    size_t first = all->partitions_n ? cluster_random(c, all->partitions_n) : 0;
    for (size_t i = 0; i < all->partitions_n; i++) {
        struct tiered_partition *t = &all->partition[(first + i) % all->partitions_n];
        if (t->row.start < t->row.end && !is_audited(t))
            return t;
    }
    return NULL;
}

static void auditor_tick(struct cluster *c, struct auditor *a)
{
    a->line.heard = auditor_heard;
    if (!line_is_free(c, &a->line))
        return;
    bool goes_on = c->ending && a->of && !is_audited(a->of);
    struct tiered_partition *t = a->of = goes_on ? a->of : choose_partition(c);
    if (!t)
        return;
    const struct view_topic *topic = tiered_topic(c, t);
    int leader = topic->partition[t->id.partition].leader - 1;
    a->leader_epoch = t->leader_epoch;
    a->told_start = t->told_start;
    a->swept = t->swept;
    a->archived = t->batches_n;
    a->offset = c->ending ? max_i64(t->audited, t->row.start)
                          : cluster_between(c, t->row.start, t->row.end - 1);
    (cluster_random(c, c->ending ? 16 : 3) ? ask_fetch : ask_time)(c, a, topic->name, leader);
}

void auditors_tick(struct cluster *c)
{
    for (int i = 0; i < TIERED_AUDITORS; i++)
        auditor_tick(c, &c->tiered->auditor[i]);
}

bool auditors_are_done(const struct cluster *c, char *why, size_t size)
{
    for (size_t i = 0; i < c->tiered->partitions_n && !c->ignores_auditors; i++) {
        const struct tiered_partition *t = &c->tiered->partition[i];
        if (is_audited(t))
            continue;
        (void)snprintf(why, size, "%s: offset %" PRId64 " cannot be read", t->label,
                       max_i64(t->audited, t->row.start));
        return false;
    }
    return true;
}
