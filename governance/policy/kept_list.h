/* The kept values (kept_values.h) as entries of a contract's `policy_defaults`. */
#ifndef POLICY_KEPT_LIST_H
#define POLICY_KEPT_LIST_H

#include "policy/contract.h"

/* A mask without `show` once showed all headers and whole keys. No value of that field means this,
 * so the entry supplies nothing to it. */
#define KEPT_MASK_PATH  "personal.show"
#define KEPT_MASK_VALUE "all-keys-and-headers"
#define KEPT_MASK_JSON  "\"" KEPT_MASK_VALUE "\""

bool kept_value_is_undeclared(struct slice path, struct slice json); /* is it that entry? */
bool contract_keeps_undeclared(const struct contract *c);            /* does it have that entry? */
bool contract_masks_without_show(const struct contract *c);

/* Copies the list into `a`. Keeps it sorted by path, and replaces an entry of the same path. */
void kept_list_put(struct defaults *list, const char *path, const char *json, struct arena *a);
/* The list as the contract's stored text has it. The result may be in `a`. */
struct defaults kept_list_stored(const struct contract *c, struct arena *a);

#endif
