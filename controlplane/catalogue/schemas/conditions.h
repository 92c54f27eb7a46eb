/* The conditions in the rule sets (Confluent's `ruleSet`) of a topic's subjects. Clients execute
 * them; the broker does so only after they have been copied into the contract as rules. */
#ifndef CATALOGUE_CONDITIONS_H
#define CATALOGUE_CONDITIONS_H

#include "catalogue/schemas/subjects.h"

struct condition {
    struct contract_rule rule;
    const char *obstacle; /* why it cannot be copied; NULL: it can */
};

struct conditions {
    struct condition *item;
    size_t n;
};

/* The enabled conditions for writing for which the contract has no rule of the same name or
 * expression. They are checked against `schema`, the contract's value schema, unless it is NULL.
 * The result is in the arena. */
struct conditions conditions_missing(const struct view *v, const struct contract *k,
                                     struct schema *schema, struct arena *a);
/* The same for a topic's present contract, or else for the one that adoption gives it. */
struct conditions conditions_of_topic(const struct view *v, struct slice name, struct arena *a);
/* `rules`, followed by the conditions that can be copied, in a mode no stricter than `mode`. */
struct rule_list conditions_append(struct rule_list rules, struct conditions list,
                                   enum rule_mode mode, struct arena *a);

#endif
