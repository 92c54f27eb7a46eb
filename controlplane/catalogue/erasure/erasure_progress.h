/* What an erasure still waits for. */
#ifndef CATALOGUE_ERASURE_PROGRESS_H
#define CATALOGUE_ERASURE_PROGRESS_H

#include "catalogue/erasure/erasures.h"

/* False for a node that was removed or has never started. */
bool erasure_needs_node(const struct view_node *n);
/* Is this a primary that has a Link to a standby, or a token with which one can copy? */
bool erasure_needs_standby(const struct view *v);
/* The sequence up to which all of this cluster's nodes have confirmed every part. */
int64_t view_erasure_nodes_confirmed(const struct view *v);
int64_t view_erasure_standby_confirmed(const struct view *v);
size_t view_pending_erasures_n(const struct view *v);
/* Those in the state ERASURE_AWAITING_BACKUPS, which view_pending_erasure does not return. */
struct awaiting_erasures {
    size_t n;
    const struct view_erasure *oldest; /* NULL if there is none */
};
struct awaiting_erasures view_erasures_awaiting_backups(const struct view *v);
/* Appends what follows "waits for", such as "node 2 (down) and the standby"; nothing if it is done.
 */
void erasure_describe_waiting(const struct view *v, const struct view_erasure *e,
                              struct bytes *out);
/* An erasure that waits for nothing but REQUEST_ERASURE_FINISH, or NULL. */
const struct view_erasure *view_finished_erasure(const struct view *v);
/* Can REQUEST_ERASURE_FINISH pack or summarize erasures that are done? */
bool view_erasures_need_archiving(const struct view *v);
size_t view_erasures_bytes(const struct view *v); /* of their rows */

#endif
