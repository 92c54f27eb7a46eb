/* Makes a partition's row from a root that is in the store, for a catalogue that is outdated. A
 * root that was never committed is as good as one that was: it lists only stable records, and its
 * files were stored before it. */
#ifndef TIER_ADOPT_H
#define TIER_ADOPT_H

#include "tier/format.h"

/* Was the root `a` written after the other? Both need only the fields of their names. */
bool tier_root_is_newer(const struct tier_entry *a, const struct tier_entry *than);

/* `root` is from tier_name_parse, and `bytes` has its digest. False: it is not a valid root, is of
 * another history, or lacks records that the old row has. */
bool tier_adopt(const struct partition_tier *old, const struct tier_entry *root, struct slice bytes,
                struct partition_tier *out);

#endif
