/* Locks are saved in the background, and a leader inherits them unless its predecessor has failed.
 * After a failure, the response that delivered the records may have been lost. */
#include "broker/queue_calls.h"
#include "broker/queues/led_queue.h"

#include "base/codec.h"
#include "policy/webhooks/webhook_group.h"

/* A webhook's records are held by a node, which may be the one that is stopping. */
static bool stores_locks(struct slice group)
{
    return webhook_name_of_group(group).n == 0;
}

bool led_queue_inherits_locks(const struct partition *p, struct slice group)
{
    return p->handed_over && stores_locks(group);
}

static void schedule_members(const struct broker *b, struct led_queue *q)
{
    q->members_ms = queue_has_inherited(q->core) ? b->now_ms + QUEUE_MEMBERS_MS : 0;
}

static void store_locks(struct led_queue *q)
{
    queue_store_locks(q->core);
    q->has_stored_locks = true;
}

void led_queue_locks_opened(const struct broker *b, struct led_queue *q)
{
    if (led_queue_inherits_locks(q->partition, q->name.group))
        store_locks(q);
    else
        queue_end_inherited(q->core, NULL, NULL);
    schedule_members(b, q);
}

void led_queue_locking(const struct broker *b, struct led_queue *q, int64_t lock_ms)
{
    int64_t at_ms = b->now_ms + (lock_ms > QUEUE_LOCK_MS ? 0 : QUEUE_LOCK_SAVE_MS);

    /* A single node has no successor for its locks, but those of HTTP workers prevent a deletion.
     * The save still shows that the records are begun, which is less urgent. */
    if ((b->view->nodes_n > 1 || q->settings.session_ms > 0) && stores_locks(q->name.group))
        store_locks(q);
    else
        at_ms = b->now_ms + QUEUE_LOCK_SAVE_MS;
    if (!q->locks_ms || at_ms < q->locks_ms)
        q->locks_ms = at_ms;
}

void led_queue_locks_call(const struct broker *b, struct led_queue *q)
{
    ASSERT(q->core && q->payload.n == 0);
    if (q->locks_ms && q->locks_ms <= b->now_ms) {
        q->locks_ms = 0;
        queue_flush_locks(q->core);
    }
    if (!q->members_ms || b->now_ms < q->members_ms)
        return;
    struct queue_head head = *queue_head(q->core);
    head.partitions_n = QUEUE_SAVE_ASKS_MEMBERS;
    q->members_ms = 0;
    queue_name_put(&q->payload, &q->name);
    queue_head_put(&q->payload, &head);
}

static bool is_unlisted_member(const void *arg, uint64_t holder, bool is_member)
{
    const struct slice *list = arg;
    for (size_t at = 0; is_member && at + sizeof holder <= list->n; at += sizeof holder)
        if (be64_get(list->p + at) == holder)
            return false;
    return is_member;
}

/* Such a member has no session here, whose loss would end its locks. */
void led_queue_keep_members(const struct broker *b, struct led_queue *q, struct slice response)
{
    if (response.n == 0)
        return;
    struct slice list = slice_from(response, 1);
    queue_end_inherited(q->core, is_unlisted_member, &list);
    schedule_members(b, q);
}

static bool is_this_member(const void *arg, uint64_t holder, bool is_member)
{
    return is_member && holder == *(const uint64_t *)arg;
}

void led_queue_end_inherited(struct led_queue *q, uint64_t holder)
{
    if (queue_has_inherited(q->core))
        queue_end_inherited(q->core, is_this_member, &holder);
}

bool led_queues_have_holder(const struct broker *b, struct slice group, uint64_t holder)
{
    for (const struct led_queue *q = LIST_FIRST(&b->queues.led); q; q = LIST_NEXT(q, link))
        if (q->core && slice_eq(q->name.group, group) && queue_held_by(q->core, holder) > 0)
            return true;
    return false;
}
