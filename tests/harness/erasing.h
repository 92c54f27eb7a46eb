/* `--erase`: producers write the records of persons to a plain and a compacted topic, and an
 * operator erases one person after another (invariants 111 to 115). */
#ifndef HARNESS_ERASING_H
#define HARNESS_ERASING_H

#include "harness/table.h"

#include "catalogue/erasure/erasures.h"

enum { ERASING_LOG, ERASING_TABLE, ERASING_PLACES };
enum {
    ERASING_KEYS = 40,
    ERASING_ACTIVE = 5, /* persons that are written about */
    ERASING_PERSONS_MAX = 128,
    ERASING_WRITERS = 2, /* for each place, beside a transactional one */
};

/* A record's value. It is searched for in the files of the nodes. */
#define ERASING_MARK "<person>"
struct erasing_value {
    char mark[sizeof ERASING_MARK - 1];
    int32_t record, check; /* check: ~record */
};

struct erasing_record {
    int place, person;
    int32_t key;
    int64_t offset; /* that its producer was told; -1: none */
    int64_t erased; /* the sequence of the first step that has a range with it; 0: none */
    uint64_t seen;  /* by this look at a replica */
};

/* What some log has held at an offset in a leader epoch. */
struct erasing_fact {
    int32_t record; /* or one of the two below */
    int64_t producer_id, time_ms;
    bool is_transactional;
    int64_t erased; /* as in erasing_record */
    uint64_t found; /* by this search */
};
enum { ERASING_COMMIT = -1, ERASING_ABORT = -2 };

struct erasing_person {
    enum { PERSON_ACTIVE, PERSON_LEFT, PERSON_REQUESTED } state;
    int64_t sequence;   /* of the first step of its erasure */
    int64_t done;       /* the sequence of an erasure of it that is done; 0: none */
    unsigned elections; /* unclean ones, before it was searched for */
};

struct erasing_writer {
    struct table_writer w; /* the first member; first_value is the number of a record */
    int place;
};

struct erasing_place {
    struct map facts;             /* (offset, leader epoch) -> struct erasing_fact, in the arena */
    int64_t newest[ERASING_KEYS]; /* the highest offset of each key in any log */
    int64_t reported_start;       /* the highest log start that a search has seen */
    struct erasing_writer writer[ERASING_WRITERS];
    struct table_txn txn;
    struct erasing_reader {
        struct line line; /* the first member */
        int place;
        int64_t offset;
        int64_t known; /* the newest step that the node knew when it was asked */
    } reader;
    struct erasing_replica {
        uint64_t life;
        int64_t learned; /* its records below this offset are facts */
        int64_t applied, finished, again_us;
    } replica[CLUSTER_NODES_MAX];
};

struct erasing {
    bool loses;   /* the operator holds unclean elections, and producers are not idempotent */
    bool moves;   /* it moves replicas */
    bool is_lazy; /* only erasures make the table be compacted */
    int min_lag_ms;
    struct arena arena;
    struct erasing_place place[ERASING_PLACES];
    struct erasing_record *record;
    size_t records_n, records_cap;
    struct erasing_person person[ERASING_PERSONS_MAX];
    int persons_n, active[ERASING_ACTIVE];
    uint64_t looks;
    int64_t sequence; /* the newest step that has been noted */
    struct {
        int64_t wiped, again_us;
    } disk[CLUSTER_NODES_MAX], store;

    size_t archive_bytes; /* of the erasures, when they were last checked */
    bool summarizes;      /* only the last few erasures stay in full */

    /* The operator. */
    int64_t leave_us, ask_us;
    unsigned elections, moved, scans;
};

extern struct erasing *erasing; /* the one that is being played */
extern const struct cluster_plant erasing_plants[];
enum { PLANT_ERASE_PURGED_STAYS = 1100, PLANT_ERASE_REPAIR_UNFILTERED, PLANT_ERASE_OTHERS };

/* ---- erasing_archive.c ---- */

extern bool erasing_pair_summarizes; /* sites_personal.c */
bool erasing_summarizes(const struct cluster *c);
void erasing_check_archive(struct cluster *c, const struct view *v);

/* ---- erasing_check.c ---- */

const char *erasing_topic_name(int place);
const struct view_topic *erasing_topic(const struct cluster *c, int place); /* as by truth() */
struct partition *erasing_partition(const struct sim_node *n, int place);
struct erasing_fact *erasing_fact(int place, int64_t offset, int32_t leader_epoch);

/* Visits each record and marker with its batch. */
struct erasing_walk {
    struct cluster *c;
    int place;
    int64_t from, below;
    bool reads_tier; /* it begins at the log start, and not at the local one */
    void (*visit)(struct erasing_walk *w, const struct wire_batch *b, int64_t offset,
                  const struct erasing_fact *found);
    void *arg;
    int64_t next; /* behind the last batch */
};
bool erasing_walk_batch(void *walk, int64_t base_offset, struct slice bytes);
bool erasing_walk_log(struct erasing_walk *w, const struct sim_node *n); /* false: damage */

void erasing_committed(struct cluster *c);
void erasing_stepped(struct cluster *c, struct sim_node *n);
void erasing_check_end(struct cluster *c);

/* Removes the files of discarded records for which erasures wait, as an operator must. */
void erasing_review_discarded(const struct cluster *c);

/* ---- erasing_operator.c ---- */

int erasing_find_leader(struct cluster *c, int place); /* by some node's view; -1: none */
void erasing_operator_tick(struct cluster *c);
void erasing_confirm_for_tracers(struct cluster *c, const struct view *v); /* needs a controller */

#endif
