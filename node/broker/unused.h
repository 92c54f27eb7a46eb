/* An operator's request to count or delete what one client has left behind in this node's
 * coordinators: groups without members, and transactional IDs without a transaction. It is passed
 * with EVENT_GROUP_DELETE, and the broker writes the results into it until EFFECT_GROUP_DONE. */
#ifndef BROKER_UNUSED_H
#define BROKER_UNUSED_H

#include "base/bytes.h"

#define BROKER_UNUSED_NO_HOLDER "(unknown)"

enum { BROKER_UNUSED_EXAMPLES = 3 };

struct broker_unused_found {
    int64_t n;
    struct bytes example[BROKER_UNUSED_EXAMPLES]; /* the first names */
};

struct broker_unused {
    /* A holder, "team:NAME", "anonymous" for all clients without a login, or
     * BROKER_UNUSED_NO_HOLDER. */
    struct bytes who;
    int64_t for_ms;
    bool deletes;

    struct broker_unused_found groups, ids;
    int32_t coordinators; /* that were examined completely */
    bool has_more;        /* the deletion has used up its time, and must be requested again */
};

void broker_unused_free(struct broker_unused *u); /* and what it owns; NULL is allowed */

#endif
