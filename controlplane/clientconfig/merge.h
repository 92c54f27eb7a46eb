/* Combines what the nodes say about themselves into the description of the cluster.
 *
 * Addresses come from the view, as those in a Metadata response do, so they include the nodes that
 * are down. Such a node is assumed to have the settings that other nodes
 * give to the listener of the same name. */
#ifndef CLIENTCONFIG_MERGE_H
#define CLIENTCONFIG_MERGE_H

#include "catalogue/view.h"
#include "clientconfig/description.h"

/* In view_node.listeners, a line with this prefix has the URL of an events listener. No Kafka
 * listener can have such a name. */
#define CONNECT_EVENTS_LINE "/events 0 "

struct connect_part {
    int32_t node;
    struct connect_description own;
};

/* The result borrows from the parts, and the arena owns the rest. */
struct connect_description connect_merge(const struct view *v, const struct connect_part *part,
                                         size_t parts_n, struct arena *a);

#endif
