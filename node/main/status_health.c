#include "main/status_health.h"

#include "threads/thread.h"

#include <string.h>

enum { ELECTION_MS = 3000 }; /* a normal controller change takes less */

static void alarm_majority(const struct control_facts *f, struct json_writer *w)
{
    bool lasts =
        f->no_controller_since_ms && thread_boot_ms() - f->no_controller_since_ms >= ELECTION_MS;
    if (lasts || (f->controller < 0 && f->majority_lost))
        json_put_cstr(w, "there is no controller, because no majority of the voters can be "
                         "reached: nothing can be changed, no leader is replaced, and topics with "
                         "a contract reject writes; start the missing voters or check the network, "
                         "and if they are lost, see writ recover --help");
}

static void alarm_clock_guard(enum control_clock_guard guard, struct json_writer *w)
{
    if (guard == CONTROL_GUARD_NO_BOOT_ID)
        json_put_cstr(w, "the guard against a wrong clock cannot read the machine's boot id "
                         "(/proc/sys/kernel/random/boot_id), so a reboot can suspend deletion by "
                         "time for an hour: remove ProcSubset=pid from the systemd unit");
    else if (guard == CONTROL_GUARD_NOT_WRITTEN)
        json_put_cstr(w, "the guard against a wrong clock cannot write the file \"clock\" in the "
                         "data directory: see the log, and check the clock before you restart "
                         "this node");
}

/* The broker has the same alarm if this node also leads the queue and has opened it. */
static void alarm_backlog(const struct node *n, const struct broker_health *health,
                          struct json_writer *w)
{
    char text[BROKER_HEALTH_ALARM_BYTES];
    if (!control_lag_alarm(n->control, text, sizeof text))
        return;
    for (size_t i = 0; i < health->alarms_n; i++)
        if (strcmp(health->alarm[i], text) == 0)
            return;
    json_put_cstr(w, text);
}

void status_health_quarantines(const struct node *n, struct json_writer *w)
{
    struct broker_health health = {0};
    if (n->runtime)
        runtime_broker_health(n->runtime, &health);
    json_name(w, "quarantines");
    json_begin_array(w);
    for (size_t i = 0; i < health.quarantines_n; i++) {
        const struct quarantine_report *q = &health.quarantine[i];
        json_begin_object(w);
        json_member_cstr(w, "topic", q->topic);
        json_member_int(w, "records", q->records);
        json_member_time_if(w, "expires_at", q->expires_ms != INT64_MAX, q->expires_ms);
        json_member_bool(w, "at_risk", q->at_risk > 0);
        json_end_object(w);
    }
    json_end_array(w);
}

void status_health_alarms(const struct node *n, const struct control_facts *f,
                          const struct view *view, uint64_t free_bytes, struct json_writer *w)
{
    struct broker_health health = {0};
    alarm_majority(f, w);
    alarm_clock_guard(f->clock.guard, w);
    if (free_bytes / 2 < (uint64_t)n->config.free_space_min_bytes &&
        free_bytes >= (uint64_t)n->config.free_space_min_bytes) /* below that, it is not ready */
        json_put_cstr(w, "the disk is nearly full, with less than twice free-space-min free: add "
                         "space or shorten retention");
    if (n->runtime)
        runtime_broker_health(n->runtime, &health);
    for (size_t i = 0; i < health.alarms_n; i++)
        json_put_cstr(w, health.alarm[i]);
    if (view && !site_copies(&view->site))
        alarm_backlog(n, &health, w);
}
