/* `--tier`: an object store with faults, an operator who makes the topics of all workloads tiered,
 * and the checks of invariants 87 to 94 and 134 to 136, which hold for any topic. */
#ifndef HARNESS_TIERED_H
#define HARNESS_TIERED_H

#include "harness/exact.h"
#include "harness/sim_store.h"

#include "tier/format.h"

enum {
    TIERED_PARTITIONS_MAX = 64,
    TIERED_DOCUMENTS_MAX = 32,
    TIERED_AUDITORS = 2,
    TIERED_WRITERS = 3,
    TIERED_REPEATERS = 3,
};

struct tiered_batch {
    int64_t first, end;
    struct slice bytes; /* in the arena of struct tiered */
    bool is_given_up;   /* it is in a gap */
};

/* A partition that is tiered or has been. */
struct tiered_partition {
    struct plog_id id;
    char label[64]; /* "topic/partition" */
    char prefix[TIER_PREFIX_MAX];
    struct partition_tier row; /* as committed */
    int32_t leader_epoch;      /* before the last entry of the catalogue */
    bool is_removed, had_row;
    /* The archive: every batch that a committed manifest has had, in order. */
    struct tiered_batch *batch;
    size_t batches_n, batches_cap;
    int64_t filtered; /* the first filtered_n batches lack what steps up to this one erase */
    size_t filtered_n;
    int64_t start;      /* the highest that a row has had */
    int64_t deleted;    /* the highest local start of a replica while there was no row */
    int64_t told_start; /* the highest log start that an auditor has heard */
    int64_t audited;    /* after the faults, the archive has been read back up to here */
    int64_t swept;      /* the highest that a row has had */
    /* For a store that goes back in time (tiered_rewind.c). */
    int64_t released; /* the local records below it may go without another look at the store */
    struct tier_gap *doomed; /* owned; the offsets that may be in no copy */
    size_t doomed_n, doomed_cap;
    int64_t rebuilt_us; /* when the store last went back, or a leader searched it; 0: never */
    int64_t misreported_us;
    bool is_broken; /* the manifest may need a file that the store lacks */
    bool had_placeholder;
    struct tiered_replica {
        uint64_t life;
        bool was_seen;    /* in this life */
        int64_t compared; /* with the archive, up to here */
        int64_t start;    /* local; INT64_MAX: the node has no replica */
        int64_t floor;    /* the least local start of the others when it began empty */
    } replica[CLUSTER_NODES_MAX];
};

enum store_fault {
    STORE_WELL,
    STORE_SLOW,
    STORE_HANGS,
    STORE_DOWN,
    STORE_FULL,
    STORE_DENIES,  /* one kind of operation */
    STORE_FLAKY,   /* loses responses, and executes after it has reported a failure */
    STORE_DAMAGES, /* the bytes of responses */
    STORE_DROPS,   /* confirms uploads that it does not keep */
    STORE_FAULTS,
    STORE_DELETES_LATE, /* objects, after it has reported a timeout; only in a script */
};

struct bucket {
    struct sim_store objects;
    struct idmap requests; /* that are in flight, by their own IDs */
    uint64_t last_id;
    enum store_fault fault;
    enum tier_op_kind denied;
    int only_node; /* that has the fault; -1: all */
    int64_t until_us;
    unsigned operations, failures, late, hurt;
};

struct auditor {
    struct line line; /* the first member */
    struct tiered_partition *of;
    int32_t leader_epoch;
    int64_t offset, time_ms, told_start, swept;
    size_t archived; /* batches, when it asked */
};

struct tiered_writer {
    struct line line; /* the first member */
    const char *topic;
    int32_t partition;
    int64_t sent_ms;
    /* A repeater is idempotent, and sends each batch again for some seconds. */
    bool repeats;
    int64_t producer_id, offset, next_us;
    int32_t sequence;
};

enum { TIERED_RUNS = 256 };

struct tiered {
    struct tier_config config;
    /* Each node's latest runs, for the store's lease. A run is the number of its start. */
    uint64_t run[CLUSTER_NODES_MAX][TIERED_RUNS], starts[CLUSTER_NODES_MAX];
    uint64_t segment_bytes;
    int64_t rest_from_us, rest_until_us;
    struct bucket store;
    struct tiered_partition partition[TIERED_PARTITIONS_MAX];
    size_t partitions_n;
    struct arena arena;
    struct auditor auditor[TIERED_AUDITORS];
    unsigned commits, reads, lookups;

    bool goes_back;
    struct sim_store snapshot;
    int64_t snapshot_us, rewind_us;
    unsigned rewinds, skips;

    int short_node; /* whose disk is nearly full; -1: none */
    int64_t space_us;

    /* The operator. */
    const char *document[TIERED_DOCUMENTS_MAX]; /* of topics, as JSON */
    size_t documents_n;
    int64_t operator_us;
    bool turns_off;
    unsigned switches, removals;

    /* The workload's own topics. */
    struct tiered_writer writer[TIERED_WRITERS + TIERED_REPEATERS];
    int64_t retention_ms, retention_bytes; /* of TIERED_KEPT; -1: unlimited */
    int64_t *stamp_ms; /* of the acknowledged records of its first partition; else 0 */
    int64_t batch_bytes, appended, retained; /* of that partition: its highest end and start */
    int64_t topics_us;
    unsigned repeats;
};

#define TIERED_KEPT "t.kept" /* has a retention */
#define TIERED_GONE "t.gone" /* is deleted and created again */

typedef bool batch_visit(void *arg, int64_t base_offset, struct slice batch);

/* ---- For the other workloads. All may be called in every mode. ---- */

/* Where the log begins for clients, whatever the replica's view says. */
int64_t tiered_log_start(const struct cluster *c, const struct plog *log);
/* As plog_scan, with the batches below the local start from the archive. */
int tiered_scan(const struct cluster *c, const struct sim_node *n, struct plog *log, int64_t from,
                batch_visit *visit, void *arg);
void tiered_scan_archive(const struct cluster *c, const struct plog_id *id, int64_t from,
                         batch_visit *visit, void *arg);
/* Whether the workers of queues do nothing for now, so that their records leave the disks. */
bool tiered_workers_rest(const struct cluster *c);
void tiered_committed(struct cluster *c); /* after each entry of c->truth */
void tiered_note_document(struct cluster *c, struct slice topic_json);

/* ---- tiered_bucket.c ---- */

void bucket_submit(struct cluster *c, const struct sim_node *n, struct tier_op *op); /* takes it */
void bucket_faults_tick(struct cluster *c);
void bucket_add_foreign(struct cluster *c, const char *prefix, const char *name);
bool bucket_is_deleting(const struct cluster *c, const char *name); /* a request is in flight */
void bucket_close(struct cluster *c);
void bucket_lose_roots(struct cluster *c);

/* ---- tiered_check.c ---- */

struct tiered_partition *tiered_find(const struct cluster *c, const struct plog_id *id);
/* As committed, and borrowed as by truth(). NULL: it is removed. */
const struct view_topic *tiered_topic(const struct cluster *c, const struct tiered_partition *t);
/* The position of the first batch of the archive that ends above the offset. */
size_t tiered_seek(const struct tiered_partition *t, int64_t offset);
void tiered_check_replicas(struct cluster *c, struct sim_node *n);
bool tiered_is_tidy(struct cluster *c, char *why, size_t size);
/* After the faults, the operator removes the returned files that this node reports. */
void tiered_remove_reported(struct cluster *c, const struct sim_node *n);

/* ---- tiered_erase.c ---- */

/* Are these copies of a batch equal, apart from the records that an erasure may remove? */
bool tiered_batches_match(const struct cluster *c, const struct tiered_partition *t, struct slice a,
                          struct slice b);
bool tiered_is_erased(const struct cluster *c, const struct tiered_partition *t, int64_t offset);
/* The first record of the batch that a step up to this one has erased; -1: none. */
int64_t tiered_first_erased(const struct cluster *c, const struct tiered_partition *t,
                            const struct wire_batch *batch, int64_t sequence);
void tiered_erase_archive(struct cluster *c, struct tiered_partition *t);

/* ---- tiered_rewind.c ---- */

void tiered_rewind_tick(struct cluster *c);
void tiered_note_replica(const struct cluster *c, struct tiered_partition *t,
                         const struct partition *p);
bool tiered_is_doomed(const struct tiered_partition *t, int64_t offset);
void tiered_check_gaps(struct cluster *c, struct tiered_partition *t, struct slice gaps);
void tiered_skip_lost(struct cluster *c, struct sim_node *n);

/* ---- tiered_space.c ---- */

void tiered_space_tick(struct cluster *c);
bool tiered_space_is_free(const struct cluster *c, char *why, size_t size);

/* ---- tiered_audit.c ---- */

void auditors_tick(struct cluster *c);
bool auditors_are_done(const struct cluster *c, char *why, size_t size);

/* ---- tiered_topics.c ---- */

void own_topics_open(struct cluster *c);
void own_topics_tick(struct cluster *c);
void own_topics_check(struct cluster *c, struct sim_node *n);
bool own_topics_are_done(const struct cluster *c, char *why, size_t size);

#endif
