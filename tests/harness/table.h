/* A compacted topic in the simulated cluster. With `cluster_sim --compact` its clients play in the
 * place of the others. */
#ifndef HARNESS_TABLE_H
#define HARNESS_TABLE_H

#include "harness/exact.h"

enum { TABLE_KEYS = 60, TABLE_WRITERS = 4, TABLE_MIN_LAG_MS = 300 };
enum { TABLE_LONG_MS = 3600000 }; /* longer than any history */
#define TABLE_TOPIC "c.table"

/* An offset that is committed, as it was read from a log before compaction could touch it. */
struct table_fact {
    enum { TABLE_NOTHING, TABLE_VALUE, TABLE_TOMBSTONE, TABLE_MARKER } kind;
    enum { TABLE_COUNTS, TABLE_OPEN, TABLE_ABORTED } fate;
    int32_t key, value; /* value: of tombstones too, in a header; no two are the same */
    int64_t producer_id;
    int32_t sequence;
    int64_t marker;  /* of its transaction; -1: it has none, or none yet */
    int64_t seen_us; /* when it was committed */
    int64_t time_ms;
};

struct table_writer {
    struct line line; /* the first member */
    int64_t producer_id;
    int16_t epoch;
    int32_t partition, sequence, n;
    struct bytes batch; /* that is not acknowledged yet */
    int32_t first_value;
};

struct table_txn {
    struct table_writer writer; /* the first member */
    const char *name, *topic;   /* it writes to partition 0 */
    void (*send)(struct cluster *c, struct table_writer *w, struct slice transactional_id);
    enum { TABLE_FIND, TABLE_INIT, TABLE_ADD, TABLE_PRODUCE, TABLE_END } step;
    int coordinator;
};

struct table {
    int64_t setup_us;
    bool made;
    int64_t retention_ms; /* delete.retention.ms */
    struct table_fact *fact;
    int64_t n, cap;
    /* Acknowledgements of offsets behind damage, which are checked when those can be read. */
    struct table_ack {
        int64_t offset;
        int32_t value;
    } * owed;
    size_t owed_n, owed_cap;
    int64_t purged; /* the highest purged offset of any replica */
    int32_t values;
    struct table_writer writer[TABLE_WRITERS];
    struct table_txn txn;
    struct line reader;
    int64_t read_offset;
    struct {
        uint64_t life;
        int64_t cleaned, purged, again_us;
    } looked[CLUSTER_NODES_MAX];
};

/* ---- table.c: the clients ---- */

/* Its batch, or a new one. transactional_id: SLICE_NULL outside a transaction. */
void table_send(struct cluster *c, struct table_writer *w, struct slice transactional_id);
/* Its batch, to its partition of any topic. */
void table_produce(struct cluster *c, struct table_writer *w, const char *topic, int node,
                   struct slice transactional_id);
void table_txn_tick(struct cluster *c, struct table_txn *t); /* table_txn.c */

/* ---- table_check.c: invariants 61 and 62 ---- */

struct partition *table_partition(const struct sim_node *n);
void table_check_ack(struct cluster *c, int64_t offset, int32_t value);
void table_follow(struct cluster *c, struct sim_node *n); /* after each step of a node */
/* Each record of these batches is the one that was committed at its offset. Returns the offset
 * behind them, -1: there are none. */
int64_t table_check_read(struct cluster *c, struct slice batches);
/* What the replica has that a finished compaction would not leave; NULL: nothing. */
const char *table_left_over(struct cluster *c, struct sim_node *n);

#endif
