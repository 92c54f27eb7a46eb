/* Who may add to a table that has a limit. Every table that clients share follows this one rule.
 *
 * Up to the limit, anyone may add. Beyond it, the largest holder gives way: it is refused, while
 * the others draw on a reserve of a quarter of the limit. "Largest" means the largest holder of the
 * team that holds most, and a holder without a team is a team of its own. A team may draw only as
 * much as it leaves to the others, so a second careless team cannot use up the reserve.
 *
 * Entries that exist may grow into a further quarter, which no new entry can take.
 *
 * A share only counts and decides. What it refuses, and how, is up to the table. */
#ifndef USAGE_SHARE_H
#define USAGE_SHARE_H

#include "usage/account.h"

struct share;

/* `name` must outlive the share. It names the limit to operators, usually by its setting. */
struct share *share_new(struct account *a, const char *name, int64_t limit);
void share_free(struct share *s); /* releases what is still held; NULL is allowed */
void share_set_limit(struct share *s, int64_t limit);
/* Keeps the share out of share_next_full. This is for a table that ordinary load fills, and that
 * only delays its holders. */
void share_set_quiet(struct share *s);
/* Makes each unit of the empty share `s` also count as `weight` units of `total`, which must
 * outlive it. Both then have to admit an addition. */
void share_nest(struct share *s, struct share *total, int64_t weight);

/* Counts an addition or, if negative, a removal. It never fails, because stored and replicated
 * state must be accepted whatever the limit. */
void share_add(struct share *s, struct holder *h, int64_t amount);

/* Call after loading stored state, which would otherwise count as drawn by whoever came last. */
void share_forget_draws(struct share *s);

/* May the holder add a new entry of this size? Returns NULL if so, and otherwise the share that
 * refuses: `s` or a total. */
struct share *share_refuses(struct share *s, struct holder *h, int64_t amount);
/* The same for the growth of an entry that exists, whoever holds it. */
struct share *share_refuses_growth(struct share *s, int64_t amount);

const char *share_name(const struct share *s);
int64_t share_limit(const struct share *s);
int64_t share_used(const struct share *s);
int64_t share_held(const struct share *s, const struct holder *h);
/* The holder that gives way; NULL: the table is empty. The pointer is borrowed. */
struct holder *share_largest(struct share *s);

/* The most that a table with this limit admits, with both reserves; and the inverse. */
int64_t share_ceiling(int64_t limit);
int64_t share_limit_within(int64_t ceiling);

/* Iterates over the account's shares that have refused an addition or passed their limit, and
 * have not had an eighth of it free since. Begin with NULL. */
struct share *share_next_full(const struct account *a, const struct share *previous);

#endif
