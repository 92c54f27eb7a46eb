/* The contract field `index`, which names further IDs by which a trace finds a record. */
#ifndef POLICY_INDEX_H
#define POLICY_INDEX_H

#include "policy/contract.h"

enum {
    INDEX_ITEMS_MAX = 64,      /* sets of items are the bits of a uint64_t */
    INDEX_PLAIN_ITEMS_MAX = 8, /* without personal.subjects, as release 0.4.0 requires */
    INDEX_ITEM_MAX_BYTES = 256,
};

/* The items that index_item_parse accepts, as a pattern of JSON Schema. */
#define INDEX_ITEM_FORM "^(header:.|(key|(key)?(/([^~/]|~[01])*)+)$)"
#define INDEX_ITEM_RULE                                                                            \
    "must be key, header:NAME, or a JSON Pointer into the value or the key, such as /order/id "    \
    "or key/id"

enum index_source { INDEX_INVALID, INDEX_KEY, INDEX_VALUE, INDEX_HEADER };

/* Parses "key", "key/POINTER", "/POINTER" or "header:NAME". *detail receives the JSON Pointer or
 * the header's name, borrowed from the item. */
enum index_source index_item_parse(struct slice item, struct slice *detail);
void index_items_check(struct document_errors *errors, const struct contract *c);
/* Returns a bit for each item that no valid record can match. `value` is the contract's compiled
 * schema, or NULL. */
uint64_t index_items_unmatched(const struct document *d, const struct schema *value);

#endif
