#include "broker/coordinators/coordinators.h"
#include "broker/positions_call.h"

#include "base/codec.h"
#include "queue/store.h"

enum { ENTRY_KEY_BYTES = 20 }; /* an entry's topic and partition */

struct search {
    const struct broker *b;
    const struct coordinator *c;
    int32_t node;
    struct arena *arena;
    struct map entries; /* key -> entry, in the arena */
};

static void note(struct search *s, const struct topic_row *t, int32_t index, int64_t position)
{
    if (!t || index < 0 || index >= t->view->partitions_n || position <= 0)
        return;
    const struct view_partition *v = &t->view->partition[index];
    struct partition_history h = view_history(t->view, index);
    if (v->replicas_n != 1 || v->replicas[0] != s->node || history_is_pending(h) || h.refilling ||
        view_topic_is_restoring(s->b->view, t->view))
        return;
    uint8_t key[ENTRY_KEY_BYTES];
    memcpy(key, t->id.bytes, sizeof t->id.bytes);
    be32_put(key + 16, (uint32_t)index);
    uint8_t *entry = map_get(&s->entries, slice_of(key, sizeof key));
    if (!entry) {
        entry = arena_zalloc(s->arena, 1, POSITIONS_ENTRY_BYTES);
        memcpy(entry, key, sizeof key);
        be32_put(entry + 20, (uint32_t)v->leader_epoch);
        map_put(&s->entries, slice_of(key, sizeof key), entry);
    }
    if ((uint64_t)position > be64_get(entry + 24))
        be64_put(entry + 24, (uint64_t)position);
}

/* A tool can commit any offset. It gives no leader epoch, and does not join the group. */
static void note_commit(void *arg, const struct group_offset_fact *o)
{
    struct search *s = arg;
    struct group_fact group;
    if (o->leader_epoch >= 0 ||
        (group_find_fact(s->c->shard, o->group, &group) && group.protocol_type.n > 0))
        note(s, topic_by_name(s->b, o->topic), o->partition, o->offset);
}

/* A head without a token was set by an operator or a restore. */
static void note_queues(struct search *s, const struct queue_store *queues)
{
    struct queue_progress q;
    for (size_t at = 0; at < queue_store_count(queues); at++) {
        if (!queue_store_progress(queues, at, &q))
            continue;
        const struct queue_head *head =
            queue_store_head(queues, &(struct queue_name){q.group, q.topic, q.partition});
        if (head->token)
            note(s, topic_by_id(s->b, head->topic_id), q.partition, q.front);
    }
}

static int16_t answer(struct broker *b, struct peer_incoming *in, struct bytes *out)
{
    if (in->payload.n != POSITIONS_REQUEST_BYTES)
        return WIRE_E_INVALID_REQUEST;
    const struct coordinator *c = b->coordinators.first;
    while (c && c->partition->index != (int32_t)be32_get(in->payload.p + 12))
        c = c->next;
    if (!c || c->state != COORDINATOR_SERVES || groups_may_be_old(b, c))
        return WIRE_E_NOT_COORDINATOR;
    /* Positions are adjusted by this view, so it must have the changes up to the node's start. */
    const struct view_node *n = view_node_by_id(b->view, (int32_t)be32_get(in->payload.p));
    if (!n || n->broker_epoch < be64_get(in->payload.p + 4))
        return WIRE_E_STALE_BROKER_EPOCH;
    struct search s = {.b = b, .c = c, .node = n->id, .arena = &in->arena};
    struct map_iter it = {0};
    map_init(&s.entries, 0);
    group_each_offset(c->shard, SLICE_NULL, note_commit, &s);
    note_queues(&s, c->queues);
    while (map_next(&s.entries, &it))
        bytes_add(out, it.value, POSITIONS_ENTRY_BYTES);
    map_free(&s.entries);
    return 0;
}

void positions_serve(struct broker *b, struct peer_incoming *in)
{
    struct bytes response = {0};
    int16_t error = answer(b, in, &response);
    peer_reply(b, in, error, bytes_slice(&response));
    bytes_free(&response);
}
