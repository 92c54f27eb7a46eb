/* Erasures as views show them (docs/internals/erasure.md). Everything lives as long as the view.
 *
 * An erasure consists of steps, each of which names partitions and ranges of their offsets. A step
 * has a sequence, which is above that of every earlier step in this cluster. Other clusters assign
 * other sequences to the same steps. */
#ifndef CATALOGUE_ERASURES_H
#define CATALOGUE_ERASURES_H

#include "base/record_identity.h"
#include "catalogue/view.h"

enum {
    ERASURE_STEP_RANGES_MAX = 50000, /* in one ERASE or ERASURE_EXTEND */
    ERASURE_SUMMARY_RANGES_MAX = 200000,
    ERASURE_STEP_GAPS_MAX = 1000,
    ERASURE_REFERENCE_MAX_BYTES = 200,
    ERASURE_REASON_MAX_BYTES = 200,
    ERASURE_KEY_BYTES = 16,
    ERASED_EPOCH_UNKNOWN = -1, /* of a range in a restored topic, whose batches have new epochs */
    /* The history of a record that was written after a linked topic's promotion. A revert copies it
     * to the source, where it can get any offset. */
    ERASED_AFTER_PROMOTION = 1,
};

/* The offsets first..last of one partition, as written in one leader epoch. */
struct erased_range {
    int64_t first, last;
    int32_t leader_epoch;
    int64_t min_timestamp, max_timestamp; /* of its records */
    int64_t sequence;                     /* of the step that added it; unused in requests */
    /* See erased_identity.h. 0: unknown, as before release 0.5.0. */
    uint64_t history;      /* the history_writer of its offsets */
    uint64_t salt, digest; /* only a range of one record has a digest */
};

/* The log start that a partition's leader reported after a search. No range names the records below
 * it, which a standby may still have. All zero: unknown. */
struct erasure_start {
    int64_t term; /* of the site */
    int32_t leader_epoch;
    int64_t offset;
};

static inline struct erasure_start erasure_start_later(struct erasure_start a,
                                                       struct erasure_start b)
{
    if (a.term != b.term)
        return a.term > b.term ? a : b;
    if (a.leader_epoch != b.leader_epoch)
        return a.leader_epoch > b.leader_epoch ? a : b;
    return a.offset > b.offset ? a : b;
}

/* The ranges of all erasures in one partition, sorted by `first`. They may overlap. */
struct partition_erasures {
    /* That of the newest step that covers the partition. A step may do so without a range: then
     * only bytes that no search can see must go. */
    int64_t sequence;
    const struct erased_range *range;
    size_t range_n;
    const int64_t *reach;       /* for each range, the highest `last` up to it */
    struct erasure_start start; /* the latest of all steps */
};

struct topic_erasures {
    const struct partition_erasures *const *partition; /* NULL where no step covers it */
    int32_t partitions_n;
};

/* NULL: no step covers the partition. view_diff_next reports a topic whose erasures changed. */
static inline const struct partition_erasures *view_erased(const struct view_topic *t,
                                                           int32_t partition)
{
    const struct topic_erasures *e = t->erasures;
    return e && partition >= 0 && partition < e->partitions_n ? e->partition[partition] : NULL;
}

/* The ranges in this partition of every topic that has had the name; `sequence` is the view's. It
 * looks at all erasures. The result does not depend on the view, and is freed with mem_free. */
struct partition_erasures *view_erased_by_name(const struct view *v, struct slice name,
                                               int32_t partition);

/* Is this record erased? In all these functions `e` may be NULL. */
bool erasures_contain(const struct partition_erasures *e, const struct record_identity *r);
/* May a batch with these offsets have an erased record? */
bool erasures_overlap(const struct partition_erasures *e, int64_t first, int64_t last,
                      int32_t leader_epoch);
/* How many offsets of [from, end) are in a range, of whatever leader epoch. */
int64_t erasures_count(const struct partition_erasures *e, int64_t from, int64_t end);
/* The index of the first range that can include this offset or a higher one, or range_n. */
size_t erasures_find(const struct partition_erasures *e, int64_t offset);

/* ---- one erasure ---- */

struct erasure_partition {
    int32_t partition;
    /* The end of the log when it was first searched. The subject's records below it are erased. */
    int64_t end;
    int64_t records;
    const struct erased_range *range; /* in a view or list: sorted by `first` */
    size_t range_n;
    int64_t sequence; /* of the newest step that covers it; unused in requests */
    struct erasure_start start;
    struct erasure_start first_start; /* in a view: the earliest of all steps */
    int64_t expired_below;            /* in a summary: see erased_range_is_cover */
};

/* A summary joins the ranges of expired records. Such a range includes other people's records,
 * which have expired too. It applies to the cluster's replicas, but not to backups or other copies,
 * in which the digests find the records. */
static inline bool erased_range_is_cover(const struct erasure_partition *p,
                                         const struct erased_range *r)
{
    return r->last < p->expired_below && r->first < r->last;
}

struct erasure_topic {
    struct topic_id id;
    /* As in view_topic; the name has no mark of deletion. A request leaves these four unset. */
    struct topic_id origin;
    int64_t created_ms;
    struct slice name;
    struct slice subject; /* subject_items_join of its contract at the time; may be empty */
    const struct erasure_partition *partition; /* in a view or list: sorted */
    size_t partitions_n;
};

/* Something that a search did not cover. */
struct erasure_gap {
    struct slice topic;
    int32_t partition;   /* -1: all */
    struct slice reason; /* a code, such as "undecodable"; never personal data */
    int64_t records;     /* 0: unknown */
};

/* Of a summary, which stands for many finished erasures (erasure_members.h). Its ID is the lowest
 * of theirs, and its created_ms is the highest. */
struct erasure_members {
    struct slice keys;     /* empty: it is no summary */
    struct slice index;    /* the ID and the number of digests of each */
    struct slice receipts; /* erasure_receipts.h */
    int64_t last_id, first_created_ms;
};

struct view_erasure {
    int64_t id;                     /* 1, 2, ... */
    uint8_t key[ERASURE_KEY_BYTES]; /* random: identifies it across clusters */
    int64_t sequence;               /* of its newest step */
    int64_t steps;
    bool is_checked;                             /* a search since its newest step found nothing */
    struct slice reference, requester, approver; /* the first and the last may be empty */
    int64_t created_ms, updated_ms;              /* of its first and its newest step */
    int64_t done_ms;                             /* when the cluster was clean; 0: it is not */
    bool has_digest;                             /* false: it was requested by offsets */
    bool all_topics;                             /* the request was not limited to some topics */
    uint8_t salt[16], digest[32];                /* policy/masks/erasure_digest.h */
    const struct erasure_topic *topic;           /* of all steps, sorted by ID; some may be gone */
    size_t topics_n;
    const struct erasure_gap *gap;
    size_t gaps_n;
    int64_t records;
    struct slice more_digests; /* after `digest`, with the same salt */
    int64_t people;            /* of a request with a list of IDs; otherwise 0 */
    struct slice kind;         /* of the IDs (policy/masks/subjects.h); empty: none */
    struct slice spared;       /* the topics that had only other kinds, one name on each line */
    struct erasure_members members;
};

static inline bool erasure_is_summary(const struct view_erasure *e)
{
    return e->members.keys.n > 0;
}

static inline size_t erasure_digests_n(const struct view_erasure *e)
{
    return e->has_digest ? 1 + e->more_digests.n / sizeof e->digest : 0;
}

static inline const uint8_t *erasure_digest_at(const struct view_erasure *e, size_t i)
{
    return i == 0 ? e->digest : e->more_digests.p + (i - 1) * sizeof e->digest;
}

bool erasure_spares(const struct view_erasure *e, struct slice topic);

/* Each node removes each part by itself. These numbers are stored. */
enum erasure_part {
    ERASURE_LOGS, /* segments and journal */
    ERASURE_TIER,
    ERASURE_ATTACHMENTS,
    ERASURE_LEDGER,
    ERASURE_INDEX,
    ERASURE_PARTS
};

enum erasure_state {
    ERASURE_REMOVING,         /* a node or the standby has not confirmed its newest step */
    ERASURE_CHECKING,         /* this cluster's nodes have, and it waits for the last search */
    ERASURE_AWAITING_BACKUPS, /* the cluster is clean, but a backup may have the records */
    ERASURE_DONE,
};

/* These count a summary as one erasure. erasure_receipts.h reads its members. */
size_t view_erasures_n(const struct view *v);
const struct view_erasure *view_erasure_at(const struct view *v, size_t i); /* ordered by ID */
size_t view_erasure_find(const struct view *v, int64_t id); /* where this ID is or would be */
const struct view_erasure *view_erasure_by_id(const struct view *v, int64_t id);
const struct view_erasure *view_erasure_summary(const struct view *v,
                                                size_t i); /* NULL at the end */
/* Those that the cluster itself has not finished, ordered by ID; NULL after the last. */
const struct view_erasure *view_pending_erasure(const struct view *v, size_t i);
/* Never ERASURE_CHECKING at a site that accepts no writes. */
enum erasure_state view_erasure_state(const struct view *v, const struct view_erasure *e);
/* That of the newest step; 0: this cluster has never erased anything. */
int64_t view_erasure_sequence(const struct view *v);
/* The node has finished the part for all steps up to the result. It is 0 again after the node has
 * restarted, because its data directory may be another one. */
int64_t view_erasure_confirmed(const struct view *v, int32_t node, enum erasure_part part);
/* Copies the salt for a new erasure. False: there is none yet, and the caller makes a random one.
 */
bool view_erasure_salt(const struct view *v, uint8_t salt[16]);

/* The erasure's entry for a topic or a partition; NULL: it has none. `t` may be NULL. */
const struct erasure_topic *erasure_topic_by_id(const struct view_erasure *e,
                                                const struct topic_id *id);
const struct erasure_partition *erasure_partition_of(const struct erasure_topic *t,
                                                     int32_t partition);

/* May the tier have its records in a removed topic that is not purged yet? */
bool erasure_awaits_purge(const struct view *v, const struct view_erasure *e);

const char *erasure_part_name(enum erasure_part part);
const char *erasure_state_name(enum erasure_state state);

#endif
