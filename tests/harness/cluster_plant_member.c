/* Bugs in the control plane for the simulated cluster to find; cluster_plant.c lists them. And what
 * only a world of seconds needs: changes in small parts, leaders balanced often. */
#include "decide/decide.h"
#include "harness/cluster_plant.h"

#include "base/check.h"
#include "catalogue/schemas/subjects.h"
#include "member/internal.h"

enum { BALANCE_MS = 2000 };

/* ---- Decisions ---- */

/* What the catalogue does not compare is given to it as it would like to see it. */
static void soften(const struct view *v, const struct request *r)
{
    for (size_t i = 0; i < r->partitions.n; i++) {
        struct request_partition *p = (struct request_partition *)(uintptr_t)&r->partitions.item[i];
        const struct view_topic *t = view_topic_by_id(v, &p->topic);
        if (!t || t->deleted || p->partition >= t->partitions_n)
            continue;
        for (int32_t k = 0; k < p->replicas_n; k++) {
            const struct view_node *n = view_node_by_id(v, p->replica[k]);
            ((uint64_t *)(uintptr_t)p->broker_epoch)[k] = n ? n->broker_epoch : 0;
        }
    }
}

/* Until a disk is put back, nobody comes with an older copy of its folder, but registrations may
 * come late: none of them may be taken for one. */
static bool looks_older(const struct view *v, const struct request *r)
{
    const struct view_node *known = view_node_by_id(v, r->registration.node.id);
    return r->kind == REQUEST_NODE_REGISTER && known &&
           known->incarnation == r->registration.node.incarnation &&
           r->registration.node.broker_epoch &&
           r->registration.node.broker_epoch < known->served_epoch;
}

/* The last decision on such a request. A large decision may be in progress beside it. */
static const struct decision *older;

WRAPPED(struct decision *, decision_begin, struct catalogue *c, const struct request *r,
        size_t part_bytes, struct result *out)
{
    const struct view *v = catalogue_view(c);
    bool in_parts = part_bytes && r->kind == REQUEST_APPLY && r->random[40] % 2;
    if (r->kind == REQUEST_PARTITION_ALTER && cluster_planted(PLANT_NO_BROKER_EPOCH))
        soften(v, r);
    if (r->kind == REQUEST_SUBJECT && r->subject && cluster_planted(PLANT_SUBJECT_MOVED)) {
        const struct view_subject *s =
            view_subject_by_name(v, r->subject->context, r->subject->subject);
        r->subject->judged = s ? s->rev : 0;
    }
    bool is_older = looks_older(v, r) && !accidents_have_put_back();
    view_unref(v);
    struct decision *d =
        __real_decision_begin(c, r, in_parts ? 1u + r->random[41] : part_bytes, out);
    older = is_older ? d : NULL;
    return d;
}

WRAPPED(bool, decision_entry, struct decision *d, struct bytes *entry)
{
    bool more = __real_decision_entry(d, entry);
    ASSERT(d != older || !entry->n);
    return more;
}

/* ---- The clockwork ---- */

WRAPPED(bool, controller_enforced, const struct controller *c, uint64_t version, int64_t now_ms)
{
    return cluster_planted(PLANT_NOT_ENFORCED) || __real_controller_enforced(c, version, now_ms);
}

WRAPPED(struct controller *, controller_new, const struct controller_config *config,
        const struct view *view, int64_t now_ms)
{
    struct controller_config other = *config;
    other.balance_ms = BALANCE_MS;
    if (cluster_planted(PLANT_LEASE_NOT_WAITED))
        other.lease_ms = 1;
    return __real_controller_new(&other, view, now_ms);
}

/* ---- Leases ---- */

WRAPPED(int64_t, lease_end_ms, int64_t sent_ms, int64_t lease_ms)
{
    return __real_lease_end_ms(sent_ms,
                               cluster_planted(PLANT_LEASE_TOO_LONG) ? 3 * lease_ms : lease_ms);
}

WRAPPED(uint64_t, lease_enforced, const struct member *m)
{
    return cluster_planted(PLANT_APPLIED_IS_ENFORCED) ? m->view->version : __real_lease_enforced(m);
}

/* ---- Answers and entries ---- */

WRAPPED(bool, ask_in_force, const struct member *m, const struct ask *a)
{
    bool here = !m->data_runs || m->enforced >= a->result.version;
    return cluster_planted(PLANT_ANSWERED_EARLY) ? here : __real_ask_in_force(m, a);
}

WRAPPED(void, requests_leadership, struct member *m)
{
    if (!cluster_planted(PLANT_LEFT_BEHIND))
        __real_requests_leadership(m);
}

WRAPPED(void, feed_restored, struct member *m)
{
    if (!cluster_planted(PLANT_FEED_WITH_GAPS))
        __real_feed_restored(m);
}
