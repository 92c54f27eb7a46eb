/* Before a leader removes records, it asks all coordinators for the queues on its partitions, and
 * opens them (partitions/unfinished.h). One listing serves all partitions of the node. */
#include "broker/partitions/unfinished.h"
#include "broker/queue_calls.h"
#include "broker/queues/led_queue.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/groups/view_groups.h"

enum {
    LISTING_AGAIN_MS = 500,
    REOPENED_WITHIN_MS = 15000, /* by a coordinator on its own (queue_shard_reopen) */
};

struct queue_listing {
    int64_t as_of_ms; /* the lists have all queues that were stored before this time */
    bool has_failed;
    size_t pending_n;
    struct peer_call call[]; /* one for each node of the view */
};

void queues_listing_free(struct broker *b)
{
    mem_free(b->queues.listing);
    b->queues.listing = NULL;
}

/* Half of the node's limit is left for the queues that workers ask for. */
void led_queue_reopen(struct broker *b, const struct queue_name *name)
{
    int16_t error;
    const struct topic_row *t = topic_by_name(b, name->topic);
    struct partition *p = t ? led_queue_partition(b, &t->id, name->partition, &error) : NULL;
    if (!p || led_queue_find(p, name->group) || b->queues.n >= QUEUES_MAX / 2)
        return;
    struct view_share share = view_group_of(b->view, name->group).share;
    struct queue_settings settings = queue_settings_of(b, &share);
    settings.must_exist = true;
    struct led_queue *q = led_queue_get(b, p, name->group, &settings, &error);
    if (q)
        q->is_unrequested = true;
}

static void listed(struct broker *b, struct peer_call *call, int16_t error, struct slice names)
{
    struct queue_listing *l = call->arg;
    struct queue_name name;
    ASSERT(l == b->queues.listing && l->pending_n > 0);
    l->pending_n--;
    if (error == WIRE_E_UNSUPPORTED_VERSION) /* during an upgrade */
        l->as_of_ms = min_i64(l->as_of_ms, b->now_ms - REOPENED_WITHIN_MS);
    else if (error)
        l->has_failed = true;
    while (!error && queue_name_get(&names, &name))
        led_queue_reopen(b, &name);
}

/* Returns the number of the groups' partitions that the node was asked for. */
static int32_t request_list(struct broker *b, const struct view_topic *groups, size_t node_at)
{
    struct queue_listing *l = b->queues.listing;
    int32_t node = b->view->node[node_at].id, shards_n = 0;
    struct bytes request = {0};
    bytes_add_be32(&request, (uint32_t)b->config.node_id);
    bytes_add_be64(&request, b->view->version);
    for (int32_t i = 0; i < groups->partitions_n; i++) {
        if (groups->partition[i].leader != node)
            continue;
        bytes_add_be32(&request, (uint32_t)i);
        shards_n++;
    }
    if (shards_n > 0) {
        l->pending_n++;
        l->call[node_at] = (struct peer_call){.done = listed, .arg = l};
        peer_call(b, &l->call[node_at],
                  &(struct peer_request){.kind = PEER_CALL_QUEUE_LIST,
                                         .node = node,
                                         .timeout_ms = QUEUE_CALL_MS,
                                         .payload = bytes_slice(&request)});
    }
    bytes_free(&request);
    return shards_n;
}

static void listing_begin(struct broker *b, const struct view_topic *groups)
{
    ASSERT(!b->queues.listing);
    struct queue_listing *l = mem_zalloc(1, sizeof *l + b->view->nodes_n * sizeof *l->call);
    int32_t shards_n = 0;
    b->queues.listing = l;
    l->as_of_ms = b->now_ms;
    for (size_t i = 0; i < b->view->nodes_n; i++)
        shards_n += request_list(b, groups, i);
    l->has_failed = shards_n < groups->partitions_n; /* some have no leader */
}

bool queues_listing_step(struct broker *b)
{
    struct queue_listing *l = b->queues.listing;
    bool is_needed = unfinished_take_list_request(b); /* whoever still needs it asks again */
    if (l && l->pending_n == 0) {
        if (!l->has_failed)
            unfinished_listed(b, l->as_of_ms);
        queues_listing_free(b);
        b->queues.listing_again_ms = b->now_ms + LISTING_AGAIN_MS;
    }
    if (!is_needed || b->queues.listing || b->now_ms < b->queues.listing_again_ms)
        return false;
    const struct topic_row *groups = topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC));
    if (groups)
        listing_begin(b, groups->view);
    return groups != NULL;
}
