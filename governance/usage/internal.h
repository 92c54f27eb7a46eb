/* The state that account.c and share.c have in common. */
#ifndef USAGE_INTERNAL_H
#define USAGE_INTERNAL_H

#include "base/map.h"
#include "usage/account.h"

#include <sys/queue.h>

enum {
    ACCOUNT_IDLE_HOLDERS_MAX = 1024, /* kept for their counters, although nothing refers to them */
    ACCOUNT_TEAMS_MAX = 16384,       /* with counters of former holders */
    ACCOUNT_ATTACHED_MAX = 32,
    USAGE_FIRST_COUNTER = USAGE_VALIDATION_NS,
};

struct share;
struct account_report;

struct holder_entry {
    struct holder holder;         /* first, so that pointers to the two are equal */
    int64_t settled[USAGE_KINDS]; /* the part of each counter that is in account.settled */
    TAILQ_ENTRY(holder_entry) idle;
};

struct account {
    struct map holders;              /* by name */
    TAILQ_HEAD(, holder_entry) idle; /* the longest unused first */
    size_t idle_n;
    /* By team: an owned int64_t[USAGE_KINDS] with what holders used before they were forgotten or
     * left the team. The counters of a team therefore never fall. */
    struct map settled;
    struct account_report *attached[ACCOUNT_ATTACHED_MAX]; /* owned */
    size_t attached_n;
    account_team_of *team_of;
    void *team_of_arg;
    uint64_t grouping;       /* rises when the team of a holder changes */
    LIST_HEAD(, share) full; /* share_next_full */
};

#endif
