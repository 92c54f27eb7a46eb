/* Editions: named sets of safer defaults and behaviours (editions.def).
 *
 * A topic has the edition that its contract states. The cluster's edition is that of new topics,
 * and decides whatever does not belong to a topic. */
#ifndef POLICY_EDITION_H
#define POLICY_EDITION_H

#include "policy/contract.h"

enum edition_rule {
#define RULE(edition, symbol, ...) EDITION_##symbol,
#include "policy/editions/editions.def"
    EDITION_RULES
};

bool edition_has(enum edition edition, enum edition_rule rule);

/* `c` is NULL for a topic without a contract, which has no edition. */
static inline enum edition contract_edition(const struct contract *c)
{
    return c ? c->edition : EDITION_NONE;
}

/* Reads a year or "none". */
bool edition_parse(struct slice text, enum edition *out);

/* A row DEFAULT or POLICY. */
struct edition_value {
    enum edition since;
    const char *path, *json;
    bool is_in_production;
};

enum {
    EDITION_DEFAULTS = 0
#define DEFAULT(...) +1 /* NOLINT(bugprone-macro-parentheses): a term of this sum */
#include "policy/editions/editions.def"
};

extern const struct edition_value edition_defaults[EDITION_DEFAULTS];

/* NULL if the edition has no default for this field. */
const struct edition_value *edition_default_find(enum edition edition, const char *path);
/* Does the contract's edition have this default, and does it have a meaning for the contract? */
bool edition_default_applies(const struct contract *c, const struct edition_value *row);
/* The same by the field's path, such as "value.accept". */
bool edition_supplies(const struct contract *c, const char *path);
/* Gives the fields that no Policy has set the values of the edition. */
void edition_complete_policy(enum edition edition, struct policy *resolved);
/* The JSON of the root Policy that a production cluster without an edition begins with. */
void edition_write_production_policy(struct bytes *out);

/* The greatest age of an arriving record; -1: any. */
int64_t contract_past_ms(const struct contract *c);
/* How long unfinished records may stay in the topic or its quarantine, whose retention is given.
 * `most_ms` is the Policies' retention.max. Each time may be -1, for no limit. */
int64_t contract_unfinished_ms(const struct contract *c, int64_t retention_ms, int64_t most_ms);

#endif
