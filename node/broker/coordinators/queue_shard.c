#include "broker/coordinators/queue_shard.h"
#include "broker/partitions/unfinished.h"
#include "broker/queue_calls.h"
#include "group/share.h"

#include "base/codec.h"
#include "base/log.h"

enum {
    REOPEN_MS = 5000, /* before each pass over the stored queues */
    REOPEN_STEP_MS = 100,
    REOPEN_STEP_QUEUES = 256,
};

/* ---- waiting for the log ---- */

void queue_wait_cancel(struct broker *b, struct queue_wait *wait)
{
    struct coordinator *c = wait->coordinator;
    if (!c)
        return;
    TAILQ_REMOVE(&c->queue_waits, wait, link);
    wait->coordinator = NULL;
    broker_timer_stop(b, &wait->timer);
}

static void wait_end(struct broker *b, struct queue_wait *wait, int16_t error)
{
    queue_wait_cancel(b, wait);
    wait->done(b, wait, error);
}

static void wait_fire(struct broker *b, struct broker_timer *timer)
{
    wait_end(b, OWNER_OF(timer, struct queue_wait, timer), WIRE_E_REQUEST_TIMED_OUT);
}

void queue_wait_begin(struct broker *b, struct coordinator *c, struct queue_wait *wait)
{
    wait->coordinator = c;
    wait->record = group_shard_written(c->shard);
    TAILQ_INSERT_TAIL(&c->queue_waits, wait, link);
    wait->timer.fire = wait_fire;
    broker_timer_set(b, &wait->timer, b->config.groups.write_timeout_ms);
    c->dirty = b->coordinators.dirty = true;
}

void queue_shard_stored(struct broker *b, struct coordinator *c)
{
    while (!TAILQ_EMPTY(&c->queue_waits) &&
           TAILQ_FIRST(&c->queue_waits)->record <= group_shard_stored(c->shard))
        wait_end(b, TAILQ_FIRST(&c->queue_waits), 0);
}

void queue_shard_resign(struct broker *b, struct coordinator *c)
{
    while (!TAILQ_EMPTY(&c->queue_waits))
        wait_end(b, TAILQ_FIRST(&c->queue_waits), WIRE_E_NOT_COORDINATOR);
}

/* ---- reopening ---- */

void queue_shard_tell_leader(struct broker *b, const struct queue_name *name, enum queue_ask ask)
{
    const struct view_topic *t = view_topic_by_name(b->view, name->topic);
    struct bytes payload = {0};
    if (!t || name->partition >= t->partitions_n)
        return;
    bytes_add_u8(&payload, (uint8_t)ask);
    queue_name_put(&payload, name);
    peer_send(b, &(struct peer_request){.kind = PEER_CALL_QUEUE_ASK,
                                        .node = t->partition[name->partition].leader,
                                        .payload = bytes_slice(&payload)});
    bytes_free(&payload);
}

/* Returns the queue's partition if its leader must have it open. A queue whose records the
 * partition has lost is left closed, because a restore may bring them back. */
static const struct view_partition *must_be_open(const struct broker *b,
                                                 const struct coordinator *c, size_t at,
                                                 struct queue_name *name)
{
    struct queue_progress progress;
    if (!queue_store_progress(c->queues, at, &progress))
        return NULL;
    *name = (struct queue_name){progress.group, progress.topic, progress.partition};
    const struct queue_head *head = queue_store_head(c->queues, name);
    const struct topic_row *t = topic_by_id_live(b, head->topic_id);
    if (!t || name->partition >= t->view->partitions_n || progress.front < head->front)
        return NULL;
    if (progress.unfinished == 0 && !unfinished_are_kept(t->view))
        return NULL;
    return &t->view->partition[name->partition];
}

/* Returns true if it has asked the leader. */
static bool reopen_queue(struct broker *b, const struct coordinator *c, size_t at)
{
    struct queue_name name;
    const struct view_partition *p = must_be_open(b, c, at, &name);
    if (!p)
        return false;
    const struct queue_head *head = queue_store_head(c->queues, &name);
    bool was_opened = head->token && head->leader_epoch == p->leader_epoch;
    if (p->leader < 0 || (was_opened && !c->reopening.asks_all))
        return false;
    queue_shard_tell_leader(b, &name, QUEUE_ASK_OPEN);
    return true;
}

static void reopen_fire(struct broker *b, struct broker_timer *timer)
{
    struct coordinator *c = OWNER_OF(timer, struct coordinator, reopening.timer);
    size_t n = queue_store_count(c->queues), end = c->reopening.at + REOPEN_STEP_QUEUES;
    if (c->reopening.at == 0)
        c->reopening.repeats = false;
    for (; c->reopening.at < n && c->reopening.at < end; c->reopening.at++)
        c->reopening.repeats |= reopen_queue(b, c, c->reopening.at);
    if (c->reopening.at < n) {
        broker_timer_set(b, timer, REOPEN_STEP_MS);
        return;
    }
    c->reopening.at = 0;
    c->reopening.asks_all = false;
    if (c->reopening.repeats)
        broker_timer_set(b, timer, REOPEN_MS);
}

void queue_shard_reopen(struct broker *b, struct coordinator *c)
{
    if (!c->queues || queue_store_count(c->queues) == 0)
        return;
    c->reopening.repeats = true;
    c->reopening.timer.fire = reopen_fire;
    if (!broker_timer_is_set(&c->reopening.timer))
        broker_timer_set(b, &c->reopening.timer, REOPEN_MS);
}

/* Returns false unless this node certainly has the shard's latest state. */
static bool list_shard(struct broker *b, int32_t shard, int32_t leader, struct bytes *out)
{
    const struct coordinator *c = b->coordinators.first;
    while (c && c->partition->index != shard)
        c = c->next;
    if (!c || c->state != COORDINATOR_SERVES || groups_may_be_old(b, c))
        return false;
    for (size_t at = 0; at < queue_store_count(c->queues); at++) {
        struct queue_name name;
        const struct view_partition *p = must_be_open(b, c, at, &name);
        if (p && p->leader == leader)
            queue_name_put(out, &name);
    }
    return true;
}

void queue_shard_serve_list(struct broker *b, struct peer_incoming *in)
{
    const struct slice request = in->payload;
    struct bytes names = {0};

    /* An older view might not show what the caller leads. */
    bool is_complete = b->view && request.n >= QUEUE_LIST_HEAD_BYTES &&
                       b->view->version >= be64_get(request.p + sizeof(int32_t));
    for (size_t at = QUEUE_LIST_HEAD_BYTES; is_complete && at + sizeof(int32_t) <= request.n;
         at += sizeof(int32_t))
        is_complete =
            list_shard(b, (int32_t)be32_get(request.p + at), (int32_t)be32_get(request.p), &names);
    if (is_complete)
        peer_reply(b, in, 0, bytes_slice(&names));
    else
        peer_reply(b, in, WIRE_E_NOT_COORDINATOR, SLICE_NULL);
    bytes_free(&names);
}

/* ---- life ---- */

static void shard_put(void *arg, struct slice key, struct slice value)
{
    const struct coordinator *c = arg;
    struct slice rest = key;
    struct queue_name name = {0};
    (void)queue_name_get(&rest, &name);
    (void)group_entry_put(c->shard, GROUP_ENTRY_QUEUE, key, value,
                          group_holder(c->shard, name.group));
}

static void shard_load(void *arg, struct slice key, struct slice value)
{
    const struct coordinator *c = arg;
    if (!queue_store_load(c->queues, key, value))
        log_event(LOG_ERROR, "queues", "a record of a queue cannot be read",
                  LOG_I("partition", c->partition->index));
}

/* This node's view is newer than its election, so it has every topic that an earlier coordinator
 * has seen. A topic missing from it has been deleted. */
static bool has_topic(void *arg, const struct queue_name *name, const struct queue_head *head)
{
    const struct broker *b = arg;
    struct topic_id id;
    (void)name;
    memcpy(id.bytes, head->topic_id, sizeof id.bytes);
    const struct view_topic *t = view_topic_by_id(b->view, &id);
    return t && (!t->deleted || t->kept_until_ms);
}

static int64_t resume_of(void *arg, const struct queue_name *name, const struct queue_head *head)
{
    const struct coordinator *c = arg;
    const struct topic_row *t = topic_by_id(c->broker, head->topic_id);
    int64_t resume = head->front;
    if (t)
        (void)history_locate(view_history(t->view, name->partition), head->front,
                             head->leader_epoch, &resume);
    return resume;
}

void queue_shard_topic_gone(struct coordinator *c)
{
    queue_store_sweep(c->queues, has_topic, c->broker);
}

void queue_shard_loaded(struct broker *b, struct coordinator *c)
{
    c->broker = b;
    c->queues = queue_store_new(shard_put, c);
    queue_store_set_resume(c->queues, resume_of);
    group_entry_each(c->shard, GROUP_ENTRY_QUEUE, shard_load, c);
    queue_shard_topic_gone(c);
    c->reopening.asks_all = queue_store_count(c->queues) > 0;
    queue_shard_reopen(b, c);
}

int16_t queue_shard_claim(struct broker *b, struct coordinator *c, struct slice group,
                          struct holder *holder)
{
    coordinator_mark(b, c);
    return group_share_claim(c->shard, group, holder, b->now_ms);
}

/* ---- calls from leaders ---- */

struct served {
    struct queue_wait wait;
    struct peer_incoming *in;
    struct slice response; /* in the call's arena */
};

static void served_done(struct broker *b, struct queue_wait *wait, int16_t error)
{
    const struct served *s = OWNER_OF(wait, struct served, wait);
    peer_reply(b, s->in, error, error ? SLICE_NULL : s->response);
}

static void reply_when_stored(struct broker *b, struct coordinator *c, struct peer_incoming *in,
                              struct slice response)
{
    struct served *s = arena_zalloc(&in->arena, 1, sizeof *s);
    s->in = in;
    s->response = arena_copy(&in->arena, response);
    s->wait.done = served_done;
    queue_wait_begin(b, c, &s->wait);
}

/* A leader that has just been replaced hands its newest locks to its successor. It expects no
 * response, so it confirms nothing to its workers. */
static bool is_last_save(const struct peer_incoming *in, const struct view_topic *t,
                         const struct queue_state *save)
{
    return in->kind == PEER_CALL_QUEUE_SAVE && in->correlation_id == 0 &&
           t->partition[save->name.partition].leader_epoch - 1 == save->head.leader_epoch;
}

/* Returns NULL after it has replied with an error. Tokens keep the state safe. The leader's epoch
 * is checked so that a deposed leader does not take the token from its successor. */
static struct coordinator *call_accept(struct broker *b, struct peer_incoming *in,
                                       struct slice payload, struct queue_state *state)
{
    struct coordinator *c = NULL;
    int16_t error = WIRE_E_INVALID_REQUEST;
    if (queue_state_get(payload, state))
        error = groups_find(b, state->name.group, false, &c);
    if (!c) {
        peer_reply(b, in, error, SLICE_NULL);
        return NULL;
    }
    const struct topic_row *t = topic_by_id(b, state->head.topic_id);
    int32_t index = state->name.partition;
    size_t growth = queue_store_growth(c->queues, state);
    group_touch(c->shard, state->name.group);
    if (!t || index >= t->view->partitions_n)
        error = WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
    else if (t->view->partition[index].leader_epoch > state->head.leader_epoch &&
             !is_last_save(in, t->view, state))
        error = WIRE_E_FENCED_LEADER_EPOCH;
    else if (!group_entry_has_room(c->shard, NULL, growth ? group_entry_memory_bytes(growth) : 0))
        error = WIRE_E_COORDINATOR_NOT_AVAILABLE;
    if (error)
        peer_reply(b, in, error, SLICE_NULL);
    return error ? NULL : c;
}

/* A new queue follows the group's other queues on the topic. A partition that was added since they
 * were created is read from the beginning. Otherwise the group would miss what is written there
 * before a consumer notices the partition. */
static void follow_siblings(const struct coordinator *c, struct queue_state *wanted)
{
    struct queue_name name = {wanted->name.group, wanted->name.topic, 0};
    struct queue_progress first;
    size_t at = queue_store_place(c->queues, &name);
    if (at == queue_store_count(c->queues) || !queue_store_progress(c->queues, at, &first))
        return;
    name.partition = first.partition;
    const struct queue_head *head = queue_store_head(c->queues, &name);
    if (!head || memcmp(head->topic_id, wanted->head.topic_id, sizeof head->topic_id) != 0)
        return;
    wanted->head.ordered |= head->ordered;
    wanted->head.partitions_n = head->partitions_n;
    if (head->partitions_n <= wanted->name.partition)
        wanted->head.start = wanted->head.front = 0;
}

/* Opening replaces the stored epoch, so this node must know every change of history up to the
 * leader's epoch. */
static bool knows_history(const struct broker *b, const struct queue_state *wanted)
{
    const struct view_topic *t = topic_by_id(b, wanted->head.topic_id)->view;
    return t->partition[wanted->name.partition].leader_epoch >= wanted->head.leader_epoch &&
           !history_is_pending(view_history(t, wanted->name.partition));
}

/* Removes the name of the client, which may precede the state (queue_calls.h). */
static struct slice take_client(struct slice *payload)
{
    enum { HEAD_BYTES = 3 };
    if (payload->n < HEAD_BYTES || payload->p[0] != 0 ||
        be16_get(payload->p + 1) > payload->n - HEAD_BYTES)
        return SLICE_NULL;
    struct slice name = slice_of(payload->p + HEAD_BYTES, be16_get(payload->p + 1));
    *payload = slice_from(*payload, HEAD_BYTES + name.n);
    return memchr(name.p, 0, name.n) ? SLICE_NULL : name;
}

/* Every new queue is a new entry, also in an existing group, because a group without queues takes
 * next to nothing. */
static int16_t claim_for_open(struct broker *b, struct coordinator *c, struct slice group,
                              struct slice client_name, size_t new_bytes)
{
    struct holder *client = client_name.n ? account_holder(b->account, client_name) : NULL;
    struct holder *holder = group_holder(c->shard, group);
    int16_t error = WIRE_E_COORDINATOR_NOT_AVAILABLE;
    if (!new_bytes || group_entry_has_room(c->shard, holder->name.n || !client ? holder : client,
                                           group_entry_memory_bytes(new_bytes)))
        error = queue_shard_claim(b, c, group, client);
    holder_unref(client);
    return error;
}

void queue_shard_serve_open(struct broker *b, struct peer_incoming *in)
{
    struct slice payload = in->payload, client = take_client(&payload);
    struct queue_state wanted;
    struct bytes state = {0};
    struct coordinator *c = call_accept(b, in, payload, &wanted);
    if (!c)
        return;
    const struct queue_head *head = queue_store_head(c->queues, &wanted.name);
    int16_t error = WIRE_E_COORDINATOR_NOT_AVAILABLE;
    bool exists = head && memcmp(head->topic_id, wanted.head.topic_id, sizeof head->topic_id) == 0;
    if (!exists && wanted.head.partitions_n == QUEUE_OPEN_EXISTING)
        error = QUEUE_E_NO_STATE;
    else if (!head || knows_history(b, &wanted))
        error = claim_for_open(b, c, wanted.name.group, client, head ? 0 : payload.n);
    if (error) {
        peer_reply(b, in, error, SLICE_NULL);
        return;
    }
    if (head && !exists)
        queue_store_delete(c->queues, &wanted.name);
    follow_siblings(c, &wanted);
    queue_store_open(c->queues, &wanted, &state);
    reply_when_stored(b, c, in, bytes_slice(&state));
    bytes_free(&state);
}

static void add_holder(void *out, struct slice member_id)
{
    bytes_add_be64(out, queue_holder(member_id));
}

static void reply_to_save(struct broker *b, struct coordinator *c, struct peer_incoming *in,
                          const struct queue_state *save)
{
    struct bytes members = {0};
    if (save->head.partitions_n == QUEUE_SAVE_ASKS_MEMBERS) {
        bytes_add_u8(&members, 0);
        group_share_each_reader(c->shard, save->name.group, save->name.topic, save->name.partition,
                                add_holder, &members);
    }
    reply_when_stored(b, c, in, bytes_slice(&members));
    bytes_free(&members);
}

void queue_shard_serve_save(struct broker *b, struct peer_incoming *in)
{
    struct queue_state save;
    struct coordinator *c = call_accept(b, in, in->payload, &save);
    if (c && queue_store_save(c->queues, &save))
        reply_to_save(b, c, in, &save);
    else if (c)
        peer_reply(b, in, WIRE_E_FENCED_LEADER_EPOCH, SLICE_NULL);
}
