/* Carries queries to other nodes. One call to a node is in progress at a time, and the next one
 * has all queries that have gathered meanwhile, so a higher rate of batches makes calls larger
 * and not more frequent. */
#include "broker/partitions/once/once_ask.h"
#include "broker/partitions/once/once_query.h"

#include "base/codec.h"

/* Queries are named by their serial numbers, because a batch can end while its query is here. */
struct once_peer {
    struct once_peer *next;
    int32_t node;
    struct peer_call call;
    uint64_t *serial; /* owned; the first sent_n are in the call, and the others wait */
    size_t serials_n, serials_cap, sent_n;
};

static void peer_remove_sent(struct once_peer *peer)
{
    peer->serials_n -= peer->sent_n;
    memmove(peer->serial, peer->serial + peer->sent_n, peer->serials_n * sizeof *peer->serial);
    peer->sent_n = 0;
}

/* Removes a response and its length from the front. Empty if there is none. */
static struct slice take_response(struct slice *rest)
{
    if (rest->n < 4 || be32_get(rest->p) > rest->n - 4)
        return SLICE_NULL;
    struct slice first = slice_of(rest->p + 4, be32_get(rest->p));
    *rest = slice_of(first.p + first.n, rest->n - 4 - first.n);
    return first;
}

static void peer_received(struct broker *b, struct peer_call *call, int16_t error,
                          struct slice response)
{
    struct once_peer *peer = OWNER_OF(call, struct once_peer, call);
    struct slice rest = error ? SLICE_NULL : response;
    for (size_t i = 0; i < peer->sent_n; i++) {
        struct slice own = call->kind == PEER_CALL_ONCE ? rest : take_response(&rest);
        struct once_question *q = idmap_get(&b->partitions.once.queries, peer->serial[i]);
        if (q) {
            q->responses_pending--;
            q->receive(b, q, own);
        }
    }
    peer_remove_sent(peer);
}

static struct once_peer *peer_of(struct broker *b, int32_t node)
{
    struct once_peer *peer = b->partitions.once.peers;
    while (peer && peer->node != node)
        peer = peer->next;
    if (peer)
        return peer;
    peer = MEM_NEW(struct once_peer);
    peer->node = node;
    peer->call.done = peer_received;
    peer->next = b->partitions.once.peers;
    b->partitions.once.peers = peer;
    return peer;
}

void once_calls_send(struct broker *b, struct once_question *q, int32_t node)
{
    struct once_peer *peer = peer_of(b, node);
    if (!q->serial) {
        q->serial = ++b->partitions.once.last_serial;
        idmap_put(&b->partitions.once.queries, q->serial, q);
    }
    if (peer->serials_n > 0 && peer->serial[peer->serials_n - 1] == q->serial)
        return;
    MEM_ROOM(peer->serial, peer->serials_n, peer->serials_cap, 16);
    peer->serial[peer->serials_n++] = q->serial;
    q->responses_pending++;
}

void once_calls_cancel(struct broker *b, struct once_question *q)
{
    if (q->serial)
        idmap_remove(&b->partitions.once.queries, q->serial);
    q->serial = 0;
    q->responses_pending = 0;
}

/* Writes as many of the waiting queries as a call of this kind takes, and drops cancelled ones. */
static void peer_encode(struct broker *b, struct once_peer *peer, enum peer_call_kind kind,
                        struct bytes *out)
{
    size_t most_bytes = kind == PEER_CALL_ONCE ? 0 : once_ask_most(b) * TXN_ONCE_ID_BYTES;
    size_t kept_n = 0;
    bool is_full = false;
    for (size_t i = 0; i < peer->serials_n; i++) {
        struct once_question *q = idmap_get(&b->partitions.once.queries, peer->serial[i]);
        if (!q)
            continue;
        struct slice text = once_query_text(q);
        peer->serial[kept_n++] = peer->serial[i];
        is_full |= peer->sent_n > 0 && out->n + text.n > most_bytes;
        if (is_full)
            continue;
        if (kind == PEER_CALL_ONCE_QUERIES) {
            bytes_add_be32(out, (uint32_t)text.n);
            bytes_add_u8(out, q->uses_home);
        } else {
            q->uses_home = false; /* the node does not learn it */
        }
        bytes_add_slice(out, text);
        peer->sent_n++;
    }
    peer->serials_n = kept_n;
}

bool once_calls_step(struct broker *b)
{
    bool has_sent = false;
    if (b->flush_is_due) /* further events follow at once, and may add queries */
        return false;
    for (struct once_peer *peer = b->partitions.once.peers; peer; peer = peer->next) {
        if (peer->serials_n == 0 || peer_call_is_pending(&peer->call))
            continue;
        struct bytes payload = {0};
        struct peer_request request = {.kind = view_allows(b->view, FEATURE_ONCE_SUMMARIES)
                                                   ? PEER_CALL_ONCE_QUERIES
                                                   : PEER_CALL_ONCE,
                                       .node = peer->node,
                                       .timeout_ms = BROKER_ONCE_ASK_MS};
        peer_encode(b, peer, request.kind, &payload);
        request.payload = bytes_slice(&payload);
        if (peer->sent_n > 0)
            peer_call(b, &peer->call, &request);
        has_sent |= peer->sent_n > 0;
        bytes_free(&payload);
    }
    return has_sent;
}

void once_calls_free(struct broker *b)
{
    while (b->partitions.once.peers) {
        struct once_peer *peer = b->partitions.once.peers;
        b->partitions.once.peers = peer->next;
        peer_call_cancel(b, &peer->call);
        mem_free(peer->serial);
        mem_free(peer);
    }
    idmap_free(&b->partitions.once.queries);
}
