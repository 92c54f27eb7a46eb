/* Follows the overdue records of the node of writ dev. */
#ifndef MAIN_DEV_OVERDUE_H
#define MAIN_DEV_OVERDUE_H

#include "base/map.h"
#include "cli/tool.h"

/* Zero-initialize it, and set after_ms. */
struct dev_overdue {
    int64_t after_ms;   /* records that were due until then are not printed */
    int64_t due_ms;     /* of the next check, on the monotonic clock */
    struct map printed; /* the later ones that have been printed */
};

/* Prints the records that have become overdue since the last call. */
void dev_overdue_follow(const struct cli *c, struct dev_overdue *d, FILE *out);
void dev_overdue_free(struct dev_overdue *d);

#endif
