/* Continues the reading of a data directory (survivor.h) whose Raft directory, catalogue image or
 * journal is damaged. What is damaged and what is lost is added to remains.damage. */
#ifndef RECOVER_SALVAGE_H
#define RECOVER_SALVAGE_H

#include "commands/recover/survivor.h"
#include "raft/offline.h"

/* Notes the damage that `why` describes. */
void salvage_note(struct remains *r, const struct err *why);
/* Remembers the names of the topics in an image of the catalogue that cannot be loaded. */
void salvage_names(struct remains *r, struct slice state);
int salvage_raft(struct remains *r, const char *directory, const struct raft_node_fsm *fsm,
                 struct raft_offline_end *end, struct err *err);
/* Writes a new journal to `stage`/journal, for the segments of the data directory `data`. `stage`
 * is relative to `data`. */
int salvage_journal(struct remains *r, const char *data, const char *stage, struct err *err);
/* After the catalogue and the replicas are loaded: adds the topics that the catalogue has lost, and
 * names all losses. */
int salvage_finish(struct remains *r, struct err *err);
/* For a read or a backup: adds the topics of replicas that have records but are not in the
 * catalogue. A Raft log that has lost its end looks like one that a crash has interrupted. */
int salvage_unknown_replicas(struct remains *r, struct err *err);
/* For a recovery: adds these partitions, which are sorted and which only the tier store has, and
 * appends a line to *added for each topic that changes. It skips those of a deleted topic. */
int salvage_tiered_partitions(struct remains *r, const struct recover_replica *key, size_t n,
                              struct bytes *added, struct err *err);

#endif
