/* Turns a request into the facts that change the catalogue, or into a rejection. Decisions read the
 * catalogue and write nothing; catalogue/catalogue.h applies their facts on every node. */
#ifndef DECIDE_DECIDE_H
#define DECIDE_DECIDE_H

#include "catalogue/catalogue.h"

/* Computes what a request would do. *facts stays empty when nothing is to be written (refused, a
 * plan, or no change): then *out is the final answer. Otherwise propose *facts through Raft, and
 * the answer is what apply returns. Leaves the state as it was. */
void catalogue_decide(struct catalogue *c, const struct request *r, struct bytes *facts,
                      struct result *out);

/* The same in steps, for a thread that has other work: begin; more() until it says false, then *out
 * is as above; entry() until it says false. Each entry is proposed when the one before it was
 * applied; the last one, which is empty when nothing is to be written, has the answer. All others
 * are parts of a staged change: there are some when the writes are longer than part_bytes (0:
 * never; every node must be able to take them). `work` bounds one step: so many documents. r, out
 * and the report are borrowed until the end. Between the steps nodes and partitions may change, but
 * no document. */
struct decision;
struct decision *catalogue_decide_begin(struct catalogue *c, const struct request *r,
                                        size_t part_bytes, struct result *out);
bool catalogue_decide_more(struct decision *d, size_t work);
bool catalogue_decide_entry(struct decision *d, struct bytes *entry);
bool catalogue_decide_staged(const struct decision *d); /* decided, and there are parts */
void catalogue_decide_end(struct decision *d);          /* at any time */

/* Are there contracts from before that the registry does not have yet? SUBJECT_ADOPT brings some.
 */
bool catalogue_subjects_due(struct catalogue *c);

/* The entry that discards the parts of a staged change (catalogue_staged). */
void catalogue_drop(uint64_t staged, struct bytes *entry);

#endif
