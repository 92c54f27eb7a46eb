/* Membership of share groups (KIP-932). The members of such a group read the same partitions, and
 * the partitions' leaders deliver the records, so the coordinator only has to spread the members. A
 * share group has no committed offsets, and its name cannot be used by a consumer group. */
#ifndef GROUP_SHARE_H
#define GROUP_SHARE_H

#include "group/group.h"

#define GROUP_TYPE_SHARE "share"

static inline bool group_fact_is_share(const struct group_fact *g)
{
    return slice_eq_str(SLICE_LIT(GROUP_TYPE_SHARE), g->type);
}

/* ShareGroupHeartbeat. *resp is filled at once, with its arrays in `a`. It is valid if it has an
 * error, or if the one reply that follows has none. */
void group_share_heartbeat(struct group_shard *s, const struct group_call *call,
                           const struct wire_share_group_heartbeat_request *req, int64_t now_ms,
                           struct arena *a, struct wire_share_group_heartbeat_response *resp,
                           struct group_out *out);
/* ShareGroupDescribe. Any other kind of group is GROUP_ID_NOT_FOUND. Texts point into the shard. */
void group_share_describe(const struct group_shard *s, struct slice group_id, struct arena *a,
                          struct wire_share_group_describe_response_group *resp);
/* Creates the share group for the holder (NULL: unknown), unless it exists. Returns 0,
 * GROUP_ID_NOT_FOUND if a consumer group with members or offsets has the name, or
 * COORDINATOR_NOT_AVAILABLE at a limit of the shard. */
int16_t group_share_claim(struct group_shard *s, struct slice group_id, struct holder *holder,
                          int64_t now_ms);
/* Returns 0 for a share group without members, NON_EMPTY_GROUP or GROUP_ID_NOT_FOUND. */
int16_t group_share_idle(const struct group_shard *s, struct slice group_id);
/* Visits the members that are assigned the partition, or have no assignment yet. */
void group_share_each_reader(const struct group_shard *s, struct slice group_id, struct slice topic,
                             int32_t partition, void (*visit)(void *arg, struct slice member_id),
                             void *arg);

#endif
