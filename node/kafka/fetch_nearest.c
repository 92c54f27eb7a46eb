/* Fetch from a replica in the consumer's rack (KIP-392). The leader uses preferred_read_replica
 * to redirect the consumer to a follower that is keeping up, which serves records below the high
 * watermark that it knows. A follower that cannot serve redirects the consumer back in the same
 * way, because after an error older librdkafka and Java clients would stay with it for minutes. */
#include "broker/partitions/fetcher.h"
#include "broker/partitions/start.h"
#include "broker/sessions/nodes.h"
#include "kafka/fetch.h"

/* This many consecutive rejections by the leader cannot be explained by a briefly stale view. */
enum { REFUSALS_MAX = 3 };

static void send_on(struct fetch_part *part, int32_t node)
{
    part->sent_on = true;
    part->replica = node;
    part->range.size_bytes = 0;
}

/* ---- the leader ---- */

static bool stands_in(const struct view_node *n, struct slice rack)
{
    return n && slice_eq(n->rack, rack);
}

/* ISR membership is not enough: a dead follower stays in the ISR while nothing is written or
 * there is no controller. */
static bool keeps_up(const struct broker *b, const struct partition *p, int32_t node,
                     int64_t offset)
{
    struct replica_follower_facts f[REPLICA_SET_MAX];
    size_t n = replica_leader_facts(p->lead, f, REPLICA_SET_MAX);
    int64_t since_ms = b->now_ms - b->config.replica_wait_ms - BROKER_PEER_GRACE_MS;
    for (size_t i = 0; i < n; i++)
        if (f[i].node == node)
            return f[i].in_sync && f[i].synced >= offset && f[i].caught_up_ms >= since_ms;
    return false;
}

/* Redirects are limited because a client that does not know or cannot reach the follower retries
 * here immediately, for minutes (aiokafka), and would get no records meanwhile. */
void fetch_count_sent_on(const struct broker *b, struct conn *c)
{
    if (b->now_ms >= c->sent_on_until_ms) {
        c->sent_on = 0;
        c->sent_on_until_ms = b->now_ms + BROKER_SENT_ON_MS;
    }
    if (++c->sent_on == BROKER_SENT_ON_MAX)
        c->sent_on_until_ms = b->now_ms + BROKER_SENT_ON_REST_MS;
}

static bool does_not_go(const struct broker *b, const struct conn *c)
{
    return c->sent_on >= BROKER_SENT_ON_MAX && b->now_ms < c->sent_on_until_ms;
}

/* Returns -1 to serve from this node. Only the leader decides that an offset is out of range. */
static int32_t nearest_follower(const struct broker *b, const struct fetch_part *part)
{
    const struct wire_fetch_request *req = fetch_row(part)->request;
    const struct partition *p = part->partition;
    if (start_told(p) < 0 || part->offset < p->start_wish || part->offset < partition_start(p) ||
        part->offset > p->high_watermark || does_not_go(b, fetch_row(part)->conn) ||
        stands_in(view_node_by_id(b->view, b->config.node_id), req->rack_id))
        return -1;
    for (int32_t i = 0; i < p->view->replicas_n; i++) {
        const struct view_node *n = view_node_by_id(b->view, p->view->replicas[i]);
        if (stands_in(n, req->rack_id) && !n->fenced && !n->draining &&
            exclusions_leader_rank(&b->partitions.exclusions, n->id) == FITNESS_FIT &&
            keeps_up(b, p, n->id, part->offset) && nodes_reached(b, fetch_row(part)->conn, n))
            return n->id;
    }
    return -1;
}

/* ---- a follower ---- */

/* Until a follower has received a high watermark, its log may have diverged from the leader's. A
 * follower that is cut off may never learn that it is out of sync, but it does see its own
 * Fetches fail. */
static bool follower_serves(const struct broker *b, const struct partition *p, int64_t offset)
{
    return view_ids_have(p->view->isr, p->view->isr_n, b->config.node_id) &&
           p->leader_high_watermark >= 0 && p->fetcher->failures == 0 &&
           p->fetch_failures < REFUSALS_MAX && offset >= plog_start_offset(p->log) &&
           offset >= partition_start(p) && offset <= plog_end_offset(p->log);
}

void fetch_begin_following(struct broker *b, struct fetch_part *part, const struct topic_row *t,
                           int32_t index)
{
    const struct wire_fetch_request *req = fetch_row(part)->request;
    const struct view_partition *v = &t->view->partition[index];
    struct partition *p = t->partition[index];
    if (v->leader < 0 || v->leader == b->config.node_id)
        return;
    if (p && p->role == ROLE_FOLLOWER) {
        part->partition = p;
        part->error = partition_check_epoch(p, part->epoch);
        int64_t wait_ms = req->max_wait_ms > 0 ? req->max_wait_ms : 0;
        int64_t until_ms =
            b->now_ms + BROKER_READERS_MS +
            (wait_ms < BROKER_FETCH_WAIT_MAX_MS ? wait_ms : BROKER_FETCH_WAIT_MAX_MS);
        if (p->readers_until_ms < until_ms)
            p->readers_until_ms = until_ms;
    } else if (part->epoch < 0 || part->epoch >= v->leader_epoch) { /* the replica has moved away */
        part->error = 0;
        send_on(part, v->leader);
    }
}

bool fetch_send_on(const struct broker *b, struct fetch_part *part)
{
    const struct partition *p = part->partition;
    int32_t node = -1;
    if (p->lead) {
        node = part->diverges ? -1 : nearest_follower(b, part);
    } else if (part->diverges || !follower_serves(b, p, part->offset)) {
        part->diverges = false; /* the leader's log decides */
        node = p->view->leader;
    }
    if (node >= 0)
        send_on(part, node);
    return node >= 0;
}
