/* Turns a request into the facts that change the catalogue, or into a rejection. Decisions read the
 * catalogue and write nothing; catalogue/catalogue.h applies their facts on every node. */
#ifndef DECIDE_DECIDE_H
#define DECIDE_DECIDE_H

#include "catalogue/catalogue.h"

/* Computes what a request would do, without changing the state. *facts stays empty if there is
 * nothing to write (a rejection, a plan, or no change), and *out is then the final response.
 * Otherwise propose *facts through Raft; the response is the result of applying them.
 * There is no budget of work: `writ check` plans all documents at once, even if a cluster has
 * received them in parts. */
void decide_request(struct catalogue *c, const struct request *r, struct bytes *facts,
                    struct result *out);

/* Incremental form of decide_request, for a thread that has other work. Call begin(), then
 * more() until it returns false, at which point *out is as above, then entry() until it returns
 * false. Propose each entry after the previous one has been applied. The last entry yields the
 * response, and is empty if there is nothing to write. Earlier entries are parts of a staged
 * change, which is used when the writes exceed part_bytes (0: never; all nodes must support
 * staged changes). `work` is the maximum number of documents per step. r, out and the report are
 * borrowed until end(). Nodes and partitions may change between steps, but documents must not. */
struct decision;
struct decision *decision_begin(struct catalogue *c, const struct request *r, size_t part_bytes,
                                struct result *out);
bool decision_more(struct decision *d, size_t work);
bool decision_entry(struct decision *d, struct bytes *entry);
bool decision_staged(const struct decision *d); /* decided, and split into parts */
void decision_end(struct decision *d);          /* may be called at any time */

/* Are there older contracts that are not yet in the registry? Each SUBJECT_ADOPT adds some of
 * them. */
bool decide_subjects_due(struct catalogue *c);

/* The entry that discards the parts of a staged change (catalogue_staged). */
void decide_drop_staged(uint64_t staged, struct bytes *entry);

#endif
