/* Makes HTTP clients known to `writ access preview`. It evaluates the permissions that brokers have
 * checked, whereas the gateway fetches under its own name. */
#ifndef EVENTS_READ_SEEN_H
#define EVENTS_READ_SEEN_H

#include "events/loop/loop.h"

/* Has the node's broker repeat a check, at most once a minute for each principal. `need` is to read
 * or write a topic, or to read as a group. */
void read_seen_note(struct gateway *g, const struct caller *c, struct access_need need,
                    struct slice name);

#endif
