/* A standby's checkpoint says which transactions have arrived completely. A failover turns it into
 * the list of those that survive. See docs/internals/standby.md. */
#ifndef CATALOGUE_CHECKPOINT_H
#define CATALOGUE_CHECKPOINT_H

#include "catalogue/view.h"

enum {
    CHECKPOINT_PRODUCERS_MAX = 100000, /* beyond it, the checkpoint is not exact */
    CHECKPOINT_ENDINGS_MAX = 20000,
    CHECKPOINT_ITEMS_MAX = 200000, /* in each list of one node's report */
};

/* These numbers are stored. */
enum checkpoint_state {
    CHECKPOINT_NONE,    /* the site has copied nothing that a checkpoint would have to cover */
    CHECKPOINT_AWAITED, /* it copies without one, until its logs have caught up */
    CHECKPOINT_HOLDING, /* readers wait for it */
    CHECKPOINT_DECIDED, /* by a failover; the listed partitions have yet to apply the decision */
    CHECKPOINT_STATES
};

struct checkpoint_place {
    struct topic_id topic;
    int32_t partition;
};

/* The transactions with a marker below `end` are final, and no other has a record below `stable`.
 */
struct checkpoint_partition {
    struct checkpoint_place at;
    int64_t stable, end;
};

/* Readers may have seen the transactions with numbers below `visible`. Those below `whole` have
 * arrived completely; after a failover, they are the ones that survive. */
struct checkpoint_producer {
    int64_t id, visible, whole;
};

/* The part of a transaction in one partition. */
struct checkpoint_item {
    struct checkpoint_place at;
    int64_t producer_id, number, offset;
    uint64_t key; /* of a committed offset: a hash of its group, topic and partition */
};

/* An ending of this producer, which has no transactions, has the start of a log as its offset. Only
 * a resynced site that has not caught up lists them, and its transactional groups return there. */
enum { CHECKPOINT_LOG_START = -1 };

struct site_checkpoint {
    enum checkpoint_state state;
    bool is_exact;    /* a failover splits no transaction, or has split none */
    uint64_t version; /* of the catalogue, when it last changed; 0: there is no checkpoint */
    int64_t term;     /* DECIDED: that of the failover */
    int64_t producer_id_limit; /* DECIDED: the transactions of higher IDs are not affected */
    const struct checkpoint_partition *partition;
    size_t partitions_n;
    const struct checkpoint_producer *producer; /* sorted by ID */
    size_t producers_n;
    /* DECIDED: commits that survive, and whose marker may be missing at that place. */
    const struct checkpoint_item *ending;
    size_t endings_n;
};

/* These numbers are sent between nodes. */
enum checkpoint_step {
    CHECKPOINT_AWAIT,
    CHECKPOINT_ADVANCE, /* updates the listed partitions, and replaces the producers */
    CHECKPOINT_DECIDE,  /* the listed partitions have work to do */
    CHECKPOINT_RELEASE, /* they have done it */
    CHECKPOINT_STEPS
};

/* The `data` of REQUEST_SITE_CHECKPOINT. */
struct checkpoint_change {
    enum checkpoint_step step;
    uint64_t version; /* of the checkpoint that it continues; not for RELEASE */
    bool lists_all;   /* DECIDE: otherwise any partition may have work to do */
    struct site_checkpoint to;
};

/* What one node says about the partitions that it leads, in the page of a Site response. */
struct checkpoint_report {
    uint64_t version;             /* of the checkpoint that it has */
    uint64_t led_sum, all_sum;    /* of the hashes of the partitions: those reported, and all */
    bool is_reading;              /* some are missing because it is still reading their logs */
    bool lacks_space;             /* its disk is nearly full of records that the checkpoint holds */
    bool has_readers;             /* a consumer or an erasure waits for the checkpoint */
    bool has_unexplained_offsets; /* a groups' log began with a rewrite beyond the checkpoint */
    bool is_inexact;              /* a list is cut off, or a log lacks records */
    /* The partitions that have moved beyond the checkpoint, and the producers of their new
     * markers. `whole` is the number after that of the last marker. */
    const struct checkpoint_partition *partition;
    size_t partitions_n;
    const struct checkpoint_producer *producer;
    size_t producers_n;
    /* Only for a failover, when `producer` covers all markers. `part` has the first offsets of
     * committed transactions that are not visible yet, and `read` the offsets that they commit, in
     * the order of their commits. `open` has no numbers. `ending` has the places where a
     * coordinator has not seen the marker of a commit. */
    const struct checkpoint_item *part, *read, *open, *ending;
    size_t parts_n, reads_n, opens_n, endings_n;
};

/* Never NULL, and valid as long as the view. */
const struct site_checkpoint *view_checkpoint(const struct view *v);
/* May the failover that is in progress be completed? */
bool view_checkpoint_is_decided(const struct view *v);

/* For qsort and bsearch. The first takes any item that begins with a place. */
int checkpoint_compare_places(const void *left, const void *right);
int checkpoint_compare_producers(const void *left, const void *right);

/* These return NULL if it is not listed. */
const struct checkpoint_partition *checkpoint_find_partition(const struct site_checkpoint *c,
                                                             struct checkpoint_place at);
const struct checkpoint_producer *checkpoint_find_producer(const struct checkpoint_producer *list,
                                                           size_t n, int64_t id);
/* Sorts the list, and keeps the highest numbers of each producer. Returns the new length. */
size_t checkpoint_merge_producers(struct checkpoint_producer *list, size_t n);
/* Does a committed transaction survive a failover, if its marker is not below a partition's `end`?
 */
bool checkpoint_keeps(const struct site_checkpoint *c, int64_t producer_id, int64_t number);

void checkpoint_change_pack(const struct checkpoint_change *change, struct bytes *out);
bool checkpoint_change_unpack(struct slice in, struct arena *a, struct checkpoint_change *out);
void checkpoint_report_pack(const struct checkpoint_report *report, struct bytes *out);
bool checkpoint_report_unpack(struct slice in, struct arena *a, struct checkpoint_report *out);

#endif
