#include "decide/decide_deferral.h"

#include "catalogue/deferral.h"
#include "decide/decide_history.h"

void deferral_plan(struct plan *p, const struct contract *k, const struct view_topic *old)
{
    enum contract_flush was = old && old->contract ? old->contract->flush : FLUSH_SYNC;
    if (k->flush == was)
        return;
    if (k->flush == FLUSH_SYNC)
        plan_impact(p, IMPACT_FLUSH_SYNC, DOCUMENT_TOPIC, k->name, -1,
                    "records are synced before they are acknowledged, so producers wait for the "
                    "disks");
    else
        plan_impact(p, IMPACT_FLUSH_REPLICATED, DOCUMENT_TOPIC, k->name, -1,
                    "records outside transactions are acknowledged before they are synced%s; if "
                    "all in-sync replicas of a partition lose power, its newest records can be "
                    "lost, and it has no leader until all its replicas are back",
                    old && link_forbids_writes(old->link) ? " once the topic is promoted" : "");
}

/* ---- which nodes defer syncs ---- */

static struct row deferral_row(struct plan *p, const struct view_topic *t, int32_t node)
{
    return partition_state_row(topic_id_slice(&t->id), TOPIC_STATE_DEFERRAL, node, SLICE_LIT(""),
                               &p->arena);
}

bool deferral_change(struct placing *g, const struct view_topic *t, uint64_t version)
{
    struct plan *p = g->p;
    int32_t node = p->r->partitions.sender_id;
    struct row r = deferral_row(p, t, node);
    if (version != deferral_version(t, node) || (version == 0 && !deferral_is_allowed(p->v, t)))
        return false;
    if (version == 0)
        facts_put_any(&p->facts, &r);
    else
        facts_delete_any(&p->facts, &r);
    placing_touch(p, t);
    if (g->partitions++ < CATALOGUE_AUDIT_PARTITIONS_MAX)
        bytes_printf(&g->told, "%s{\"topic\":\"%.*s\",\"node\":%d,\"defers_sync\":%s}",
                     g->told.n ? "," : "", SLICE_FMT(t->name), node, version ? "false" : "true");
    return true;
}

void deferral_remove_all(struct plan *p, const struct view_topic *t)
{
    for (int32_t i = 0; i < t->deferrals_n; i++) {
        struct row r = deferral_row(p, t, t->deferral[i].node);
        facts_delete_any(&p->facts, &r);
    }
}

/* ---- after a loss of power ---- */

/* Any replica can have the best log, because it may have left the ISR after the last write. */
static void elect_if_all_serve(const struct placing *g, struct partition_state *s)
{
    for (int32_t i = 0; i < s->replicas.n; i++)
        if (!members_serves(&g->members, s->replicas.id[i]))
            return;
    if (s->leader < 0)
        partition_elect_unclean(s, &g->members);
}

void deferral_elect(const struct placing *g, const struct view_topic *t, int32_t number,
                    struct partition_state *s)
{
    if (deferral_awaits_comparison(g->p->v, t, number))
        elect_if_all_serve(g, s);
}

/* A topic that defers syncs keeps two eligible replicas, unless some have lost records. */
bool deferral_shows_loss(const struct placing *g, const struct view_topic *t, int32_t number,
                         const struct partition_state *s)
{
    return deferral_awaits_comparison(g->p->v, t, number) ||
           (t->deferrals_n > 0 && s->isr.n + s->elr.n < 2 && deferral_can_compare(g->p->v, t));
}

/* Returns true if that leaves no eligible replica. */
static bool drop_registering_node(const struct placing *g, const struct view_topic *t,
                                  struct partition_state *s)
{
    const struct request *r = g->p->r;
    if (r->kind != REQUEST_NODE_REGISTER || !r->registration.lost_unsynced)
        return false;
    int32_t node = r->registration.node.id;
    bool is_last = s->isr.n + s->elr.n == 1;
    if (!deferral_version(t, node) || (is_last && !deferral_can_compare(g->p->v, t)) ||
        !(node_set_has(&s->isr, node) || node_set_has(&s->elr, node)))
        return false;
    partition_lose(s, node, t->min_insync_replicas);
    partition_elect(s, &g->members, t->min_insync_replicas);
    return is_last;
}

void deferral_after_event(struct placing *g, const struct view_topic *t, int32_t number,
                          enum placing_event event, struct partition_state *s)
{
    if (!deferral_awaits_comparison(g->p->v, t, number)) {
        if (!drop_registering_node(g, t, s))
            return;
        history_begin(g->p, t, number, ++s->leader_epoch, HISTORY_BY_POWER_LOSS);
    } else if (event != PLACING_SERVE && event != PLACING_YIELD) {
        /* The elected node compares only the logs of nodes that serve, so it must start again. */
        s->leader = -1;
        s->isr.n = s->elr.n = 0;
    }
    elect_if_all_serve(g, s);
}
