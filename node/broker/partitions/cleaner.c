/* Runs one compaction round at a time. All partitions that are due are queued, dirtiest first,
 * and each gets its turn before the queue is rebuilt. */
#include "broker/partitions/cleaner.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/start.h"
#include "broker/partitions/superseded.h"
#include "broker/partitions/tier/space.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/transactions/txn_cuts.h"
#include "broker/partitions/unfinished.h"

#include "base/log.h"
#include "base/minmax.h"
#include "log/clean.h"
#include "log/repair.h"

#include <stdlib.h>

struct cleaner_turn {
    struct topic_id topic;
    int32_t index;
    double urgency;
};

struct cleaner_work {
    struct work work;
    struct clean_round *round; /* owned */
    const struct view *view;   /* a reference; it has the contract of the round's rules */
    struct clean_ids ids;
};

struct cleaner {
    struct cleaner_turn *line; /* owned */
    size_t line_n, line_cap, line_at;
    bool busy;                   /* compacting line[line_at - 1] */
    bool began_as_leader;        /* the round then lacks the limits of a follower */
    struct cleaner_work *paused; /* owned; its round waits for queues (superseded.h) */
    int64_t began_ms, stepped_ms;
    uint64_t left_bytes;
    struct clean_counts before; /* the counts when the round began */

    struct clean_counts counts;
    uint64_t rounds, failures, busy_ms, recopies;
};

struct cleaner *cleaner_new(void)
{
    return MEM_NEW(struct cleaner);
}

static void work_free(struct work *w)
{
    clean_round_free(((struct cleaner_work *)w)->round);
    view_unref(((struct cleaner_work *)w)->view);
    mem_free(w);
}

void cleaner_free(struct cleaner *c)
{
    if (c->paused)
        work_free(&c->paused->work);
    mem_free(c->line);
    mem_free(c);
}

/* ---- the rules of a partition ---- */

/* At startup, signatures are reloaded from their records, so these are not compacted while the
 * contract still remembers them. The same holds for IDs while a node cannot read them elsewhere. */
static struct clean_rules topic_rules(const struct broker *b, const struct view_topic *t,
                                      bool has_signatures)
{
    const struct contract *k = t->governed ? t->contract : NULL;
    int64_t least_ms = k && (has_signatures || k->signing.required) ? contract_remembers_ms(k) : 0;
    struct clean_ids ids = {0};
    if (k && k->once.id != ONCE_NONE)
        ids = (struct clean_ids){.keep_ms = k->once.window_ms + 2 * (int64_t)CONTRACT_ONCE_SLACK_MS,
                                 .rule = admit_id_rule(k),
                                 .encode = admit_id_encode,
                                 .ctx = k};
    if (!view_allows(b->view, FEATURE_IDS_ON_DISK))
        least_ms = max_i64(least_ms, ids.keep_ms);
    return (struct clean_rules){.min_lag_ms = max_i64(t->compaction.min_lag_ms, least_ms),
                                .max_lag_ms = t->compaction.max_lag_ms,
                                .delete_retention_ms = t->compaction.delete_retention_ms,
                                .dirty_ratio = t->compaction.dirty_ratio,
                                .ids = ids};
}

int64_t cleaner_segment_ms(const struct broker *b, const struct view_topic *t)
{
    struct clean_rules rules = topic_rules(b, t, false);
    int64_t own = config_own_number(t, "segment.ms"), lag = clean_segment_ms(&rules);
    int64_t set = own > 0 ? own : store_config_in_force(b->store)->segment_ms;
    return t->compaction.on && lag < set ? lag : own;
}

/* Tombstones and markers may be purged only below this offset. A follower that misses one must copy
 * the whole log again, so the leader keeps them for live followers and the standby. Otherwise a
 * slow copy might never finish. */
static int64_t purge_below(const struct broker *b, const struct partition *p)
{
    int64_t below = INT64_MAX;
    const struct topic_link *link = p->topic->view->link;
    if (link && link->link.n > 0 && !link->status.is_forced) {
        /* A revert needs those that were written after the promotion. */
        if (link->status.state == LINK_PROMOTED || link->status.state == LINK_REVERTING)
            below = link_partition(link, p->index).end_offset;
    }
    if (p->lead) {
        struct replica_follower_facts fact[REPLICA_SET_MAX];
        size_t n = replica_leader_facts(p->lead, fact, REPLICA_SET_MAX);
        if (b->now_ms < p->standby_until_ms)
            below = min_i64(below, p->standby_offset);
        for (size_t i = 0; i < n; i++) {
            const struct view_node *node = view_node_by_id(b->view, fact[i].node);
            if (node && !node->fenced)
                below = min_i64(below, fact[i].end);
        }
    }
    /* Purging below the purged offset does not raise it, so it makes no copy begin again. */
    return max_i64(below, plog_purged_offset(p->log));
}

/* Compaction makes committed records ordinary ones, which a failover could not leave out, and it
 * removes those that a failover has left out. Erasures and a full disk take precedence. */
static int64_t transactions_kept_from(const struct broker *b, const struct partition *p)
{
    if (!p->outcomes || p->erase_pass || tier_space_is_short(b))
        return INT64_MAX;
    bool has_standby = p->lead && b->now_ms < p->standby_until_ms;
    return min_i64(has_standby ? p->standby_offset : INT64_MAX, cuts_kept_from(b, p));
}

static struct clean_rules partition_rules(const struct broker *b, const struct partition *p)
{
    struct clean_rules rules = topic_rules(b, p->topic->view, p->signed_until_ms > b->early_ms);
    /* A record may supersede others only when no truncation or abort can remove it. */
    rules.below = min_i64(partition_stable_offset(p), transactions_kept_from(b, p));
    rules.below = min_i64(rules.below, once_memory_unsettled_from(p));
    rules.purge_below = purge_below(b, p);
    superseded_adjust_rules(b, p, &rules);
    return rules;
}

/* Asked before a round and after each of its steps. `p` may be NULL. */
static bool may_clean(const struct broker *b, const struct partition *p)
{
    if (!p || !p->topic->view->compaction.on || b->now_ms < p->clean_again_ms)
        return false;
    /* A restore compares the log with the backup. */
    if (b->view->restore != RESTORE_NONE)
        return false;
    /* A round cannot read damaged records, and an erasure's rewrite replaces the same files. */
    return !plog_has_damage(p->log) && !p->is_rewritten;
}

bool cleaner_reach(const struct broker *b, const struct partition *p, int64_t *end)
{
    struct clean_rules rules = partition_rules(b, p);
    return plog_clean_reach(p->log, &rules, b->now_ms, end) == 0;
}

const char *cleaner_force(const struct broker *b, const struct partition *p, int64_t offset)
{
    plog_clean_force(p->log, offset);
    if (b->view->restore != RESTORE_NONE)
        return "compaction waits for the end of a restore";
    if (b->group_time.doubted)
        return "compaction waits because the clock is in doubt";
    if (b->now_ms < p->clean_again_ms)
        return "compaction has failed; see this node's log";
    if (partition_stable_offset(p) < offset)
        return "compaction waits for an open transaction";
    return NULL;
}

static struct partition *partition_of(const struct broker *b, const struct cleaner_turn *turn)
{
    const struct topic_row *t = topic_by_id(b, turn->topic.bytes);
    return t && turn->index < t->partitions_n ? t->partition[turn->index] : NULL;
}

/* ---- a round ---- */

static void work_run(struct work *w)
{
    clean_round_step(((struct cleaner_work *)w)->round, w->disk);
}

static void step(struct broker *b, struct cleaner_work *w)
{
    ASSERT(b->partitions.cleaner->busy);
    b->partitions.cleaner->left_bytes = clean_round_left_bytes(w->round);
    w->work =
        (struct work){.run = work_run, .done = cleaner_worked, .free = work_free, .disk = b->disk};
    broker_effect(b, EFFECT_WORK)->work = &w->work;
}

static void tell_aborted(void *arg, int64_t producer_id, int64_t first_offset, int64_t last_offset)
{
    clean_round_aborted(arg, producer_id, first_offset, last_offset);
}

static void tell_producer(void *arg, int64_t producer_id, int64_t oldest_offset)
{
    clean_round_producer(arg, producer_id, oldest_offset);
}

static void begin(struct broker *b, struct partition *p)
{
    ASSERT(!b->partitions.cleaner->busy && may_clean(b, p));
    struct cleaner *c = b->partitions.cleaner;
    struct clean_rules rules = partition_rules(b, p);
    struct clean_need need = plog_clean_need(p->log, &rules, b->now_ms);
    if (!need.supersedes && !need.purges)
        return;
    /* Startup resumes from the partition's note, and would wait forever for a removed marker. */
    if (p->noted_offset < need.end)
        rebuild_note(b, p);
    uint64_t memory = b->config.compaction_memory_bytes;
    struct clean_means means = {
        .memory_bytes = memory ? memory : BROKER_CLEAN_MEMORY_BYTES,
        /* The other half is for producers, and for the journal. */
        .room_bytes = b->free_bytes < 0 ? UINT64_MAX : (uint64_t)b->free_bytes / 2,
        .step_bytes = b->config.compaction_step_bytes ? b->config.compaction_step_bytes
                                                      : BROKER_CLEAN_STEP_BYTES};
    struct slice secret = slice_of(b->config.login_secret, sizeof b->config.login_secret);
    for (size_t i = 0; i < 2; i++)
        means.seed[i] = hash_bytes(secret, broker_random(b));
    struct cleaner_work *w = MEM_NEW(struct cleaner_work);
    w->round = plog_clean_begin(p->log, &rules, &need, &means, b->now_ms);
    w->view = view_ref(b->view);
    w->ids = rules.ids;
    partition_aborted(p, need.from, need.end, tell_aborted, w->round);
    txn_each_oldest(p->producers, tell_producer, w->round);
    c->busy = true;
    c->began_ms = b->now_ms;
    c->began_as_leader = p->lead != NULL;
    c->before = c->counts;
    step(b, w);
}

static void begin_next(struct broker *b)
{
    struct cleaner *c = b->partitions.cleaner;
    while (!c->busy && c->line_at < c->line_n && store_clean_prepare(b->store)) {
        struct partition *p = partition_of(b, &c->line[c->line_at++]);
        if (may_clean(b, p))
            begin(b, p);
    }
}

static void tell_done(const struct broker *b, const struct partition *p)
{
    const struct cleaner *c = b->partitions.cleaner;
    uint64_t read = c->counts.read_bytes - c->before.read_bytes;
    log_event(read >= BROKER_CLEAN_TELL_BYTES ? LOG_INFO : LOG_DEBUG, "broker", "compacted",
              LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
              LOG_I("offset", plog_cleaned_offset(p->log)), LOG_I("read_bytes", read),
              LOG_I("freed_bytes", c->counts.freed_bytes - c->before.freed_bytes),
              LOG_I("ms", b->now_ms - c->began_ms));
}

/* Does the round keep all IDs that the contract needs by now? */
static bool keeps_ids(const struct broker *b, const struct partition *p,
                      const struct cleaner_work *w)
{
    struct clean_ids now = topic_rules(b, p->topic->view, false).ids;
    return now.keep_ms == 0 || (now.rule == w->ids.rule && now.keep_ms <= w->ids.keep_ms);
}

/* A former leader's round may remove records that a queue has begun, and can no longer evict. */
static bool has_lost_queues(const struct cleaner *c, const struct partition *p)
{
    return c->began_as_leader && !p->lead && unfinished_may_have_letters(p->topic->view);
}

/* Applies the result of a step, unless the round must pause. */
static void apply_step(struct broker *b, struct cleaner_work *w)
{
    ASSERT(b->partitions.cleaner->busy && b->partitions.cleaner->line_at > 0);
    struct cleaner *c = b->partitions.cleaner;
    struct partition *p = partition_of(b, &c->line[c->line_at - 1]);
    struct err err = {0};
    enum superseded_decision decision = SUPERSEDED_GIVE_UP;
    if (may_clean(b, p) && keeps_ids(b, p, w) && !has_lost_queues(c, p))
        decision = superseded_check(b, p, w->round, b->now_ms - c->stepped_ms);
    c->paused = decision == SUPERSEDED_PAUSE ? w : NULL;
    if (c->paused)
        return;
    enum clean_state state = store_clean_stepped(
        b->store, w->round, decision == SUPERSEDED_CONTINUE, &b->ops, &c->counts, &err);
    if (state == CLEAN_GOES_ON) {
        step(b, w);
        return;
    }
    work_free(&w->work);
    c->busy = false;
    c->left_bytes = 0;
    c->busy_ms += (uint64_t)(b->now_ms - c->began_ms);
    if (state == CLEAN_DONE) {
        c->rounds++;
        p->clean_again_ms = 0;
        superseded_round_done(p);
        tell_done(b, p);
    } else if (state == CLEAN_FAILED && p) {
        c->failures++;
        p->clean_again_ms = b->now_ms + BROKER_CLEAN_AGAIN_MS;
        log_event(LOG_ERROR, "broker", "compaction has failed, and is tried again later",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_T("why", err.msg));
    }
    begin_next(b);
}

void cleaner_worked(struct broker *b, struct work *work)
{
    b->partitions.cleaner->stepped_ms = b->now_ms;
    apply_step(b, (struct cleaner_work *)work);
}

/* ---- the queue ---- */

static int by_urgency(const void *a, const void *b)
{
    const struct cleaner_turn *x = a, *y = b;
    if (x->urgency != y->urgency)
        return x->urgency > y->urgency ? -1 : 1;
    int order = memcmp(x->topic.bytes, y->topic.bytes, sizeof x->topic.bytes);
    return order ? order : (x->index > y->index) - (x->index < y->index);
}

static void line_up(struct broker *b, struct partition *p)
{
    ASSERT(!b->partitions.cleaner->busy);
    struct cleaner *c = b->partitions.cleaner;
    struct clean_rules rules = partition_rules(b, p);
    struct clean_need need = plog_clean_need(p->log, &rules, b->now_ms);
    if ((!need.supersedes && !need.purges) || !superseded_may_begin(b, p))
        return;
    MEM_ROOM(c->line, c->line_n, c->line_cap, 16);
    c->line[c->line_n++] =
        (struct cleaner_turn){p->topic->id, p->index, need.dirty_ratio + (double)need.late_ms};
}

void cleaner_tick(struct broker *b)
{
    struct cleaner *c = b->partitions.cleaner;
    struct map_iter it = {0};
    if (c->paused)
        apply_step(b, c->paused);
    if (!c->busy && c->line_at == c->line_n) {
        c->line_n = c->line_at = 0;
        while (map_next(&b->partitions.topics_by_id, &it)) {
            const struct topic_row *t = it.value;
            for (int32_t i = 0; t->view->compaction.on && i < t->partitions_n; i++)
                if (may_clean(b, t->partition[i]))
                    line_up(b, t->partition[i]);
        }
        if (c->line_n)
            qsort(c->line, c->line_n, sizeof *c->line, by_urgency);
    }
    begin_next(b);
}

/* ---- between replicas ---- */

/* Below its purged offset, a log has none of the records that the purged tombstones and markers
 * applied to. A copy is therefore correct if everything in it below that offset comes from logs
 * with the same purged offset. A log that ends at or above the leader's purged offset has missed
 * nothing. */
bool cleaner_has_missed(struct broker *b, struct partition *p, int64_t leader_purged)
{
    int64_t own = plog_purged_offset(p->log), end = plog_end_offset(p->log);
    if (p->checkpoint.must_copy_again)
        return true;
    if (leader_purged < 0 || leader_purged == own)
        return false;
    if (leader_purged <= end && own <= end)
        return false;
    /* An empty log has no record that a purged tombstone applied to. It notes the offset, so that
     * it notices if that changes before the copy has passed it. */
    if (plog_start_wanted(p->log) == end) {
        plog_set_purged_offset(b->store, p->log, leader_purged);
        return false;
    }
    if (plog_stable_offset(p->log) == end) { /* otherwise this is called again */
        b->partitions.cleaner->recopies++;
        log_event(LOG_WARN, "broker",
                  "its leader has dropped tombstones that this replica lacks: it is copied anew",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index), LOG_I("end", end),
                  LOG_I("purged", leader_purged));
    }
    return true;
}

/* Lowers the purged offset after an unclean election of a replica that was still being copied. A
 * standby's leader continues the copy instead. */
void cleaner_lead(struct broker *b, struct partition *p)
{
    if (!standby_holds_copies(b) && plog_purged_offset(p->log) > plog_end_offset(p->log))
        plog_set_purged_offset(b->store, p->log, plog_end_offset(p->log));
}

void cleaner_retry_now(const struct broker *b, struct partition *p)
{
    if (p->clean_again_ms > b->now_ms)
        p->clean_again_ms = b->now_ms;
}

void cleaner_standby_fetched(const struct broker *b, struct partition *p, int64_t offset)
{
    enum { HOLD_MS = 5 * 60000 };
    p->standby_offset = offset;
    p->standby_until_ms = b->now_ms + HOLD_MS;
}

int64_t cleaner_intact_from(const struct partition *p)
{
    int64_t end = max_i64(plog_purged_offset(p->log), plog_cleaned_offset(p->log));
    if (!p->topic->view->compaction.on)
        return end;
    return max_i64(max_i64(end, plog_closed_end(p->log)), replica_leader_epoch_start(p->lead));
}

/* What this replica has copied may have been compacted by an earlier leader. */
int64_t cleaner_compacted_end(const struct partition *p)
{
    if (p->topic->view->internal) /* a rewrite repeats offsets without their transactions */
        return p->outcomes ? start_for_clients(p) : 0;
    int64_t end = plog_purged_offset(p->log);
    if (p->outcomes)
        end = max_i64(end, plog_cleaned_offset(p->log));
    if (p->outcomes && p->topic->view->compaction.on)
        end = max_i64(end, replica_leader_epoch_start(p->lead));
    return end;
}

/* ---- metrics ---- */

static void gauges_add(const struct broker *b, const struct partition *p, struct cleaner_gauges *g)
{
    struct clean_rules rules = partition_rules(b, p);
    struct clean_need need = plog_clean_need(p->log, &rules, b->now_ms);
    g->dirty_bytes += need.dirty_bytes;
    g->due += need.supersedes || need.purges;
    g->failing += p->clean_again_ms != 0;
    if ((uint64_t)need.late_ms > g->late_ms) {
        g->late_ms = (uint64_t)need.late_ms;
        g->latest = view_topic_name(p->topic->view);
    }
}

struct cleaner_gauges cleaner_gauges(const struct broker *b)
{
    struct cleaner_gauges g = {0};
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; t->view->compaction.on && i < t->partitions_n; i++)
            if (t->partition[i])
                gauges_add(b, t->partition[i], &g);
    }
    return g;
}

void cleaner_metrics(const struct broker *b, struct metric_set *out)
{
    const struct cleaner *c = b->partitions.cleaner;
    struct cleaner_gauges g = cleaner_gauges(b);
#include "broker/partitions/cleaner_metrics.def"
}
