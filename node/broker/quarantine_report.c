#include "broker/quarantine_report.h"
#include "broker/partitions/partition.h"
#include "broker/partitions/unfinished.h"
#include "broker/partitions/unread.h"
#include "catalogue/erasure/erasures.h"

#include <stdio.h>

enum { QUARANTINE_AT_RISK_PERCENT = 80 };

/* The first timestamp of a quarantine's batch is the time of its arrival. Returns -1 if it cannot
 * be read. */
static int64_t oldest_arrival_ms(const struct broker *b, struct partition *p)
{
    struct partition_oldest *o = &p->oldest;
    int64_t start = plog_start_offset(p->log);
    if (view_erased(p->topic->view, p->index))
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

static struct quarantine_report report_quarantine(const struct broker *b, const struct topic_row *t)
{
    struct quarantine_report r = {.expires_ms = INT64_MAX};
    int64_t retention_ms = t->view->retention_ms, kept_ms = unfinished_retention_ms(b, t->view);
    (void)snprintf(r.topic, sizeof r.topic, "%.*s", SLICE_FMT(t->name));
    for (int32_t i = 0; i < t->partitions_n; i++) {
        struct partition *p = t->partition[i];
        int64_t records =
            p && p->lead ? unread_count(b, p, plog_start_offset(p->log), p->high_watermark) : 0;
        if (records == 0)
            continue;
        int64_t came_ms = oldest_arrival_ms(b, p);
        r.records += records;
        if (site_originates(&b->view->site)) /* only the primary can redrive */
            r.at_risk += (came_ms > 0 && is_mostly_used(b->time_ms - came_ms, retention_ms)) ||
                         is_mostly_used((int64_t)plog_size_bytes(p->log), t->view->retention_bytes);
        if (came_ms > 0 && kept_ms >= 0 && kept_ms < r.expires_ms - came_ms)
            r.expires_ms = came_ms + kept_ms;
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
