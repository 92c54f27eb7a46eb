/* What the node reports about its account of usage. Call these on the data thread. */
#ifndef BROKER_ACCOUNTING_H
#define BROKER_ACCOUNTING_H

#include "alarm/alarms.h"
#include "base/json.h"
#include "base/metrics.h"

struct account;
struct broker;

struct account *broker_account(const struct broker *b);
/* Counts the bytes of records that an HTTP client has received from a shared fetch. */
void broker_count_http_read(struct broker *b, struct slice principal, uint64_t bytes);

/* This node's part of GET /v1/usage: {"items": [...]} with all teams or, if `team` is not empty,
 * with that team and its principals. */
void accounting_write_usage(const struct broker *b, struct slice team, struct bytes *out);
/* The members "full_limits" and "largest_team" of doctor/node_report.h. */
void accounting_write_findings(const struct broker *b, struct json_writer *w);
void accounting_metrics(const struct broker *b, struct metric_set *out);

/* When full limits were last logged. Zero-initialize it. */
struct accounting_log {
    uint64_t digest; /* of their names */
    int64_t again_ms;
};
/* Raises an alarm for each full limit, and logs them once a minute or when they change. */
void accounting_alarms(const struct broker *b, struct accounting_log *log, struct alarms *out);

#endif
