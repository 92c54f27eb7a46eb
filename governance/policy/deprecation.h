/* The field `deprecated` of a contract. It informs, and never affects a record or a permission. */
#ifndef POLICY_DEPRECATION_H
#define POLICY_DEPRECATION_H

#include "base/codec.h"
#include "base/json.h"
#include "policy/contract.h"

/* `c` may be NULL. */
static inline bool contract_is_deprecated(const struct contract *c)
{
    return c && (c->deprecated.successor.n > 0 || c->deprecated.sunset_ms != 0);
}

static inline bool contract_is_past_sunset(const struct contract *c, int64_t now_ms)
{
    return c && c->deprecated.sunset_ms != 0 && c->deprecated.sunset_ms <= now_ms;
}

/* A date stands for the start of that day in UTC, and such a time is written as a date. */
bool sunset_parse(struct slice text, int64_t *ms);
const char *sunset_text(int64_t ms, char out[TIME_TEXT_SIZE]);
#define SUNSET_TEXT(ms) sunset_text(ms, (char[TIME_TEXT_SIZE]){0})

/* "deprecated (successor shop.orders.v2, sunset 2027-06-30)", in the arena. */
const char *deprecation_text(const struct contract *c, struct arena *a);
/* Writes the members "successor" and "sunset", each of which can be null. */
void deprecation_put_members(struct json_writer *w, const struct contract *c);

#endif
