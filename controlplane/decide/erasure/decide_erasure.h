/* Decisions about erasures (docs/internals/erasure.md). Internal to the module. */
#ifndef DECIDE_DECIDE_ERASURE_H
#define DECIDE_DECIDE_ERASURE_H

#include "catalogue/erasure/erasure_view.h"
#include "decide/plan.h"

/* The sequence of the steps that this plan adds. */
int64_t erasure_next_sequence(struct plan *p);
int64_t erasure_next_id(struct plan *p);
/* No later erasure gets an ID below `next`. A plan may call this once. */
void erasure_raise_id(struct plan *p, int64_t next);
void erasure_put_head(struct plan *p, const struct erasure_head *head);
/* Adds a valid step, which needs no sorting. False: the erasure already has it. */
bool erasure_put_step(struct plan *p, const uint8_t key[ERASURE_KEY_BYTES],
                      struct erasure_step step);
/* Makes the plan wait if a policy demands approval for this topic, which must exist. `what` is
 * such as "3 records". */
void erasure_ask_approval(struct plan *p, const struct erasure_topic *topic, struct slice reference,
                          const char *what);
/* The identity of a topic, with the places of IDs of this kind, but without partitions. */
struct erasure_topic erasure_topic_of(struct plan *p, const struct view_topic *t,
                                      struct slice kind);

/* Adds what the cluster lacks of a list. A plan may call this once. */
void erasure_import(struct plan *p, struct slice list);

/* erasure_copy.c */
/* At a standby: takes the place of writing or deleting a copied row. False: it is another row. */
bool erasure_copy_row(struct plan *p, struct row *r, bool exists);
void erasure_copy_end(struct plan *p); /* after the last row */

#endif
