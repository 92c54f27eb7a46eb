/* Notifies everything that waits on a partition: producers waiting for batches to be stable and
 * replicated, readers waiting for records, DeleteRecords waiting for the log start, the group
 * coordinator, and the fetcher that reports this node's progress to the leader. The rest of the
 * broker only records changes (partition_note) and does not know the waiters. */
#include "broker/partitions/waiters.h"
#include "broker/partitions/coordinator_hooks.h"
#include "broker/partitions/deletes.h"
#include "broker/partitions/fetch_wait.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/offsets.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/produce.h"
#include "broker/partitions/queue_hooks.h"
#include "broker/partitions/waiting.h"

static void tell_readers(struct broker *b, struct partition *p, unsigned change)
{
    if (change & CHANGED_ROLE)
        fetch_role_moved(b, p);
    if (change & (CHANGED_WATERMARK | CHANGED_START)) /* both can move the last stable offset */
        fetch_moved(b, p, true);
    if (change & CHANGED_LOG)
        fetch_moved(b, p, false);
    if (change & CHANGED_WISH)
        fetch_start_moved(b, p);
    if (change & CHANGED_TIER)
        fetch_tier_moved(b, p);
}

static void tell_fetcher(struct broker *b, struct partition *p, unsigned change)
{
    if (change & CHANGED_START)
        fetcher_changed(b, p->fetcher);
    if (change & CHANGED_LOG)
        fetcher_moved(b, p);
}

/* Consumers see a change of the log only when it moves the high watermark or the start. */
static void wake_watches(struct broker *b, struct partition *p, unsigned change)
{
    for (struct partition_watch *w = LIST_FIRST(&p->watches), *next; w; w = next) {
        next = LIST_NEXT(w, link);
        if (change & ~(unsigned)(w->lead ? CHANGED_HEAD : CHANGED_HEAD | CHANGED_LOG))
            w->wake(b, w);
    }
}

static void tell(struct broker *b, struct partition *p, unsigned change)
{
    wake_watches(b, p, change);
    if (p->deletes && change & CHANGED_START)
        deletes_moved(b, p);
    if ((p->once || p->keys) && change & CHANGED_LOG)
        once_memory_moved(b, p);
    if (p->lead && change & (CHANGED_LOG | CHANGED_WATERMARK | CHANGED_HEAD))
        produce_moved(b, p);
    if (p->lead && change & CHANGED_WATERMARK)
        partition_recheck_markers(b, p);
    if (!LIST_EMPTY(&p->waiters))
        tell_readers(b, p, change);
    if (p->coordinator && change & (CHANGED_LOG | CHANGED_WATERMARK | CHANGED_ISR))
        b->partitions.hooks->moved(b, p);
    if (p->queues && change & (CHANGED_WATERMARK | CHANGED_START | CHANGED_TIER))
        b->partitions.queue_hooks->moved(b, p);
    if (p->fetcher)
        tell_fetcher(b, p, change);
}

void waiters_tell(struct broker *b)
{
    while (b->partitions.changed) {
        struct partition *p = b->partitions.changed;
        if (p->changed & CHANGED_LOG)
            offsets_moved(b, p); /* may record further changes */
        unsigned change = partition_take_changes(b, p);
        tell(b, p, change);
        if (p->lead && change & CHANGED_WATERMARK && view_is_ladder(p->topic->view))
            waiting_notify(b, p);
    }
}

void waiters_end(struct broker *b, struct partition *p, int16_t error)
{
    tell(b, p, p->changed); /* first complete what has already succeeded */
    produce_fail_all(b, p, error);
    deletes_fail_all(b, p, error);
    if (p->queues)
        b->partitions.queue_hooks->resign(b, p, error);
    b->partitions.hooks->resign(b, p);
}

void waiters_dismiss(struct broker *b, struct partition *p, int16_t error)
{
    (void)partition_take_changes(b, p);
    produce_fail_all(b, p, error);
    fetch_fail_all(b, p, error);
    wake_watches(b, p, CHANGED_ROLE);
    deletes_fail_all(b, p, error);
    if (p->queues)
        b->partitions.queue_hooks->resign(b, p, error);
}

void waiters_topic_kept(struct broker *b, const struct topic_row *t)
{
    for (int32_t i = 0; i < t->partitions_n; i++)
        if (t->partition[i] && t->partition[i]->queues)
            b->partitions.queue_hooks->deleted(b, t->partition[i]);
}

void waiters_topic_gone(struct broker *b, struct slice topic)
{
    b->partitions.hooks->topic_gone(b, topic);
}

void waiters_topic_back(struct broker *b, struct slice topic)
{
    b->partitions.hooks->topic_back(b, topic);
}
