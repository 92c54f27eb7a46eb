/* `cluster_sim --standby`: a pair of sites. A begins as the primary, and B as its standby.
 *
 * An *era* is a run of terms that switchovers connect. It is named by its first term, which is 0 or
 * that of a failover. Within an era, nothing may be lost. */
#ifndef HARNESS_SITES_H
#define HARNESS_SITES_H

#include "harness/exact.h"
#include "harness/known_faults.h"

#include "base/minmax.h"

enum {
    SITES = 2,
    SITES_TERMS_MAX = 64,
    SITES_LOGS_MAX = 64,
    SITES_TAGS_MAX = 8192,
    SITES_KEYS = 16,
    SITES_TRANSACTORS = 2,
    SITES_GROUPS = 2,
    SITES_HELD_MAX = 32,
    SITES_READ_PLACES = 3,
    SITES_READ_MOST_BYTES = 6000,
};

#define SITES_QUEUE  "workers"
#define SITES_SECRET "<secret>" /* with --masks, in each value of the first topic */

/* The partitions that clients use. Groups read the first two, and transactions write to the first
 * four. */
enum site_place {
    PLACE_FIRST,
    PLACE_SECOND,
    PLACE_COMPACTED,
    PLACE_TRIMMED,
    PLACE_QUEUE,
    PLACE_ADDED,     /* the operator adds it to the first topic at some time */
    PLACE_RECREATED, /* its topic is deleted and created again */
    SITE_PLACES,
};

extern const struct site_address {
    const char *topic;
    int32_t partition;
} site_places[SITE_PLACES];
/* Those that are read from any offset, tiered and erased. */
extern const enum site_place site_read_places[SITES_READ_PLACES];

/* ---- All histories of a partition, which form a tree ---- */

/* What a leader has appended in one step while its site was the primary. */
struct site_append {
    struct site_append *earlier;
    int site;
    int32_t epoch;
    int64_t first, end, term;
    uint64_t catalogue_version;
    bool is_masked; /* in that version. No operator removes a mask. */
};

/* An offset that has been below a high watermark. */
struct site_entry {
    struct site_entry *parent;  /* at the previous offset */
    struct site_entry *sibling; /* at the same offset in another history */
    struct site_entry *repeats; /* with the same tag in another history */
    const struct site_append *append;
    int64_t offset, producer_id, time_ms;
    uint64_t digest; /* of its batch */
    int32_t tag;     /* 0: no record of a client */
    bool is_marker, commits;
    struct slice revocations; /* a marker's list, if it revokes commits */
    bool is_revoked;          /* a commit marker, in the final history */
    bool is_superseded;       /* by a later record of its key, in any history */
    bool is_consumed, is_aborted;
    bool is_served_as_committed, is_served_as_aborted; /* by either site, at the end */
    unsigned erasure;       /* the request that names it, which may have failed; 0: none */
    int64_t erased[SITES];  /* the sequence of the first step with it at each site; 0: none */
    bool is_parent_guessed; /* the log in which it was first seen began with it */
};

static inline bool site_entry_is_erased(const struct site_entry *e)
{
    return e->erased[0] || e->erased[1];
}

struct site_replica {
    uint64_t life;
    int64_t end, checked;
    struct site_entry *last; /* before `checked`; NULL: unknown */
    enum site_role role;
    int64_t term;
};

struct site_log {
    struct topic_id topic;
    int32_t partition;
    struct site_append *appends;
    struct site_entry **at; /* by offset */
    size_t n, cap;
    int64_t start;            /* the highest that a primary has chosen */
    int64_t shown_end[SITES]; /* the highest last stable offset under the site's checkpoint */
    struct site_replica replica[SITES][CLUSTER_NODES_MAX];
};

/* ---- Clients ---- */

struct site_transaction {
    bool may_commit, is_acknowledged;
    int64_t acknowledged_era;
    const struct site_entry *marker; /* the first that the final check has found */
    const struct site_producer *producer;
    /* One more than the last era in which the producer has found its offset, or an earlier one. */
    int64_t resumed_era, repeated_era;
    bool is_visible; /* some record of it is, in the final history */
};

struct site_record {
    enum site_place place;
    uint8_t key;
    bool is_tombstone, is_acknowledged;
    bool is_kept;           /* in a saved surplus, or in the final log */
    bool is_visible;        /* committed in the final history */
    bool arrived_compacted; /* at a standby, which then cannot leave it out */
    struct site_transaction *transaction;
    struct site_entry *entries;
};

struct site_client {
    struct line line; /* the first member */
    int site;
    int64_t term; /* in which its session began */
    char name[16];
    bool is_paused; /* by a script */
};

struct site_producer {
    struct site_client client; /* the first member; transactional if it has a name */
    enum {
        PRODUCER_INITS,
        PRODUCER_RESUMES,
        PRODUCER_ADDS,
        PRODUCER_SENDS,
        PRODUCER_ADDS_OFFSET,
        PRODUCER_SENDS_OFFSET,
        PRODUCER_ENDS,
    } step;
    int coordinator; /* -1: unknown */
    int64_t id;
    int16_t epoch;
    int32_t sequence[SITE_PLACES];
    enum site_place place;
    int32_t first_tag, tags_n; /* of the batch in progress */
    struct site_transaction *transaction;
    int32_t committed_tag;          /* of the last acknowledged commit; 0: none */
    bool has_finished_one, is_done; /* after the faults */
};

struct site_consumer {
    struct site_client client; /* the first member */
    enum site_place place;
    enum { CONSUMER_STARTS, CONSUMER_READS, CONSUMER_COMMITS } step;
    int64_t offset;
    int32_t epoch;
    int64_t committed, committed_term; /* the group's offset is at least this */
    int64_t doubt_until_us;            /* an earlier commit may still arrive */
};

struct site_worker {
    struct site_client client; /* the first member */
    int node;
    int32_t session_epoch;
    struct site_entry *held[SITES_HELD_MAX];
    int held_n;
};

struct site_reader {
    struct line line; /* the first member */
    bool reads_all, reads_committed;
    int place; /* in site_read_places; after the last when it has read all */
    int64_t offset;
    /* As they were when it sent the request. */
    int node;
    const struct site_log *log;
    int64_t local_start, known_erasure;
};

/* ---- The pair ---- */

struct site {
    struct cluster *cluster;
    struct site_status status; /* as committed */
    int64_t led_term;          /* the last in which it was the primary; -1: none */
    int64_t dead_until_us, wan_until_us;
    int64_t changed_us;          /* of the status */
    int64_t originated_us;       /* the last commit at which it could write */
    int64_t link_us, command_us; /* the operator waits until then */
    uint64_t saved_version;      /* of the status whose surplus is saved; 0: none */
    int64_t saved_ms;
    struct site_reader reader;
};

extern struct sites {
    struct arena arena;
    struct site site[SITES];
    struct site_term {
        const struct site *primary;
        int64_t era, began_us;
        bool is_exact; /* of a failover: the site says that it has split no transaction */
    } term[SITES_TERMS_MAX];
    int64_t newest_term;
    int64_t latency_us;
    bool has_failovers, has_started;
    int64_t change_us, failover_us; /* of the next change of roles; 0: no failover is planned */
    int64_t final_term;             /* that a switchover after the faults must reach; 0: not yet */

    struct site_log log[SITES_LOGS_MAX];
    int logs_n;
    struct site_record record[SITES_TAGS_MAX];
    int32_t tags_n;
    struct map producer_ids;
    struct site_producer producer[SITE_PLACES + SITES_TRANSACTORS];
    struct site_consumer consumer[SITES_GROUPS];
    struct site_worker worker;
    struct site_client trimmer;
    unsigned switchovers, failovers, resyncs, saved, erasures;
} * sites;

extern const struct cluster_plant sites_plants[];
enum sites_copies_plant {
    PLANT_TIERED_BATCH_SKIPPED = 1710,
    PLANT_ERASED_RECORDS_STAY,
    PLANT_STANDBY_DOES_NOT_MASK,
};

static inline bool sites_one_in(struct cluster *c, uint64_t n)
{
    return cluster_random(c, n) == 0;
}

static inline bool sites_has_random_faults(const struct cluster *c)
{
    return !c->ending && !known_fault_has_script();
}

static inline int64_t sites_era(int64_t term)
{
    return term < 0 ? -1 : sites->term[term].era;
}

/* ---- sites_roles.c ---- */

const struct view *site_view(const struct cluster *c); /* as committed; valid in this step */
const struct view_topic *site_topic(const struct cluster *c, enum site_place place); /* or NULL */
struct partition *site_replica(const struct cluster *c, int32_t node_id, const struct view_topic *t,
                               int32_t partition); /* or NULL */
struct cluster *sites_primary(void);               /* of the newest term */
void sites_check_role(struct cluster *c);
/* Returns the site at which the client may send a request now, or NULL. */
struct cluster *site_client_turn(struct site_client *k);
/* After an error, it usually finds the primary. */
void site_client_resolve(struct cluster *c, struct site_client *k);
/* As line_ask, but a failure is heard as a lost connection. */
void site_client_ask(struct site_client *k, int node, int16_t api, int16_t version,
                     const void *request);
void site_client_ask_offset(struct site_client *k, enum site_place place); /* of its group */
int site_leader(struct cluster *c, enum site_place place); /* by some node's view; -1: none */

/* ---- sites_logs.c ---- */

struct site_log *site_log_of(const struct view_topic *t, int32_t partition);
struct site_entry *site_entry_at(const struct site_log *log, int64_t offset, int32_t epoch);
/* An empty batch in a response may lack its epoch, and then stands for any history's gap. */
struct site_entry *site_entry_in(const struct site_log *log, const struct wire_batch *b,
                                 int64_t offset);
struct site_entry *site_entry_before(const struct partition *p, int64_t offset);
int32_t site_tag_in(const struct wire_record *r); /* 0: it has none */
void site_violation(struct cluster *c, const struct partition *p, int64_t offset, const char *what);
void sites_note_tiered_start(const struct cluster *c);
void sites_check_logs(struct cluster *c, struct sim_node *n);

/* ---- sites_end.c ---- */

const char *sites_left_over(void); /* NULL: both sites have settled, and are equal */
void sites_check_end(struct cluster *c);

/* ---- sites_whole.c ---- */

void sites_note_revocations(struct site_entry *e, const struct wire_batch *b); /* of a new entry */
void sites_apply_revocations(const struct site_entry *e); /* of an entry in the final history */
void sites_note_compacted(const struct site_log *log, int64_t from, int64_t end);
void sites_check_shown(struct cluster *c, const struct view *v, const struct partition *p);
/* The producer begins anew, and its group's offset is that of the transaction with this tag. */
void sites_note_resumed(const struct site_producer *p, int32_t shown_tag, int64_t era);
void sites_check_whole(struct cluster *c); /* after the final histories have been examined */

/* ---- The actors ---- */

void sites_open_producers(void);
void sites_play_producers(void);
void sites_open_consumers(void);
void sites_play_consumers(void);
bool sites_set_up(struct cluster *c); /* returns true when clients can start */
void sites_play_operator(struct cluster *c);
void sites_submit(struct cluster *c, struct request *r); /* takes it, and accepts loses-records */
/* Creates or changes the topic of PLACE_FIRST or PLACE_RECREATED, or deletes the latter. */
void sites_change_topic(struct cluster *c, enum site_place place);
void sites_command(struct cluster *c, struct request_site what);
void sites_play_reader(struct cluster *c);
bool sites_have_read_all(void);
void sites_read_committed(void); /* the first call has the readers read everything again */
/* What some node reports about the link, with this code or (NULL) any; or NULL. */
const char *site_problem(struct cluster *c, const char *code);

#endif
