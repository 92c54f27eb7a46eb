/* How old a topic's records may be when they arrive, and how long unfinished ones may stay. */
#ifndef POLICY_RECORD_AGE_H
#define POLICY_RECORD_AGE_H

#include "policy/contract.h"

/* The greatest age of an arriving record; -1: any. */
int64_t contract_past_ms(const struct contract *c);
/* Would a node of 0.7.0 reject the record for being older than the retention? During an upgrade the
 * others do so too, because that node would delete the record as soon as it leads the partition. */
bool contract_rejected_as_expired(const struct contract *c, int64_t timestamp_ms, int64_t now_ms);
/* How long unfinished records may stay in the topic or its quarantine, whose retention is given.
 * `most_ms` is the Policies' retention.max. Each time may be -1, for no limit. `c` may be NULL. */
int64_t contract_unfinished_ms(const struct contract *c, int64_t retention_ms, int64_t most_ms);

#endif
