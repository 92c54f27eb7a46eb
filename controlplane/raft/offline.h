/* Reads and writes the Raft directory of a stopped node, to recover from a lost majority. */
#ifndef RAFT_OFFLINE_H
#define RAFT_OFFLINE_H

#include "raft/node.h"

struct raft_offline_end {
    uint64_t term;      /* the node's current term */
    uint64_t last_term; /* term of the last entry */
};

/* Passes the snapshot to fsm->restore and every later entry, committed or not, to fsm->apply.
 * Opening repairs a torn tail, so `folder` should be a copy. Without `advises`, the message of
 * ERR_CORRUPT only describes the damage. */
int raft_offline_read(const char *folder, uint64_t raft_id, const struct raft_node_fsm *fsm,
                      bool advises, struct raft_offline_end *out, struct err *e);

struct raft_offline_start {
    uint64_t raft_id;
    const char *address;
    uint64_t term, index;
    struct slice image; /* the state at `index`; empty: the node is dormant until it is added */
};

/* Creates and syncs a directory in which this node is the only voter, or not a member at all. */
int raft_offline_write(const char *folder, const struct raft_offline_start *start, struct err *e);

#endif
