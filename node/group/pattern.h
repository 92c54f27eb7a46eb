/* Regular expressions in RE2 syntax, matched against whole names. */
#ifndef GROUP_PATTERN_H
#define GROUP_PATTERN_H

#include "base/arena.h"
#include "base/slice.h"

struct pattern;

/* Returns NULL if the pattern is invalid, with *why allocated in `a`. */
struct pattern *pattern_new(struct slice source, struct arena *a, const char **why);
void pattern_free(struct pattern *p);
uint64_t pattern_bytes(const struct pattern *p);
/* Adds the cost of the match to *work: 1 for an ordinary match. */
bool pattern_matches(struct pattern *p, struct slice name, size_t *work);

#endif
