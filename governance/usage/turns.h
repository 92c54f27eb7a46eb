/* A queue in which several owners take turns. The next item is the oldest of the owner that has
 * used the least time, so an owner with many cheap items gets as much time as one with costly
 * items. Time that an owner leaves unused is not saved up. */
#ifndef USAGE_TURNS_H
#define USAGE_TURNS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

/* Embedded in an item. */
struct turn {
    STAILQ_ENTRY(turn) link;
    struct turn_owner *owner;
};

/* Zero-initialize. It holds no memory while no item waits or runs. */
struct turns {
    LIST_HEAD(, turn_owner) owners;
    uint64_t level_ns;  /* the time that the owner of the last item taken had used */
    size_t n;           /* items that wait or run */
    size_t running_max; /* items of one owner; 0: any number */
};

/* Returns false if the item cannot be taken before another one of its owner has finished. */
bool turns_push(struct turns *q, uint64_t owner, struct turn *item);
/* NULL: no item may run. The cost is linear in the number of owners that are active. */
struct turn *turns_take(struct turns *q);
/* The time that the finished items of this item's owner have taken since it last had no item. */
uint64_t turns_backlog_ns(const struct turn *item);
/* Call once for each item that was taken. */
void turns_finish(struct turns *q, struct turn *item, uint64_t took_ns);

#endif
