#include "alarm/table.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/steps.h"

#include <inttypes.h>

bool tiering_is_on(const struct broker *b, const struct view_topic *t)
{
    return t->tiering.on &&
           (b->config.tier.has_store || b->view->tier_store_id || b->view->site.version == 0);
}

uint64_t tier_waiting_bytes(const struct partition *p)
{
    return p->tier && p->topic->view->tiering.on ? plog_bytes_from(p->log, &p->tier->end_place) : 0;
}

struct summary {
    int64_t lag_ms;
    uint64_t damaged;
    const struct tier_leader *latest, *first_damaged;
};

static struct summary summarize(const struct broker *b)
{
    struct summary s = {0};
    const struct tier_leader *l = TAILQ_FIRST(&b->partitions.tiering->leaders);
    for (; l; l = TAILQ_NEXT(l, link)) {
        if (l->due_ms && b->now_ms - l->due_ms > s.lag_ms) {
            s.lag_ms = b->now_ms - l->due_ms;
            s.latest = l;
        }
        if (l->damage.end && s.damaged++ == 0)
            s.first_damaged = l;
    }
    return s;
}

/* A topic of which this node has a replica, and that needs the store; NULL: there is none. */
static const struct topic_row *first_tiered(const struct broker *b)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; (tiering_is_on(b, t->view) || t->view->tier) && i < t->partitions_n;
             i++)
            if (t->partition[i])
                return t;
    }
    return NULL;
}

/* The oldest call that keeps failing because of the store. Damage has an alarm of its own. */
static const struct tier_call *failing_call(const struct broker *b)
{
    const struct tiering *all = b->partitions.tiering;
    const struct tier_call *call = TAILQ_FIRST(&all->calls);
    for (; call; call = TAILQ_NEXT(call, link)) {
        enum tier_status status = call->request->status;
        if (status != TIER_OK && status != TIER_MISSING && status != TIER_DAMAGED)
            return call;
    }
    return NULL;
}

/* ---- alarms ---- */

static const char *cause_of(enum tier_status status)
{
    return status == TIER_DENIED ? "denies"
           : status == TIER_FULL ? "is full and rejects"
           : status == TIER_SLOW ? "is too slow for"
                                 : "is unavailable for";
}

void tier_store_alarm(const struct broker *b, struct alarms *out)
{
    const struct tiering *all = b->partitions.tiering;
    const struct topic_row *t = all->config.has_store || !b->view ? NULL : first_tiered(b);
    const struct tier_call *call = failing_call(b);
    struct summary sum = summarize(b);
    char marker[TIER_NAME_MAX];
    if (t) {
        ALARM_RAISE(TIER_NO_STORE, out, SLICE_FMT(view_topic_name(t->view)));
    } else if (all->marker.is_missing) {
        tier_marker_name(b, b->view->tier_store_id, marker);
        ALARM_RAISE(TIER_NO_MARKER, out, marker);
    } else if (all->twin_search.is_excluded) {
        ALARM_RAISE(TIER_LEASE_HELD, out, SLICE_FMT(b->view->cluster_id));
    } else if (all->twin_search.twin[0]) {
        ALARM_RAISE(TIER_SHARED, out, all->twin_search.twin);
    } else if (call && b->now_ms - call->begun_ms >= TIER_ALARM_MS) {
        ALARM_RAISE(TIER_FAILS, out, cause_of(call->request->status),
                    tier_op_kind_name(tier_call_kind(call)), call->request->message);
    } else if (sum.lag_ms / 1000 >= ALARM_TIER_BEHIND_S) {
        ALARM_RAISE(TIER_BEHIND, out,
                    SLICE_FMT(view_topic_name(sum.latest->partition->topic->view)));
    }
}

void tier_damage_alarm(const struct broker *b, struct alarms *out)
{
    struct summary sum = summarize(b);
    const struct tier_leader *l = sum.first_damaged;
    char name[TIER_NAME_MAX];
    if (!l)
        return;
    struct slice topic = view_topic_name(l->partition->topic->view);
    tier_name(l->prefix, &l->damage.object, false, name);
    ALARM_RAISE(TIER_DAMAGED, out, (long long)l->damage.first, (long long)l->damage.end - 1,
                SLICE_FMT(topic), l->partition->index, name, l->damage.message);
    omissions_add(&out->omitted, OMITTED_EXACTLY, alarm_name(ALARM_TIER_DAMAGED), SLICE_NULL,
                  sum.damaged - 1);
}

/* ---- metrics ---- */

enum size { TIERED, LOCAL, WAITING, OBJECTS };

static uint64_t size_of(const struct partition *p, enum size size)
{
    return size == TIERED    ? (uint64_t)p->tier->row.size_bytes
           : size == LOCAL   ? plog_size_bytes(p->log)
           : size == WAITING ? tier_waiting_bytes(p)
                             : (uint64_t)p->tier->row.objects;
}

static void add_sizes(const struct broker *b, enum size size, struct metric_set *out)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        uint64_t sum = 0, led = 0;
        for (int32_t i = 0; (tiering_is_on(b, t->view) || t->view->tier) && i < t->partitions_n;
             i++) {
            bool leads = t->partition[i] && t->partition[i]->tier;
            sum += leads ? size_of(t->partition[i], size) : 0;
            led += leads;
        }
        if (led > 0)
            METRIC_ADD(out, sum, t->name);
    }
}

static void add_failing(const struct broker *b, struct metric_set *out)
{
    const struct tier_call *call = failing_call(b);
    if (call)
        METRIC_ADD(out, (double)(b->now_ms - call->begun_ms) / 1e3,
                   slice_str(tier_op_kind_name(tier_call_kind(call))),
                   slice_str(tier_status_name(call->request->status)));
}

static void add_operations(const struct tier_counters *c, struct metric_set *out)
{
    for (enum tier_op_kind kind = 0; kind < TIER_OP_KINDS; kind++)
        METRIC_ADD(out, c->operations[kind], slice_str(tier_op_kind_name(kind)));
}

static void add_failures(const struct tier_counters *c, struct metric_set *out)
{
    for (enum tier_op_kind kind = 0; kind < TIER_OP_KINDS; kind++)
        for (enum tier_status status = TIER_MISSING; status < TIER_STATUSES; status++)
            METRIC_ADD(out, c->failures[kind][status], slice_str(tier_op_kind_name(kind)),
                       slice_str(tier_status_name(status)));
}

static bool is_ready(const struct broker *b)
{
    const struct tier_twin_search *search = &b->partitions.tiering->twin_search;
    return tier_is_usable(b) && !search->twin[0] && !search->is_excluded;
}

void tier_metrics(const struct broker *b, struct metric_set *out)
{
    const struct tiering *all = b->partitions.tiering;
    const struct tier_counters *c = &all->counters;
    if (!all->config.has_store && !first_tiered(b))
        return;
    struct summary sum = summarize(b);
#include "broker/partitions/tier/metrics.def"
}
