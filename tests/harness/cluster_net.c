/* Connections of the simulated cluster: in order and whole, as TCP; a cut link holds bytes up until
 * it is mended or somebody gives up. */
#include "harness/cluster_calls.h"
#include "harness/damage.h"
#include "harness/illness.h"
#include "harness/sim_gateway.h"

enum { GIVES_UP_US = 3000000, HELD_US = 5000 };

struct sim_conn *net_find(struct cluster *c, uint64_t id)
{
    size_t low = 0;
    for (size_t n = c->conns_n; n > 1; n -= n / 2)
        low += c->conn[low + n / 2]->id <= id ? n / 2 : 0;
    return c->conns_n && c->conn[low]->id == id ? c->conn[low] : NULL;
}

static bool is_of_brokers(const struct sim_conn *k)
{
    return k->client >= 0 && !k->upstream;
}

static struct sim_conn *net_peer(struct cluster *c, int client, uint64_t client_life, int server)
{
    for (size_t i = 0; i < c->conns_n; i++) {
        struct sim_conn *k = c->conn[i];
        if (k->client == client && k->client_life == client_life && k->server == server &&
            k->client_open && !k->client_told && is_of_brokers(k))
            return k;
    }
    return NULL;
}

static void pump_at(struct cluster *c, const struct sim_conn *k, int64_t delay_us)
{
    cluster_push(c, (struct item){.kind = ITEM_PUMP, .id = k->id}, delay_us);
}

struct sim_conn *net_open(struct cluster *c, int server, int client_node)
{
    struct sim_conn *k = MEM_NEW(struct sim_conn);
    k->id = ++c->next_conn;
    k->server = server;
    k->server_life = c->node[server].life;
    k->client = client_node;
    k->client_life = client_node >= 0 ? c->node[client_node].life : 0;
    k->writer = k->reader = -1;
    k->server_open = c->node[server].up && c->node[server].serving;
    k->client_open = true;
    if (!k->server_open) { /* refused */
        k->client_closes_us = c->now_us + cluster_between(c, 50, 500);
        pump_at(c, k, k->client_closes_us - c->now_us);
    }
    MEM_ROOM(c->conn, c->conns_n, c->conns_cap, 32);
    c->conn[c->conns_n++] = k;
    return k;
}

void net_put(struct cluster *c, struct sim_conn *k, int direction, struct buf *frame)
{
    struct piece *p = MEM_NEW(struct piece);
    int64_t at = c->now_us + cluster_between(c, 30, 600) + illness_loss_us(c, k);
    if (k->remote)
        at += cluster_between(c, c->wan.latency_us / 2, c->wan.latency_us) +
              c->wan.byte_us * (int64_t)frame->n;
    p->frame = frame;
    p->at_us = at > k->last_us[direction] ? at : k->last_us[direction];
    k->last_us[direction] = p->at_us;
    if (k->last[direction])
        k->last[direction]->next = p;
    else
        k->first[direction] = p;
    k->last[direction] = p;
    pump_at(c, k, p->at_us - c->now_us);
}

void net_to_server(struct cluster *c, struct sim_conn *k, struct buf *frame)
{
    net_put(c, k, TO_SERVER, frame);
}

static struct buf *net_assemble(struct cluster *c, struct sim_node *n, const struct effect *e)
{
    struct bytes all = {0};
    struct disk *d = sim_disk_disk(n->disk);
    for (size_t i = 0; i < e->parts_n; i++) {
        const struct send_part *part = &e->part[i];
        if (part->buf) {
            bytes_add_slice(&all, part->bytes);
            continue;
        }
        size_t size = (size_t)part->range.size_bytes;
        bytes_reserve(&all, size);
        int64_t got = d->read(d, part->range.path, part->range.position, all.p + all.n, size);
        ASSERT(got == (int64_t)size);
        damage_check_sent(c, n, &part->range, slice_of(all.p + all.n, size));
        all.n += size;
    }
    ASSERT(all.n > 4 && be32_get(all.p) == all.n - 4);
    cluster_note(c, all.p, all.n);
    struct buf *frame = buf_from(all.p + 4, all.n - 4);
    bytes_free(&all);
    return frame;
}

void net_send(struct cluster *c, struct sim_node *n, const struct effect *e)
{
    struct buf *frame = net_assemble(c, n, e);
    struct sim_conn *k = net_find(c, e->conn);
    if (k && k->server_open && is_of_brokers(k))
        calls_carry(c, k, TO_CLIENT, frame);
    else if (k && k->server_open)
        net_put(c, k, TO_CLIENT, frame);
    else
        buf_unref(frame);
}

void net_peer_send(struct cluster *c, struct sim_node *n, const struct effect *e)
{
    int to = e->node - 1;
    ASSERT(to >= 0 && to < c->nodes && to != n->at);
    struct sim_conn *k = net_peer(c, n->at, n->life, to);
    if (!k)
        k = net_open(c, to, n->at);
    calls_carry(c, k, TO_SERVER, net_assemble(c, n, e));
}

/* One end closes: the other hears of it when the bytes before it have come. */
static void net_end(struct cluster *c, struct sim_conn *k, bool by_server)
{
    int64_t at = c->now_us + cluster_between(c, 30, 600);
    int direction = by_server ? TO_CLIENT : TO_SERVER;
    if (at < k->last_us[direction])
        at = k->last_us[direction];
    if (by_server)
        k->client_closes_us = at;
    else
        k->server_closes_us = at;
    pump_at(c, k, at - c->now_us);
}

void net_close_by_client(struct cluster *c, struct sim_conn *k)
{
    if (!k->client_open)
        return;
    k->client_open = false;
    k->client_told = true;
    net_end(c, k, false);
}

void net_peer_close(struct cluster *c, struct sim_node *n, int to)
{
    struct sim_conn *k = net_peer(c, n->at, n->life, to);
    if (k)
        net_close_by_client(c, k);
}

void net_close_by_server(struct cluster *c, struct sim_node *n, uint64_t conn)
{
    struct sim_conn *k = net_find(c, conn);
    (void)n;
    if (!k || !k->server_open)
        return;
    net_end(c, k, true);
    k->server_closes_us = c->now_us + 1; /* the broker hears that it is gone */
    pump_at(c, k, 1);
}

/* A process has ended: its ends of all connections close, which the other ends hear unless their
 * link is cut. */
void net_node_gone(struct cluster *c, struct sim_node *n)
{
    for (size_t i = 0; i < c->conns_n; i++) {
        struct sim_conn *k = c->conn[i];
        if (k->server == n->at && k->server_open) {
            k->server_open = false;
            net_end(c, k, true);
        }
        if (k->client == n->at && k->client_open && k->client_life == n->life - 1) {
            k->client_open = false;
            k->client_told = true;
            net_end(c, k, false);
        }
    }
}

/* ---- delivery ---- */

bool net_wan_passes(const struct cluster *c, int server, const struct sim_node *remote)
{
    return !c->wan.refuses && !c->wan.is_cut[server] && !c->other->wan.is_cut[remote->at];
}

/* Is there a way from one end to the other now? Clients outside the cluster always have one. */
static bool net_passes(const struct cluster *c, const struct sim_conn *k, int direction)
{
    if (k->client < 0)
        return !k->remote || net_wan_passes(c, k->server, k->remote);
    if (illness_blocks(c, k))
        return false;
    /* TCP needs both directions: what is not acknowledged is not followed by more. */
    return direction == TO_SERVER
               ? nodes_linked(c, k->client, k->server) && nodes_linked(c, k->server, k->client)
               : nodes_linked(c, k->server, k->client) && nodes_linked(c, k->client, k->server);
}

static struct buf *net_take(struct sim_conn *k, int direction)
{
    struct piece *p = k->first[direction];
    struct buf *frame = p->frame;
    k->first[direction] = p->next;
    if (!p->next)
        k->last[direction] = NULL;
    mem_free(p);
    return frame;
}

static void net_drop(struct sim_conn *k, int direction)
{
    while (k->first[direction])
        buf_unref(net_take(k, direction));
}

static void net_greet(struct cluster *c, struct sim_conn *k)
{
    if (k->greeted)
        return;
    k->greeted = true;
    cluster_event(c, &c->node[k->server],
                  &(struct event){.kind = EVENT_CONN_OPEN,
                                  .conn = k->id,
                                  .peer = slice_str(k->address ? k->address : "10.0.0.1:1000"),
                                  .visitor = k->visitor,
                                  .node = is_of_brokers(k) ? k->client + 1 : PEER_CLIENT});
}

static void net_pump_server(struct cluster *c, struct sim_conn *k)
{
    struct sim_node *n = &c->node[k->server];
    uint64_t id = k->id;
    if (!k->server_open || n->life != k->server_life) {
        net_drop(k, TO_SERVER);
        return;
    }
    if (!node_runs(c, n)) {
        pump_at(c, k, n->stalled_until_us - c->now_us + 1);
        return;
    }
    while (k->server_open && k->first[TO_SERVER] && k->first[TO_SERVER]->at_us <= c->now_us) {
        net_greet(c, k);
        if (!(k = net_find(c, id)) || !k->server_open)
            return;
        cluster_event(
            c, n,
            &(struct event){.kind = EVENT_REQUEST, .conn = k->id, .frame = net_take(k, TO_SERVER)});
        if (!(k = net_find(c, id)))
            return;
    }
    if (k->server_open && k->server_closes_us && k->server_closes_us <= c->now_us) {
        k->server_open = false;
        if (k->greeted)
            cluster_event(c, n, &(struct event){.kind = EVENT_CONN_CLOSED, .conn = k->id});
    }
}

static void net_to_client(struct cluster *c, struct sim_conn *k, struct buf *frame)
{
    if (k->upstream)
        sim_gateway_receive(k->upstream, frame);
    else if (k->client < 0)
        client_receive(c, k, frame);
    else
        cluster_event(
            c, &c->node[k->client],
            &(struct event){.kind = EVENT_PEER_RESPONSE, .node = k->server + 1, .frame = frame});
}

static void net_tell_client(struct cluster *c, struct sim_conn *k)
{
    k->client_open = false;
    k->client_told = true;
    if (k->upstream)
        sim_gateway_receive(k->upstream, NULL);
    else if (k->client < 0)
        client_closed(c, k);
    else
        cluster_event(c, &c->node[k->client],
                      &(struct event){.kind = EVENT_PEER_CLOSED, .node = k->server + 1});
}

static void net_pump_client(struct cluster *c, struct sim_conn *k)
{
    if (!k->client_open) {
        net_drop(k, TO_CLIENT);
        return;
    }
    const struct sim_node *n = k->client >= 0 ? &c->node[k->client] : k->remote;
    if (n && !node_runs(c, n)) {
        if (n->up)
            pump_at(c, k, n->stalled_until_us - c->now_us + 1);
        return;
    }
    while (k->client_open && k->first[TO_CLIENT] && k->first[TO_CLIENT]->at_us <= c->now_us)
        net_to_client(c, k, net_take(k, TO_CLIENT));
    if (k->client_open && k->client_closes_us && k->client_closes_us <= c->now_us)
        net_tell_client(c, k);
}

static void net_forget(struct cluster *c, struct sim_conn *k)
{
    if (k->client_open || k->server_open || k->first[TO_SERVER] || k->first[TO_CLIENT])
        return;
    for (size_t i = 0; i < c->conns_n; i++) {
        if (c->conn[i] != k)
            continue;
        memmove(&c->conn[i], &c->conn[i + 1], (c->conns_n - i - 1) * sizeof *c->conn);
        c->conns_n--;
        mem_free(k);
        return;
    }
}

static bool net_has_due(const struct cluster *c, const struct sim_conn *k)
{
    return (k->first[TO_SERVER] && k->first[TO_SERVER]->at_us <= c->now_us) ||
           (k->first[TO_CLIENT] && k->first[TO_CLIENT]->at_us <= c->now_us) ||
           (k->server_open && k->server_closes_us && k->server_closes_us <= c->now_us) ||
           (k->client_open && k->client_closes_us && k->client_closes_us <= c->now_us);
}

void net_pump(struct cluster *c, uint64_t conn)
{
    struct sim_conn *k = net_find(c, conn);
    if (!k)
        return;
    calls_release(c, k);
    if (!net_passes(c, k, TO_SERVER)) {
        if (!net_has_due(c, k))
            return;
        if (!k->stuck_us)
            k->stuck_us = c->now_us;
        if (c->now_us - k->stuck_us < GIVES_UP_US) {
            pump_at(c, k, HELD_US);
            return;
        }
        /* TCP_USER_TIMEOUT at both ends: nothing that is held up ever comes. */
        net_drop(k, TO_SERVER);
        net_drop(k, TO_CLIENT);
        k->client_closes_us = k->server_closes_us = c->now_us;
    } else {
        k->stuck_us = 0;
    }
    net_pump_server(c, k);
    if (!(k = net_find(c, conn)))
        return;
    net_pump_client(c, k);
    if ((k = net_find(c, conn)))
        net_forget(c, k);
}

void net_free(struct cluster *c)
{
    for (size_t i = 0; i < c->conns_n; i++) {
        net_drop(c->conn[i], TO_SERVER);
        net_drop(c->conn[i], TO_CLIENT);
        mem_free(c->conn[i]);
    }
    mem_free(c->conn);
}
