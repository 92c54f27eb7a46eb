/* Lookup of topics and partitions. */
#include "broker/partitions/partition.h"

struct topic_row *topic_by_name(const struct broker *b, struct slice name)
{
    return map_get(&b->partitions.topics_by_name, name);
}

struct topic_row *topic_by_id(const struct broker *b, const uint8_t id[16])
{
    return map_get(&b->partitions.topics_by_id, slice_of(id, 16));
}

struct topic_row *topic_by_id_live(const struct broker *b, const uint8_t id[16])
{
    struct topic_row *t = topic_by_id(b, id);
    return t && !t->view->kept_until_ms ? t : NULL;
}

struct partition *partition_find(const struct broker *b, struct topic_row *t, int32_t index,
                                 int16_t *error)
{
    if (!t || index < 0 || index >= t->partitions_n) {
        *error = WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
        return NULL;
    }
    struct partition *p = t->partition[index];
    (void)b;
    if (!p || p->role != ROLE_LEADER) {
        *error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
        return NULL;
    }
    *error = 0;
    return p;
}

int16_t partition_check_epoch(const struct partition *p, int32_t epoch)
{
    if (epoch < 0 || epoch == p->leader_epoch)
        return 0;
    return epoch < p->leader_epoch ? WIRE_E_FENCED_LEADER_EPOCH : WIRE_E_UNKNOWN_LEADER_EPOCH;
}

struct partition *txn_led(const struct broker *b, const struct wire_txn_post *post)
{
    const struct topic_row *t = topic_by_id(b, post->topic_id);
    bool has = t && post->partition >= 0 && post->partition < t->partitions_n;
    struct partition *p = has ? t->partition[post->partition] : NULL;
    return p && p->lead ? p : NULL;
}
