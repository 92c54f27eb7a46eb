/* The state of one run of writ redrive, and the functions that its files share. Unless stated
 * otherwise, they return 0 or an error code with a message in `err`. */
#ifndef COMMANDS_REDRIVE_STATE_H
#define COMMANDS_REDRIVE_STATE_H

#include "base/check.h"
#include "catalogue/redrive/resolved.h"
#include "commands/client/records.h"
#include "commands/records/redrive/queue.h"
#include "commands/records/redrive/superseded.h"
#include "policy/delivery/retry.h"

#define DELETED_KEYS_GUARD  "restores-deleted-keys"
#define FORGOTTEN_IDS_GUARD "stores-twice"

enum {
    REDRIVE_FENCED_MAX = 100,    /* how often other runs may take a partition over */
    REDRIVE_OVERTAKEN_MAX = 100, /* how often the keys of one batch are compared again */
};

/* Of the selected records. Without a selection, all are. */
struct redrive_counts {
    uint64_t seen;
    uint64_t left_out, repeats; /* among `seen`: superseded; dropped by `once` */
    uint64_t undecided;         /* offsets held back by an open transaction */
    uint64_t unselected;
    uint64_t reused; /* not among `seen`: they stay for a correction, and are no work left undone */
    uint64_t past_window;            /* refused dead letters that need FORGOTTEN_IDS_GUARD */
    struct redrive_refusals refused; /* among `seen` */
};

/* This run's part in the current partition of the source (catalogue/redrive/resolved.h). */
struct redrive_partition {
    int32_t index;
    struct partition_resolved state; /* as it was last read or written */
    bool is_claimed;                 /* by this run */
    bool may_have_stored;            /* so the claim must not end before that is known */
    bool is_fenced;                  /* another run has changed the state */
    /* For the next step: */
    struct offset_set resolves;
    int64_t start, records;
};

struct redrive {
    struct cli *c;
    struct kafka k;     /* its `stop` is set by a signal */
    const char *name;   /* of the topic whose records they are */
    struct slice topic; /* destination: that topic, or the group's first retry topic */
    char *source;       /* owned; the quarantine or dead-letter topic */
    const char *group;  /* NULL: redrive the topic's quarantine */
    char rung[LADDER_NAME_SIZE];
    enum redrive_route route;
    struct key_layout layout; /* of the destination; zero for dead letters */
    bool to_queue; /* the group reads no retry topics, or a queue got some of the letters */
    bool group_is_missing;
    bool is_keyed; /* the topic is compacted or has changes, whatever --overwrite says */
    bool is_dry_run, corrects, discards, overwrites;
    bool holds_some;           /* of the source's records (held.c) */
    bool only_excludes;        /* for another command (exclusion.h) */
    struct redrive_edit *edit; /* owned; NULL: the run takes all records as they are */
    int exit_code;             /* not 0: the error has been printed */

    bool lacks_claims; /* the cluster has a node of release 0.7.0 */
    char *principal;   /* owned; known once a state has been read */
    /* Known then too: the shortest once.window where the group's service writes; 0: none. */
    int64_t once_window_ms;
    char *once_topic; /* owned; NULL: it is hidden from the caller */
    int64_t producer_id;
    int16_t epoch;
    struct redrive_partition partition;

    struct superseded superseded;
    bool has_scanned;          /* into `superseded` */
    struct superseded letters; /* the same for a queue's dead letters, from the first of them on */
    struct queue_return queue;
    struct redrive_counts counts;
    uint64_t total;
    struct progress progress;
    struct bytes batch; /* the batch being submitted */
    bool is_cut;        /* its first records have been deleted */
};

static inline bool redrive_is_stopped(const struct redrive *r)
{
    return r->k.stop != NULL && *r->k.stop != 0;
}

static inline bool redrive_accepts(const struct redrive *r, const char *guard)
{
    const char *accepted;
    for (size_t i = 0; (accepted = cli_value_at(r->c, "accept", i)) != NULL; i++)
        if (strcmp(accepted, guard) == 0)
            return true;
    return false;
}

static inline uint64_t redrive_written(const struct redrive_counts *n)
{
    return n->seen - n->refused.n - n->left_out - n->repeats;
}

/* ---- source.c: reading and deleting ---- */

/* Like kafka_again, but fails at once if a switchover or a failover has overtaken the redrive. */
bool redrive_write_again(struct redrive *r, int *rc, int64_t *since_ms, struct err *err);
int redrive_source_offsets(struct redrive *r, int32_t partition, int64_t *start, int64_t *end,
                           struct err *err);
/* In the current partition, as are the following. */
int redrive_delete_before(struct redrive *r, int64_t offset, struct err *err);

/* Gets each batch that has committed records, or NULL for any other. `first` is the first of its
 * offsets that has not been visited, and `end` follows its last. It sets *waits to leave this batch
 * and the following ones for a later run. */
typedef int (*redrive_visit)(void *arg, const struct wire_batch *batch, int64_t first, int64_t end,
                             bool *waits, struct err *err);
/* Visits the batches that have offsets in [*next, end), and advances *next past them. */
int redrive_read(struct redrive *r, int64_t *next, int64_t end, redrive_visit visit, void *arg,
                 struct err *err);

/* ---- claim.c: the partition's state in the catalogue ---- */

/* Calls /v1/topics/NAME/RESOURCE at any node that responds. `query` may be NULL. It returns 0 for
 * any response that is final. Call answer_free in any case. */
int redrive_call(struct redrive *r, const char *method, const char *resource, const char *query,
                 const struct bytes *body, struct answer *out, struct err *err);
bool redrive_state_has_moved(const struct answer *a);
void redrive_enter_partition(struct redrive *r, int32_t partition); /* -1: none */
/* Reads the state, or sets r->lacks_claims. */
int redrive_load_state(struct redrive *r, struct err *err);
/* Ends the present claim, resolves what has been noted, and makes the new claim unless that is
 * NULL. Fails with `is_fenced` if the state has changed. */
int redrive_step(struct redrive *r, const struct redrive_claim *claim, struct err *err);
/* A claim with this run's producer ID, for all records or for the next batch of a selection. */
struct redrive_claim redrive_new_claim(struct redrive *r, bool is_whole);
/* Ends this run's claim, unless it may have stored records that are not noted. */
int redrive_release(struct redrive *r, struct err *err);

/* ---- topics.c ---- */

int redrive_find_names(struct redrive *r); /* returns an exit code */
/* Needs the metadata. *partitions_n is that of the source. */
int redrive_find_topics(struct redrive *r, int32_t *partitions_n, struct err *err);
void redrive_free(struct redrive *r);

/* ---- destination.c ---- */

/* Does this batch of dead letters go to the group's queue, and not to its retry topic? */
bool redrive_goes_to_queue(const struct redrive *r, const struct wire_batch *b);
/* Reads the keys of the source and their last writes, if that applies and has not been done. */
int redrive_scan_keys(struct redrive *r, struct err *err);
void redrive_forget_keys(struct redrive *r); /* the source has records that the scan has not seen */
/* Reads what has been written to the topic after a queue's dead letters. */
int redrive_read_later_writes(struct redrive *r, bool *waits, struct err *err);
/* The requests for r->batch, under this run's claim. */
struct wire_append_request redrive_append_request(const struct redrive *r, int32_t partition);
void redrive_prepare_queue(struct redrive *r);
/* These send a request until it has a final response, and keep `may_have_stored` and `is_fenced`.
 */
int redrive_append(struct redrive *r, struct wire_append_request req,
                   const struct wire_append_response **response, struct err *err);
int redrive_send_to_queue(struct redrive *r, struct err *err);
/* After a response with `needs_copies`: the first stores the batch in the group's first retry
 * topic, from which the queue will deliver it, and the second returns it to the queue. */
int redrive_send_copies(struct redrive *r, const struct wire_append_response **response,
                        struct err *err);
int redrive_send_copied_to_queue(struct redrive *r, struct err *err);
/* Was the request rejected because one of its keys has been written meanwhile? It then pauses. */
bool redrive_was_overtaken(int16_t error_code);
/* Rewrites the error of a queue that cannot take letters which it has not written. */
int redrive_explain_missing_queue(const struct redrive *r, int rc, struct err *err);

/* ---- whole.c ---- */

/* Redrives all records in [*next, end), which begins at the log start, under a claim of all. */
int redrive_whole_range(struct redrive *r, int64_t *next, int64_t end, struct err *err);

/* Sets r->batch to the source's batch, with the identity under which such a redrive sends it. */
void redrive_whole_identify(struct redrive *r, const struct wire_batch *b);

/* ---- takeover.c ---- */

/* Reads the state, waits while another run is making progress, and settles the claim of one that
 * is not. The partition then has no claim. */
int redrive_await_turn(struct redrive *r, struct err *err);

/* ---- the three kinds of run, for the given offsets of n partitions ---- */

struct redrive_bounds {
    int64_t start, end;
};

int redrive_all_records(struct redrive *r, const struct redrive_bounds *bounds, int32_t n,
                        struct err *err); /* takeover.c */
int redrive_selection(struct redrive *r, const struct redrive_bounds *bounds, int32_t n,
                      struct err *err); /* selection.c */
int redrive_discard(struct redrive *r, const struct redrive_bounds *bounds, int32_t n,
                    struct err *err); /* discard.c */

/* ---- held.c ---- */

/* Sets r->holds_some. Only a selection can leave such records in the source. */
int redrive_find_held(struct redrive *r, const struct redrive_bounds *bounds, int32_t n,
                      struct err *err);
/* Must this selected record stay where it is? If so, it is counted. */
bool redrive_holds_back(struct redrive *r, const struct wire_batch *batch,
                        const struct wire_record *record);

/* ---- scan.c ---- */

/* Gets each unresolved record that the run selects, corrected if it corrects them. */
typedef int (*redrive_take)(void *arg, const struct wire_batch *batch,
                            const struct wire_record *record, int64_t offset, struct err *err);

/* Zero-initialize the members after `arg`. */
struct redrive_scan {
    struct redrive *r;
    redrive_take take;
    void *arg;
    const struct wire_record *stored; /* during `take`: the record without a correction */
    bool waits;       /* set by `take`, to leave the remaining records for a later run */
    bool has_staying; /* a record has been passed that stays in the source, at: */
    int64_t first_staying;
    int64_t next; /* the offset up to which the partition has been read */
    struct bytes plain;
};

int redrive_scan(struct redrive_scan *s, int64_t end, struct err *err);
void redrive_scan_note_staying(struct redrive_scan *s, int64_t offset);
/* The source needs nothing below this offset, once all that `take` got before `end` is resolved. */
int64_t redrive_scan_new_start(const struct redrive_scan *s, int64_t end);

/* ---- result.c ---- */

void redrive_print_result(const struct redrive *r);
int redrive_fail_if_incomplete(const struct redrive *r); /* returns the exit code */

#endif
