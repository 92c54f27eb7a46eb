/* A partition's erasures in the form in which the log applies them. */
#ifndef BROKER_PARTITIONS_ERASE_RULE_H
#define BROKER_PARTITIONS_ERASE_RULE_H

#include "catalogue/erasure/erasures.h"
#include "log/erase_batch.h"

/* For erase_batch. `e` may be NULL. Its view must stay referenced while the rule is in use. */
struct erase_rule erase_rule_of(const struct partition_erasures *e, int64_t below);
/* For batches that get a new leader epoch each time they are copied, as those of a restore do. */
struct erase_rule erase_rule_in_any_epoch(const struct partition_erasures *e);

/* What a link must not copy: the ranges of every topic that has had the name, because a resync
 * creates a new one. It does not depend on the view, and is freed with mem_free. */
struct erased_at_source {
    struct partition_erasures all;    /* its sequence is that of the view */
    const struct erased_range *moved; /* those that can move, by timestamp, salt and digest */
    size_t moved_n;
};
struct erased_at_source *erased_at_source_new(const struct view *v, struct slice topic,
                                              int32_t partition);
/* Like erase_rule_in_any_epoch, but a record that a revert may have moved matches at any offset. */
struct erase_rule erase_rule_for_link(const struct erased_at_source *e);

#endif
