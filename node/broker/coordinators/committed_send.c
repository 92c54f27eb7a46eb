/* Tells the leaders of retry and dead-letter topics how far their groups have committed
 * (committed_call.h). A leader that hears nothing keeps the records, so whatever is in doubt here
 * is left out. */
#include "broker/committed_call.h"
#include "broker/coordinators/coordinators.h"
#include "broker/coordinators/queue_offsets.h"

#include "base/codec.h"

/* The entries that are not sent yet, for each node of the view in its order. */
struct committed_calls {
    struct broker *broker;
    struct bytes *payload;
};

static void committed_flush(struct committed_calls *calls, size_t node_at)
{
    struct bytes *payload = &calls->payload[node_at];
    if (payload->n > 0)
        peer_send(calls->broker,
                  &(struct peer_request){.kind = PEER_CALL_COMMITTED,
                                         .node = calls->broker->view->node[node_at].id,
                                         .payload = bytes_slice(payload)});
    bytes_free(payload);
}

/* A queue has no committed offsets. */
int64_t committed_offset(const struct coordinator *c, struct slice group, struct slice topic,
                         int32_t partition)
{
    const struct queue_name name = {group, topic, partition};
    struct group_offset_fact committed;
    struct queue_progress queue;
    if (group_offset_find(c->shard, group, topic, partition, &committed))
        return committed.offset;
    return queue_offsets_find(c, &name, &queue) ? queue.start : -1;
}

static void committed_add(struct committed_calls *calls, const struct view_topic *t,
                          struct slice group, enum retry_reader reader)
{
    struct broker *b = calls->broker;
    struct coordinator *c;
    if (groups_find(b, group, false, &c) != 0 || groups_may_be_old(b, c))
        return;
    for (int32_t i = 0; i < t->partitions_n; i++) {
        const struct view_node *leader = view_node_by_id(b->view, t->partition[i].leader);
        int64_t offset = committed_offset(c, group, t->name, i);

        /* Until a change of history is settled, an offset may refer to other records. */
        struct partition_history history = view_history(t, i);
        if (!leader || offset < 0 || history_is_pending(history) || history.refilling)
            continue;
        size_t node_at = (size_t)(leader - b->view->node);
        struct bytes *payload = &calls->payload[node_at];
        uint8_t reader_byte = (uint8_t)reader;
        bytes_add(payload, t->id.bytes, sizeof t->id.bytes);
        bytes_add_be32(payload, (uint32_t)i);
        bytes_add_be32(payload, (uint32_t)t->partition[i].leader_epoch);
        bytes_add_be64(payload, (uint64_t)offset);
        bytes_add(payload, &reader_byte, 1);
        if (payload->n == (size_t)COMMITTED_ENTRIES_MAX * COMMITTED_ENTRY_BYTES)
            committed_flush(calls, node_at);
    }
}

static void committed_add_topic(struct committed_calls *calls, const struct view_topic *t)
{
    char room[LADDER_NAME_SIZE];
    for (enum retry_reader reader = RETRY_READER_GROUP; reader < RETRY_READERS; reader++) {
        struct slice group = retry_reader_name(&t->parent, reader, room);
        if (group.p)
            committed_add(calls, t, group, reader);
    }
}

void committed_send(struct broker *b)
{
    if (!b->coordinators.first || b->now_ms < b->coordinators.committed_send_ms)
        return;
    b->coordinators.committed_send_ms = b->now_ms + COMMITTED_EVERY_MS;
    struct committed_calls calls = {b, mem_zalloc(b->view->nodes_n + 1, sizeof *calls.payload)};
    for (size_t i = 0; i < b->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(b->view, i);
        if (view_is_ladder(t) && !view_topic_is_restoring(b->view, t))
            committed_add_topic(&calls, t);
    }
    for (size_t i = 0; i < b->view->nodes_n; i++)
        committed_flush(&calls, i);
    mem_free(calls.payload);
}
