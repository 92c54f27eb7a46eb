/* What the quarantines hold, and which kept records (catalogue/kept_records.h) a limit will soon
 * remove. Each node reports on the partitions that it leads. */
#ifndef BROKER_QUARANTINE_REPORT_H
#define BROKER_QUARANTINE_REPORT_H

#include "alarm/alarms.h"
#include "base/metrics.h"
#include "broker/broker.h"

enum { QUARANTINE_REPORTS_MAX = 50, QUARANTINE_REPORT_NAME_SIZE = 256 };

struct quarantine_report {
    char topic[QUARANTINE_REPORT_NAME_SIZE]; /* the quarantine's own name */
    int64_t records;    /* offsets, including those of markers and aborted records */
    int64_t expires_ms; /* of the oldest record; INT64_MAX: never, or not known */
    int32_t at_risk;    /* partitions that have used most of a limit */
};

/* Lists those that have records, the most urgent first. Returns their number, which may exceed
 * that of the reports. */
size_t quarantine_report_list(const struct broker *b,
                              struct quarantine_report out[QUARANTINE_REPORTS_MAX]);

enum quarantine_gauge { QUARANTINE_GAUGE_RECORDS, QUARANTINE_GAUGE_AT_RISK };
/* Adds a sample for each quarantine, labelled with its topic. */
void quarantine_report_add(const struct broker *b, enum quarantine_gauge gauge,
                           struct metric_set *out);
/* Adds the partitions at risk of each retry or dead-letter topic that has a limit. */
void quarantine_report_add_retries(const struct broker *b, struct metric_set *out);
/* Adds for each retry topic how long its oldest unprocessed record has been due. */
void quarantine_report_add_overdue(const struct broker *b, struct metric_set *out);
void quarantine_report_alarms(const struct broker *b, struct alarms *out);

#endif
