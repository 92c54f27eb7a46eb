/* The request of PEER_CALL_TEAM_STORAGE is empty. The response has the version of the node's view
 * (8 bytes) and, for each team with a limit: the length of its name (2), the name, its bytes on
 * that node (8), and those of them that have no other replica (8). */
#include "broker/partitions/team_storage.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "broker/partitions/produce.h"
#include "broker/partitions/produce_room.h"
#include "broker/partitions/sequence.h"
#include "catalogue/access/team_quotas.h"

enum {
    STORAGE_ROUND_MS = 1000,
    STORAGE_CALL_MS = 500,
    /* While the nodes' views differ, two of them may count a partition, or none. */
    STORAGE_RETRY_MS = 10,
    STORAGE_PATIENCE_MS = 500,
    /* The allowances of all nodes together are at most this part of the limit. */
    STORAGE_ALLOWANCE_PARTS = 50,
    STORAGE_ALLOWANCE_MAX_BYTES = 64 << 20,
};

struct storage_peer {
    struct peer_call call;
    int32_t node;
    bool is_awaited;       /* by the current round */
    bool is_silent;        /* its last call failed, so no round waits for it */
    struct bytes response; /* the last one */
    LIST_ENTRY(storage_peer) link;
};

struct storage_rounds {
    struct map teams;     /* name -> struct team_storage, owned */
    uint64_t definitions; /* view_definitions_version, when they were read */
    LIST_HEAD(, storage_peer) peers;
    struct broker_timer timer;
    size_t awaited_n;
    int64_t patient_until_ms; /* 0: the views were equal in the last round */
};

const struct team_storage *team_storage_next(const struct broker *b, struct map_iter *it)
{
    const struct storage_rounds *all = b->partitions.storage;
    return all && map_next(&all->teams, it) ? it->value : NULL;
}

/* ---- this node's bytes ---- */

static void storage_measure(struct broker *b)
{
    for (struct map_iter it = {0}; team_storage_next(b, &it);) {
        struct team_storage *t = it.value;
        t->own_bytes = t->own_single_bytes = 0;
        t->is_here = false;
    }
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *topic = it.value;
        for (int32_t i = 0; topic->storage && i < topic->partitions_n; i++) {
            const struct partition *p = topic->partition[i];
            if (!p || !partition_is_counted_here(b, p))
                continue;
            int64_t bytes = (int64_t)plog_size_bytes(p->log);
            topic->storage->is_here = true;
            topic->storage->own_bytes += bytes;
            topic->storage->own_single_bytes += p->view->replicas_n == 1 ? bytes : 0;
        }
    }
}

void team_storage_serve(struct broker *b, struct peer_incoming *in)
{
    if (!b->view) {
        peer_reply(b, in, WIRE_E_BROKER_NOT_AVAILABLE, SLICE_NULL);
        return;
    }
    struct bytes out = {0};
    storage_measure(b);
    bytes_add_be64(&out, b->view->version);
    for (struct map_iter it = {0}; team_storage_next(b, &it);) {
        const struct team_storage *t = it.value;
        if (t->own_bytes == 0)
            continue;
        bytes_add_be16(&out, (uint16_t)t->team.n);
        bytes_add_slice(&out, t->team);
        bytes_add_be64(&out, (uint64_t)t->own_bytes);
        bytes_add_be64(&out, (uint64_t)t->own_single_bytes);
    }
    peer_reply(b, in, 0, bytes_slice(&out));
    bytes_free(&out);
}

/* ---- the end of a round ---- */

static bool storage_peer_is_current(const struct broker *b, const struct storage_peer *peer)
{
    return peer->response.n > 0 && be64_get(peer->response.p) == b->view->version;
}

/* Other nodes count the replicated partitions of a fenced node, and perhaps those of a node that
 * has not responded since the view changed. */
static void storage_add_peer(struct broker *b, const struct storage_peer *peer)
{
    const struct view_node *node = view_node_by_id(b->view, peer->node);
    if (!node || view_node_is_gone(node))
        return;
    bool may_have_moved = peer->is_silent && !storage_peer_is_current(b, peer);
    const struct bytes *in = &peer->response;
    for (size_t at = 8; at + 2 <= in->n && at + 2 + be16_get(in->p + at) + 16 <= in->n;) {
        struct slice team = slice_of(in->p + at + 2, be16_get(in->p + at));
        int64_t bytes = (int64_t)(be64_get(slice_end(team)) & (UINT64_MAX >> 10));
        int64_t single_bytes = (int64_t)(be64_get(slice_end(team) + 8) & (UINT64_MAX >> 10));
        struct team_storage *t = map_get(&b->partitions.storage->teams, team);
        at += 2 + team.n + 16;
        if (!t)
            continue;
        t->least_bytes += node->fenced || may_have_moved ? single_bytes : bytes;
        t->most_bytes += node->fenced ? single_bytes : bytes;
    }
}

/* A team stays as it is while its bytes are in doubt. */
static void storage_decide(const struct broker *b, struct team_storage *t)
{
    int64_t bytes = t->is_full ? t->most_bytes : t->least_bytes;
    bool is_full = t->is_here && bytes >= t->limit_bytes;
    if (is_full != t->is_full && t->is_here)
        log_event(is_full ? LOG_WARN : LOG_INFO, "broker",
                  is_full ? "a team has reached its storage quota, and its topics reject records"
                          : "a team is below its storage quota again",
                  LOG_S("team", t->team), LOG_I("stored_bytes", bytes),
                  LOG_I("limit_bytes", t->limit_bytes));
    int64_t nodes = max_i64((int64_t)b->view->nodes_n, 1);
    int64_t most =
        min_i64(t->limit_bytes / STORAGE_ALLOWANCE_PARTS / nodes + 1, STORAGE_ALLOWANCE_MAX_BYTES);
    t->is_full = is_full;
    t->allowance_bytes = min_i64(most - t->admitted_bytes, t->limit_bytes - bytes);
    t->renew_below_bytes = t->allowance_bytes / 2;
}

static bool storage_views_differ(const struct broker *b)
{
    const struct storage_peer *peer;
    LIST_FOREACH(peer, &b->partitions.storage->peers, link)
    {
        const struct view_node *node = view_node_by_id(b->view, peer->node);
        if (node && !node->fenced && !peer->is_silent && !storage_peer_is_current(b, peer))
            return true;
    }
    return false;
}

static void storage_end_round(struct broker *b)
{
    struct storage_rounds *all = b->partitions.storage;
    const struct storage_peer *peer;
    if (!storage_views_differ(b))
        all->patient_until_ms = 0;
    else if (!all->patient_until_ms)
        all->patient_until_ms = b->now_ms + STORAGE_PATIENCE_MS;
    if (b->now_ms < all->patient_until_ms) {
        broker_timer_set(b, &all->timer, STORAGE_RETRY_MS);
        return;
    }
    storage_measure(b);
    for (struct map_iter it = {0}; map_next(&all->teams, &it);) {
        struct team_storage *t = it.value;
        t->least_bytes = t->most_bytes = t->own_bytes;
    }
    LIST_FOREACH(peer, &all->peers, link)
    storage_add_peer(b, peer);
    for (struct map_iter it = {0}; map_next(&all->teams, &it);)
        storage_decide(b, it.value);
    for (struct partition *p = b->partitions.room_first; p; p = p->room_next)
        partition_note(b, p, CHANGED_HEAD);
    if (all->teams.n > 0)
        broker_timer_set(b, &all->timer, STORAGE_ROUND_MS);
}

static void storage_responded(struct broker *b, struct peer_call *call, int16_t error,
                              struct slice response)
{
    struct storage_peer *peer = OWNER_OF(call, struct storage_peer, call);
    bool was_awaited = peer->is_awaited;
    peer->is_awaited = false;
    peer->is_silent = error || response.n < 8;
    if (!peer->is_silent) {
        bytes_clear(&peer->response);
        bytes_add_slice(&peer->response, response);
    }
    if (was_awaited && --b->partitions.storage->awaited_n == 0)
        storage_end_round(b);
}

/* ---- its beginning ---- */

static struct storage_peer *storage_peer_of(struct storage_rounds *all, int32_t node)
{
    struct storage_peer *peer;
    LIST_FOREACH(peer, &all->peers, link)
    if (peer->node == node)
        return peer;
    peer = MEM_NEW(struct storage_peer);
    peer->node = node;
    peer->call.done = storage_responded;
    LIST_INSERT_HEAD(&all->peers, peer, link);
    return peer;
}

static void storage_begin_round(struct broker *b, struct broker_timer *timer)
{
    struct storage_rounds *all = OWNER_OF(timer, struct storage_rounds, timer);
    for (struct map_iter it = {0}; map_next(&all->teams, &it);)
        ((struct team_storage *)it.value)->admitted_bytes = 0;
    for (size_t i = 0; all->teams.n > 0 && i < b->view->nodes_n; i++) {
        const struct view_node *node = &b->view->node[i];
        if (node->id == b->config.node_id || node->fenced)
            continue;
        struct storage_peer *peer = storage_peer_of(all, node->id);
        if (peer_call_is_pending(&peer->call))
            continue;
        peer->is_awaited = !peer->is_silent;
        all->awaited_n += peer->is_awaited;
        peer_call(b, &peer->call,
                  &(struct peer_request){.kind = PEER_CALL_TEAM_STORAGE,
                                         .node = node->id,
                                         .timeout_ms = STORAGE_CALL_MS});
    }
    if (all->awaited_n == 0)
        storage_end_round(b);
}

static void storage_want_round(struct broker *b)
{
    struct storage_rounds *all = b->partitions.storage;
    if (all->awaited_n == 0 && b->now_ms >= all->patient_until_ms)
        broker_timer_set(b, &all->timer, 0);
}

static enum storage_decision storage_admit(struct broker *b, struct team_storage *t, size_t bytes)
{
    if (t->is_full)
        return STORAGE_FULL;
    bool admits = t->allowance_bytes > 0;
    if (admits) {
        t->allowance_bytes -= (int64_t)bytes;
        t->admitted_bytes += (int64_t)bytes;
    }
    if (!admits || t->allowance_bytes <= t->renew_below_bytes)
        storage_want_round(b);
    return admits ? STORAGE_ADMIT : STORAGE_WAIT;
}

/* A Quota limits new records, uploads, and the retries and dead letters of another team's records.
 * Other retries and redrives only move records that the team has already, and restores and links
 * bring those that exist elsewhere. */
static bool part_needs_storage(const struct broker *b, const struct produce_part *part)
{
    const struct partition *p = part->partition;
    if (!p->topic->storage)
        return false;
    if (part->append->origin == APPEND_OBJECT)
        return !p->objects && part->append->payer; /* a client's chunk */
    if (!view_is_ladder(p->topic->view))
        return part->append->origin == APPEND_CLIENT;
    return (part->append->origin == APPEND_CLIENT || part->append->source.is_queue) &&
           !slice_eq(p->topic->storage->team, view_topic_team(b->view, p->topic->view));
}

enum storage_decision team_storage_check(struct broker *b, struct produce_part *part)
{
    struct partition *p = part->partition;
    enum storage_decision decision = part_needs_storage(b, part)
                                         ? storage_admit(b, p->topic->storage, part->batch.bytes.n)
                                         : STORAGE_ADMIT;
    if (decision == STORAGE_WAIT)
        partition_wait_room(b, p);
    if (decision == STORAGE_FULL && part->append->source.is_queue) {
        /* No rejection is recorded, because the queue keeps the records and tries again. */
        produce_refuse(b, part, WIRE_E_POLICY_VIOLATION, NULL);
    } else if (decision == STORAGE_FULL) {
        if (part->append->origin == APPEND_CLIENT)
            sequence_refused(p, &part->batch);
        produce_reject_batch(b, part, VERDICT_TOPIC_OVER_QUOTA, WIRE_E_POLICY_VIOLATION);
    }
    return decision;
}

/* ---- the limits ---- */

static void storage_note_limit(struct broker *b, const struct quota *q)
{
    struct storage_rounds *all = b->partitions.storage;
    if (!all) {
        all = b->partitions.storage = MEM_NEW(struct storage_rounds);
        map_init(&all->teams, b->partitions.topics_by_name.seed);
        all->timer.fire = storage_begin_round;
    }
    struct slice team = quota_team(q);
    struct team_storage *t = map_get(&all->teams, team);
    if (!t) {
        t = MEM_NEW(struct team_storage);
        t->team = slice_of(mem_strndup((const char *)team.p, team.n), team.n);
        t->next_limit_bytes = -1;
        map_put(&all->teams, team, t);
    }
    t->next_limit_bytes = quota_lower_limit(t->next_limit_bytes, q->storage);
}

/* Frees the teams that have no next limit. */
static void storage_take_limits(struct storage_rounds *all)
{
    struct map former = all->teams;
    map_init(&all->teams, former.seed);
    for (struct map_iter it = {0}; map_next(&former, &it);) {
        struct team_storage *t = it.value;
        if (t->next_limit_bytes < 0) {
            mem_free((void *)t->team.p);
            mem_free(t);
            continue;
        }
        if (t->next_limit_bytes != t->limit_bytes) {
            t->is_full = false;
            t->allowance_bytes = 0;
        }
        t->limit_bytes = t->next_limit_bytes;
        t->next_limit_bytes = -1;
        map_put(&all->teams, t->team, t);
    }
    map_free(&former);
}

void team_storage_view_moved(struct broker *b)
{
    const struct view *v = b->view;
    struct storage_rounds *all = b->partitions.storage;
    if (b->config.borrowed || (all && all->definitions == view_definitions_version(v)))
        return;
    size_t from = 0, n = v->documents_n ? view_documents_of(v, DOCUMENT_QUOTA, &from) : 0;
    for (size_t i = from; i < from + n; i++)
        if (view_document_at(v, i)->document->quota.storage > 0)
            storage_note_limit(b, &view_document_at(v, i)->document->quota);
    all = b->partitions.storage;
    if (!all || all->teams.n == 0)
        return;
    all->definitions = view_definitions_version(v);
    storage_take_limits(all);
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        struct topic_row *topic = it.value;
        struct slice team = view_charged_team(v, topic->view);
        topic->storage = team.n ? map_get(&all->teams, team) : NULL;
    }
    storage_want_round(b);
}

void team_storage_free(struct broker *b)
{
    struct storage_rounds *all = b->partitions.storage;
    if (!all)
        return;
    storage_take_limits(all);
    map_free(&all->teams);
    for (struct storage_peer *peer = LIST_FIRST(&all->peers), *next; peer; peer = next) {
        next = LIST_NEXT(peer, link);
        bytes_free(&peer->response);
        mem_free(peer);
    }
    mem_free(all);
}
