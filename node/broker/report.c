/* What the broker tells about itself: the report for the catalogue's guards, and metrics. */
#include "broker/accounting.h"
#include "broker/coordinators/groups.h"
#include "broker/damage.h"
#include "broker/partitions/cleaner.h"
#include "broker/partitions/discard.h"
#include "broker/partitions/fetch_wait.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/forward.h"
#include "broker/partitions/objects/steps.h"
#include "broker/partitions/objects/store.h"
#include "broker/partitions/once/once_ask.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/once/reused.h"
#include "broker/partitions/produce.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/retry_delay.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/read.h"
#include "broker/partitions/tier/steps.h"
#include "broker/quarantine_report.h"
#include "broker/queues/queues.h"
#include "broker/sessions/conn.h"
#include "broker/transactions.h"

#include "base/minmax.h"
#include "log/discarded.h"

static size_t report_count(const struct broker *b)
{
    struct map_iter it = {0};
    size_t n = 0;
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            n += t->partition[i] != NULL;
    }
    return n;
}

/* now_ms of a step as the time of the day; 0: never. */
static int64_t time_of(const struct broker *b, int64_t ms)
{
    return ms ? ms - b->now_ms + b->time_ms : 0;
}

static void report_one(const struct broker *b, const struct partition *p, struct slice topic,
                       struct arena *a, struct report *r)
{
    const struct plog *log = p->log;
    int64_t start = start_for_clients(p);
    if (start < 0) /* nobody has told yet: a moment after a start */
        start = plog_start_offset(log);
    struct partition_tier tier = partition_tier_row(p);
    struct report_partition *out = &r->partition[r->partitions_n++];
    *out = (struct report_partition){
        .topic = topic,
        .partition = p->index,
        .log_start_offset = start > 0 ? start : 0,
        .high_watermark = p->high_watermark,
        .log_end_offset = plog_end_offset(log),
        .size_bytes = (int64_t)plog_size_bytes(log),
        .total_bytes = (int64_t)partition_size_bytes(p),
        .local_start_offset = max_i64(plog_start_offset(log), start),
        .unuploaded_bytes = (int64_t)tier_waiting_bytes(p),
        .max_timestamp_ms =
            max_i64(plog_max_timestamp_ms(log, NULL), tier.objects ? tier.newest_ms : -1),
        .leader_epoch = p->leader_epoch,
        .leads = p->role == ROLE_LEADER,
        .follows = p->role == ROLE_FOLLOWER,
    };
    r->leads += out->leads;
    r->follows += out->follows;
    r->leaderless += p->role == ROLE_NONE;
    if (!p->lead)
        return;
    out->has_stale_watermark = p->high_watermark < replica_leader_epoch_start(p->lead);
    out->under_min_isr = !replica_leader_accepts(p->lead);
    struct replica_follower_facts fact[REPLICA_SET_MAX];
    out->followers_n = replica_leader_facts(p->lead, fact, REPLICA_SET_MAX);
    struct report_follower *f = arena_alloc(a, (out->followers_n + 1) * sizeof *f);
    for (size_t i = 0; i < out->followers_n; i++)
        f[i] = (struct report_follower){.node = fact[i].node,
                                        .in_sync = fact[i].in_sync,
                                        .log_end_offset = fact[i].end,
                                        .synced_offset = fact[i].synced,
                                        .caught_up_ms = time_of(b, fact[i].caught_up_ms)};
    out->follower = f;
}

void broker_report(const struct broker *b, int64_t time_ms, struct arena *a, struct report *out)
{
    *out = (struct report){.made_at_ms = time_ms};
    out->partition = arena_alloc(a, (report_count(b) + 1) * sizeof *out->partition);
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        struct slice name = arena_copy(a, t->name);
        for (int32_t i = 0; i < t->partitions_n; i++) {
            if (t->partition[i])
                report_one(b, t->partition[i], name, a, out);
        }
    }
}

const struct store *broker_store(const struct broker *b)
{
    return b->store;
}

bool broker_is_pressed(const struct broker *b)
{
    return store_is_pressed(b->store);
}

bool broker_is_full(const struct broker *b)
{
    return store_is_full(b->store);
}

/* ---- metrics ---- */

static void add_requests(const struct metrics *m, bool refused, struct metric_set *out)
{
    for (size_t i = 0; i < wire_apis_n; i++) {
        const struct api_counters *c = &m->api[WIRE_SLOT(wire_api[i].key)];
        METRIC_ADD(out, refused ? c->refused : c->requests, slice_str(wire_api[i].name));
    }
}

static void add_latencies(const struct metrics *m, struct metric_set *out)
{
    for (size_t i = 0; i < wire_apis_n; i++) {
        const struct metric_histogram *h = &m->api[WIRE_SLOT(wire_api[i].key)].latency;
        struct slice api = slice_str(wire_api[i].name);
        if (h->count > 0 || wire_api[i].key == WIRE_PRODUCE || wire_api[i].key == WIRE_FETCH)
            metric_add_latency(out, h, &api);
    }
}

/* Every series begins at 0, because rate() does not count the first sample. */
static void add_errors(const uint64_t error[METRIC_ERRORS], struct metric_set *out)
{
    for (int16_t i = 0; i < METRIC_ERRORS; i++)
        if (error[i] > 0 || strcmp(wire_error_name(i), "UNKNOWN") != 0)
            METRIC_ADD(out, error[i], slice_str(wire_error_name(i)));
}

/* at: the offset of a member of struct topic_counters, here and below. */
static void add_topics(const struct broker *b, size_t at, struct metric_set *out)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        uint64_t n;
        memcpy(&n, (const char *)&t->counters + at, sizeof n);
        METRIC_ADD(out, n, t->name);
    }
}

static void add_misplaced(const struct broker *b, struct metric_set *out)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        if (t->layout.partitioner != PARTITIONER_UNSET)
            METRIC_ADD(out, t->counters.misplaced, t->name);
    }
}

static void add_verdicts(const struct broker *b, size_t at, struct metric_set *out)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        uint64_t n[VERDICT_CODE_COUNT];
        memcpy(n, (const char *)&t->counters + at, sizeof n);
        for (enum verdict_code c = 0; c < VERDICT_CODE_COUNT; c++)
            if (n[c] > 0)
                METRIC_ADD(out, n[c], t->name, slice_str(verdict_code_name(c)));
    }
}

/* A series for every topic and verdict would be too many, so only these sums begin at 0. */
static void add_violations(const struct broker *b, size_t at, struct metric_set *out)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        uint64_t n[VERDICT_CODE_COUNT], sum = 0;
        memcpy(n, (const char *)&t->counters + at, sizeof n);
        for (enum verdict_code c = 0; c < VERDICT_CODE_COUNT; c++)
            sum += c == VERDICT_ACCEPTED || c == VERDICT_CATALOGUE_STALE ? 0 : n[c];
        METRIC_ADD(out, sum, t->name);
    }
}

struct replica_counts {
    uint64_t leads, follows, under_replicated, under_min_isr;
    uint64_t lag; /* records that followers in this node's lists are behind, the worst of them */
};

static void count_replicas(const struct partition *p, struct replica_counts *c)
{
    struct replica_follower_facts fact[REPLICA_SET_MAX];
    c->leads += p->role == ROLE_LEADER;
    c->follows += p->role == ROLE_FOLLOWER;
    if (!p->lead)
        return;
    c->under_replicated += view_is_under_replicated(p->view);
    c->under_min_isr += !replica_leader_accepts(p->lead);
    size_t n = replica_leader_facts(p->lead, fact, REPLICA_SET_MAX);
    for (size_t i = 0; i < n; i++) {
        int64_t behind = plog_end_offset(p->log) - (fact[i].end > 0 ? fact[i].end : 0);
        if (behind > 0 && (uint64_t)behind > c->lag)
            c->lag = (uint64_t)behind;
    }
}

void broker_metrics(const struct broker *b, struct metric_set *out)
{
    const struct metrics *m = &b->metrics;
    struct replica_counts c = {0};
    struct view_counts all = {0};
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i])
                count_replicas(t->partition[i], &c);
    }
    if (b->view)
        view_count(b->view, b->config.node_id, &all);
    struct store_stats store;
    struct txn_replay_stats replay;
    store_stats(b->store, &store);
    txn_replay_stats(b->partitions.replay, &replay);
#include "broker/metrics.def"
    once_memory_metrics(b, out);
    accounting_metrics(b, out);
    groups_metrics(b, out);
    queues_metrics(b, out);
    transactions_metrics(b, out);
    cleaner_metrics(b, out);
    tier_metrics(b, out);
    object_store_metrics(b, out);
    broker_damage_metrics(b, out);
}

/* ---- invariants ---- */

static void check_conn(const struct broker *b, const struct conn *c)
{
    uint32_t n = 0;
    const struct request_row *last = NULL;
    for (const struct request_row *row = c->first; row; row = row->next) {
        ASSERT(row->conn == c && row->conn_id == c->id);
        ASSERT(idmap_get(&b->sessions.rows, row->id) == row);
        /* An answer that is ready has gone out unless an earlier one is missing. */
        ASSERT(row != c->first || row->state == ROW_ACTIVE || c->closing ||
               (row->state == ROW_QUEUED && c->rest.place));
        ASSERT(row->state != ROW_DUE && row->state != ROW_SENT);
        last = row;
        n++;
    }
    ASSERT(!c->is_ready);
    ASSERT(n == c->pending && last == c->last);
}

static void check_role(const struct broker *b, const struct partition *p)
{
    ASSERT((p->role == ROLE_LEADER) == (p->lead != NULL));
    ASSERT((p->role == ROLE_FOLLOWER) == (p->fetcher != NULL));
    ASSERT(p->leader_epoch == p->view->leader_epoch);
    ASSERT(p->lead || (!p->ack.first && !p->ack_local.first && !p->admission.first));
    ASSERT((!p->barred && !p->unsynced && !p->stale && !p->asked) || p->fetcher);
    ASSERT(p->high_watermark <= plog_end_offset(p->log));
    if (!p->lead)
        return;
    replica_leader_check_invariants(p->lead);
    ASSERT(p->view->leader == b->config.node_id);
    ASSERT(p->high_watermark == replica_leader_high_watermark(p->lead));
    ASSERT(p->high_watermark <= plog_stable_offset(p->log));
}

static void check_partition(const struct broker *b, const struct partition *p)
{
    ASSERT(plog_user(p->log) == p);
    ASSERT(!p->once || txn_once_last_offset(p->once->ids) < plog_end_offset(p->log));
    txn_check_invariants(p->producers);
    if (p->outcomes)
        txn_outcomes_check_invariants(p->outcomes);
    ASSERT(plog_start_offset(p->log) <= plog_stable_offset(p->log));
    ASSERT(plog_stable_offset(p->log) <= plog_end_offset(p->log));
    for (const struct produce_part *part = p->admission.first; part; part = part->next) {
        ASSERT(part->partition == p);
        ASSERT(part->state == PART_JUDGING || part->state == PART_JUDGED ||
               ((part->state == PART_QUARANTINING || part->state == PART_ASKING) &&
                part == p->admission.first));
        ASSERT((part->state == PART_QUARANTINING) ==
               ((part->away && peer_call_is_pending(part->away)) || forward_is_pausing(part) ||
                reused_is_pausing(part)));
        ASSERT((part->state == PART_ASKING) ==
               (once_ask_waits(part) || object_claim_is_pending(part)));
        ASSERT((part->state == PART_JUDGING) ==
               (idmap_get(&b->partitions.judging, part->job_id) == part));
    }
    for (const struct produce_part *part = p->ack.first; part; part = part->next) {
        ASSERT(part->partition == p && part->state == PART_APPENDED);
        ASSERT(part->needed_offset <= plog_end_offset(p->log));
        ASSERT(!part->next || part->needed_offset <= part->next->needed_offset);
    }
    for (const struct produce_part *part = p->ack_local.first; part; part = part->next)
        ASSERT(part->partition == p && part->state == PART_APPENDED && part->acks != -1);
    ASSERT(!p->ack.first || p->ack.first->needed_offset > p->high_watermark);
    ASSERT(!p->ack_local.first || p->ack_local.first->needed_offset > plog_stable_offset(p->log));
    check_role(b, p);
    for (const struct fetch_part *part = LIST_FIRST(&p->waiters); part;
         part = LIST_NEXT(part, link)) {
        ASSERT(part->waiting && part->partition == p);
        ASSERT(*part->link.le_prev == part);
        ASSERT(broker_timer_is_set(&part->work->timer)); /* nobody waits for ever */
    }
}

void broker_check_invariants(const struct broker *b)
{
    size_t at = 0;
    const struct conn *c;
    while ((c = idmap_next(&b->sessions.conns, &at)))
        check_conn(b, c);
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        ASSERT(t->view && t->partitions_n >= t->view->partitions_n);
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i])
                check_partition(b, t->partition[i]);
    }
    ASSERT(!b->partitions.dirty && !b->partitions.changed && (b->ops.n == 0 || b->flush_is_due));
    peer_calls_check_invariants(b);
    groups_check_invariants(b);
    queues_check_invariants(b);
    txn_replay_check_invariants(b->partitions.replay);
    store_check_invariants(b->store);
}

const struct view *broker_view(const struct broker *b)
{
    return b->view;
}
