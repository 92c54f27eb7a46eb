/* Named tokens in the catalogue: their part of a view. Internal. */
#ifndef CATALOGUE_PART_TOKENS_H
#define CATALOGUE_PART_TOKENS_H

#include "catalogue/access/tokens.h"

struct catalogue;
struct part_tokens;
struct touched_keys;

/* Reads only the rows of these names; with old NULL, all rows. */
struct part_tokens *part_tokens_change(struct catalogue *c, const struct part_tokens *old,
                                       const struct touched_keys *names);
struct part_tokens *part_tokens_ref(struct part_tokens *p); /* NULL is allowed, here and below */
void part_tokens_unref(struct part_tokens *p);
const struct view_token *part_tokens_list(const struct part_tokens *p, size_t *n);

#endif
