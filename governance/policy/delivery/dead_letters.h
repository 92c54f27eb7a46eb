/* No two topics may have names that differ only in '.' and '_', so the groups a.b and a_b cannot
 * both have a dead-letter topic with the usual name (retry.h). A queue that comes second gets a
 * *fallback name*, in which these two characters of its group are escaped too. Such a name is not
 * reserved, and only the cluster creates a dead-letter topic with it. */
#ifndef POLICY_DEAD_LETTERS_H
#define POLICY_DEAD_LETTERS_H

#include "policy/delivery/retry.h"

/* Returns SLICE_NULL if the name would be too long, or would be the usual one. */
struct slice dead_letters_fallback_name(const struct ladder_name *l, char room[LADDER_NAME_SIZE]);
/* Like ladder_name_parse, but also accepts a fallback name. Use it only for a topic that is known
 * to be a retry or dead-letter topic. */
bool derived_name_parse(struct slice name, struct ladder_name *out);
/* The group of such a topic, escaped as in the usual name. */
struct slice derived_name_group(const struct ladder_name *l, char room[LADDER_NAME_SIZE]);
/* Is it one of the headers that a queue adds to a dead letter (KIP-1191)? */
bool dead_letters_is_own_header(struct slice name);

#endif
