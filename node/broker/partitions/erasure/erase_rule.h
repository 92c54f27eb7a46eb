/* A partition's erasures in the form in which the log applies them. */
#ifndef BROKER_PARTITIONS_ERASE_RULE_H
#define BROKER_PARTITIONS_ERASE_RULE_H

#include "catalogue/erasure/erasures.h"
#include "log/erase_batch.h"

/* For erase_batch. `e` may be NULL. Its view must stay referenced while the rule is in use. */
struct erase_rule erase_rule_of(const struct partition_erasures *e, int64_t below);
/* For batches that get a new leader epoch each time they are copied, as those of a link or a
 * restore do. Offsets and timestamps decide. */
struct erase_rule erase_rule_in_any_epoch(const struct partition_erasures *e);

#endif
