/* The terms that a topic has enforced before its current ones: earlier versions of its contract,
 * each with the rules that Policies had at the time. They validate retries and dead letters, so a
 * view has them only for topics with a retry or dead-letter topic. */
#ifndef CATALOGUE_EARLIER_CONTRACTS_H
#define CATALOGUE_EARLIER_CONTRACTS_H

#include "catalogue/view.h"

/* Bounds the work for a record that none of them accepts. The oldest are left out. */
enum { EARLIER_CONTRACTS_MAX = 256 };

size_t view_earlier_contracts_n(const struct view_topic *t);
/* As view_judging_begin, for the i-th of them, the newest first. The keys and Producers are those
 * of the view. */
bool view_earlier_judging_begin(struct view_judging *j, const struct view *v,
                                const struct view_topic *t, size_t i, struct slice principal,
                                int64_t now_ms);

#endif
