/* The rules that Policies have had, for proofs. When a Policy with rules is changed or deleted, the
 * version that ends becomes the row "policy_rules/PREFIX/NAME/VERSION/TIME" of meta, whose number
 * is that time. The row "policy_rules/" has the time up to which versions have been dropped. */
#ifndef CATALOGUE_RULE_HISTORY_H
#define CATALOGUE_RULE_HISTORY_H

#include "catalogue/internal.h"

enum { RULE_HISTORY_MAX = 1000, RULE_HISTORY_MAX_BYTES = 2 << 20 };

void rule_history_add(struct facts *f, const struct view_document *policy, int64_t until_ms,
                      struct arena *a);
/* Drops the oldest versions beyond the limits. */
void rule_history_trim(struct catalogue *c, struct facts *f);
/* Writes the members "policies", the past and current versions that match the topic, and
 * "policies_from_ms", before which some may be missing. */
void rule_history_write(struct catalogue *c, struct slice topic, struct json_writer *w);
/* Writes only the array "policies", with the current versions from `v`. */
void rule_history_write_list(struct catalogue *c, const struct view *v, struct slice topic,
                             struct json_writer *w);

#endif
