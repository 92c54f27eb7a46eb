/* Follows the dead-letter topics of the node of writ dev. */
#ifndef MAIN_DEV_DEAD_LETTERS_H
#define MAIN_DEV_DEAD_LETTERS_H

#include "base/map.h"
#include "cli/tool.h"

/* Zero-initialize it, and set since_ms. */
struct dev_dead_letters {
    int64_t since_ms;  /* earlier dead letters are not printed */
    int64_t due_ms;    /* on the monotonic clock; 0 makes the next call check */
    struct map topics; /* the position in each, by name */
};

/* Prints the dead letters that have arrived since the last call. */
void dev_dead_letters_follow(const struct cli *c, struct dev_dead_letters *d, FILE *out);
void dev_dead_letters_free(struct dev_dead_letters *d);

#endif
