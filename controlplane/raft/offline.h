/* The Raft directory of a node that does not run, for the recovery from a lost majority. */
#ifndef RAFT_OFFLINE_H
#define RAFT_OFFLINE_H

#include "raft/node.h"

struct raft_offline_end {
    uint64_t term;      /* the node's current one */
    uint64_t last_term; /* of the last entry */
};

/* Hands the snapshot to fsm->restore and every entry behind it to fsm->apply, committed or not.
 * Opening repairs a torn tail, so `folder` should be a copy. */
int raft_offline_read(const char *folder, uint64_t raft_id, const struct raft_node_fsm *fsm,
                      struct raft_offline_end *out, struct err *e);

struct raft_offline_start {
    uint64_t raft_id;
    const char *address;
    uint64_t term, index;
    struct slice image; /* the state at `index`; empty: the node is dormant until it is added */
};

/* Makes a new, synced directory in which this node is the only voter, or no member at all. */
int raft_offline_write(const char *folder, const struct raft_offline_start *start, struct err *e);

#endif
