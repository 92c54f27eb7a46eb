/* Fetch: a consumer that names its rack reads from a replica in that rack (KIP-392). The leader
 * sends it on, by preferred_read_replica, to a follower that keeps up; the follower serves it below
 * the high watermark that it knows. When the follower cannot, it sends the consumer back in the
 * same way: at an error older librdkafka and Java clients would stay with it for minutes. */
#include "broker/fetcher.h"
#include "broker/nodes.h"
#include "broker/start.h"
#include "kafka/fetch.h"

/* So many refusals of the leader in a row are more than views that arrive one after the other. */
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

/* The ISR alone does not say it: a follower that has died stays in it while nothing is written, or
 * while there is no controller. */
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

/* A client that does not know the node, or does not reach it, asks here again at once, for minutes
 * (aiokafka), and would get no record meanwhile. */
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

/* -1: this node. Whether an offset is out of range is the leader's to say. */
static int32_t nearest_follower(const struct broker *b, const struct fetch_part *part)
{
    const struct wire_fetch_request *req = part->row->request;
    const struct partition *p = part->partition;
    if (b->view->level < VIEW_LEVEL_ONCE || start_told(p) < 0 || part->offset < p->start_wish ||
        part->offset > p->high_watermark || does_not_go(b, part->row->conn) ||
        stands_in(view_node_by_id(b->view, b->config.node_id), req->rack_id))
        return -1;
    for (int32_t i = 0; i < p->view->replicas_n; i++) {
        const struct view_node *n = view_node_by_id(b->view, p->view->replicas[i]);
        if (stands_in(n, req->rack_id) && !n->fenced && !n->draining &&
            keeps_up(b, p, n->id, part->offset) && nodes_reached(b, part->row->conn, n))
            return n->id;
    }
    return -1;
}

/* ---- a follower ---- */

/* Until its leader has told it a high watermark its log may have parted from the leader's. One that
 * is cut off may never hear that it is out of sync, but it sees that its own Fetches fail. */
static bool follower_serves(const struct broker *b, const struct partition *p, int64_t offset)
{
    return view_ids_have(p->view->isr, p->view->isr_n, b->config.node_id) &&
           p->leader_high_watermark >= 0 && p->fetcher->failures == 0 &&
           p->fetch_failures < REFUSALS_MAX && offset >= plog_start_offset(p->log) &&
           offset <= plog_end_offset(p->log);
}

void fetch_begin_following(struct broker *b, struct fetch_part *part, const struct topic_row *t,
                           int32_t index)
{
    const struct wire_fetch_request *req = part->row->request;
    const struct view_partition *v = &t->view->partition[index];
    struct partition *p = t->partition[index];
    if (b->view->level < VIEW_LEVEL_ONCE || v->leader < 0 || v->leader == b->config.node_id)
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
