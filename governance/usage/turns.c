#include "usage/turns.h"

#include "base/mem.h"

struct turn_owner {
    LIST_ENTRY(turn_owner) link;
    uint64_t key;
    uint64_t used_ns; /* on the scale of turns.level_ns */
    uint64_t backlog_ns;
    size_t n; /* items that wait or run */
    size_t running_n;
    STAILQ_HEAD(, turn) waiting;
};

bool turns_push(struct turns *q, uint64_t owner, struct turn *item)
{
    struct turn_owner *o = LIST_FIRST(&q->owners);
    while (o && o->key != owner)
        o = LIST_NEXT(o, link);
    if (!o) {
        o = MEM_NEW(struct turn_owner);
        o->key = owner;
        STAILQ_INIT(&o->waiting);
        LIST_INSERT_HEAD(&q->owners, o, link);
    }
    if (o->used_ns < q->level_ns)
        o->used_ns = q->level_ns;
    item->owner = o;
    STAILQ_INSERT_TAIL(&o->waiting, item, link);
    o->n++;
    q->n++;
    return q->running_max == 0 || o->n <= q->running_max;
}

static bool may_run(const struct turns *q, const struct turn_owner *o)
{
    return !STAILQ_EMPTY(&o->waiting) && (q->running_max == 0 || o->running_n < q->running_max);
}

/* An owner without items is remembered while it is ahead of the others. Otherwise, one that sends
 * costly items one at a time would always be first. */
static void forget_idle(struct turns *q, uint64_t up_to_ns)
{
    for (struct turn_owner *o = LIST_FIRST(&q->owners), *next; o; o = next) {
        next = LIST_NEXT(o, link);
        if (o->n == 0 && o->used_ns <= up_to_ns) {
            LIST_REMOVE(o, link);
            mem_free(o);
        }
    }
}

struct turn *turns_take(struct turns *q)
{
    struct turn_owner *least = NULL;
    for (struct turn_owner *o = LIST_FIRST(&q->owners); o; o = LIST_NEXT(o, link))
        if (may_run(q, o) && (!least || o->used_ns <= least->used_ns))
            least = o;
    if (!least)
        return NULL;
    struct turn *item = STAILQ_FIRST(&least->waiting);
    STAILQ_REMOVE_HEAD(&least->waiting, link);
    least->running_n++;
    if (least->used_ns > q->level_ns)
        q->level_ns = least->used_ns;
    least->used_ns++; /* so that equal owners alternate even before an item has finished */
    forget_idle(q, q->level_ns);
    return item;
}

uint64_t turns_backlog_ns(const struct turn *item)
{
    return item->owner->backlog_ns;
}

void turns_finish(struct turns *q, struct turn *item, uint64_t took_ns)
{
    item->owner->used_ns += took_ns;
    item->owner->backlog_ns = --item->owner->n ? item->owner->backlog_ns + took_ns : 0;
    item->owner->running_n--;
    if (--q->n == 0)
        forget_idle(q, UINT64_MAX);
}
