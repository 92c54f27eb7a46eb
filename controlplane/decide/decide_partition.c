/* What leaders, operators and the controller ask of single partitions: a new ISR, a leader, other
 * replicas. Each partition is judged alone; the others of the request go on without it. */
#include "base/check.h"
#include "catalogue/deferral.h"
#include "catalogue/min_insync.h"
#include "catalogue/restore/last_backup.h"
#include "decide/decide_deferral.h"
#include "decide/decide_history.h"
#include "decide/decisions.h"
#include "decide/exclusion.h"
#include "decide/placing.h"

#include <stdio.h>

/* One partition being judged. */
struct judged {
    const struct request_partition *asked;
    const struct view_topic *t;
    struct partition_state old, now;
    struct result_partition *out;
};

static void refuse(struct judged *j, enum err_code code, const char *reason)
{
    j->out->code = code;
    snprintf(j->out->reason, sizeof j->out->reason, "%s", reason);
}

static void answer(struct judged *j, const struct partition_state *s)
{
    j->out->leader = s->leader;
    j->out->leader_epoch = s->leader_epoch;
    j->out->partition_epoch = s->partition_epoch;
}

/* The partition that is meant; false: answered. */
static bool find(struct placing *g, struct judged *j)
{
    j->out->leader = -1;
    j->t = view_topic_by_id(g->p->v, &j->asked->topic);
    if (!j->t || j->t->deleted || j->asked->partition < 0 ||
        j->asked->partition >= j->t->partitions_n) {
        refuse(j, ERR_NOT_FOUND, "partition.unknown");
        return false;
    }
    partition_load(&j->old, &j->t->partition[j->asked->partition]);
    j->now = j->old;
    answer(j, &j->old);
    return true;
}

/* The list in the request as a set: no node twice, not too many. */
static bool asked_set(struct judged *j, struct node_set *s)
{
    s->n = 0;
    for (int32_t i = 0; i < j->asked->replicas_n; i++) {
        if (s->n >= CATALOGUE_REPLICAS_MAX * 2 || node_set_has(s, j->asked->replica[i]))
            return false;
        node_set_add(s, j->asked->replica[i]);
    }
    return true;
}

/* --- a new ISR (KIP-497) -------------------------------------------------------------------------
 */

/* May this replica come into the ISR? KIP-903: what it has fetched, it has fetched in the life that
 * the catalogue knows; a restart since would have lost what was not synced, or everything. */
static const char *unfit(struct placing *g, const struct judged *j, int32_t i)
{
    const struct member *m = members_find(&g->members, j->asked->replica[i]);
    if (!m || !m->member || m->fenced)
        return "fenced";
    if (!j->asked->broker_epoch || j->asked->broker_epoch[i] != m->broker_epoch)
        return "broker-epoch";
    return NULL;
}

static bool alter_allowed(struct placing *g, struct judged *j, const struct node_set *isr)
{
    const struct request_partition *a = j->asked;
    if (a->leader_epoch != j->old.leader_epoch || j->old.leader != g->p->r->partitions.sender_id) {
        refuse(j, ERR_CONFLICT, "leader-epoch");
        return false;
    }
    if (a->partition_epoch != j->old.partition_epoch) {
        refuse(j, ERR_CONFLICT, "partition-epoch");
        return false;
    }
    if (!node_set_has(isr, j->old.leader)) {
        refuse(j, ERR_INVALID, "replicas.invalid");
        return false;
    }
    for (int32_t i = 0; i < a->replicas_n; i++) {
        if (!node_set_has(&j->old.replicas, a->replica[i])) {
            refuse(j, ERR_INVALID, "replicas.invalid");
            return false;
        }
        const char *why = node_set_has(&j->old.isr, a->replica[i]) ? NULL : unfit(g, j, i);
        if (why) {
            refuse(j, ERR_CONFLICT, why);
            return false;
        }
    }
    return true;
}

static void alter(struct placing *g, struct judged *j)
{
    struct node_set isr;
    int32_t min_insync = j->t->min_insync_replicas;
    if (!asked_set(j, &isr)) {
        refuse(j, ERR_INVALID, "replicas.invalid");
        return;
    }
    if (!alter_allowed(g, j, &isr))
        return;
    if (!exclusion_filter_isr(g, &j->old.isr, min_insync, &isr)) {
        refuse(j, ERR_CONFLICT, "unfit");
        return;
    }
    partition_set_isr(&j->now, &isr, min_insync);
    partition_complete(&j->now, min_insync);
    partition_elect(&j->now, &g->members, min_insync);
}

/* Is the sender who it says, in its present life? Else all of it is refused. */
static bool sender_ok(struct placing *g)
{
    const struct plan *p = g->p;
    const struct member *m = members_find(&g->members, p->r->partitions.sender_id);
    if (!m || !m->member || m->fenced) {
        outcome_set(p->out, ERR_CONFLICT, "fenced", "node %d is fenced",
                    p->r->partitions.sender_id);
        return false;
    }
    if (m->broker_epoch != p->r->partitions.sender_epoch) {
        outcome_set(p->out, ERR_CONFLICT, "broker-epoch",
                    "node %d has registered again since: its broker epoch is %llu, not %llu",
                    p->r->partitions.sender_id, (unsigned long long)m->broker_epoch,
                    (unsigned long long)p->r->partitions.sender_epoch);
        return false;
    }
    return true;
}

/* --- a leader ------------------------------------------------------------------------------------
 */

static void elect_preferred(struct placing *g, struct judged *j)
{
    int32_t first = j->old.replicas.id[0];
    const struct member *m = members_find(&g->members, first);
    if (j->old.leader == first)
        refuse(j, ERR_OK, "not-needed");
    else if (!node_set_has(&j->old.isr, first) || !members_serves(&g->members, first))
        refuse(j, ERR_UNAVAILABLE, "preferred-unavailable");
    else if (m->draining)
        refuse(j, ERR_UNAVAILABLE, "draining");
    else if (m->unfit)
        refuse(j, ERR_UNAVAILABLE, "unfit");
    else
        j->now.leader = j->now.last_leader = first;
}

/* An unclean election takes the node that the operator names. In a conflict, one must be named. */
static bool choose_unclean(struct placing *g, struct judged *j)
{
    const struct request_partition *a = j->asked;
    if (a->replicas_n == 0 && view_conflict_of(j->t, a->partition)) {
        refuse(j, ERR_UNAVAILABLE, "conflict");
        return false;
    }
    if (a->replicas_n == 0)
        return true;
    if (!node_set_has(&j->old.replicas, a->replica[0]) ||
        !members_serves(&g->members, a->replica[0])) {
        refuse(j, ERR_UNAVAILABLE, "node-unavailable");
        return false;
    }
    j->now.last_leader = a->replica[0];
    return true;
}

/* After a recovery or a snapshot, a leader whose log does not continue the tier waits until it can
 * save that log. An unclean election that names it accepts the loss, for all replicas. */
static bool ends_wait_for_saving(const struct view *v, const struct judged *j)
{
    const struct request_partition *a = j->asked;
    struct partition_history h = view_history(j->t, a->partition);
    if (!site_originates(&v->site) || a->replicas_n == 0 || a->replica[0] != j->old.leader ||
        h.n == 0)
        return false;
    enum history_cause cause = h.change[h.n - 1].cause;
    return view_tier(j->t, a->partition).version > 0 &&
           (cause == HISTORY_BY_RECOVERY || cause == HISTORY_BY_SNAPSHOT);
}

/* Would producers write at offsets whose records a backup may have? A refill keeps them out. The
 * replicas of a conflict have used the offsets already, and a standby copies from its primary. */
static bool prevents_refill(const struct view *v, const struct view_topic *t, int32_t partition)
{
    return view_is_in_a_backup(v) && site_originates(&v->site) &&
           !view_history(t, partition).refilling && !view_conflict_of(t, partition);
}

static void elect(struct placing *g, struct judged *j)
{
    if (!j->asked->unclean && j->old.leader >= 0) {
        elect_preferred(g, j);
        return;
    }
    if (j->old.leader >= 0 && ends_wait_for_saving(g->p->v, j)) {
        plan_set_action(g->p, "partition.elect-unclean");
        history_begin(g->p, j->t, j->asked->partition, ++j->now.leader_epoch, HISTORY_BY_ELECTION);
        return;
    }
    if (j->old.leader >= 0) {
        refuse(j, ERR_OK, "not-needed");
        return;
    }
    partition_elect(&j->now, &g->members, j->t->min_insync_replicas);
    if (j->now.leader >= 0 || (j->asked->unclean && !choose_unclean(g, j)))
        return;
    if (!j->asked->unclean || !partition_elect_unclean(&j->now, &g->members)) {
        refuse(j, ERR_UNAVAILABLE, "no-eligible");
        return;
    }
    if (prevents_refill(g->p->v, j->t, j->asked->partition) &&
        !plan_overrides(g->p, GUARD_PREVENTS_REFILL)) {
        j->now = j->old;
        refuse(j, ERR_DENIED, plan_code_name(GUARD_PREVENTS_REFILL));
        return;
    }
    /* A new replica may lead now; where it is the only one nobody will report another ISR. */
    partition_complete(&j->now, j->t->min_insync_replicas);
    plan_set_action(g->p, "partition.elect-unclean");
    j->now.leader_epoch++;
    placing_skip_epochs(g, &j->old, &j->now);
    /* After a loss of power, the best log that is in service wins unless the operator names one. */
    bool compares =
        j->asked->replicas_n == 0 && deferral_shows_loss(g, j->t, j->asked->partition, &j->old);
    history_begin(g->p, j->t, j->asked->partition, j->old.leader_epoch + 1,
                  compares ? HISTORY_BY_POWER_LOSS : HISTORY_BY_ELECTION);
}

/* The elected node reports the end of its log or, with `unclean`, a loss that it has found. */
static void start_history(struct placing *g, struct judged *j)
{
    const struct request_partition *a = j->asked;
    if (a->leader_epoch != j->old.leader_epoch || j->old.leader != g->p->r->partitions.sender_id) {
        refuse(j, ERR_CONFLICT, "leader-epoch");
    } else if (a->unclean) {
        history_begin(g->p, j->t, a->partition, ++j->now.leader_epoch, HISTORY_BY_SNAPSHOT);
    } else if (!history_is_pending(view_history(j->t, a->partition))) {
        refuse(j, ERR_OK, "not-needed");
    } else if (a->end_offset < 0) {
        refuse(j, ERR_INVALID, "offset.invalid");
    } else {
        history_refilled(g->p, j->t, a->partition,
                         conflict_end(g->p, j->t, a->partition, a->end_offset), a->last_epoch);
        if (g->partitions++ < CATALOGUE_AUDIT_PARTITIONS_MAX)
            bytes_printf(&g->told, "%s{\"topic\":\"%.*s\",\"partition\":%d,\"end_offset\":%lld}",
                         g->told.n ? "," : "", SLICE_FMT(j->t->name), a->partition,
                         (long long)a->end_offset);
    }
}

/* An outdated leader has also lost whatever it had acknowledged without its successor. */
static bool successor_may_lack_records(const struct view *v, const struct judged *j, int32_t node)
{
    return !node_set_has(&j->old.isr, node) && !node_set_has(&j->old.elr, node) &&
           deferral_can_compare(v, j->t);
}

/* The leader has resigned, so its epoch ends even if the other replica cannot take over. */
static void yield(struct placing *g, struct judged *j)
{
    const struct request_partition *a = j->asked;
    enum yield_cause cause = g->p->r->partitions.cause;
    if (a->leader_epoch != j->old.leader_epoch || j->old.leader != g->p->r->partitions.sender_id) {
        refuse(j, ERR_CONFLICT, "leader-epoch");
        return;
    }
    if (a->replicas_n != 1 || !a->broker_epoch || a->end_offset < 0 ||
        a->last_epoch > INT32_MAX / 2) {
        refuse(j, ERR_INVALID, "replicas.invalid");
        return;
    }
    /* The voters may have forgotten epochs that the other replica has records of. */
    j->now.leader_epoch = (a->last_epoch > a->leader_epoch ? a->last_epoch : a->leader_epoch) + 1;
    const struct member *m = members_find(&g->members, a->replica[0]);
    if (!m || !m->member || m->broker_epoch != a->broker_epoch[0] ||
        (m->fenced && cause == YIELD_TO_LONGER) ||
        (!node_set_has(&j->old.replicas, m->id) && j->old.replicas.n >= CATALOGUE_REPLICAS_MAX))
        return;
    partition_yield(&j->now, m->id, j->t->min_insync_replicas);
    if (cause != YIELD_TO_LONGER || deferral_awaits_comparison(g->p->v, j->t, a->partition))
        j->now.elr.n = 0; /* they were judged by the leader's log */
    if (cause == YIELD_TO_COMPLETE && successor_may_lack_records(g->p->v, j, m->id))
        history_begin(g->p, j->t, a->partition, j->now.leader_epoch, HISTORY_BY_SNAPSHOT);
    if (cause == YIELD_CONFLICT) {
        j->now.isr.n = 0;
        conflict_begin(
            g->p, j->t, a->partition,
            &(struct view_conflict){j->now.leader_epoch, {j->old.leader, m->id}, a->end_offset});
    }
    partition_elect(&j->now, &g->members, j->t->min_insync_replicas);
}

/* --- other replicas (KIP-455) --------------------------------------------------------------------
 */

static const char *target_unfit(struct placing *g, const struct judged *j,
                                const struct node_set *target)
{
    if (target->n > CATALOGUE_REPLICAS_MAX || min_insync_replicas_needed(j->t) > target->n ||
        !partition_can_hold(&j->old, target))
        return "replicas.invalid";
    for (int32_t i = 0; i < target->n; i++) {
        const struct member *m = members_find(&g->members, target->id[i]);
        bool there = node_set_has(&j->old.replicas, target->id[i]);
        if (!m || !m->member)
            return "replicas.invalid";
        if (m->draining && !there)
            return "draining";
    }
    return NULL;
}

static void reassign(struct placing *g, struct judged *j)
{
    struct node_set target;
    int32_t min_insync = j->t->min_insync_replicas;
    if (!asked_set(j, &target)) {
        refuse(j, ERR_INVALID, "replicas.invalid");
        return;
    }
    if (target.n == 0) {
        if (j->old.target.n == 0)
            refuse(j, ERR_NOT_FOUND, "no-reassignment");
        else if (!partition_cancel(&j->now))
            refuse(j, ERR_UNAVAILABLE, "would-be-unclean");
    } else {
        const char *why = target_unfit(g, j, &target);
        if (why)
            refuse(j, ERR_INVALID, why);
        else if (j->old.target.n ? node_set_same(&target, &j->old.target)
                                 : node_set_same(&target, &j->old.replicas))
            refuse(j, ERR_OK, "not-needed");
        else if (!partition_reassign(&j->now, &target))
            refuse(j, ERR_UNAVAILABLE, "would-be-unclean");
    }
    if (j->out->reason[0]) {
        j->now = j->old;
        return;
    }
    if (target.n && target.n < j->t->replicas_wanted &&
        target.n < j->old.replicas.n - j->old.adding) {
        placing_want(g->p, j->t, target.n); /* or the controller would add the replica again */
        placing_touch(g->p, j->t);
    }
    if (target.n && target.n < j->old.replicas.n - j->old.adding)
        growth_note_removal(g->p, j->t);
    partition_complete(&j->now, min_insync);
    partition_elect(&j->now, &g->members, min_insync);
    deferral_elect(g, j->t, j->asked->partition, &j->now);
}

/* An item stands for its whole topic. */
static void change_deferral(struct placing *g, struct judged *j)
{
    if (j->asked->partition != 0)
        refuse(j, ERR_INVALID, "partition.unknown");
    else if (!deferral_change(g, j->t, (uint64_t)j->asked->end_offset))
        refuse(j, ERR_OK, "not-needed");
}

/* --- all of a request ----------------------------------------------------------------------------
 */

/* Whoever names a partition twice would have both judged by the state before. */
static bool request_ok(struct plan *p)
{
    const struct request *r = p->r;
    if (r->partitions.n > CATALOGUE_REQUEST_PARTITIONS_MAX) {
        outcome_set(p->out, ERR_LIMIT, "partitions.too-many",
                    "%zu partitions in one request: at most %d", r->partitions.n,
                    CATALOGUE_REQUEST_PARTITIONS_MAX);
        return false;
    }
    struct map seen;
    bool twice = false;
    map_init(&seen, 0);
    for (size_t i = 0; i < r->partitions.n && !twice; i++) {
        uint8_t key[20];
        memcpy(key, r->partitions.item[i].topic.bytes, 16);
        memcpy(key + 16, &r->partitions.item[i].partition, 4);
        twice = map_put(&seen, slice_of(key, sizeof key), p) != NULL;
    }
    map_free(&seen);
    if (twice)
        outcome_set(p->out, ERR_INVALID, "partitions.twice", "a partition appears twice");
    return !twice;
}

static void judge_all(struct placing *g, void (*judge)(struct placing *g, struct judged *j))
{
    struct plan *p = g->p;
    struct judged *j = arena_alloc(&p->arena, sizeof *j);
    result_partitions_new(p->out, p->r->partitions.n);
    for (size_t i = 0; i < p->r->partitions.n; i++) {
        j->asked = &p->r->partitions.item[i];
        j->out = &p->out->partitions.item[i];
        if (!find(g, j))
            continue;
        judge(g, j);
        if (placing_put(g, j->t, j->asked->partition, &j->old, &j->now))
            answer(j, &j->now);
    }
    if (p->r->partitions.n == 1 && g->partitions)
        plan_set_target(p, slice_str(arena_printf(&p->arena, "Topic/%.*s/%d", SLICE_FMT(j->t->name),
                                                  j->asked->partition)));
}

void decide_partitions(struct plan *p)
{
    static void (*const judges[])(struct placing *, struct judged *) = {alter, elect, reassign};
    static const char *const actions[] = {"partition.alter-isr", "partition.elect",
                                          "partition.reassign"};
    unsigned k = (unsigned)p->r->kind - REQUEST_PARTITION_ALTER;
    plan_set_action(p, actions[k]);
    if (!request_ok(p) || (p->r->kind != REQUEST_PARTITION_ALTER && !plan_owner(p, -1, SLICE_NULL)))
        return;
    struct placing g;
    placing_open(&g, p);
    if (p->r->kind != REQUEST_PARTITION_ALTER || sender_ok(&g))
        judge_all(&g, judges[k]);
    placing_close(&g);
}

static void judge_for_sender(struct plan *p, const char *action,
                             void (*judge)(struct placing *g, struct judged *j))
{
    struct placing g;
    plan_set_action(p, action);
    if (!request_ok(p))
        return;
    placing_open(&g, p);
    if (sender_ok(&g))
        judge_all(&g, judge);
    placing_close(&g);
}

void decide_history_start(struct plan *p)
{
    judge_for_sender(p, "partition.history-start", start_history);
}

void decide_deferral(struct plan *p)
{
    judge_for_sender(p, "partition.deferral", change_deferral);
}

void decide_yield(struct plan *p)
{
    static const char *const actions[YIELD_CAUSES] = {[YIELD_TO_LONGER] = "partition.elect-longer",
                                                      [YIELD_TO_COMPLETE] =
                                                          "partition.leader-outdated",
                                                      [YIELD_CONFLICT] = "partition.conflict"};
    unsigned cause = (unsigned)p->r->partitions.cause;
    if (cause >= YIELD_CAUSES || !actions[cause]) {
        outcome_set(p->out, ERR_INVALID, "request.invalid", "the request to yield is malformed");
        return;
    }
    judge_for_sender(p, actions[cause], yield);
}
