/* The state of a rebuild of a manifest, for the files reindex*.c. */
#ifndef BROKER_PARTITIONS_TIER_REINDEX_STATE_H
#define BROKER_PARTITIONS_TIER_REINDEX_STATE_H

#include "broker/partitions/tier/state.h"
#include "tier/cover.h"

enum tier_reindex_stage {
    REINDEX_LISTING,
    REINDEX_MANIFEST,   /* the committed one, as far as it can be read */
    REINDEX_OLDER_ROOT, /* for what the committed one does not tell */
    REINDEX_FOOTERS,    /* for what neither tells */
    REINDEX_LOCAL,      /* uploads what no object has */
    REINDEX_SETTLING,   /* until earlier deletions have had their effect */
    REINDEX_READY,      /* for its commit */
};

/* The downloads that describe one listed object. */
struct tier_footer_read {
    struct tier_call call;
    struct tier_reindex *reindex;
    struct tier_listed *object;
    uint32_t lost_n; /* attempts that found it missing or damaged */
};

/* What tells a batch from another one at its offset. */
struct tier_batch_mark {
    uint32_t crc;
    int32_t epoch; /* -1: unknown */
    bool is_whole; /* it was read, and has all its records */
};

/* The downloads that find one batch of an object. */
struct tier_sample {
    struct tier_call call;
    struct tier_leader *leader;
    const struct tier_entry *object;
    int64_t offset;
    uint32_t lost_n; /* attempts that found it missing or damaged */
    struct tier_batch_mark mark;
};

enum tier_vetting_pass {
    VETTING_EARLIER_HISTORIES,
    VETTING_ALONE,
    VETTING_UNEQUAL_PAIRS, /* by their trust */
    VETTING_EQUAL_PAIRS,
    VETTING_RESULT,
    VETTING_DONE,
};

struct tier_vetting {
    enum tier_vetting_pass pass;
    size_t object, other; /* the current object, and with how many things it has been compared */
    struct tier_sample sample[2];
    struct tier_names rejected; /* the objects that are not used from their valid_end on */
    size_t surplus_n;           /* those of them that a resync has given up */
};

struct tier_reindex {
    struct tier_leader *leader;
    enum tier_reindex_stage stage;
    struct partition_tier row; /* at its beginning; only the start can change meanwhile */
    int64_t end;               /* the row's, or the local start if the row is outdated */
    int32_t last_epoch;        /* at least that of the batch before `end`; -1: unknown */
    int64_t newest_ms;         /* for records whose time is unknown */

    struct tier_listing listing;
    struct tier_names objects, pages, roots;
    int64_t listed_ms;

    struct tier_entry *unvisited; /* owned; a stack of the entries of the manifest being read */
    size_t unvisited_n, unvisited_cap;
    bool lacks_entries;           /* the committed root or one of its pages cannot be read */
    size_t older_n;               /* the listed roots that have not been tried */
    struct tier_entry older_root; /* the one that is being read */
    struct bytes root;            /* the committed one; empty: it cannot be read */
    struct bytes gaps;            /* as TIER_SECTION_GAPS */

    struct tier_footer_read read[TIER_REINDEX_READS];
    size_t next_object;
    struct tier_vetting vetting;

    /* What the manifest lists; the same with other objects; and then with the uploads. */
    struct tier_parts known, covered, parts;
    uint64_t least_version; /* of those other objects */
    int64_t settled_ms;     /* when no deletion of them is expected any more */
    bool differs;           /* `parts` needs a new manifest */

    size_t next_part; /* of `covered` */
    bool has_part;    /* it has been appended to `parts` */
    int64_t offset;   /* from which it is still to be uploaded */
    bool is_uploading;
    struct tier_build *job; /* on another thread; else NULL */
    struct tier_call put;
    struct tier_entry upload;
    uint32_t build_failures;
    int64_t build_again_ms;
};

/* Each of these continues a stage, and returns true when it is complete. Until then, the leader is
 * woken when it can go on. */

/* ---- reindex_survey.c ---- */

bool reindex_read_manifest(struct broker *b, struct tier_reindex *r);
bool reindex_read_older_root(struct broker *b, struct tier_reindex *r);
bool reindex_read_footers(struct broker *b, struct tier_reindex *r);

/* ---- reindex_vet.c ---- */

/* Afterwards, objects that are or may be of an abandoned history are no longer described. */
bool reindex_vet_objects(struct broker *b, struct tier_reindex *r);
/* One of those that has any of these offsets; NULL: there is none. */
const struct tier_entry *reindex_rejected_in(const struct tier_reindex *r, int64_t first,
                                             int64_t end);
void reindex_explain_losses(const struct tier_reindex *r); /* that these objects have left */
void reindex_cancel_vetting(struct broker *b, struct tier_reindex *r);

/* ---- reindex_local.c ---- */

bool reindex_upload_local(struct broker *b, struct tier_reindex *r);
void reindex_cancel_upload(struct broker *b, struct tier_reindex *r); /* it is begun again */

#endif
