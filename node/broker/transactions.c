#include "broker/transactions.h"
#include "broker/coordinators/txn_shard.h"
#include "broker/partitions/transactions/txn_gate.h"
#include "broker/partitions/transactions/txn_markers.h"
#include "broker/sessions/conn.h"

/* ---- incoming messages ---- */

static void transactions_hear(struct broker *b, const struct wire_txn_post *post)
{
    if (post->kind == TXN_PERMIT)
        gate_hear(b, post);
    else if (post->kind == TXN_COMMIT || post->kind == TXN_ABORT)
        markers_hear(b, post);
    else
        txn_shards_hear(b, post);
}

void transactions_serve(struct broker *b, struct peer_incoming *in)
{
    void *decoded;
    int code =
        wire_decode_data(WIRE_DATA_peer_txn_posts, 0, in->payload, &in->arena, &decoded, NULL);
    const struct wire_peer_txn_posts *all = code ? &wire_peer_txn_posts_default : decoded;
    for (int32_t i = 0; i < all->posts_n; i++)
        transactions_hear(b, &all->posts[i]);
    peer_reply(b, in, code ? WIRE_E_INVALID_REQUEST : 0, SLICE_NULL);
}

/* ---- outgoing messages ---- */

/* Returns the destination node according to this node's view, or -1 if there is none. */
static int32_t post_node(const struct broker *b, const struct wire_txn_post *post)
{
    bool to_partition = post->kind < TXN_ASK;
    const struct topic_row *t = to_partition ? topic_by_id(b, post->topic_id)
                                             : topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC));
    if (!t)
        return -1;
    int32_t n = t->view->partitions_n;
    int32_t index = to_partition ? post->partition : group_shard_of(post->transactional_id, n);
    return index >= 0 && index < n ? t->view->partition[index].leader : -1;
}

static void posts_send(struct broker *b, int32_t node, struct wire_txn_post *post, size_t n)
{
    struct wire_peer_txn_posts all = {.posts = post, .posts_n = (int32_t)n};
    struct bytes *payload = &b->posts.payload;
    bytes_clear(payload);
    int code = wire_encode_data(WIRE_DATA_peer_txn_posts, 0, &all, payload);
    ASSERT(code == 0);
    peer_send(b, &(struct peer_request){
                     .kind = PEER_CALL_TXN_POSTS, .node = node, .payload = bytes_slice(payload)});
}

/* Sends one frame to each node, preserving message order. Overwrites node[]. */
static void posts_send_all(struct broker *b, struct txn_out *out, int32_t *node)
{
    struct wire_txn_post *same = arena_alloc(&out->arena, out->posts_n * sizeof *same);
    for (size_t i = 0; i < out->posts_n; i++) {
        int32_t to = node[i];
        size_t n = 0;
        for (size_t k = i; to >= 0 && k < out->posts_n && n < BROKER_TXN_POSTS_MAX; k++) {
            if (node[k] != to)
                continue;
            same[n++] = out->post[k];
            node[k] = -1;
        }
        if (n)
            posts_send(b, to, same, n);
    }
}

static void post_to_all(struct broker *b, struct wire_txn_post *post)
{
    for (size_t i = 0; i < b->view->nodes_n; i++)
        if (b->view->node[i].id != b->config.node_id && !b->view->node[i].fenced)
            posts_send(b, b->view->node[i].id, post, 1);
    transactions_hear(b, post);
}

static void posts_carry(struct broker *b, struct txn_out *out)
{
    int32_t *node = arena_alloc(&out->arena, out->posts_n * sizeof *node);
    for (size_t i = 0; i < out->posts_n; i++) {
        struct wire_txn_post *post = &out->post[i];
        node[i] = post->kind == TXN_CANCEL ? -1 : post_node(b, post);
        if (post->kind == TXN_CANCEL) {
            post_to_all(b, post);
        } else if (node[i] == b->config.node_id) {
            node[i] = -1;
            transactions_hear(b, post);
        } else if (node[i] < 0) { /* fail now: other batches wait behind this one */
            transactions_refuse(b, post, WIRE_E_COORDINATOR_NOT_AVAILABLE);
        }
    }
    posts_send_all(b, out, node);
}

bool transactions_step(struct broker *b)
{
    struct txn_posts *t = &b->posts;
    markers_step(b);
    if (t->out.posts_n == 0 && t->out.woken_n == 0)
        return false;
    struct txn_out empty = t->taken;
    t->taken = t->out;
    t->out = empty;
    if (t->taken.posts_n)
        posts_carry(b, &t->taken);
    for (size_t i = 0; i < t->taken.woken_n; i++)
        row_resume(b, t->taken.woken[i]);
    txn_out_clear(&t->taken);
    return true;
}

/* ---- metrics ---- */

static uint64_t oldest_open_ms(const struct broker *b)
{
    int64_t oldest_ms = b->now_ms;
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++) {
            const struct partition *p = t->partition[i];
            int64_t since_ms = b->now_ms;
            if (p && p->lead && p->outcomes)
                txn_outcomes_first_open(p->outcomes, &since_ms);
            oldest_ms = since_ms < oldest_ms ? since_ms : oldest_ms;
        }
    }
    return (uint64_t)(b->now_ms - oldest_ms);
}

void transactions_metrics(const struct broker *b, struct metric_set *out)
{
    struct txn_stats all = b->coordinators.txns_gone, one;
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next) {
        if (!c->transactions)
            continue;
        txn_coordinator_stats(c->transactions, &one);
        txn_stats_add(&all, &one);
        all.ids += one.ids;
        all.open += one.open;
        all.ending += one.ending;
    }
#include "broker/transaction_metrics.def"
}
