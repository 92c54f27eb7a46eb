/* The progress of erasures in one replica, beyond what its log stores (log/erased.h). */
#ifndef BROKER_PARTITIONS_ERASE_STATE_H
#define BROKER_PARTITIONS_ERASE_STATE_H

#include "broker/partitions/partition.h"
#include "catalogue/erasure/erasures.h"

/* A pass carries out all steps of one view. Later steps share the next pass. */
struct erase_pass {
    const struct view *view; /* owned reference */
    const struct partition_erasures *erasures;
    int64_t sequence; /* the view's newest */
    int64_t began_ms, again_ms;
    /* Each is noted once, in this order; -1: not yet. */
    int64_t end;   /* of the log, once the replica was in sync */
    int64_t start; /* what lies below it goes */
    int64_t clean_goal;
    char failure[256]; /* of the last rewrite, until again_ms */
};

/* Ends the pass, if there is one. The next step begins another if work is left. */
static inline void erase_pass_drop(struct partition *p)
{
    if (p->erase_pass)
        view_unref(p->erase_pass->view);
    mem_free(p->erase_pass);
    p->erase_pass = NULL;
}

#endif
