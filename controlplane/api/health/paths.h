/* Derives the broken network paths between running nodes from what each node observes of its
 * connections. Each end of a path observes it, and a third node can show that an end is running, so
 * the result does not depend on which nodes could be asked. */
#ifndef API_HEALTH_PATHS_H
#define API_HEALTH_PATHS_H

#include "alarm/alarms.h"

enum { PATHS_NODES_MAX = 128, PATHS_STATEMENTS_MAX = 10 };

/* What a node has observed of another one for several seconds. */
enum path_observation {
    PATH_UNREACHED = 1, /* it has no connection to the other node */
    PATH_UNHEARD = 2,   /* the other node has no connection to it */
    PATH_CONNECTED = 4, /* there is a connection in at least one direction */
};

struct paths {
    size_t n;
    int32_t node[PATHS_NODES_MAX];
    uint8_t seen[PATHS_NODES_MAX][PATHS_NODES_MAX]; /* [observer][other], by position in `node` */
    bool runs[PATHS_NODES_MAX];
};

/* Zero-initialize, then add the nodes in the order of their IDs. Unknown nodes are ignored. */
void paths_add_node(struct paths *p, int32_t node);
void paths_observe(struct paths *p, int32_t observer, int32_t other, enum path_observation what);

/* Is the node running, and at one end of a broken path? */
bool paths_is_cut(const struct paths *p, int32_t node);
/* Raises an alarm for each broken path, or one for all paths from or to a node. */
void paths_raise(const struct paths *p, struct alarms *out);

#endif
