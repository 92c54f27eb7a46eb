/* Turns this node's reports about links into its part of their status, its metrics and its alarms.
 */
#ifndef MIRROR_MONITOR_H
#define MIRROR_MONITOR_H

#include "alarm/alarms.h"
#include "base/json.h"
#include "catalogue/links/links.h"
#include "mirror/report.h"

enum {
    MONITOR_PROBLEM_MS = 15000, /* a shorter problem, such as an election, raises no alarm */
    MONITOR_SILENCE_MS = 5000,  /* after this, the role of the other site is out of date */
    MONITOR_LAG_MS = 60000,
};

/* What alarms need to know about the past. Zero-initialize it. */
struct mirror_monitor {
    struct monitored_link {
        uint64_t name_hash;
        int64_t sound_ms;  /* when it last had no problem */
        int64_t single_ms; /* when at most one site was last known to accept writes */
        int64_t sampled_ms, lag_records;
        bool is_behind,
            stays_behind; /* at the last sample, and without gain since the one before */
    } link[LINKS_MAX];
    size_t links_n;
};

struct mirror_reports {
    const struct view *view;
    const struct mirror_report *link;
    size_t n;
};

/* The object that api/links/link_status.c merges with those of the other nodes. */
void mirror_write_report(const struct mirror_report *r, struct json_writer *w);
void mirror_metrics(const struct mirror_reports *all, struct metric_set *out);
/* Call it about once a second. */
void mirror_alarms(struct mirror_monitor *m, const struct mirror_reports *all, int64_t now_ms,
                   struct alarms *out);

#endif
