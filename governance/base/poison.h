/* Makes misuse of Writ's own containers visible to AddressSanitizer. A pointer that is kept while
 * its buffer or list grows normally fails only if that addition happens to exceed the capacity. In
 * a build with the sanitizer, small containers therefore have no spare capacity and move with every
 * addition, and the free parts of arenas and pools are poisoned. Large containers grow as usual, so
 * the cost stays linear. In other builds, nothing here has an effect.
 *
 * Sanitized builds include this header in every C file (deploy/cmake/WritRules.cmake). */
#ifndef BASE_POISON_H
#define BASE_POISON_H

#include "mem.h"

#ifdef WRIT_POISON

enum {
    POISONING = 1,
    POISON_SMALL_BYTES = 2048, /* a container is small up to this size, */
    POISON_SMALL_ITEMS = 32,   /* and a list also up to this length */
};

void poison_region(const void *p, size_t size_bytes);   /* any access to it is then reported */
void unpoison_region(const void *p, size_t size_bytes); /* allows access again */
/* Like mem_realloc, but always to a new address. Tests that count allocations do not see it. */
void *poison_move(void *p, size_t size_bytes);

#define POISON_IS_SMALL(list, n)                                                                   \
    ((size_t)(n) < POISON_SMALL_ITEMS || (size_t)(n) * sizeof *(list) < POISON_SMALL_BYTES)

/* For a list that grows without MEM_ROOM: call it wherever the list could have grown. */
#define POISON_MOVE(list, cap)                                                                     \
    do {                                                                                           \
        if ((list) != NULL && POISON_IS_SMALL(list, (cap) / 4))                                    \
            (list) =                                                                               \
                (__typeof__(list))poison_move((void *)(list), (size_t)(cap) * sizeof *(list));     \
    } while (0)

#undef MEM_ROOM
#define MEM_ROOM(list, n, cap, first)                                                              \
    do {                                                                                           \
        (void)(first);                                                                             \
        if (POISON_IS_SMALL(list, n)) {                                                            \
            (cap) = (__typeof__(cap))((n) + 1);                                                    \
            (list) = poison_move((list), (size_t)(cap) * sizeof *(list));                          \
        } else if ((n) == (cap)) {                                                                 \
            (cap) = (cap)*2;                                                                       \
            (list) = mem_realloc((list), (size_t)(cap) * sizeof *(list));                          \
        }                                                                                          \
    } while (0)

#else

enum { POISONING = 0 };

#define poison_region(p, size_bytes)   ((void)0)
#define unpoison_region(p, size_bytes) ((void)0)
#define POISON_MOVE(list, cap)         ((void)0)

#endif

#endif
