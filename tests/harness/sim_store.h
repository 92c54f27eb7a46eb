/* An object store in memory, which executes the operations of tier/op.h at once. */
#ifndef HARNESS_SIM_STORE_H
#define HARNESS_SIM_STORE_H

#include "tier/op.h"

struct sim_object {
    struct buf *body; /* as it was stored */
    uint64_t version; /* its ETag */
    /* Damage at rest. A PUT cures it. */
    bool is_lost;      /* no operation finds it */
    bool is_damaged;   /* a GET returns wrong bytes */
    bool has_returned; /* it had been deleted or overwritten when the store went back */
    /* For the checks of a test. */
    bool is_foreign, is_needed;
    char name[];
};

/* Zero-initialize it. */
struct sim_store {
    struct sim_object **object; /* owned; by name */
    size_t n, cap;
    uint64_t versions;
    size_t page_names; /* in a response to LIST; 0: TIER_LIST_NAMES */
    bool drops_puts;   /* a PUT succeeds, and stores nothing */
};

void sim_store_free(struct sim_store *s);
/* The position of the first name that is not below this one. */
size_t sim_store_seek(const struct sim_store *s, const char *name);
/* Also a lost one; NULL: there is none. */
struct sim_object *sim_store_find(const struct sim_store *s, const char *name);
/* Takes a new reference. */
struct sim_object *sim_store_put(struct sim_store *s, const char *name, struct buf *body);
/* The caller then calls tier_op_verify. */
void sim_store_execute(struct sim_store *s, struct tier_op *op);

/* Replaces the content of `out` by that of the store, for sim_store_go_back. */
void sim_store_snapshot(const struct sim_store *s, struct sim_store *out);
/* Undoes the changes since the snapshot to all names with this prefix, which may be empty. An
 * object that was created since then stays in the array, with is_lost. */
void sim_store_go_back(struct sim_store *s, const struct sim_store *snapshot, const char *prefix);

#endif
