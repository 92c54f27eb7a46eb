/* Decides the change that removes all lost nodes at once. Each partition keeps its surviving
 * replicas, and a topic that lost some records its previous count (view_topic.replicas_wanted). */
#include "base/minmax.h"
#include "catalogue/tier/tier_rows.h"
#include "decide/access/decide_node_keys.h"
#include "decide/decide_deferral.h"
#include "decide/decide_history.h"
#include "decide/decisions.h"
#include "decide/placing.h"
#include "decide/plan.h"
#include "decide/recovery/decisions.h"
#include "decide/recovery/recover.h"
#include "decide/restore/restore.h"
#include "decide/restore/restoring.h"

#include <stdlib.h>

/* The lost nodes may have continued for a while with entries that no survivor has. Clients
 * remember the leader epochs and producer IDs from that time, so both skip far ahead. */
enum { EPOCH_GAP = 100000, PRODUCER_ID_GAP = 1000000000 };

int recover_replica_compare(const void *a, const void *b)
{
    const struct recover_replica *x = a, *y = b;
    int order = memcmp(x->topic.bytes, y->topic.bytes, sizeof x->topic.bytes);
    return order ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

bool recover_survives(const struct recovery *r, int32_t node)
{
    for (size_t i = 0; i < r->survivors_n; i++)
        if (r->survivor[i].id == node)
            return true;
    return false;
}

/* As in Raft, a log that ends in a later epoch contains everything acknowledged in earlier
 * epochs. */
static bool is_longer(const struct recover_replica *a, const struct recover_replica *b)
{
    return a->epoch != b->epoch && a->end > a->start && b->end > b->start ? a->epoch > b->epoch
                                                                          : a->end > b->end;
}

struct surviving_log {
    const struct recover_replica *log;
    bool is_in_sync; /* or eligible to lead */
};

/* A leader that has written nothing ends in an earlier epoch than the records that it has replaced.
 * So do its followers. */
static bool has_replaced(const struct view_topic *t, struct surviving_log a, struct surviving_log b)
{
    struct partition_history h = view_history(t, a.log->partition);
    int64_t confirmed = b.log->end - b.log->unconfirmed;
    int32_t known_epoch = t->partition[a.log->partition].leader_epoch;
    /* A log that is in sync has all acknowledged records, unless the catalogue is outdated. */
    if (a.log->epoch < 0 || a.log->epoch >= b.log->epoch ||
        (b.is_in_sync && a.log->last_epoch <= known_epoch))
        return false;
    for (int32_t i = 0; i < h.n && !b.is_in_sync; i++) {
        const struct history_change *c = &h.change[i];
        if (c->cause != HISTORY_BY_SNAPSHOT && c->offset != HISTORY_OFFSET_PENDING &&
            c->leader_epoch > b.log->last_epoch && c->offset < b.log->end &&
            (a.is_in_sync || a.log->last_epoch >= c->leader_epoch))
            return true;
    }
    /* Up to there, it has nothing that b lacks, and may have been started from a snapshot. */
    if (a.log->last_epoch > b.log->last_epoch)
        return a.log->end > confirmed;
    return a.is_in_sync && !b.is_in_sync && a.log->end >= b.log->end &&
           a.log->end - a.log->unconfirmed > confirmed && b.log->last_epoch < known_epoch;
}

/* `log` is NULL if the node has no replica of the key's partition. */
static struct surviving_log surviving_log_of(const struct recover_node *n,
                                             const struct view_topic *t,
                                             const struct recover_replica *key)
{
    const struct view_partition *p = &t->partition[key->partition];
    return (struct surviving_log){
        n->replicas_n
            ? bsearch(key, n->replica, n->replicas_n, sizeof *key, recover_replica_compare)
            : NULL,
        view_ids_have(p->isr, p->isr_n, n->id) || view_ids_have(p->elr, p->elr_n, n->id)};
}

/* Never true of the log that ends in the earliest epoch, so one candidate always remains. */
static bool is_replaced(const struct recovery *r, const struct view_topic *t,
                        struct surviving_log own)
{
    for (size_t i = 0; i < r->survivors_n; i++) {
        struct surviving_log other = surviving_log_of(&r->survivor[i], t, own.log);
        if (other.log && has_replaced(t, other, own))
            return true;
    }
    return false;
}

bool recover_uses_tier(const struct view_topic *t)
{
    return tier_was_used(t);
}

/* Tiered records were acknowledged, so a log with a record of their epoch or a later one has them.
 */
bool recover_continues_tier(const struct recover_replica *log, const struct partition_tier *row)
{
    return log && log->end >= row->end &&
           (log->start >= row->end || log->epoch < 0 || log->epoch >= row->last_epoch);
}

/* A log that does not continue the tier was out of sync, whatever the catalogue says. */
static void add_tier(const struct recovery *r, const struct view_topic *t,
                     const struct recover_replica *key, struct recover_partition *x)
{
    const struct recover_tier *found =
        r->tiers_n ? bsearch(key, r->tier, r->tiers_n, sizeof *found, recover_replica_compare)
                   : NULL;
    x->tier = found ? found->row : view_tier(t, key->partition);
    bool continues = recover_continues_tier(x->log, &x->tier);
    x->end = continues ? x->log->end : x->tier.end;
    if (found && x->tier.root.leader_epoch > x->last_epoch)
        x->last_epoch = x->tier.root.leader_epoch;
    if (x->log && !continues)
        x->state = RECOVER_BEHIND;
}

struct recover_partition recover_partition(const struct recovery *r, const struct view_topic *t,
                                           int32_t number)
{
    const struct view_partition *p = &t->partition[number];
    const struct recover_replica key = {.topic = t->id, .partition = number};
    struct recover_partition out = {
        .state = RECOVER_LOST, .leader = -1, .last_epoch = p->leader_epoch};
    for (size_t i = 0; i < r->survivors_n; i++) {
        const struct recover_node *n = &r->survivor[i];
        struct surviving_log own = surviving_log_of(n, t, &key);
        const struct recover_replica *log = own.log;
        if (!log)
            continue;
        out.last_epoch = log->last_epoch > out.last_epoch ? log->last_epoch : out.last_epoch;
        if (own.is_in_sync)
            out.state = RECOVER_IN_SYNC;
        else if (out.state == RECOVER_LOST)
            out.state = RECOVER_BEHIND;
        if ((!out.log || is_longer(log, out.log)) && !is_replaced(r, t, own)) {
            out.log = log;
            out.leader = n->id;
        }
    }
    add_tier(r, t, &key, &out);
    return out;
}

/* ---- nodes ---- */

static void put_nodes(struct plan *p)
{
    const struct recovery *r = p->r->recovery;
    struct bytes lists[2] = {{0}};
    for (size_t i = 0; i < p->v->nodes_n; i++) {
        const struct view_node *n = &p->v->node[i];
        bool survives = recover_survives(r, n->id);
        struct row row;
        if (view_node_is_gone(n) || !node_get(p, n->id, &row))
            continue;
        bytes_printf(&lists[survives], lists[survives].n ? ",%d" : "%d", n->id);
        row.cell[NODE_DRAINING].i = row.cell[NODE_REMOVING].i = 0;
        row.cell[NODE_FENCED].i = row.cell[NODE_FENCED].i ? row.cell[NODE_FENCED].i : 1;
        if (n->id == r->first_voter)
            row.cell[NODE_ROLE].b = SLICE_LIT("voter");
        if (!survives) {
            row.cell[NODE_PHASE].b = SLICE_LIT("gone");
            row.cell[NODE_ROLE].b = SLICE_LIT("observer");
            tokens_sweep(p, n->id);
        }
        facts_put(&p->facts, &row, row.rev);
    }
    history_note_lost(p, LOST_BY_RECOVERY, 0);
    if (lists[0].n > 0 || r->salvage)
        secrets_note_exposed(p);
    plan_add_detail(p, ",\"survivors\":[%s],\"lost\":[%s]", bytes_cstr(&lists[1]),
                    bytes_cstr(&lists[0]));
    bytes_free(&lists[0]);
    bytes_free(&lists[1]);
}

/* ---- partitions ---- */

struct tally {
    size_t of[RECOVER_LOST + 1];
    struct bytes told; /* the first few partitions that are not in sync */
};

static void count(struct tally *y, const struct view_topic *t, int32_t number,
                  const struct recover_partition *x)
{
    y->of[x->state]++;
    if (x->state == RECOVER_IN_SYNC ||
        y->of[RECOVER_BEHIND] + y->of[RECOVER_LOST] > CATALOGUE_AUDIT_PARTITIONS_MAX)
        return;
    bytes_printf(&y->told, "%s{\"topic\":\"%.*s\",\"partition\":%d,\"end_offset\":%lld}",
                 y->told.n ? "," : "", SLICE_FMT(t->name), number, (long long)x->end);
}

/* The partition has no leader until the chosen node registers. The other survivors then follow
 * it. */
static struct partition_state recovered(const struct recovery *r, const struct view_partition *old,
                                        const struct recover_partition *x, size_t turn)
{
    struct partition_state s;
    partition_load(&s, old);
    int32_t raise = x->last_epoch - s.leader_epoch + EPOCH_GAP, leader = x->leader;
    s.leader_epoch += raise;
    s.partition_epoch += raise;
    s.leader = -1;
    s.isr.n = s.elr.n = 0;
    if (!r->read_only) {
        s.replicas.n = s.target.n = s.adding = 0;
        for (int32_t i = 0; i < old->replicas_n; i++)
            if (recover_survives(r, old->replicas[i]))
                node_set_add(&s.replicas, old->replicas[i]);
        if (leader < 0)
            leader = s.replicas.n ? s.replicas.id[0] : r->survivor[turn % r->survivors_n].id;
    }
    if (leader >= 0) {
        node_set_add(&s.replicas, leader);
        node_set_add(&s.isr, leader);
        s.last_leader = leader;
    }
    return s;
}

/* An epoch whose changes of history the surviving records have seen; -1: none. */
static int32_t surviving_epoch(const struct recover_partition *x)
{
    if (recover_continues_tier(x->log, &x->tier))
        return x->log->last_epoch;
    if (x->tier.root.size_bytes)
        return x->tier.root.leader_epoch;
    return x->tier.version ? x->tier.last_epoch : -1;
}

/* A leader that the log has missed may have replaced its records above the high watermark. */
static int64_t common_end(const struct view_partition *old, const struct recover_partition *x)
{
    int32_t last_led = old->leader_epoch - (old->leader < 0);
    /* A leader that neither knows may have been elected uncleanly, and have tiered other records.
     */
    if (x->log && x->log->epoch > x->tier.last_epoch && x->tier.last_epoch >= 0 &&
        x->tier.root.leader_epoch > max_i64(old->leader_epoch, x->log->last_epoch))
        return x->tier.end;
    if (x->state != RECOVER_BEHIND || x->log->last_epoch >= last_led)
        return x->end;
    return max_i64(min_i64(x->end, x->log->end - x->log->unconfirmed), x->tier.end);
}

/* A survivor that failed first is in sync by its own catalogue, although the others went on. */
static bool may_lose_records(const struct recovery *r, const struct view_partition *old,
                             const struct recover_partition *x)
{
    for (int32_t i = 0; i < old->replicas_n; i++)
        if (!recover_survives(r, old->replicas[i]))
            return true;
    return x->state != RECOVER_IN_SYNC || r->has_damage;
}

static void put_topic(struct plan *p, const struct view_topic *t, struct tally *y)
{
    const struct recovery *r = p->r->recovery;
    struct slice id = slice_of(t->id.bytes, sizeof t->id.bytes);
    int32_t wanted = 0;
    for (int32_t k = 0; k < t->partitions_n; k++) {
        struct recover_partition x = recover_partition(r, t, k);
        struct partition_state s = recovered(r, &t->partition[k], &x, y->of[RECOVER_LOST]);
        struct row row = partition_row(p, id, k, &s);
        int32_t had = partition_replicas_wanted(&t->partition[k]);
        facts_put_any(&p->facts, &row);
        if (x.tier.version != view_tier(t, k).version) {
            row = tier_row(t, k, &x.tier, plan_level(p), &p->arena);
            facts_put_any(&p->facts, &row);
        }
        /* Also where a survivor was in sync: its catalogue may be older than the failure. */
        if (!r->read_only)
            history_recovered(
                p, t, k, s.leader_epoch, conflict_end(p, t, k, common_end(&t->partition[k], &x)),
                surviving_epoch(&x),
                r->awaits_restore && !t->internal && may_lose_records(r, &t->partition[k], &x));
        wanted = s.replicas.n < had && had > wanted ? had : wanted;
        count(y, t, k, &x);
    }
    if (wanted > t->replicas_wanted)
        placing_want(p, t, wanted);
    deferral_remove_all(p, t); /* the logs were compared as they are on the disks */
    if (t->deferrals_n > 0 && p->history_topic != t)
        placing_touch(p, t);
}

static void skip_producer_ids(struct plan *p)
{
    struct row next;
    bool found = meta_get(p->c, "next_producer_id", &next);
    struct row after =
        meta_row(META_KEY_NEXT_PRODUCER_ID,
                 (found ? next.cell[META_NUMBER].i : 1) + PRODUCER_ID_GAP, SLICE_LIT(""));
    facts_put_any(&p->facts, &after);
}

/* Opens a restore for whichever backup comes first. Its end releases the held partitions. This is
 * done even if the catalogue knows no backup, because the survivors may have missed the first. */
static void await_restore(struct plan *p)
{
    struct row open = meta_row(META_KEY_RESTORING, RESTORE_BESIDE, SLICE_LIT(""));
    if (p->v->restore == RESTORE_NONE)
        facts_put_any(&p->facts, &open);
}

void decide_recover(struct plan *p)
{
    const struct recovery *r = p->r->recovery;
    struct tally y = {0};
    if (!r || !r->survivors_n) {
        outcome_set(p->out, ERR_INVALID, "request.unknown", "a recovery is made on a stopped node");
        return;
    }
    if (r->salvage) {
        decide_salvage(p);
        return;
    }
    plan_set_action(p, "cluster.recover");
    plan_set_target(
        p, slice_str(arena_printf(&p->arena, "Cluster/%.*s", SLICE_FMT(p->v->cluster_id))));
    plan_note_accepted(p, GUARD_LOSES_RECORDS);
    put_nodes(p);
    for (size_t i = 0; i < p->v->topics_all_n; i++)
        put_topic(p, view_topic_at(p->v, i), &y);
    skip_producer_ids(p);
    if (!r->read_only)
        restoring_skip_schema_ids(p, RESTORING_SCHEMA_ID_GAP);
    if (!r->read_only)
        hold_after_recovery(p);
    if (r->awaits_restore)
        await_restore(p);
    plan_add_detail(
        p, ",\"partitions\":{\"in_sync\":%zu,\"behind\":%zu,\"lost\":%zu,\"first\":[%s]}",
        y.of[RECOVER_IN_SYNC], y.of[RECOVER_BEHIND], y.of[RECOVER_LOST], bytes_cstr(&y.told));
    bytes_free(&y.told);
}
