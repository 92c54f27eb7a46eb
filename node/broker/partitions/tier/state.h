/* The broker's state for tiered storage (docs/internals/history.md). Lower files record in it what
 * has happened, and tiering.c acts on that before the step ends. */
#ifndef BROKER_PARTITIONS_TIER_STATE_H
#define BROKER_PARTITIONS_TIER_STATE_H

#include "broker/partitions/partition.h"
#include "broker/partitions/tier/limits.h"
#include "log/place.h"
#include "log/repair.h"
#include "tier/manifest.h"
#include "tier/stale.h"

/* An operation on the store that is repeated until it succeeds (call.h). Embedded in its owner. */
struct tier_call {
    void (*done)(struct broker *b, struct tier_call *call, struct tier_op *op);
    /* Optional. May change `request` for the next attempt, or cancel the call. */
    void (*failed)(struct broker *b, struct tier_call *call, const struct tier_op *op);
    /* Optional. Called before each attempt, and again until it is true. May cancel the call. */
    bool (*is_ready)(struct broker *b, struct tier_call *call);
    struct tier_op *request; /* owned; NULL: not pending. Has the result of the last attempt. */
    uint64_t id;             /* of the attempt in flight */
    uint32_t failures;
    bool is_reading_back; /* the store has confirmed the PUT (tier_put_file) */
    int64_t begun_ms;
    struct broker_timer timer;
    TAILQ_ENTRY(tier_call) link;
};

/* The names below a prefix, page by page (call.h). */
struct tier_listing {
    struct tier_call call;
    char prefix[TIER_NAME_MAX]; /* "": not begun */
    char after[TIER_NAME_MAX];
    struct buf *names;
    size_t at;
    bool has_more;
    struct tier_leader *leader; /* if not NULL, it is woken for each page */
};

/* A block that is in memory or on its way there (cache.c). */
struct tier_cached {
    struct tier_cached_key {
        struct plog_id partition;
        uint8_t digest[TIER_DIGEST_BYTES];
    } key;
    struct tier_entry entry, object; /* the latter gives the name */
    struct buf *bytes;               /* NULL: not yet */
    struct tier_call call;
    struct tier_pool *pool;
    uint32_t reserved_bytes; /* of the pieces' pool, for a block that arrives with this footer */
    uint32_t damaged_n;      /* downloads that found it missing or damaged */
    uint32_t missing_n;      /* the latest ones in a row that found it missing */
    int64_t used_ms;
    int64_t kept_until_ms; /* it waits for its reader until then */
    bool was_awaited, has_read_ahead;
    bool is_begun;    /* a reader has taken records from it */
    bool is_done;     /* it was read to its end */
    bool is_misnamed; /* its download fails, and a reader knows a newer file that has it */
    uint32_t ahead;   /* pieces that its reader has in flight after it */
    TAILQ_ENTRY(tier_cached) link;
};

struct tier_pool {
    TAILQ_HEAD(tier_blocks, tier_cached) blocks, done; /* by is_done; least recently used first */
    uint64_t bytes, done_bytes;                        /* the first, with those on their way */
};

/* An object between its first read and its commit (upload.c). */
struct tier_upload {
    struct tier_leader *leader;
    struct tier_build *build; /* on another thread; else NULL */
    struct tier_call put;
    struct tier_entry entry; /* until it is built, only the offsets and the version */
    int32_t last_epoch;
    uint32_t last_crc;
    int64_t markers_end;
    bool is_stored;
    TAILQ_ENTRY(tier_upload) link;
};

enum tier_proposal_state {
    PROPOSAL_NONE,
    PROPOSAL_WRITING, /* its files */
    PROPOSAL_READY,   /* for the catalogue; an earlier request may still take effect */
    PROPOSAL_SENT,
};

/* The next row of a partition (propose.c, commit.c). */
struct tier_proposal {
    enum tier_proposal_state state;
    struct tier_manifest manifest;
    bool removes_row, attaches, is_rebuilt;
    struct tier_gap skip;
    size_t replacements_n; /* the first so many of tier_erase.staged */
    uint64_t topic_version;
    size_t written; /* files, counting each copy */
    struct tier_call put;
    int64_t begun_ms, patience_ms;
};

enum tier_skip {
    TIER_SKIP_NO,
    TIER_SKIP_WANTED,    /* by an operator */
    TIER_SKIP_SEARCHING, /* and a rebuild has begun since */
    TIER_SKIP_SEARCHED,  /* which has found no other copy */
    TIER_SKIP_CONFIRMED, /* and its file was still lost after that */
    TIER_SKIP_PROPOSED,  /* it is part of the leader's `skip` */
};

/* Offsets that the store cannot return intact (damage.c, skip.c). */
struct tier_damage {
    int64_t first, end;   /* end 0: none */
    bool is_lost;         /* a rebuild has found no other copy; only then is it reported */
    bool is_searched_for; /* it was known when the last rebuild began */
    struct tier_entry entry, object; /* the block that showed it, and the entry with its name */
    enum tier_status status;
    char message[TIER_MESSAGE_MAX];
    enum tier_skip skip;
    int64_t found_ms;
    int64_t look_ms; /* of the next probe */
};

/* A download that only tests a block (probe.c). */
struct tier_probe {
    struct tier_call call;
    /* `op` is its last attempt. Unless that succeeded or is_lost is set, nothing is known. */
    void (*done)(struct broker *b, struct tier_probe *probe, const struct tier_op *op);
    struct plog_id partition;
    struct tier_entry entry, object;
    uint32_t lost_n;    /* attempts in a row that found it missing or damaged */
    uint32_t missing_n; /* likewise, missing */
    bool is_lost;
};

/* A scrub (verify.c). */
struct tier_verify {
    struct tier_verified {
        struct plog_id id;
        int64_t offset, end;
        int64_t footer_end; /* of the last object whose footer was probed */
    } * part;               /* owned */
    size_t at, n, cap;
    struct tier_probe probe[TIER_VERIFY_DOWNLOADS];
    struct scrub_progress progress;
};

/* The search for a newer manifest than the row's (attach.c). */
struct tier_attach {
    struct tier_listing listing;
    struct tier_entry *root; /* owned; the newer ones, oldest first; deleted after the commit */
    size_t roots_n, roots_cap;
    size_t unfit_n;         /* of the last ones */
    bool takes_any_history; /* none agrees with the partition's */
    bool is_done;           /* it has found nothing for a partition without a row */
    bool finds_none;        /* likewise for the current row, whose manifest is therefore rebuilt */
    int64_t again_ms;
};

/* Which local records the store is known to have (read_back.c). */
struct tier_read_back {
    struct tier_probe probe;
    int64_t seen_end;    /* those below it were read back by this leader at some time */
    int64_t checked_end; /* and those below it when they were about to go */
    int64_t awaited_ms;  /* since when records have waited for it to advance; 0: none do */
    int64_t again_ms;
    bool has_turn;
    bool is_awaited; /* the probe is at checked_end */
};

/* A replica needs the space of the records below `end` (space.c). */
struct tier_space_need {
    int32_t node;
    int64_t end;
};

/* The leader's part in erasures (erase.c). The numbers are sequences, as in the row. */
struct tier_erase {
    int64_t seen; /* the uploads have been checked against it */
    struct tier_pass pass;
    bool has_replaced;               /* since the pass was at the first offset */
    struct tier_rewrite *rewrite;    /* owned; of the object at pass.next (rewrite.c) */
    int64_t again_ms;                /* no rewrite begins before this */
    struct tier_replacement *staged; /* owned; stored, and not yet committed */
    size_t staged_n, staged_cap;
    /* What is due: a commit of the uploads, of `staged`, or of the pass's sequence. */
    bool awaits_uploads, commits_staged, is_complete;
    int64_t settled;  /* no object of a lower version can arrive in the store any more */
    int64_t listed;   /* a sweep since then has queued the deletion of those not in use */
    int64_t sweep_ms; /* the earliest time to ask for one */
};

/* Of a partition that this node leads, and that is tiered or has a row. */
struct tier_leader {
    struct partition *partition;
    char prefix[TIER_PREFIX_MAX];
    struct partition_tier row; /* as last acted on */
    struct {
        int64_t end;
        int32_t epoch;
    } matched;               /* of the record before `end`, which a standby's Fetch has looked up */
    int64_t start_wish;      /* for the log start; the partition's own is for the local start */
    struct tier_gap skip;    /* what an operator has given up, until it is committed */
    struct tier_gap skipped; /* the last that was; a probe may still report it */

    TAILQ_HEAD(tier_uploads, tier_upload) uploads; /* contiguous from the row's end */
    uint32_t uploads_n;
    int64_t upload_again_ms;
    /* Records below waiting_end that no upload has were first seen then; 0: there are none. */
    int64_t waiting_since_ms, waiting_end;
    int64_t wanted_end;  /* the local limits would remove the records below it */
    int64_t expired_end; /* those below it go once they are tiered, but ask for no upload */
    int64_t space_end;   /* a replica needs the space of those below it; the highest of `need` */
    bool has_imported;   /* a restore or a link has appended some */
    struct tier_space_need *need; /* owned; at most one for each replica */
    size_t needs_n, needs_cap;
    struct tier_read_back read_back;
    int64_t inherited_end; /* the records below it may have idempotency keys that are not loaded */
    struct plog_place end_place, next_place;
    /* The upload of the records below due_end has been due since due_ms; 0: none is. */
    int64_t due_end, due_ms;
    struct tier_retention retention;

    struct tier_proposal proposal;
    bool is_routine; /* it takes part in the current routine commit */
    struct tier_attach attach;
    bool is_detached; /* the row may be outdated, so nothing is uploaded or deleted (attach.c) */
    struct tier_damage *damages; /* owned; ascending */
    size_t damages_n, damages_cap;
    struct tier_damage damage;    /* a copy of the first that is lost */
    enum tier_status root_loss;   /* TIER_MISSING or TIER_DAMAGED if the row's root is */
    bool needs_reindex;           /* the store lacks a file, and other copies are to be sought */
    struct tier_reindex *reindex; /* owned; NULL: none is under way (reindex.c) */
    int64_t reindex_ms, reindex_pause_ms; /* of the next search for lost records, and before it */
    int64_t drop_end; /* an operator lets the local records below it go, because some are damaged */
    /* A standby gives up the tiered records from cut_end on (tiering_cut). */
    bool is_cutting;
    int64_t cut_end;
    bool awaits_verify;
    bool renews_root; /* a scrub wants both copies written again */
    int64_t sweep_ms; /* of the next sweep */
    bool is_swept;    /* one has begun and ended under the current row, and decided every name */
    struct tier_erase erase;
    int64_t foreign_puts_until_ms; /* until then, an upload of a leader that died may arrive */
    /* The last times of requests that may take effect late; 0: there were none. */
    int64_t inherited_ms; /* any of the previous leader */
    int64_t deleted_ms;   /* a deletion whose outcome is unknown */
    int64_t written_ms;   /* an upload */
    /* Until then, a deletion may remove a file of the manifest that has offsets below that end. */
    int64_t at_risk_until_ms, at_risk_end;

    TAILQ_ENTRY(tier_leader) link, woken_link, upload_link, writer_link;
    bool is_woken, awaits_upload, awaits_writing;
};

struct tier_marker {
    struct tier_call probe, check;
    uint64_t id;                /* of the marker that this node may write */
    bool is_probed;             /* all four operations have worked */
    bool is_written;            /* this node's marker is in the store */
    bool is_found;              /* the catalogue's is */
    bool is_missing;            /* the store has said that it is not */
    int64_t found_ms;           /* when it was last seen */
    int64_t probe_ms, check_ms; /* the earliest times of the next ones */
};

/* One examination of all beacons (twin_search.c). In a list, each name ends with a NUL. */
struct tier_beacon_round {
    bool is_listed;
    bool has_own_lease, has_foreign_lease; /* of this data directory: of a known run, of another */
    bool has_copy;                         /* another node has found a foreign lease */
    bool is_excluded;                      /* this node may not delete, for one of these reasons */
    struct bytes leftovers;                /* beacons to delete, from `at` on */
    size_t at;
    struct bytes deleted;
    char returned[TIER_NAME_MAX]; /* one that the previous round has deleted too */
};

struct tier_twin_search {
    struct tier_call beacon, removal;
    struct tier_listing listing;
    char own[TIER_NAME_MAX];    /* this node's beacon; "": it keeps none */
    bool holds_lease;           /* that beacon is a lease */
    bool has_beacon;            /* it is in the store */
    int64_t beacon_ms, next_ms; /* of the next look at its own beacon, and at all */
    struct tier_beacon_round round;
    struct bytes deleted;     /* by the previous round */
    uint32_t returns;         /* rounds in a row in which a beacon has returned */
    bool is_excluded;         /* as of the latest listing */
    bool is_alone, was_alone; /* this node may delete; it has been allowed to */
    char twin[TIER_NAME_MAX]; /* the beacon that shows a twin; "": none is known */
};

/* As of the last EVENT_SPACE (space.c). */
struct tier_space {
    uint64_t free_bytes;
    uint64_t reserve_bytes;     /* that restores and links leave free */
    uint64_t written_bytes;     /* by the log */
    uint64_t dropping_bytes;    /* of the copies that were chosen to go */
    int64_t choose_ms, warn_ms; /* the earliest times of the next choice, and of the next warning */
    bool is_short, holds_imports;
};

struct tier_deletion {
    struct tier_call call;
    bool is_for_removal; /* it was queued because its topic was removed */
    /* The rest is for confirm.c. */
    struct tier_leader *leader; /* NULL: the file is no object, or its partition has no tier */
    struct tier_entry object;   /* end 0: unknown */
    struct tier_probe probe;
    int64_t confirmed_end, confirmed_ms; /* the store had the offsets below that end then */
};

struct tier_garbage {
    struct tier_deletion deletion[TIER_DELETES_MAX];
    struct bytes names; /* each is followed by a NUL and a struct queued (garbage.c) */
    size_t at, n;
};

struct tier_sweep {
    struct tier_leader *leader; /* NULL: none is under way */
    int64_t settled;            /* tier_erase.settled then */
    bool is_early;              /* an upload may arrive after its listing */
    bool has_undecided;         /* it has left a file that may yet be committed */
    struct partition_tier row;  /* at its beginning */
    int64_t seen_end;           /* the listing has had the manifest's objects below this offset */
    struct tier_entry seen;     /* the last of them */
    bool has_root;              /* and the root of that row */
    int64_t lost_end;           /* orphans that begin below it may have records that are lost */
    bool keeps_orphans;         /* it has left such a one */
    struct bytes orphans;       /* their names without the prefix; each ends with a NUL */
    size_t orphans_n;
    bool has_more_orphans; /* than it can hold */
    bool is_repeated;      /* for that reason; the first listing has shown all needed files */
    struct tier_listing listing;
};

struct tier_purge {
    struct tier_listing listing;
    struct topic_id topic;
    int64_t removed_ms;
    bool is_final, found_any;
    bool is_finished;  /* the catalogue may forget the topic */
    bool has_obsolete; /* the catalogue has a purge of a live topic, and must be asked to drop it */
    struct map begun;  /* topic -> its owned struct first_pass (sweep.c) */
};

struct tier_directory {
    struct topic_id topic;
    int32_t index;
};

/* The partitions in which one listing has shown unaccounted objects (unaccounted.c). */
struct tier_unaccounted {
    struct tier_directory directory[TIER_UNACCOUNTED_MAX];
    size_t n, omitted_n;
};

/* The search for files that have returned after their last sweep or purge (sweep.c). */
struct tier_strays {
    struct tier_listing listing;
    char with_objects[TIER_PREFIX_MAX]; /* the last partition in which it has shown an object */
    bool has_marker; /* it has shown one; a missing mount would look like a clean store */
    int64_t next_ms;
    bool is_wanted;                         /* the next listing does not wait for that time */
    bool is_listed;                         /* one has been completed since the node's start */
    struct tier_unaccounted finding, found; /* by the current one, and by the last complete one */
    int64_t rounds;                         /* listings in a row that have found some */
    int64_t held_sequence, warn_ms; /* the erasure that waits, and when that is logged next */
};

struct tier_counters {
    uint64_t operations[TIER_OP_KINDS], failures[TIER_OP_KINDS][TIER_STATUSES];
    uint64_t uploaded_bytes, downloaded_bytes, commits, orphans, read_errors, rebuilds;
};

TAILQ_HEAD(tier_writers, tier_leader);

struct tiering {
    struct tier_config config; /* with the defaults filled in */
    int64_t tick_ms;
    bool is_due; /* something has happened for tiering_step */

    TAILQ_HEAD(, tier_call) calls; /* pending, oldest first */
    struct idmap attempts;         /* ID -> struct tier_call */
    uint64_t last_id;
    uint32_t in_flight;         /* with cancelled ones */
    uint32_t cancelled_puts_n;  /* of objects; they are still in flight */
    int64_t late_puts_until_ms; /* until then, one that has failed may yet take effect */

    struct map cache; /* struct tier_cached_key -> struct tier_cached */
    struct tier_pool pieces, index;
    uint64_t ranges_n;    /* that have been made of several pieces */
    uint32_t downloads_n; /* without those that have found their block damaged or missing */
    LIST_HEAD(, partition) awaited; /* whose readers wait for a block */
    struct broker_timer poll;
    struct stored_batch_wait *batch_waits; /* stored_batch.c */

    TAILQ_HEAD(, tier_leader) leaders, woken, uploaders;
    struct tier_writers writers; /* they wait until fewer manifests are being written */
    uint32_t uploading_n, manifests_n, rewrites_n, read_backs_n, reindexes_n, reindex_uploads_n;
    int64_t read_back_ms;    /* when a read-back last succeeded */
    int64_t routine_ms;      /* of the next commit that nothing waits for */
    bool is_routine;         /* this tick proposes such commits */
    bool has_ready, is_sent; /* proposals for the catalogue; a request is with it */
    int64_t commit_again_ms;

    int64_t erased; /* tier_erase_progress */

    struct tier_marker marker;
    struct tier_twin_search twin_search;
    struct tier_space space;
    struct tier_garbage garbage;
    struct tier_sweep sweep;
    struct tier_purge purge;
    struct tier_strays strays;
    struct tier_verify verify;
    struct tier_probe recheck; /* of known damage */
    bool recheck_failed;       /* the last one got no result */
    struct tier_counters counters;
};

/* NULL: this node has no replica of the partition. */
static inline struct partition *tier_partition_by_id(struct broker *b, const struct plog_id *id)
{
    const struct plog *log = store_find(b->store, id);
    return log ? plog_user(log) : NULL;
}

/* Has tiering_step look at the partition. */
static inline void tier_wake(struct broker *b, struct tier_leader *l)
{
    struct tiering *all = b->partitions.tiering;
    if (!l->is_woken)
        TAILQ_INSERT_TAIL(&all->woken, l, woken_link);
    l->is_woken = all->is_due = true;
}

/* May this node change the store? */
static inline bool tier_is_usable(const struct broker *b)
{
    return b->partitions.tiering->marker.is_found && !b->config.borrowed;
}

#endif
