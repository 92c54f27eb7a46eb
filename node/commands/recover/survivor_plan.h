/* What a recovery learns from its survivors, and which of them it starts from. This opens no file,
 * so the simulator runs it on the state of its nodes. */
#ifndef RECOVER_SURVIVOR_PLAN_H
#define RECOVER_SURVIVOR_PLAN_H

#include "commands/recover/survivor.h"
#include "log/store.h"

void survivor_list_members(struct survivor *s, const struct view *v);
/* Opens the store, which may write to the disk. Pass a copy. */
int survivor_list_replicas(struct survivor *s, struct disk *disk, struct store_config config,
                           int64_t now_ms, bool advises, struct err *err);

/* Sets the survivors and the first voter of *plan, and returns that survivor. The plan borrows from
 * `all` and from `node`, which has room for n. */
const struct survivor *survivors_plan(const struct survivor *all, size_t n,
                                      struct recover_node *node, struct recovery *plan);
/* A survivor whose data directory is not a member in the catalogue of `newest`, or NULL. */
const struct survivor *survivors_stranger(const struct survivor *newest, const struct survivor *all,
                                          size_t n);

#endif
