/* A simple model of partitions' logs for the crash tests: every state that a log has been in since
 * the last recovery. After a crash the log must be in one of them, no older than what is known to
 * be durable. Batches form a tree, because truncations begin new branches. */
#ifndef CRASH_MODEL_H
#define CRASH_MODEL_H

#include "log/internal.h"
#include "log_fixture.h"

enum { MODEL_NOTES = 400 };

struct model_node {
    struct model_node *parent; /* the batch before it; NULL: the first one */
    struct model_node *all_next;
    struct buf *batch; /* as stored */
    int64_t base, end;
    uint32_t state; /* number of the state that it made */
};

/* What lies between two resets. */
struct model_lineage {
    int64_t from;         /* where it began */
    int64_t told, wanted; /* bounds of the log start offset: was told, was asked for */
};

struct model_state {
    struct model_node *tip; /* NULL: empty */
    int64_t end;
    uint32_t lineage;
    struct log_epoch *epoch; /* owned; nothing is trimmed */
    uint32_t epochs_n;
};

struct model_note {
    int64_t offset;
    struct model_node *tip;
    uint32_t lineage;
};

struct model_plog {
    struct plog_id id;
    bool exists;  /* for the caller */
    bool certain; /* its creation (exists) or deletion (not) is known to be durable */
    struct model_state *state;
    uint32_t states_n, states_cap;
    uint32_t durable; /* the oldest state that a crash may leave */
    uint32_t stable;  /* the same if only the process ends */
    bool defers_sync;
    struct model_lineage *lineage;
    uint32_t lineages_n, lineages_cap;
    struct model_node *all; /* owned */
    uint32_t note;          /* number of the last one set; 0: none */
    uint32_t note_now;      /* what the log has; 0: none */
    uint32_t note_certain;  /* a crash leaves at least this */
    struct model_note notes[MODEL_NOTES];
    int64_t watermark;         /* -1: never set */
    int64_t watermark_most;    /* ever */
    int64_t watermark_certain; /* a crash leaves at least this */
};

void model_clear(struct model_plog *m); /* an empty log at 0 */
void model_free(struct model_plog *m);
struct model_state *model_now(const struct model_plog *m);
/* The batches of a state in order; returns their number. The caller frees. */
size_t model_chain(const struct model_state *st, struct model_node ***out);
bool model_is_ancestor(const struct model_node *a, const struct model_node *of);
/* Its largest epoch; -1: none. */
int32_t model_last_epoch(const struct model_state *st);

void model_append(struct model_plog *m, struct buf *batch, int64_t base, int64_t end,
                  int32_t epoch);
void model_epoch(struct model_plog *m, int32_t epoch);
/* start: the log start offset that has been asked for. */
void model_truncate(struct model_plog *m, int64_t to, int64_t start);
void model_reset(struct model_plog *m, int64_t start);
void model_watermark(struct model_plog *m, int64_t offset);

/* What the log tells while it lives. */
void model_observe(struct model_plog *m, const struct plog *p);
/* Everything that was asked for is durable. */
void model_settled(struct model_plog *m);
bool model_epochs_match(const struct model_state *st, const struct plog *p, char why[256]);
/* Does the log have the batches and epochs of this state? Why not: in why. */
bool model_matches(const struct model_state *st, struct store *s, struct plog *p, char why[256]);
/* Only this state remains, durable. */
void model_becomes(struct model_plog *m, uint32_t state, const struct plog *p);

#endif
