/* The state that account.c and share.c have in common. */
#ifndef USAGE_INTERNAL_H
#define USAGE_INTERNAL_H

#include "base/map.h"
#include "usage/account.h"

#include <sys/queue.h>

struct share;

struct account {
    struct map holders; /* by name */
    account_team_of *team_of;
    void *team_of_arg;
    uint64_t grouping;       /* rises when the team of a holder changes */
    LIST_HEAD(, share) full; /* share_next_full */
};

#endif
