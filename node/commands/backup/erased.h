/* Decides which saved records an erasure removes, and rebuilds batches without them. No I/O.
 *
 * A backup can have more of a person than the cluster had: records that have expired, were cut or
 * were superseded, earlier histories, and deleted topics. So records match by the erasure's ranges
 * and also by the digest of its subject. */
#ifndef BACKUP_ERASED_H
#define BACKUP_ERASED_H

#include "catalogue/erasure/erasures.h"
#include "commands/backup/erased_places.h"
#include "wire/batch_filter.h"

enum { SAVED_BEFORE_EVERY_ERASURE = 1 }; /* a value of saved_ms */

/* One history of a saved partition. */
struct erased_source {
    const struct view_topic *topic; /* in the backup's catalogue */
    struct topic_id saved_id;       /* the topic's ID in the cluster that was saved */
    int32_t partition;
    const char *history; /* manifest_partition.history */
    /* Its records were saved before this time; 0: some may be of today. Records that are saved
     * after an erasure has begun belong to it only below the ends that it has recorded. */
    int64_t saved_ms;
    bool is_deleted;  /* in the cluster */
    bool is_replaced; /* by another history, so those ends do not apply to it */
};

/* Zero it, and set the first group of fields, which are borrowed. */
struct erased {
    const struct view_erasure *const *erasure;
    const bool *is_completed; /* for each: it was applied earlier, so only its own ends count */
    /* For each: if this is not empty, only these of its digests count (erased_keys_have). */
    const struct bytes *some_digests;
    size_t erasures_n;
    const struct view *view;       /* the backup's catalogue */
    const struct view *later_view; /* for a fallback, that of the enclosing location; or NULL */

    uint64_t dropped, unreadable; /* records, in all calls of erased_filter */
    uint64_t dropped_again;  /* of `dropped`, second copies: the files of a cut overlap others */
    bool leaves_attachments; /* a dropped record has some, and no range includes it */
    /* Of the selected source: */
    bool has_subjects;   /* a record can match by digest */
    bool is_searched;    /* each such erasure has searched all of this partition in the cluster */
    bool needs_all_keys; /* erased_note_keys must see all its batches first */

    struct erased_source source;
    bool is_covered;
    int64_t dropped_end, unreadable_end; /* the offsets below these have been counted */
    struct subject_items declared;       /* by the contract */
    struct erased_places places;
    int64_t *subject_end; /* for each erasure, the offset below which its digests match */
    size_t *place_set;    /* for each erasure, where they are looked for; SIZE_MAX: nowhere */
    /* Here `sequence` is the index of the erasure whose subject the records must have, or -1. */
    struct erased_range *range;
    size_t range_n, range_cap;
    int64_t *reach;
    struct map last_by_key; /* the key's records below this offset go too */
    struct subject_set subjects;
    bool is_unreadable; /* the subject of the current record */
    struct wire_filter filter;
    bool matches_subjects; /* in the running call */
};

void erased_free(struct erased *e);
/* Changes to another catalogue, or to NULL before that one is freed. The counts are kept. */
void erased_set_view(struct erased *e, const struct view *view);
/* Selects the source of the following batches. Returns false if no erasure concerns it. */
bool erased_select(struct erased *e, const struct erased_source *source);
/* Does a range include one of the offsets [first, end)? */
bool erased_overlaps(const struct erased *e, int64_t first, int64_t end);

/* Both take consecutive batches, and fail if one cannot be decoded. */
int erased_note_keys(struct erased *e, struct slice batches, struct err *err);
/* Appends the batches to *out, without the erased records. Every offset stays within a batch. */
int erased_filter(struct erased *e, struct slice batches, bool matches_subjects, struct bytes *out,
                  struct err *err);

#endif
