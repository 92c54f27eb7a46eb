#include "broker/quarantine_report.h"
#include "alarm/table.h"
#include "base/minmax.h"
#include "broker/partitions/kept_records.h"
#include "broker/partitions/once/reused.h"
#include "broker/partitions/retry_delay.h"
#include "broker/partitions/unread.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/kept_records.h"

#include <stdio.h>

enum { QUARANTINE_AT_RISK_PERCENT = 80, AT_RISK_ALARMS_MAX = 3 };

/* The first timestamp of a kept batch is the time of its arrival. Returns -1 if it cannot
 * be read. */
static int64_t oldest_arrival_ms(const struct broker *b, struct partition *p, int64_t start)
{
    struct partition_oldest *o = &p->oldest;
    if (p->outcomes || p->topic->view->resolved || view_erased(p->topic->view, p->index))
        start = unread_first(b, p, start, p->high_watermark).offset;
    if (o->time_ms > 0 && o->offset == start && partition_has_version(p, o->version))
        return o->time_ms;
    *o = (struct partition_oldest){.offset = start, .time_ms = -1, .version = partition_version(p)};
    (void)plog_time_at(b->store, p->log, start, &o->time_ms, NULL);
    return o->time_ms;
}

static bool is_mostly_used(int64_t used, int64_t limit)
{
    return limit >= 0 && (double)used * 100 >= (double)limit * QUARANTINE_AT_RISK_PERCENT;
}

/* Also for a retry or dead-letter topic. */
static struct quarantine_report report_quarantine(const struct broker *b, const struct topic_row *t)
{
    struct quarantine_report r = {.expires_ms = INT64_MAX};
    int64_t limit_ms = t->longest_retention_ms;
    int64_t in_force_ms = view_retention_in_force_ms(b->view, t->view, limit_ms, b->time_ms);
    int64_t delay_ms = view_ladder_delay_ms(t->view); /* nobody can process a retry before that */
    (void)snprintf(r.topic, sizeof r.topic, "%.*s", SLICE_FMT(t->name));
    for (int32_t i = 0; i < t->partitions_n; i++) {
        struct partition *p = t->partition[i];
        if (!p || !p->lead)
            continue;
        int64_t first = reused_skip(b, p, kept_records_estimate_first(b, p));
        int64_t records = unread_count(b, p, first, p->high_watermark);
        if (records == 0)
            continue;
        r.records += records;
        bool is_at_risk =
            is_mostly_used((int64_t)plog_size_bytes(p->log), t->view->retention_bytes);
        int64_t came_ms = limit_ms >= 0 ? oldest_arrival_ms(b, p, first) : -1;
        if (came_ms > 0) {
            is_at_risk |= is_mostly_used(b->time_ms - came_ms - delay_ms, limit_ms - delay_ms);
            if (in_force_ms < r.expires_ms - came_ms)
                r.expires_ms = came_ms + in_force_ms;
        }
        r.at_risk += is_at_risk && site_originates(&b->view->site); /* only there can one redrive */
    }
    return r;
}

static const struct topic_row *next_quarantine(const struct broker *b, struct map_iter *it)
{
    while (map_next(&b->partitions.topics_by_name, it)) {
        const struct topic_row *t = it->value;
        if (view_is_quarantine(t->view) && !t->view->deleted)
            return t;
    }
    return NULL;
}

static bool is_more_urgent(const struct quarantine_report *a, const struct quarantine_report *than)
{
    return !a->at_risk != !than->at_risk ? a->at_risk > 0 : a->expires_ms < than->expires_ms;
}

size_t quarantine_report_list(const struct broker *b,
                              struct quarantine_report out[QUARANTINE_REPORTS_MAX])
{
    struct map_iter it = {0};
    size_t n = 0, all = 0;
    for (const struct topic_row *t; (t = next_quarantine(b, &it)) != NULL;) {
        struct quarantine_report r = report_quarantine(b, t);
        all += r.records != 0;
        if (r.records == 0 || (n == QUARANTINE_REPORTS_MAX && !is_more_urgent(&r, &out[n - 1])))
            continue;
        n += n < QUARANTINE_REPORTS_MAX;
        size_t at = n - 1;
        for (; at > 0 && is_more_urgent(&r, &out[at - 1]); at--)
            out[at] = out[at - 1];
        out[at] = r;
    }
    return all;
}

void quarantine_report_add(const struct broker *b, enum quarantine_gauge gauge,
                           struct metric_set *out)
{
    struct map_iter it = {0};
    for (const struct topic_row *t; (t = next_quarantine(b, &it)) != NULL;) {
        struct quarantine_report r = report_quarantine(b, t);
        metric_add(out, (double)(gauge == QUARANTINE_GAUGE_RECORDS ? r.records : r.at_risk),
                   &t->view->parent.topic, 1);
    }
}

/* Does the topic keep records, and is there a limit that can delete them? */
static bool has_limit(const struct topic_row *t)
{
    return view_keeps_records(t->view) &&
           (t->longest_retention_ms >= 0 || t->view->retention_bytes >= 0);
}

void quarantine_report_add_retries(const struct broker *b, struct metric_set *out)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_name, &it);) {
        const struct topic_row *t = it.value;
        if (view_is_ladder(t->view) && has_limit(t))
            metric_add(out, report_quarantine(b, t).at_risk, &t->name, 1);
    }
}

/* Unlike a group's lag, this does not need a committed offset or a member. */
static int64_t retry_overdue_ms(const struct broker *b, const struct topic_row *t)
{
    int64_t longest_ms = 0;
    for (int32_t i = 0; i < t->partitions_n; i++) {
        struct partition *p = t->partition[i];
        if (!p || !p->lead)
            continue;
        int64_t first = kept_records_estimate_first(b, p);
        int64_t came_ms =
            unread_count(b, p, first, p->high_watermark) > 0 ? oldest_arrival_ms(b, p, first) : -1;
        if (came_ms > 0)
            longest_ms = max_i64(longest_ms, b->time_ms - came_ms - retry_wait_ms(b, p));
    }
    return longest_ms;
}

void quarantine_report_add_overdue(const struct broker *b, struct metric_set *out)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_name, &it);) {
        const struct topic_row *t = it.value;
        if (view_is_rung(t->view) && !t->view->deleted && site_originates(&b->view->site))
            metric_add(out, (double)retry_overdue_ms(b, t) / 1000, &t->name, 1);
    }
}

void quarantine_report_alarms(const struct broker *b, struct alarms *out)
{
    size_t n = 0;
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_name, &it);) {
        const struct topic_row *t = it.value;
        if (!has_limit(t) || report_quarantine(b, t).at_risk == 0)
            continue;
        if (n++ >= AT_RISK_ALARMS_MAX)
            omissions_add(&out->omitted, OMITTED_EXACTLY, "kept-alarms", SLICE_NULL, 1);
        else if (view_is_quarantine(t->view))
            ALARM_RAISE(QUARANTINE_AT_RISK, out, SLICE_FMT(t->name));
        else
            ALARM_RAISE(DEAD_LETTERS_AT_RISK, out, SLICE_FMT(t->name));
    }
}
