/* The ranges of a partition's tiered records that its leader has found damaged or missing. They are
 * kept in memory, so another leader has to find them again. */
#ifndef BROKER_PARTITIONS_TIER_DAMAGE_H
#define BROKER_PARTITIONS_TIER_DAMAGE_H

#include "broker/partitions/tier/state.h"
#include "tier/cover.h"

/* The download of this block keeps failing as `op` did. `object` is the entry that has its name.
 * is_missing: the store has no copy of the file. It asks for a rebuild (reindex.c), and a root or a
 * page gets no range. */
void tier_damage_note(struct broker *b, struct partition *p, const struct tier_entry *entry,
                      const struct tier_entry *object, const struct tier_op *op, bool is_missing);
/* This block has been downloaded intact. */
void tier_damage_heal(struct broker *b, struct partition *p, const struct tier_entry *entry);
/* A rebuild begins. No range is skipped before it has ended. */
void tier_damage_search_begins(struct tier_leader *l);
/* It has ended with these parts and gaps. What they lack is lost, and other ranges are forgotten.
 * Returns true if a range needs another search. */
bool tier_damage_search_ends(struct broker *b, struct tier_leader *l,
                             const struct tier_parts *parts, struct slice gaps);
/* A commit has extended an outdated row to this one, with this root. Reports the new offsets that
 * it has given up. */
void tier_damage_report_gaps(struct broker *b, const struct tier_leader *l,
                             const struct partition_tier *row, struct slice root);
/* Call when l->row has changed. Removes the ranges that were skipped, deleted or replaced. */
void tier_damage_settle(struct broker *b, struct tier_leader *l);
void tier_damage_remove(struct tier_leader *l, struct tier_damage *d);
/* Forgets the files that were found missing since then, unless they are being given up. */
void tier_damage_forget_since(struct broker *b, int64_t since_ms);
/* The first range that ends above the offset; NULL: none. Valid until the list changes. */
struct tier_damage *tier_damage_from(const struct tier_leader *l, int64_t offset);
/* The range that this block has shown; likewise. */
struct tier_damage *tier_damage_of(const struct tier_leader *l, const struct tier_entry *entry);

#endif
