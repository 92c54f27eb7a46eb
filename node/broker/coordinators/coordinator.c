/* The coordinator of one partition: loads its groups, handles their requests, writes their
 * records and trims the log. */
#include "broker/coordinators/groups.h"
#include "broker/coordinators/queue_shard.h"
#include "broker/coordinators/txn_shard.h"
#include "broker/failover.h"

#include "base/log.h"
#include "group/topic_ids.h"
#include "log/repair.h"

void groups_done(struct broker *b, uint64_t id, int16_t error)
{
    struct effect *e = broker_effect(b, EFFECT_GROUP_DONE);
    e->id = id;
    e->error = error;
}

void groups_reply(struct broker *b, const struct group_reply *reply)
{
    if (reply->request & GROUPS_ASKED_BY_EVENT)
        groups_done(b, reply->request & ~GROUPS_ASKED_BY_EVENT,
                    reply->error == WIRE_E_NOT_COORDINATOR ? WIRE_E_COORDINATOR_NOT_AVAILABLE
                                                           : reply->error);
    else
        b->coordinators.deliver(b, reply);
}

static void groups_deliver(struct broker *b)
{
    struct group_out *out = &b->coordinators.replies;
    for (size_t i = 0; i < out->n; i++)
        groups_reply(b, &out->reply[i]);
    group_out_clear(out);
}

void coordinator_mark(struct broker *b, struct coordinator *c)
{
    c->dirty = true;
    b->coordinators.dirty = true;
}

void groups_called(struct broker *b, struct coordinator *c)
{
    groups_deliver(b);
    coordinator_mark(b, c);
}

/* ---- writing ---- */

static void coordinator_fail(struct broker *b, struct coordinator *c, const char *why);

static void coordinator_append(struct broker *b, struct coordinator *c)
{
    struct partition *p = c->partition;
    struct store_batch in = {
        .buf = c->held,
        .bytes = buf_bytes(c->held),
        .records_n = c->held_records,
        .max_timestamp_ms = c->held_timestamp_ms,
        .producer_id = -1,
        .producer_epoch = -1,
        .base_sequence = -1,
    };
    int64_t base = store_append(b->store, p->log, &in, p->leader_epoch, b->now_ms);
    c->since_rewrite_bytes += in.bytes.n;
    p->topic->counters.batches_in++;
    p->topic->counters.records_in += (uint64_t)c->held_records;
    p->topic->counters.bytes_in += in.bytes.n;
    buf_unref(c->held);
    c->held = NULL;
    group_shard_appended(c->shard, base);
}

/* Returns false if the batch must wait for journal space, or can never fit. */
bool coordinator_append_held(struct broker *b, struct coordinator *c)
{
    if (c->held->n > store_room_max(b->store)) {
        coordinator_fail(b, c, "a group's record is too large for the journal");
        return false;
    }
    c->waits_room = store_room(b->store) < c->held->n;
    if (!c->waits_room)
        coordinator_append(b, c);
    return !c->waits_room;
}

/* Batches are small, so one that has been taken but does not fit is held until the journal has
 * space, and goes ahead of producers' batches. */
static void coordinator_write(struct broker *b, struct coordinator *c)
{
    struct bytes batch = {0};
    if (c->held && !coordinator_append_held(b, c))
        return;
    while (replica_leader_accepts(c->partition->lead)) {
        c->waits_room = store_room(b->store) == 0;
        bytes_clear(&batch);
        if (c->waits_room ||
            !group_shard_take(c->shard, b->now_ms, &batch, &c->held_records, &c->held_timestamp_ms))
            break;
        c->held = buf_from(batch.p, batch.n);
        if (!coordinator_append_held(b, c))
            break;
    }
    bytes_free(&batch);
}

/* ---- trimming the log ---- */

/* A standby that misses the markers of transactions cannot tell which offsets they have committed,
 * so the old records of such a log stay until it has fetched them. Returns 0 meanwhile. */
static int64_t coordinator_next_start(const struct broker *b, struct coordinator *c)
{
    const struct partition *p = c->partition;
    int64_t start = group_shard_rewritten(c->shard);
    if (c->trim_offset == 0 && start > 0) {
        c->trim_offset = start;
        c->trim_by_ms = b->now_ms + BROKER_GROUP_TRIM_WAIT_MS;
    }
    start = c->trim_offset;
    if (p->outcomes && p->standby_offset < start && b->now_ms < p->standby_until_ms &&
        b->now_ms < c->trim_by_ms)
        return 0;
    c->trim_offset = 0;
    return start;
}

static void coordinator_trim(struct broker *b, struct coordinator *c)
{
    struct partition *p = c->partition;
    struct err err = {0};
    int64_t start = coordinator_next_start(b, c);
    if (start > plog_start_offset(p->log) && plog_delete_before(b->store, p->log, start, &err))
        log_event(LOG_ERROR, "groups", "old records are not dropped", LOG_I("partition", p->index),
                  LOG_T("why", err.msg));
    uint64_t most =
        4 * (group_shard_live_bytes(c->shard) + txn_coordinator_live_bytes(c->transactions));
    if (c->since_rewrite_bytes <= (most > BROKER_GROUP_LOG_BYTES ? most : BROKER_GROUP_LOG_BYTES))
        return;
    c->since_rewrite_bytes = 0;
    group_shard_rewrite(c->shard);
}

void coordinator_serve(struct broker *b, struct coordinator *c)
{
    group_shard_committed(c->shard, c->partition->high_watermark, b->now_ms,
                          &b->coordinators.replies);
    txn_coordinator_stored(c->transactions, group_shard_stored(c->shard), txn_now(b));
    queue_shard_stored(b, c);
    partition_recheck_markers(b, c->partition); /* some wait for offsets */
    groups_deliver(b);
    coordinator_trim(b, c);
    coordinator_write(b, c);
}

/* ---- loading ---- */

struct load {
    struct coordinator *c;
    int64_t until;
    uint64_t bytes, bytes_max;
    int code;
    struct err err;
};

/* After a failover, the partitions may be ahead of a transactional ID's record, or may lack a part
 * of what it has decided. Every ID therefore begins anew, with another producer ID. */
static void load_reach_epoch(struct coordinator *c, int32_t epoch)
{
    const struct history_change *failover = partition_failover(c->partition);
    if (failover && c->loaded_epoch < failover->leader_epoch && epoch >= failover->leader_epoch) {
        group_entry_forget_transactions(c->shard);
        txn_shard_begin(c->broker, c);
    }
    c->loaded_epoch = epoch;
}

static bool load_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct load *l = arg;
    struct wire_batch batch;
    if (base_offset >= l->until)
        return false;
    l->code = wire_batch_parse(bytes, &batch, &l->err);
    if (l->code)
        return false;
    load_reach_epoch(l->c, batch.partition_leader_epoch);
    l->code = group_shard_load(l->c->shard, bytes, &l->err);
    if (l->code == ERR_INVALID) {
        log_event(LOG_ERROR, "groups", "a batch that is not of groups is skipped",
                  LOG_I("partition", l->c->partition->index), LOG_I("offset", base_offset),
                  LOG_T("why", l->err.msg));
        l->code = 0;
    }
    l->c->at = base_offset + batch.last_offset_delta + 1;
    l->bytes += bytes.n;
    l->c->since_rewrite_bytes += bytes.n;
    return l->code == 0 && l->bytes < l->bytes_max && l->c->at < l->until;
}

/* Loads c->range, whose CRCs have been checked. */
static void load_range(struct broker *b, struct coordinator *c)
{
    struct load l = {.c = c, .until = c->end, .bytes_max = c->range.size_bytes};
    int code = plog_scan(b->store, c->partition->log, c->at, load_batch, &l, &l.err);
    if (code || l.code)
        coordinator_fail(b, c, l.err.msg);
}

static void load_read_done(struct broker *b, struct broker_read *read, int status)
{
    struct coordinator *c = OWNER_OF(read, struct coordinator, read);
    struct err err = {0};
    if (status < 0)
        plog_suspect(c->partition->log, c->range.first_offset, c->range.next_offset);
    if (status < 0)
        coordinator_fail(b, c, "a segment cannot be read");
    else if (plog_verify(b->store, c->partition->log, &c->range, &err))
        coordinator_fail(b, c, err.msg);
    else
        load_range(b, c);
    coordinator_mark(b, c);
}

/* All coordinators that are loading do so in the same step, and so they share its work. */
static uint32_t load_step_bytes(const struct broker *b)
{
    uint32_t n = 0;
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next)
        n += c->state == COORDINATOR_LOADS;
    return BROKER_GROUP_LOAD_BYTES / (n > 1 ? n : 1);
}

static void load_more(struct broker *b, struct coordinator *c, int64_t until)
{
    struct err err = {0};
    if (plog_read(b->store, c->partition->log, c->at, load_step_bytes(b), until, &c->range, &err)) {
        coordinator_fail(b, c, err.msg);
        return;
    }
    if (c->range.verified) {
        load_range(b, c);
        return;
    }
    c->read.done = load_read_done;
    broker_read_begin(b, &c->read, &c->range)->read_first = true;
}

/* Topics that were deleted while this partition had no coordinator, and whose IDs it has not
 * recorded. */
struct gone_topics {
    const struct broker *b;
    struct arena arena;
    struct map names;
};

static void gone_offset(void *arg, const struct group_offset_fact *o)
{
    struct gone_topics *g = arg;
    const struct view_topic *t = view_topic_by_name(g->b->view, o->topic);
    if (t && t->deleted && !view_topic_kept(g->b->view, o->topic) && !map_get(&g->names, o->topic))
        map_put(&g->names, arena_copy(&g->arena, o->topic), g);
}

static void coordinator_forget_gone(struct broker *b, struct coordinator *c)
{
    struct gone_topics g = {.b = b};
    struct map_iter it = {0};
    arena_init(&g.arena, 0);
    map_init(&g.names, broker_random(b));
    group_each_offset(c->shard, SLICE_NULL, gone_offset, &g);
    while (map_next(&g.names, &it))
        if (!group_has_topic_id(c->shard, it.key))
            group_topic_gone(c->shard, it.key, b->now_ms);
    map_free(&g.names);
    arena_free(&g.arena);
}

/* view_topic_by_id would miss the deletion of a topic that a former standby has retained. */
static bool topic_has_tombstone(const void *arg, struct slice id)
{
    const struct broker *b = arg;
    const struct view_topic *t;
    for (size_t i = 0; (t = view_tombstone_at(b->view, i)) != NULL; i++)
        if (slice_eq(id, slice_of(t->id.bytes, sizeof t->id.bytes)))
            return true;
    return false;
}

static void coordinator_loaded(struct broker *b, struct coordinator *c)
{
    struct group_stats stats;
    load_reach_epoch(c, c->partition->leader_epoch);
    txn_shard_loaded(b, c);
    group_shard_loaded(c->shard, b->now_ms);
    c->state = COORDINATOR_SERVES;
    queue_shard_loaded(b, c);
    b->coordinators.waiting.survey_ms = b->now_ms;
    coordinator_forget_gone(b, c);
    group_reconcile_topics(c->shard, topic_has_tombstone);
    coordinator_mark(b, c);
    group_shard_stats(c->shard, &stats);
    metric_observe(&b->metrics.group_load, b->now_ms - c->began_ms);
    log_event(stats.groups ? LOG_INFO : LOG_DEBUG, "groups", "coordinates",
              LOG_I("partition", c->partition->index), LOG_I("epoch", c->partition->leader_epoch),
              LOG_I("groups", stats.groups), LOG_I("offsets", stats.offsets),
              LOG_I("ms", b->now_ms - c->began_ms));
}

/* Loads a bounded part of the log. */
void coordinator_load(struct broker *b, struct coordinator *c)
{
    const struct partition *p = c->partition;
    int64_t stable = plog_stable_offset(p->log), until = stable < c->end ? stable : c->end;
    if (c->read.id)
        return;
    if (c->at < until)
        load_more(b, c, until);
    if (c->state != COORDINATOR_LOADS || c->read.id)
        return;
    if (c->at >= c->end && p->high_watermark >= c->end)
        coordinator_loaded(b, c);
    if (c->at < until || c->state == COORDINATOR_SERVES)
        coordinator_mark(b, c);
}

/* ---- starting and stopping ---- */

void groups_add_stats(struct group_stats *to, const struct group_stats *from)
{
    to->commits += from->commits;
    to->joins += from->joins;
    to->rebalances += from->rebalances;
    to->sessions_expired += from->sessions_expired;
    to->offsets_expired += from->offsets_expired;
    to->writes_timed_out += from->writes_timed_out;
    to->records_skipped += from->records_skipped;
    to->rewrites += from->rewrites;
}

void coordinator_begin(struct broker *b, struct coordinator *c)
{
    struct group_config config = b->config.groups;
    struct partition *p = c->partition;
    uint64_t room = store_room_max(b->store) / 4; /* a small journal takes small batches */
    config.batch_max_bytes =
        room < GROUP_BATCH_MAX_BYTES ? (uint32_t)room : (uint32_t)GROUP_BATCH_MAX_BYTES;
    config.seed = broker_random(b);
    config.time = &b->group_time;
    config.evictions = &b->coordinators.evictions;
    config.account = b->account;
    config.memory = b->memory;
    config.ids = txn_shard_hooks(c);
    groups_show_topics(b, &config);
    c->shard = group_shard_new(&config, p->index, b->now_ms);
    txn_shard_begin(b, c);
    c->state = COORDINATOR_LOADS;
    c->began_ms = b->now_ms;
    c->loaded_epoch = -1;
    c->at = plog_start_offset(p->log);
    c->end = plog_end_offset(p->log);
    c->since_rewrite_bytes = 0;
    coordinator_mark(b, c);
}

void coordinator_drop_shard(struct broker *b, struct coordinator *c)
{
    if (!c->shard)
        return;
    struct group_stats stats;
    group_shard_stats(c->shard, &stats);
    groups_add_stats(&b->coordinators.groups_gone, &stats);
    txn_shard_drop(b, c);
    broker_timer_stop(b, &c->reopening.timer);
    queue_store_free(c->queues);
    c->queues = NULL;
    group_shard_free(c->shard);
    c->shard = NULL;
    broker_read_cancel(b, &c->read);
    c->waits_room = false;
    buf_unref(c->held);
    c->held = NULL;
}

void coordinator_end(struct broker *b, struct coordinator *c)
{
    if (c->state == COORDINATOR_SERVES) {
        queue_shard_resign(b, c);
        group_shard_resign(c->shard, &b->coordinators.replies);
        groups_deliver(b);
    }
    coordinator_drop_shard(b, c);
}

static void coordinator_fail(struct broker *b, struct coordinator *c, const char *why)
{
    log_event(LOG_ERROR, "groups", "groups cannot be coordinated",
              LOG_I("partition", c->partition->index), LOG_T("why", why));
    b->metrics.group_failures++;
    coordinator_end(b, c);
    c->state = COORDINATOR_FAILED;
    c->again_ms = b->now_ms + BROKER_GROUP_AGAIN_MS;
}
