/* A change is replicated first. Then the leaders are told to close their queues, which they would
 * otherwise notice only at their next save. A description asks the leaders for their end offsets.
 */
#include "broker/coordinators/queue_offsets.h"
#include "broker/coordinators/queue_shard.h"
#include "broker/queue_calls.h"

#include "base/codec.h"
#include "base/minmax.h"

/* A call to the leader of one partition. */
struct leader_ask {
    struct peer_call call;
    struct leader_ask *next;
    struct queue_name name;
    struct queue_offsets_item *item; /* that gets the lag; else NULL */
    int64_t finished;                /* how many offsets are */
};

struct queue_offsets_work {
    struct queue_offsets *request;
    struct arena arena;
    struct queue_wait wait;
    struct broker_timer timer; /* calls `done` */
    struct leader_ask *asks;
    size_t pending_n;
};

static const struct view_topic *topic_of(const struct broker *b, struct slice name)
{
    const struct topic_row *t = topic_by_name(b, name);
    return t ? t->view : NULL;
}

static size_t first_of(const struct coordinator *c, struct slice group, struct slice topic)
{
    return queue_store_place(c->queues, &(struct queue_name){group, topic, 0});
}

/* A null group or topic matches all. */
static bool progress_at(const struct coordinator *c, size_t at, struct slice group,
                        struct slice topic, struct queue_progress *out)
{
    return at < queue_store_count(c->queues) && queue_store_progress(c->queues, at, out) &&
           (!group.p || slice_eq(out->group, group)) && (!topic.p || slice_eq(out->topic, topic));
}

bool queue_offsets_find(const struct coordinator *c, const struct queue_name *name,
                        struct queue_progress *out)
{
    return progress_at(c, queue_store_place(c->queues, name), name->group, name->topic, out) &&
           out->partition == name->partition;
}

/* The partitions that a topic has gained since the group began to read it. */
struct added_partitions {
    int32_t first, end;
    bool ordered;
};

static struct added_partitions added_to(const struct coordinator *c, struct slice group,
                                        struct slice topic)
{
    struct queue_progress sibling;
    if (!progress_at(c, first_of(c, group, topic), group, topic, &sibling))
        return (struct added_partitions){0};
    const struct queue_head *head =
        queue_store_head(c->queues, &(struct queue_name){group, sibling.topic, sibling.partition});
    const struct topic_row *t = topic_by_id_live(c->broker, head->topic_id);
    return (struct added_partitions){head->partitions_n, t ? t->view->partitions_n : 0,
                                     head->ordered};
}

/* Visits those of them in [from, end), which have no queue yet. Each will begin at offset 0. */
static void visit_added(const struct queue_progress *sibling, struct added_partitions added,
                        int32_t from, int32_t end, queue_progress_visit *visit, void *arg)
{
    struct queue_progress progress = {.group = sibling->group,
                                      .topic = sibling->topic,
                                      .leader_epoch = -1,
                                      .ordered = added.ordered};
    for (progress.partition = from > added.first ? from : added.first;
         progress.partition < end && progress.partition < added.end; progress.partition++)
        visit(arg, &progress);
}

void queue_offsets_each(const struct coordinator *c, struct slice group,
                        queue_progress_visit *visit, void *arg)
{
    struct queue_progress first, progress;
    size_t at = first_of(c, group, SLICE_NULL);
    while (progress_at(c, at, group, SLICE_NULL, &first)) {
        struct added_partitions added = added_to(c, first.group, first.topic);
        int32_t next = 0;
        for (; progress_at(c, at, first.group, first.topic, &progress); at++) {
            visit_added(&first, added, next, progress.partition, visit, arg);
            visit(arg, &progress);
            next = progress.partition + 1;
        }
        visit_added(&first, added, next, added.end, visit, arg);
    }
}

int64_t queue_offsets_workers_ms(const struct coordinator *c, struct slice group,
                                 struct slice topic)
{
    struct queue_progress progress;
    int64_t left_ms = 0;
    for (size_t at = first_of(c, group, topic); progress_at(c, at, group, topic, &progress); at++)
        left_ms = max_i64(left_ms, queue_store_workers_ms(c->queues, at, c->broker->time_ms));
    return left_ms;
}

void queue_offsets_forget(struct broker *b, struct coordinator *c, struct slice group)
{
    struct queue_progress progress;
    while (progress_at(c, first_of(c, group, SLICE_NULL), group, SLICE_NULL, &progress)) {
        struct queue_name name = {group, progress.topic, progress.partition};
        queue_shard_tell_leader(b, &name, QUEUE_ASK_CLOSE);
        queue_store_delete(c->queues, &name);
    }
}

/* A worker that polls a recreated topic opens a queue at once. While the topic is refilled, that
 * queue gives way to the saved one, unless it has reached a record. */
bool queue_offsets_lacks(const struct broker *b, const struct coordinator *c,
                         const struct queue_state *saved)
{
    const struct queue_head *head = queue_store_head(c->queues, &saved->name);
    const struct topic_row *t = head ? topic_by_id_live(b, head->topic_id) : NULL;
    return !head || (t && head->front == 0 &&
                     memcmp(head->topic_id, saved->head.topic_id, sizeof head->topic_id) != 0 &&
                     view_history(t->view, saved->name.partition).refilling);
}

/* ---- asking the leaders ---- */

void queue_offsets_cancel(struct broker *b, struct queue_offsets *request)
{
    struct queue_offsets_work *work = request->work;
    if (!work)
        return;
    request->work = NULL;
    queue_wait_cancel(b, &work->wait);
    broker_timer_stop(b, &work->timer);
    for (struct leader_ask *ask = work->asks; ask; ask = ask->next)
        peer_call_cancel(b, &ask->call);
    arena_free(&work->arena);
    mem_free(work);
}

static void work_fire(struct broker *b, struct broker_timer *timer)
{
    struct queue_offsets *request = OWNER_OF(timer, struct queue_offsets_work, timer)->request;
    queue_offsets_cancel(b, request);
    request->done(b, request);
}

static void ask_answered(struct broker *b, struct peer_call *call, int16_t error,
                         struct slice response)
{
    const struct leader_ask *ask = OWNER_OF(call, struct leader_ask, call);
    struct queue_offsets_work *work = call->arg;
    if (ask->item && !error && response.n == sizeof(int64_t)) {
        int64_t end = (int64_t)be64_get(response.p);
        ask->item->lag = end > ask->finished ? end - ask->finished : 0;
    }
    if (--work->pending_n == 0)
        broker_timer_set(b, &work->timer, 0);
}

static struct leader_ask *ask_add(struct queue_offsets_work *work, struct slice topic,
                                  int32_t partition)
{
    struct leader_ask *ask = arena_zalloc(&work->arena, 1, sizeof *ask);
    ask->name =
        (struct queue_name){work->request->group, arena_copy(&work->arena, topic), partition};
    ask->call = (struct peer_call){.done = ask_answered, .arg = work};
    ask->next = work->asks;
    work->asks = ask;
    return ask;
}

static void asks_send(struct broker *b, struct queue_wait *wait, int16_t error)
{
    struct queue_offsets_work *work = OWNER_OF(wait, struct queue_offsets_work, wait);
    struct bytes payload = {0};
    work->request->error = error;
    for (struct leader_ask *ask = work->asks; ask && !error; ask = ask->next) {
        const struct view_topic *t = topic_of(b, ask->name.topic);
        if (!t || ask->name.partition >= t->partitions_n)
            continue;
        bytes_clear(&payload);
        bytes_add_u8(&payload, ask->item ? QUEUE_ASK_END : QUEUE_ASK_CLOSE);
        queue_name_put(&payload, &ask->name);
        work->pending_n++;
        peer_call(b, &ask->call,
                  &(struct peer_request){.kind = PEER_CALL_QUEUE_ASK,
                                         .node = t->partition[ask->name.partition].leader,
                                         .timeout_ms = QUEUE_CALL_MS,
                                         .payload = bytes_slice(&payload)});
    }
    bytes_free(&payload);
    if (work->pending_n == 0)
        broker_timer_set(b, &work->timer, 0);
}

/* ---- the actions ---- */

static void describe(const struct coordinator *c, struct queue_offsets_work *work,
                     struct queue_offsets_item *item)
{
    struct queue_name name = {work->request->group, item->topic, item->partition};
    struct queue_progress progress;
    item->start = item->lag = item->leader_epoch = -1;
    if (!queue_store_head(c->queues, &name) ||
        !queue_store_progress(c->queues, queue_store_place(c->queues, &name), &progress)) {
        struct added_partitions added = added_to(c, name.group, name.topic);
        if (name.partition < added.first || name.partition >= added.end)
            return;
        progress = (struct queue_progress){.leader_epoch = -1};
    }
    item->start = progress.start;
    item->leader_epoch = progress.leader_epoch;
    struct leader_ask *ask = ask_add(work, item->topic, item->partition);
    ask->item = item;
    ask->finished = progress.front - progress.unfinished;
}

static int16_t alter(struct broker *b, struct coordinator *c, struct queue_offsets_work *work,
                     const struct queue_offsets_item *item)
{
    const struct view_topic *t = topic_of(b, item->topic);
    struct queue_state state = {.name = {work->request->group, item->topic, item->partition}};
    if (!t || item->partition < 0 || item->partition >= t->partitions_n)
        return WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
    const struct queue_head *old = queue_store_head(c->queues, &state.name);
    if (item->saved.p) {
        struct queue_state saved;
        if (!queue_state_get(item->saved, &saved))
            return WIRE_E_INVALID_REQUEST;
        state.head = saved.head;
        state.pages = saved.pages;
    } else if (item->start < 0 || item->start >= QUEUE_OFFSET_MAX) {
        return WIRE_E_INVALID_REQUEST;
    } else {
        state.head = (struct queue_head){.start = item->start,
                                         .front = item->start,
                                         .partitions_n = old ? old->partitions_n : t->partitions_n,
                                         .ordered = old && old->ordered};
    }
    if (!group_entry_has_room(c->shard, old ? NULL : group_holder(c->shard, state.name.group),
                              group_entry_memory_bytes(state.pages.n)))
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    state.head.leader_epoch = t->partition[item->partition].leader_epoch;
    memcpy(state.head.topic_id, t->id.bytes, sizeof state.head.topic_id);
    if (work->request->keeps_unfinished && !item->saved.p)
        queue_store_move_front(c->queues, &state);
    else
        queue_store_replace(c->queues, &state);
    (void)ask_add(work, item->topic, item->partition);
    return 0;
}

/* Partition -1 stands for all partitions. */
static void delete_queues(struct coordinator *c, struct queue_offsets_work *work,
                          struct slice topic, int32_t partition)
{
    struct slice group = work->request->group;
    struct queue_progress progress;
    size_t at = first_of(c, group, topic);
    while (progress_at(c, at, group, topic, &progress)) {
        if (partition < 0 || progress.partition == partition)
            queue_store_delete(c->queues, &ask_add(work, progress.topic, progress.partition)->name);
        else
            at++;
    }
}

void queue_offsets_begin(struct broker *b, struct queue_offsets *request)
{
    struct queue_offsets_work *work = MEM_NEW(struct queue_offsets_work);
    struct coordinator *c;
    ASSERT(request->done && !request->work);
    request->work = work;
    work->request = request;
    work->timer.fire = work_fire;
    work->wait.done = asks_send;
    arena_init(&work->arena, 0);
    request->error = groups_find(b, request->group, false, &c);
    if (c && request->action == QUEUE_OFFSETS_ALTER)
        request->error = queue_shard_claim(b, c, request->group, NULL);
    if (!c || request->error) {
        broker_timer_set(b, &work->timer, 0);
        return;
    }
    for (uint32_t i = 0; i < request->items_n; i++) {
        struct queue_offsets_item *item = &request->item[i];
        if (item->error)
            continue;
        if (request->action == QUEUE_OFFSETS_DESCRIBE)
            describe(c, work, item);
        else if (request->action == QUEUE_OFFSETS_ALTER)
            item->error = alter(b, c, work, item);
        else if (item->topic.n > 0)
            delete_queues(c, work, item->topic, item->partition);
    }
    queue_wait_begin(b, c, &work->wait);
}
