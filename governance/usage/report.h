/* A copy of an account's figures. It borrows nothing, so it can pass between threads. */
#ifndef USAGE_REPORT_H
#define USAGE_REPORT_H

#include "base/arena.h"
#include "usage/account.h"

/* A holder can have several lines, which add up. */
struct account_line {
    struct slice holder; /* empty: unknown, forgotten, or no longer in the team */
    struct slice team;   /* empty: none */
    int64_t used[USAGE_KINDS];
};

/* A full share (share_next_full). Of several with one name, it is the one with the most `held`. */
struct account_full {
    struct slice name;
    int64_t limit, used;
    struct slice holder, team; /* that give way; either may be empty */
    int64_t held;              /* by that holder */
};

struct account_report {
    const struct account *source; /* only compared */
    struct account_line *line;
    size_t lines_n, lines_cap;
    struct account_full *full;
    size_t full_n, full_cap;
    struct arena texts;
};

enum account_detail { ACCOUNT_FULL_ONLY, ACCOUNT_WITH_LINES };

/* Reports the account and the reports that are attached to it. */
struct account_report *account_report_new(struct account *a, enum account_detail detail);
void account_report_free(struct account_report *r);
/* Takes the report of another account, in place of that account's previous one. Its holders that
 * have no team are looked up as those of `a` are. */
void account_attach(struct account *a, struct account_report *r);

#endif
