/* The parts of a read over HTTP. */
#ifndef EVENTS_READ_PARTS_H
#define EVENTS_READ_PARTS_H

#include "events/loop/loop.h"
#include "events/read/request.h"
#include "events/read/subscription.h"
#include "flows/flows.h"

/* ---- flows.c: Counts what HTTP clients read, and passes it to the broker's table of flows. The
 * broker cannot count it, because one fetch serves many readers. */
void read_flows_count(struct gateway *g, const struct caller *c, const struct view_topic *t,
                      struct flow_counts counts);
/* Records that the caller has used its permission to read or write the topic. */
void read_flows_note_use(struct gateway *g, const struct caller *c, const struct view_topic *t,
                         bool writes);

/* ---- seen.c: Makes HTTP clients known to `writ access preview`. It evaluates the permissions that
 * brokers have checked, whereas the gateway fetches under its own name. */
/* Has the node's broker repeat a check, at most once a minute for each principal. `need` is to read
 * or write a topic, or to read as a group. */
void read_seen_note(struct gateway *g, const struct caller *c, struct access_need need,
                    struct slice name);

/* ---- sse.c: Records as Server-Sent Events (HTML standard, section 9.2). */
/* Takes over the exchange. `ticket` may be NULL. */
void read_sse_serve(struct exchange *x, const struct ticket *ticket);

/* ---- start.c: Looks up the unknown positions of a cursor: at the request's group, and then by its
 * `from`. Those of unavailable partitions become deferred. Each lookup also tries the deferred
 * ones. */
struct read_start;

/* problem is NULL on success. The lookup has been freed. */
typedef void read_start_done(void *arg, const struct read_problem *problem);

/* The request and the cursor must outlive the lookup. `done` is never called before this returns.
 */
struct read_start *read_start_find(struct exchange *x, const struct read_request *r,
                                   struct cursor *cursor, int64_t delay_ms, read_start_done *done,
                                   void *arg);
void read_start_cancel(struct read_start *s);

#endif
