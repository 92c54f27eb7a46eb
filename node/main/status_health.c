#include "main/status_parts.h"

#include "alarm/table.h"
#include "catalogue/erasure/erasure_progress.h"
#include "threads/thread.h"

enum { ELECTION_MS = 3000 }; /* a normal controller change takes less */
enum { REJOIN_MS = 20000 };  /* by then a node that has started is in its first ISR */

static void alarm_majority(const struct control_facts *f, struct alarms *out)
{
    bool lasts =
        f->no_controller_since_ms && thread_boot_ms() - f->no_controller_since_ms >= ELECTION_MS;
    bool is_only_here = f->unreached_controller >= 0 || f->is_unreachable;
    if (!is_only_here && (lasts || (f->controller < 0 && f->majority_lost)))
        ALARM_RAISE(NO_CONTROLLER, out);
}

/* Replicas that are being moved here, or have no leader, are not expected to be in sync, and a
 * partition's only replica always is. */
static size_t count_if_none_in_sync(const struct view *v, int32_t node)
{
    size_t n = 0;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (const struct view_partition *p = t->partition; p < t->partition + t->partitions_n;
             p++) {
            int32_t placed = p->replicas_n - p->adding_n;
            if (p->leader < 0 || placed < 2 || !view_ids_have(p->replicas, placed, node))
                continue;
            if (view_ids_have(p->isr, p->isr_n, node))
                return 0;
            n++;
        }
    }
    return n;
}

/* A broken path between peer listeners has its own alarm. */
static void alarm_out_of_sync(const struct control_facts *f, const struct view *v, int32_t node,
                              struct alarms *out)
{
    if (!v || !f->serves_since_ms || thread_boot_ms() - f->serves_since_ms < REJOIN_MS)
        return;
    for (size_t i = 0; i < f->peers_n; i++)
        if (f->peer[i].out.is_open != f->peer[i].in.is_open)
            return;
    size_t n = count_if_none_in_sync(v, node);
    if (n > 0)
        ALARM_RAISE(NODE_OUT_OF_SYNC, out, n);
}

static void alarm_clock_guard(enum control_clock_guard guard, struct alarms *out)
{
    if (guard == CONTROL_GUARD_NO_BOOT_ID)
        ALARM_RAISE(CLOCK_NO_BOOT_ID, out);
    else if (guard == CONTROL_GUARD_NOT_WRITTEN)
        ALARM_RAISE(CLOCK_NOT_WRITTEN, out);
}

static bool is_unreached(const struct control_peer *p)
{
    return p->out.lasts && !p->out.is_open;
}

static bool is_unheard(const struct control_peer *p)
{
    return p->in.lasts && !p->in.is_open;
}

static bool is_connected(const struct control_peer *p)
{
    return (p->out.lasts && p->out.is_open) || (p->in.lasts && p->in.is_open);
}

static void put_peers(struct json_writer *w, const char *name, const struct control_facts *f,
                      bool (*is_listed)(const struct control_peer *p))
{
    json_name(w, name);
    json_begin_array(w);
    for (size_t i = 0; i < f->peers_n; i++)
        if (is_listed(&f->peer[i]))
            json_put_int(w, f->peer[i].node);
    json_end_array(w);
}

void status_health_peers(const struct control_facts *f, struct json_writer *w)
{
    put_peers(w, "unreached_nodes", f, is_unreached);
    put_peers(w, "unheard_nodes", f, is_unheard);
    put_peers(w, "connected_nodes", f, is_connected);
}

size_t status_health_quarantines(const struct node *n, struct json_writer *w)
{
    struct broker_health health = {0};
    if (n->runtime)
        runtime_broker_health(n->runtime, &health);
    json_name(w, "quarantines");
    json_begin_array(w);
    for (size_t i = 0; i < health.quarantines_n && i < QUARANTINE_REPORTS_MAX; i++) {
        const struct quarantine_report *q = &health.quarantine[i];
        json_begin_object(w);
        json_member_cstr(w, "topic", q->topic);
        json_member_int(w, "records", q->records);
        json_member_time_if(w, "expires_at", q->expires_ms != INT64_MAX, q->expires_ms);
        json_member_bool(w, "at_risk", q->at_risk > 0);
        json_end_object(w);
    }
    json_end_array(w);
    return health.quarantines_n > QUARANTINE_REPORTS_MAX
               ? health.quarantines_n - QUARANTINE_REPORTS_MAX
               : 0;
}

void status_health_alarms(const struct node *n, const struct control_facts *f,
                          const struct view *view, uint64_t free_bytes, struct alarms *out)
{
    alarm_majority(f, out);
    alarm_out_of_sync(f, view, n->folder.node_id, out);
    alarm_clock_guard(f->clock.guard, out);
    if (free_bytes / 2 < (uint64_t)n->config.free_space_min_bytes &&
        free_bytes >= (uint64_t)n->config.free_space_min_bytes) /* below that, it is not ready */
        ALARM_RAISE(DISK_NEARLY_FULL, out);
    if (f->state_bytes > (uint64_t)ALARM_CATALOGUE_MIB << 20 ||
        (view && f->state_bytes > ((uint64_t)ALARM_CATALOGUE_WITHOUT_ERASURES_MIB << 20) +
                                      view_erasures_bytes(view)))
        ALARM_RAISE(CATALOGUE_NEARLY_FULL, out);
    if (n->runtime)
        runtime_broker_alarms(n->runtime, out);
    if (view && !site_copies(&view->site))
        control_lag_alarms(n->control, out);
}
