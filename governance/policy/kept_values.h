/* The values that a topic keeps although today's default is another.
 *
 * Releases before 0.8.0 could store a contract with less safe defaults. Where today's default would
 * stop a client, move a key or give access, document_parse_stored adds the earlier value to the
 * contract's `policy_defaults`. A file that omits the field then still means what it did. The value
 * ends when the contract states another one. */
#ifndef POLICY_KEPT_VALUES_H
#define POLICY_KEPT_VALUES_H

#include "policy/contract.h"

enum { KEPT_VALUES_MAX = 12, KEPT_LINE_SIZE = 64 };

struct kept_value {
    const char *path;          /* "value.formats" */
    const char *value;         /* "annotate" */
    const char *risk;          /* a sentence without its full stop, in lower case */
    char line[KEPT_LINE_SIZE]; /* the YAML that ends it, to be merged into the contract */
};

/* Stores the kept values that are a risk to this topic, and returns their number. `value` and `key`
 * are its compiled schemas. Where one is NULL, the result assumes that it needs every check.
 * `nodes_n` is the number of nodes that can take replicas. */
size_t contract_kept_values(const struct contract *c, const struct schema *value,
                            const struct schema *key, int32_t nodes_n,
                            struct kept_value out[KEPT_VALUES_MAX]);

/* Does the field have an earlier default that no client relies on, and that the next change ends?
 */
bool contract_has_provisional(const struct contract *c, const char *path);

#endif
