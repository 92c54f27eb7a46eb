/* `--backup`: the real commands `writ backup` and `writ restore` run beside the clients of other
 * workloads, and the decisions of `writ recover` are made on their nodes' state. The checks compare
 * the records that the copies hold, so they apply to any topic (invariants 160 to 165). */
#ifndef HARNESS_BACKUPS_H
#define HARNESS_BACKUPS_H

#include "harness/sim_process.h"
#include "harness/sim_store.h"
#include "harness/workload.h"

enum {
    BACKUPS_TOPICS_MAX = 64,
    BACKUPS_PARTITIONS_MAX = 16, /* of one topic */
    BACKUPS_LOCATION_BYTES = 64,
};

enum backups_plant {
    PLANT_BACKUP_FIRST = 1600,
    PLANT_DELETED_TOPIC_FORGOTTEN = PLANT_BACKUP_FIRST,
    PLANT_END_TAKEN_EARLY,
    PLANT_RESTORE_OMITS_BATCH,
    PLANT_DROPPED_WRITE_BELIEVED,
    PLANT_STORE_NOT_CHECKED,
    PLANT_RECOVERY_HOLDS_NOTHING,
    PLANT_BACKUP_KEEPS_ERASED, /* the next two need --erase */
    PLANT_RESTORE_RETURNS_ERASED,
    PLANT_RESTORE_WITHOUT_ACCESS, /* --masks */
    PLANT_HISTORY_FORGOTTEN,      /* --losses */
    PLANT_LOST_DECISION_AWAITED,  /* --standby */
    PLANT_BACKUP_END,
};

/* ---- backups_records.c: sets of records ---- */

/* What any cluster of this history has shown of the topics with this name. */
struct known_topic {
    const char *name;
    bool is_compacted;
    int64_t absent_us; /* when the job last ran while its cluster had no such topic */
    /* Retention or DeleteRecords has removed the records below. A cut does not count. */
    int64_t deleted_below[BACKUPS_PARTITIONS_MAX];
    /* Below this, the tombstone or erased record that superseded a record may be gone too. */
    int64_t purged_below[BACKUPS_PARTITIONS_MAX];
};

struct copied_record {
    struct known_topic *topic;
    int32_t partition, epoch;
    int64_t offset, time_ms;
    uint64_t digest; /* of the time, key, value and headers */
    uint64_t key;    /* its digest */
    bool is_tombstone, is_transactional;
    /* In a log: */
    int64_t producer_id;
    bool has_marker, is_aborted;
    /* In a backup: the options of a restore that return it. */
    bool is_in_first_history, is_in_last_history, was_cut;
};

/* Zero-initialize it. The functions that add records leave it sorted. */
struct record_set {
    struct copied_record *record;
    size_t n, cap;
};
#define EACH_RECORD(r, set)                                                                        \
    for (const struct copied_record *(r) = (set)->record;                                          \
         (set)->n && (r) < (set)->record + (set)->n; (r)++)

struct known_topic *known_topic(struct slice name);
/* Borrowed, as by truth(). NULL: there is none. */
const struct view_topic *backups_topic(const struct cluster *c, const char *name);
struct partition *backups_replica(const struct sim_node *n, const struct view_topic *t,
                                  int32_t index); /* or NULL */
/* The replica that leads by the newest catalogue, and knows it. NULL: there is none. */
struct partition *backups_leader(struct cluster *c, const struct view_topic *t, int32_t index);

void records_free(struct record_set *s);
void records_add(struct record_set *s, const struct copied_record *r); /* does not sort */
void records_sort(struct record_set *s);
/* By topic, partition, offset and digest. NULL: the set lacks it. */
const struct copied_record *records_find(const struct record_set *s, const struct copied_record *r);
const struct copied_record *records_at_offset(const struct record_set *s,
                                              const struct copied_record *r);
bool records_supersede(const struct record_set *s, const struct copied_record *r);
void records_violation(struct cluster *c, const struct copied_record *r, const char *what);

/* What a replica has below its last stable offset, and what the tier has before it. */
void records_of_replica(struct cluster *c, struct sim_node *n, const struct partition *p,
                        struct record_set *out);
void records_of_cluster(struct cluster *c, struct record_set *out); /* of its leaders */
/* What can be restored from the finished backup at `location`, or from all if that is NULL. */
void records_of_backup(struct backup_store *store, const char *location, struct record_set *out);
/* Is there a finished backup, with all its files? */
bool backup_is_whole(struct backup_store *store, const char *location);
/* What the files of the location have, whether a manifest names them or not. */
void records_of_files(const struct sim_store *store, const char *location, struct record_set *out);

enum read_outcome { READ_WHOLE, READ_DENIED, READ_FAILED };
/* Within a process: fetches a partition as a consumer does, with up to `retries` more attempts. */
enum read_outcome records_read(struct known_topic *topic, int32_t index,
                               struct broker_visitor visitor, int retries, struct record_set *out);

/* ---- backups_store.c ---- */

enum backup_store_fault {
    BACKUP_STORE_WELL,
    BACKUP_STORE_SLOW,
    BACKUP_STORE_DOWN,
    BACKUP_STORE_FULL,
    BACKUP_STORE_FLAKY, /* executes a request, and loses the response */
    BACKUP_STORE_DROPS, /* confirms a write, and drops it */
    BACKUP_STORE_FAULTS,
};

/* A bucket. The name of a location is the prefix of its objects. */
struct backup_store {
    struct sim_store objects;
    struct sim_store past; /* to which it may go back */
    enum backup_store_fault fault;
    int64_t until_us, back_us;
    unsigned operations, dropped, rollbacks;
    /* All that could be restored after the last run, or when the store last went back. */
    struct record_set kept;
    /* It has gone back since a run last wrote records. A run cannot rule out that this happens
     * between its last check and its manifest. */
    bool went_back_last;
};

void backup_store_faults_tick(struct cluster *c, struct backup_store *s);
void backup_store_free(struct backup_store *s);
/* For checks: a location without delays or faults. */
struct location *backup_store_peek(struct backup_store *s, const char *location);

/* ---- backups_check.c ---- */

struct erased_note {
    struct known_topic *topic;
    int32_t partition;
    int64_t first, last, min_ms, max_ms;
    int32_t epoch;
    int64_t sequence; /* of its step at that site */
    int site;
    uint64_t version; /* of that site's catalogue, which has it from then on at the latest */
};

/* Two clients without clearance: an anonymous one, and one for which no Grant exists. */
enum { STRANGERS = 2 };

/* What the strangers cannot read in a cluster. */
struct hidden_records {
    struct record_set from[STRANGERS];
};

void backups_note_starts(struct cluster *c);
void backups_note_erasures(struct cluster *c);
/* Does any erasure name the record? */
bool backups_may_be_erased(const struct copied_record *r);
/* Has that version of a site's catalogue erased it? */
bool backups_is_erased(const struct copied_record *r, int site, uint64_t version);
/* Within a process: runs `writ backup`, checks what it has done, and returns its exit code. */
int backups_run_job(const char *location, const char *options);
/* Within a process: reads all topics, or the named one, as an administrator. */
void backups_read_all(const char *only, struct record_set *out);
/* Every expected record must be among those that were read, unless it was erased, or the cluster
 * has expired or compacted it. */
void backups_check_read(struct cluster *c, const struct record_set *expected,
                        const struct record_set *read, const char *what);
void backups_find_hidden(struct hidden_records *out);
void backups_check_hidden(const struct hidden_records *hidden, int retries);

/* ---- backups_restore.c ---- */

/* A cluster that is played after the history, with a clock of its own. */
struct cluster *backups_open_cluster(struct cluster *source, bool is_empty);
/* Plays that cluster until the process has ended, and closes it. */
void backups_play_cluster(struct cluster *c, struct sim_process *p);
/* Within a process: sends a batch to the leader once, as an anonymous client. */
void backups_produce(const char *name, int32_t index);
void backups_restore_deleted_topic(struct sim_process *p);
void backups_restore_into_empty(struct cluster *source, int location);

/* ---- backups_recover.c ---- */

struct disaster;
/* What would be left if the cluster lost its majority now. NULL: try again later. */
struct disaster *disaster_strike(struct cluster *c);
void disaster_recover(struct cluster *source, struct disaster *d);
void disaster_free(struct disaster *d); /* NULL is allowed */

/* ---- backups.c ---- */

extern struct backups {
    struct cluster *first;
    struct arena arena;
    struct known_topic topic[BACKUPS_TOPICS_MAX];
    size_t topics_n;
    struct erased_note *erased;
    size_t erased_n, erased_cap;
    int64_t erasure_sequence[2]; /* of each site: the newest step that is noted */
    /* A recovered cluster knows the erasures up to this version of that site's catalogue. */
    int recovered_site;
    uint64_t recovered_version;

    struct backup_store store;
    struct sim_process job, restorer;
    int location;         /* the number of the job's present one */
    bool follows_primary; /* or else the job stays at the first site */
    bool has_started, wants_last_run;
    struct hidden_records hidden; /* at the last run */
    int last_site;
    int64_t disaster_us;
    struct disaster *disaster;

    unsigned runs, complete, killed, topics_restored;
    size_t restored, recovered;
} * backups;

extern const struct cluster_plant backups_plants[];

const char *backups_location(int number); /* in the arena */
/* The argument with which writ restore loads the location's first backup. */
const char *backups_first_in(const char *location);
struct site_status backups_site(const struct cluster *c); /* as committed */
struct cluster *backups_primary(void);
/* Sometimes has the next command of this process killed. */
void backups_perhaps_kill(struct sim_process *p);

#endif
