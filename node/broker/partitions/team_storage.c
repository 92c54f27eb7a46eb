/* The request of PEER_CALL_TEAM_STORAGE is empty. The response has the version of the node's view
 * (8 bytes) and then entries: the length of a name (2), the name, a number of bytes on that node
 * (8), and those of them that have no other replica (8). The name is a team's for all its records,
 * and KEPT_MARK and a team's for its kept records. The empty name has the size of the disk. A node
 * ignores names that it does not know. */
#include "broker/partitions/team_storage.h"

#include "alarm/table.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "broker/partitions/kept_records.h"
#include "broker/partitions/produce.h"
#include "broker/partitions/produce_room.h"
#include "broker/partitions/sequence.h"
#include "catalogue/access/team_quotas.h"
#include "catalogue/kept_records.h"
#include "wire/client_ids.h"

#define KEPT_MARK "/" /* no team's name begins with it */

enum {
    STORAGE_ROUND_MS = 1000,
    STORAGE_QUIET_ROUND_MS = 5000, /* while no team has a Quota, or little room */
    STORAGE_CALL_MS = 500,
    /* While the nodes' views differ, two of them may count a partition, or none. */
    STORAGE_RETRY_MS = 10,
    STORAGE_PATIENCE_MS = 500,
    /* The allowances of all nodes together are at most this part of the limit. */
    STORAGE_ALLOWANCE_PARTS = 50,
    STORAGE_ALLOWANCE_MAX_BYTES = 64 << 20,
    KEPT_PARTS = 10, /* of a disk or a Quota, in kept_room_bytes */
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
    struct map teams;   /* name -> struct team_storage, owned */
    int64_t disk_bytes; /* of the smallest disk in the last round; -1: none is known */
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

static void count_add_own(struct storage_count *count, const struct partition *p, int64_t bytes)
{
    count->is_here = true;
    count->own_bytes += bytes;
    count->own_single_bytes += p->view->replicas_n == 1 ? bytes : 0;
}

static void count_clear_own(struct storage_count *count)
{
    count->is_here = false;
    count->own_bytes = count->own_single_bytes = 0;
}

static void storage_measure(struct broker *b)
{
    for (struct map_iter it = {0}; team_storage_next(b, &it);) {
        struct team_storage *t = it.value;
        count_clear_own(&t->stored);
        count_clear_own(&t->kept);
    }
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *topic = it.value;

        /* A standby site does not know the groups' offsets, and adds no records of its own. */
        bool keeps = view_keeps_records(topic->view) && site_originates(&b->view->site);
        for (int32_t i = 0; topic->storage && i < topic->partitions_n; i++) {
            struct partition *p = topic->partition[i];
            if (!p || !partition_is_counted_here(b, p))
                continue;
            count_add_own(&topic->storage->stored, p, (int64_t)plog_size_bytes(p->log));
            if (keeps)
                count_add_own(&topic->storage->kept, p, kept_records_size_bytes(b, p));
        }
    }
}

static void response_add(struct bytes *out, struct slice mark, struct slice team,
                         const struct storage_count *count)
{
    if (count->own_bytes <= 0)
        return;
    bytes_add_be16(out, (uint16_t)(mark.n + team.n));
    bytes_add_slice(out, mark);
    bytes_add_slice(out, team);
    bytes_add_be64(out, (uint64_t)count->own_bytes);
    bytes_add_be64(out, (uint64_t)count->own_single_bytes);
}

void team_storage_serve(struct broker *b, struct peer_incoming *in)
{
    if (!b->view) {
        peer_reply(b, in, WIRE_E_BROKER_NOT_AVAILABLE, SLICE_NULL);
        return;
    }
    struct bytes out = {0};
    struct slice none = SLICE_LIT("");
    storage_measure(b);
    bytes_add_be64(&out, b->view->version);
    response_add(&out, none, none, &(struct storage_count){.own_bytes = b->total_bytes});
    for (struct map_iter it = {0}; team_storage_next(b, &it);) {
        const struct team_storage *t = it.value;
        if (t->limit_bytes >= 0)
            response_add(&out, none, t->team, &t->stored);
        response_add(&out, SLICE_LIT(KEPT_MARK), t->team, &t->kept);
    }
    peer_reply(b, in, 0, bytes_slice(&out));
    bytes_free(&out);
}

/* ---- the end of a round ---- */

static bool storage_peer_is_current(const struct broker *b, const struct storage_peer *peer)
{
    return peer->response.n > 0 && be64_get(peer->response.p) == b->view->version;
}

static struct storage_count *storage_count_named(const struct storage_rounds *all,
                                                 struct slice name)
{
    bool is_kept = slice_starts(name, SLICE_LIT(KEPT_MARK));
    struct team_storage *t =
        map_get(&all->teams, is_kept ? slice_of(name.p + 1, name.n - 1) : name);
    if (!t)
        return NULL;
    return is_kept ? &t->kept : &t->stored;
}

/* Other nodes count the replicated partitions of a fenced node, and perhaps those of a node that
 * has not responded since the view changed. */
static void storage_add_peer(struct broker *b, const struct storage_peer *peer)
{
    const struct view_node *node = view_node_by_id(b->view, peer->node);
    if (!node || view_node_is_gone(node))
        return;
    struct storage_rounds *all = b->partitions.storage;
    bool may_have_moved = peer->is_silent && !storage_peer_is_current(b, peer);
    const struct bytes *in = &peer->response;
    for (size_t at = 8; at + 2 <= in->n && at + 2 + be16_get(in->p + at) + 16 <= in->n;) {
        struct slice name = slice_of(in->p + at + 2, be16_get(in->p + at));
        int64_t bytes = (int64_t)(be64_get(slice_end(name)) & (UINT64_MAX >> 10));
        int64_t single_bytes = (int64_t)(be64_get(slice_end(name) + 8) & (UINT64_MAX >> 10));
        struct storage_count *count = storage_count_named(all, name);
        at += 2 + name.n + 16;
        if (name.n == 0)
            all->disk_bytes = quota_lower_limit(all->disk_bytes, bytes);
        if (!count)
            continue;
        count->least_bytes += node->fenced || may_have_moved ? single_bytes : bytes;
        count->most_bytes += node->fenced ? single_bytes : bytes;
    }
}

/* The room for a team's kept records; 0: it is not known yet. */
static int64_t kept_room_bytes(const struct storage_rounds *all, const struct team_storage *t)
{
    /* Each partition counts once, so no disk has more than this, wherever the replicas are. */
    if (t->limit_bytes < 0)
        return max_i64(all->disk_bytes, 0) / KEPT_PARTS;

    /* The last part of a Quota is left for valid records. The team can keep one part even when its
     * other records fill the Quota, so that its consumers do not stop at their first failure. */
    int64_t part_bytes = max_i64(t->limit_bytes / KEPT_PARTS, 1);
    int64_t other_bytes = t->stored.least_bytes - t->kept.least_bytes;
    return max_i64(t->limit_bytes - part_bytes - other_bytes, part_bytes);
}

enum kept_room team_storage_kept_room(const struct team_storage *t)
{
    if (t->kept_room_bytes == 0 || t->kept_bytes == 0)
        return KEPT_ROOM_FREE;
    if (t->kept_bytes >= t->kept_room_bytes)
        return KEPT_ROOM_FULL;
    if ((double)t->kept_bytes * 100 >= (double)t->kept_room_bytes * ALARM_KEPT_ROOM_PERCENT)
        return KEPT_ROOM_NEARLY_FULL;
    return KEPT_ROOM_FREE;
}

/* A team stays as it is while its bytes are in doubt. */
static void storage_decide_kept(const struct storage_rounds *all, struct team_storage *t)
{
    bool was_full = team_storage_kept_room(t) == KEPT_ROOM_FULL;
    t->kept_bytes = was_full ? t->kept.most_bytes : t->kept.least_bytes;
    t->kept_room_bytes = kept_room_bytes(all, t);
    t->kept_added_bytes -= t->kept_counted_bytes;
    t->kept_counted_bytes = 0;
    bool is_full = team_storage_kept_room(t) == KEPT_ROOM_FULL;
    if (is_full != was_full && t->kept.is_here)
        log_event(is_full ? LOG_WARN : LOG_INFO, "broker",
                  is_full ? "a team has no room for more quarantined records and dead letters"
                          : "a team has room for quarantined records and dead letters again",
                  LOG_S("team", t->team), LOG_I("kept_bytes", t->kept_bytes),
                  LOG_I("limit_bytes", t->kept_room_bytes));
}

/* Likewise. */
static void storage_decide(const struct broker *b, struct team_storage *t)
{
    ASSERT(t->limit_bytes >= 0);
    int64_t bytes = t->is_full ? t->stored.most_bytes : t->stored.least_bytes;
    bool is_full = t->stored.is_here && bytes >= t->limit_bytes;
    if (is_full != t->is_full && t->stored.is_here)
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
        t->stored.least_bytes = t->stored.most_bytes = t->stored.own_bytes;
        t->kept.least_bytes = t->kept.most_bytes = t->kept.own_bytes;
    }
    all->disk_bytes = b->total_bytes > 0 ? b->total_bytes : -1;
    LIST_FOREACH(peer, &all->peers, link)
    storage_add_peer(b, peer);
    int64_t next_ms = STORAGE_QUIET_ROUND_MS;
    for (struct map_iter it = {0}; map_next(&all->teams, &it);) {
        struct team_storage *t = it.value;
        if (t->limit_bytes >= 0)
            storage_decide(b, t);
        storage_decide_kept(all, t);
        if (t->limit_bytes >= 0 || t->kept_added_bytes > 0 ||
            team_storage_kept_room(t) != KEPT_ROOM_FREE)
            next_ms = STORAGE_ROUND_MS;
    }
    for (struct partition *p = b->partitions.room_first; p; p = p->room_next)
        partition_note(b, p, CHANGED_HEAD);
    if (all->teams.n > 0)
        broker_timer_set(b, &all->timer, next_ms);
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
    for (struct map_iter it = {0}; map_next(&all->teams, &it);) {
        struct team_storage *t = it.value;
        t->admitted_bytes = 0;
        t->kept_counted_bytes = t->kept_added_bytes;
    }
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

/* A Quota limits new records, uploads, and a client's retries and dead letters of another team's
 * records. Other retries and redrives only move records that the team has already, and restores and
 * links bring those that exist elsewhere. */
static bool part_needs_storage(const struct broker *b, const struct produce_part *part)
{
    const struct partition *p = part->partition;
    if (!p->topic->storage || p->topic->storage->limit_bytes < 0)
        return false;
    if (part->append->origin == APPEND_OBJECT)
        return !p->objects && part->append->payer; /* a client's chunk */
    if (part->append->origin != APPEND_CLIENT)
        return false;
    return !view_is_ladder(p->topic->view) ||
           !slice_eq(p->topic->storage->team, view_topic_team(b->view, p->topic->view));
}

bool team_storage_can_keep(const struct topic_row *t)
{
    ASSERT(view_keeps_records(t->view));
    const struct team_storage *team = t->storage;
    return !team || team->kept_room_bytes == 0 ||
           team->kept_bytes + team->kept_added_bytes < team->kept_room_bytes;
}

void team_storage_add_kept(struct broker *b, const struct topic_row *t, size_t bytes)
{
    struct team_storage *team = t->storage;
    if (!team)
        return;
    team->kept_added_bytes += (int64_t)bytes;
    if (team->kept_added_bytes > team->kept_room_bytes / STORAGE_ALLOWANCE_PARTS)
        storage_want_round(b);
}

/* Must a consumer's retry or dead letter be sent again later? The consumer then waits with its
 * record. A full Quota is a final error, except for Kafka Connect, which would drop the record. */
static bool part_waits_for_room(const struct broker *b, const struct produce_part *part)
{
    const struct topic_row *t = part->partition->topic;
    if (part_needs_storage(b, part) && t->storage->is_full)
        return slice_starts(part->append->client_id, SLICE_LIT(WIRE_CLIENT_CONNECT_DLQ_PRODUCER));
    return !team_storage_can_keep(t);
}

enum storage_decision team_storage_check(struct broker *b, struct produce_part *part)
{
    struct partition *p = part->partition;

    /* The senders of quarantined records and of a queue's dead letters have asked for room
     * themselves, and a redrive must pass, because it makes room. */
    bool is_kept = view_is_ladder(p->topic->view) && part->append->origin == APPEND_CLIENT;
    if (is_kept && part_waits_for_room(b, part)) {
        sequence_put_off(b, p, &part->batch, WIRE_E_NOT_ENOUGH_REPLICAS);
        produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS,
                       "the team has no room for more retries and dead letters: redrive or cut "
                       "those that it has and its quarantined records, or raise its Quota");
        return STORAGE_FULL;
    }
    enum storage_decision decision = STORAGE_ADMIT;
    if (part_needs_storage(b, part))
        decision = storage_admit(b, p->topic->storage, part->batch.bytes.n);
    if (decision == STORAGE_ADMIT && is_kept)
        team_storage_add_kept(b, p->topic, part->batch.bytes.n);
    if (decision == STORAGE_WAIT)
        partition_wait_room(b, p);
    /* Kafka Connect silently drops a dead letter after a final error. */
    if (decision == STORAGE_FULL && is_kept &&
        slice_starts(part->append->client_id, SLICE_LIT(WIRE_CLIENT_CONNECT_DLQ_PRODUCER))) {
        sequence_put_off(b, p, &part->batch, WIRE_E_NOT_ENOUGH_REPLICAS);
        produce_reject_batch(b, part, VERDICT_TOPIC_OVER_QUOTA, WIRE_E_NOT_ENOUGH_REPLICAS);
    } else if (decision == STORAGE_FULL) {
        if (part->append->origin == APPEND_CLIENT)
            sequence_refused(p, &part->batch);
        produce_reject_batch(b, part, VERDICT_TOPIC_OVER_QUOTA, WIRE_E_POLICY_VIOLATION);
    }
    return decision;
}

/* ---- the limits ---- */

/* Finds or adds the team, which then stays until the next view is read. */
static struct team_storage *storage_name_team(struct broker *b, struct slice team)
{
    struct storage_rounds *all = b->partitions.storage;
    if (!all) {
        all = b->partitions.storage = MEM_NEW(struct storage_rounds);
        map_init(&all->teams, b->partitions.topics_by_name.seed);
        all->timer.fire = storage_begin_round;
    }
    struct team_storage *t = map_get(&all->teams, team);
    if (!t) {
        t = MEM_NEW(struct team_storage);
        t->team = slice_of(mem_strndup((const char *)team.p, team.n), team.n);
        t->limit_bytes = t->next_limit_bytes = -1;
        map_put(&all->teams, team, t);
    }
    t->is_named = true;
    return t;
}

/* Frees the teams that are no longer named. */
static void storage_take_limits(struct storage_rounds *all)
{
    struct map former = all->teams;
    map_init(&all->teams, former.seed);
    for (struct map_iter it = {0}; map_next(&former, &it);) {
        struct team_storage *t = it.value;
        if (!t->is_named) {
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
        t->is_named = false;
        map_put(&all->teams, t->team, t);
    }
    map_free(&former);
}

/* Call after the Quotas have been read. */
static struct team_storage *storage_of_topic(struct broker *b, const struct view_topic *topic)
{
    struct slice team = view_storing_team(b->view, topic);
    if (view_keeps_records(topic))
        return storage_name_team(b, team.n ? team : SLICE_LIT(TEAM_NONE));
    if (!b->partitions.storage || team.n == 0)
        return NULL;
    struct team_storage *t = map_get(&b->partitions.storage->teams, team);
    return t && t->next_limit_bytes >= 0 ? t : NULL;
}

void team_storage_view_moved(struct broker *b)
{
    const struct view *v = b->view;
    if (b->config.borrowed || b->partitions.storage_definitions == view_definitions_version(v))
        return;
    b->partitions.storage_definitions = view_definitions_version(v);
    size_t from = 0, n = v->documents_n ? view_documents_of(v, DOCUMENT_QUOTA, &from) : 0;
    for (size_t i = from; i < from + n; i++) {
        const struct quota *q = &view_document_at(v, i)->document->quota;
        if (q->storage <= 0)
            continue;
        struct team_storage *t = storage_name_team(b, quota_team(q));
        t->next_limit_bytes = quota_lower_limit(t->next_limit_bytes, q->storage);
    }
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        struct topic_row *topic = it.value;
        if (b->partitions.storage || view_keeps_records(topic->view))
            topic->storage = storage_of_topic(b, topic->view);
    }
    if (!b->partitions.storage)
        return;
    storage_take_limits(b->partitions.storage);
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
