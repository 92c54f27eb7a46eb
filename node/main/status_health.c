#include "main/status_health.h"

#include "alarm/table.h"
#include "catalogue/erasure/erasure_progress.h"
#include "threads/thread.h"

enum { ELECTION_MS = 3000 }; /* a normal controller change takes less */

static void alarm_majority(const struct control_facts *f, struct alarms *out)
{
    bool lasts =
        f->no_controller_since_ms && thread_boot_ms() - f->no_controller_since_ms >= ELECTION_MS;
    if (lasts || (f->controller < 0 && f->majority_lost))
        ALARM_RAISE(NO_CONTROLLER, out);
}

static void alarm_clock_guard(enum control_clock_guard guard, struct alarms *out)
{
    if (guard == CONTROL_GUARD_NO_BOOT_ID)
        ALARM_RAISE(CLOCK_NO_BOOT_ID, out);
    else if (guard == CONTROL_GUARD_NOT_WRITTEN)
        ALARM_RAISE(CLOCK_NOT_WRITTEN, out);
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
