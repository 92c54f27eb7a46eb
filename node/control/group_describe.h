/* One consumer group as GET /v1/groups/{name} tells it: copied on the data thread, written as JSON
 * when it is known how far its partitions are. */
#ifndef CONTROL_GROUP_DESCRIBE_H
#define CONTROL_GROUP_DESCRIBE_H

#include "broker/broker.h"
#include "control/control.h"
#include "control/lag.h"

/* Who is to read a row of the lag, and what was said with its commit. */
struct group_reader {
    struct slice member_id, client_id, metadata; /* NULL: nobody */
    int32_t leader_epoch;
    int64_t front, unfinished, waiting; /* in a share group */
    bool ordered;
};

struct group_tell {
    bool has_controller; /* when the request arrived */
    struct arena arena;  /* of all below */
    struct slice id;
    int32_t node;
    enum control_group_error error;
    struct group_fact fact;
    const struct view *view; /* a reference, if the group was found */
    struct wire_describe_groups_response_group group;
    struct group_reader *reader; /* owned; of the lag's rows, in their order */
    size_t readers_n, readers_cap;
};
struct group_tell *group_tell_new(struct slice id, int32_t node);
void group_tell_free(struct group_tell *t); /* NULL allowed */
/* On the data thread. NULL: the error says why. Otherwise *fact is valid there and then. */
const struct group_shard *group_tell_begin(struct group_tell *t, struct broker *b,
                                           struct group_fact *fact);
/* The row that was just added to the lag. */
void group_tell_reader(struct group_tell *t, const struct lag *l,
                       const struct group_offset_fact *o);
/* The object, unless there is an error. */
void group_tell_end(const struct group_tell *t, const struct lag *l, int64_t now_ms,
                    struct bytes *out);

#endif
