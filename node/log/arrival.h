/* A log's table of arrival times (arrivals.h). Where plog_settings.counts_arrival is set, a
 * record's age is counted from the later of its timestamp and its arrival. The leader that takes a
 * record from a producer notes the arrival, and every copy takes it over from there. */
#ifndef LOG_ARRIVAL_H
#define LOG_ARRIVAL_H

#include "log/arrivals.h"
#include "log/store.h"

const struct arrivals *plog_arrivals(const struct plog *p); /* borrowed until the log changes */
/* Takes over the encoded marks of the log that this one is copied from. Call it before appending
 * the batches that they describe, so that no batch is durable without its mark. */
void plog_add_arrivals(struct store *s, struct plog *p, struct slice encoded);

/* While it is set, nothing expires by age. It is kept only in memory. */
void plog_defer_expiry(struct plog *p, bool defers);
/* The first offset that has to stay for another reason than its timestamp, under a limit of keep_ms
 * (-1: none); INT64_MAX: none has. It may be below the log's start, among the tiered records. */
int64_t plog_unexpired_offset(const struct plog *p, int64_t keep_ms, int64_t now_ms);
/* The time from which retention counts for the record at `offset`, which has this timestamp. */
int64_t plog_retention_time(const struct plog *p, int64_t offset, int64_t timestamp_ms);

#endif
