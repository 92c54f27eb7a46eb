/* What a contract's schemas, and a change of them, mean for each of its rules. */
#ifndef POLICY_RULE_EFFECT_H
#define POLICY_RULE_EFFECT_H

#include "policy/rules/rule_set.h"

enum rule_change {
    RULE_READS_THE_SAME,
    RULE_LOSES_FIELD,
    RULE_GAINS_FIELD,
    RULE_READS_OTHERWISE, /* the type, presence, default, number or symbols have changed */
};

struct rule_effect {
    enum rule_change change;
    const char *field; /* that has changed */
    bool always_holds; /* under the new schemas, whatever the record */
};

/* `now` and `was` have the schemas of the value and the key, each of which may be NULL. Equal
 * pointers mean no change. Returns an item for each of rule_set_entries, in the arena. */
const struct rule_effect *rule_set_effects(const struct rule_set *s, struct schema *const now[2],
                                           struct schema *const was[2], struct arena *a);

#endif
