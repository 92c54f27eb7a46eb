/* Computes a partition's next manifest and row from the current ones. */
#ifndef TIER_MANIFEST_H
#define TIER_MANIFEST_H

#include "tier/cover.h"
#include "tier/find.h"

struct tier_retention {
    int64_t expired_ms; /* objects whose newest timestamp is below it go; INT64_MIN: none */
    int64_t expirable;  /* but only those that end at or below this offset */
    int64_t keep_bytes; /* the oldest go as long as this many remain; -1: no limit */
    bool has_needed;    /* those that have records from needed_from on stay regardless */
    int64_t needed_from;
};

/* `with` has the offsets of `old`, except for those below the log start. */
struct tier_replacement {
    struct tier_entry old, with;
};

/* A whole manifest in place of the row's, which is not read. */
struct tier_rebuilt {
    const struct tier_parts *parts;
    struct slice gaps; /* as TIER_SECTION_GAPS */
    struct slice root; /* the row's, for its lineage; empty: it is lost */
    int64_t erased;    /* for the row: its objects reflect all steps up to this one */
};

struct tier_change {
    int32_t leader_epoch;
    struct slice history;            /* for TIER_SECTION_HISTORY; may be empty */
    uint32_t page_entries;           /* at least 2 */
    int64_t start;                   /* the least log start; at most the new end */
    const struct tier_entry *object; /* appended; the first begins at the row's end */
    size_t objects_n;
    int32_t last_epoch;              /* of the batch before the new end, if the end moves */
    int64_t last_crc;                /* likewise, as in the row */
    int64_t markers_end;             /* for the row, if the end rises */
    struct tier_retention retention; /* keep_bytes is what the tier has to hold */
    struct tier_gap skip;            /* becomes a gap, unless it is empty */
    /* Without objects: the new end, for an outdated row or a standby's cut. It is not below the
     * row's start. What the manifest lacks below it becomes a gap. 0: unused. */
    int64_t attach_end;
    const struct tier_entry *adopted;   /* with attach_end: a root in place of the row's, or NULL */
    const struct tier_rebuilt *rebuilt; /* likewise, or NULL */
    bool renews_root;                   /* a root is written even if nothing changes */
    int64_t time_ms;                    /* from which a manifest of only a gap ages */
    /* One whose old entry is no longer in the manifest is ignored. */
    const struct tier_replacement *replacement;
    size_t replacements_n;
};

struct tier_file {
    struct tier_entry entry;
    struct buf *body; /* owned */
};

struct tier_manifest {
    struct partition_tier row;
    struct tier_file *file; /* to store in this order before the row is proposed */
    size_t files_n, files_cap;
    struct tier_entry *dropped; /* to delete when the row is committed */
    size_t dropped_n, dropped_cap;
    bool leaves_orphans; /* `dropped` is incomplete */
};

/* TIER_NONE: nothing would change. *out is set only with TIER_FOUND. */
enum tier_result tier_manifest_next(const struct tier_source *source,
                                    const struct partition_tier *row,
                                    const struct tier_change *change, struct tier_manifest *out);
/* Raises the start without reading or writing the store. At or above the row's end, that drops the
 * manifest and raises the end too; last_epoch is then that of the batch before it. */
void tier_manifest_raise_start(const struct partition_tier *row, int64_t start, int32_t last_epoch,
                               struct tier_manifest *out);
void tier_manifest_free(struct tier_manifest *m); /* leaves it empty */

/* Would tier_manifest_next drop the first object? */
bool tier_retention_is_due(const struct partition_tier *row, const struct tier_retention *r);

#endif
