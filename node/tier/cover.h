/* Finds the objects that have a partition's offsets, to rebuild its manifest
 * (docs/internals/history.md). */
#ifndef TIER_COVER_H
#define TIER_COVER_H

#include "tier/format.h"

/* ---- the files of a listing ---- */

/* Is an object of the current history? */
enum tier_trust {
    TIER_TRUST_UNNEEDED, /* it can fill no hole */
    TIER_TRUST_REFUTED,
    TIER_TRUST_UNPROVEN,
    TIER_TRUST_PROVEN,
};

struct tier_listed {
    struct tier_entry entry; /* until it is described, only the fields of its name */
    bool is_described;       /* `entry` is complete */
    int64_t valid_end;       /* from here on, a change of history may have replaced its records */
    bool is_damaged;         /* its footer cannot be read */
    bool is_disputed;        /* an object that is trusted as much has other records */
    enum tier_trust trust;
};

/* Zero-initialize it. */
struct tier_names {
    struct tier_listed *file; /* owned; in the order of their names */
    size_t n, cap;
};

/* In the order of a listing. The second copy of a page or a root is ignored. */
void tier_names_add(struct tier_names *names, const struct tier_entry *name);
struct tier_listed *tier_names_find(const struct tier_names *names, const struct tier_entry *name);
void tier_names_free(struct tier_names *names);

/* Completes the entry of a name from the footer at this position. `log_start` is the partition's,
 * and time_ms is for an object without timestamps. False: the footer is not that of the name. */
bool tier_describe(struct tier_entry *name, struct slice footer, uint32_t position,
                   int64_t log_start, int64_t time_ms);

/* Do the entries of two objects show that they have different records at the same offsets? */
bool tier_entries_contradict(const struct tier_entry *a, const struct tier_entry *b);

/* ---- a manifest as a plain list ---- */

struct tier_part {
    struct tier_entry entry; /* of an object, or a placeholder */
    bool is_missing;         /* the store lacks its file */
    bool is_new;             /* it was just uploaded */
};

/* Covers the offsets from `start` on without a break. Set `start`, and zero the rest. */
struct tier_parts {
    int64_t start;
    struct tier_part *part; /* owned */
    size_t n, cap;
};

/* The part takes the place of all offsets from its first one on. Offsets before it that no part has
 * become a missing one. */
void tier_parts_append(struct tier_parts *parts, struct tier_part part);
/* Likewise for the offsets up to `end`. */
void tier_parts_close(struct tier_parts *parts, int64_t end, int64_t newest_ms);
const struct tier_part *tier_parts_at(const struct tier_parts *parts, int64_t offset); /* or NULL */
void tier_parts_free(struct tier_parts *parts);

/* Narrows the range to its first offsets that are in no gap. False: it has none. */
bool tier_gaps_exclude(struct slice gaps, struct tier_gap *range);

/* Appends the known parts to `out`, with described objects in place of missing ones. Returns the
 * lowest version of these objects, or UINT64_MAX if it has used none. */
uint64_t tier_cover(const struct tier_parts *known, const struct tier_names *objects,
                    struct slice gaps, struct tier_parts *out);

#endif
