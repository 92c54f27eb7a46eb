/* Which fields of a contract its author has stated. An export has only these, so that the defaults
 * of one cluster, such as the single replica of a test node, do not reach another.
 *
 * The set is no part of the contract's text, and a change of the set alone is normally no change of
 * the contract. A complete contract that is applied again would state every field, so a field that
 * was not stated stays so until it gets another value. */
#ifndef POLICY_STATED_H
#define POLICY_STATED_H

#include "policy/contract.h"

enum { STATED_TEXT_MAX_BYTES = 2048 };

/* Sets c->stated from the text of contract_write_stated. Earlier releases did not store one. If it
 * is empty, a number of replicas counts as stated unless it is what the topic would get anyway,
 * which is `default_replicas` (defaults_replicas). */
void contract_read_stated(struct contract *c, struct slice text, int32_t default_replicas);
bool stated_text_lists(struct slice text, const char *path);
/* That text for a topic without a contract. */
static inline const char *stated_text_of_replicas(bool is_stated)
{
    return is_stated ? ",replicas," : ",";
}
/* The stated fields once `now` has replaced `old`, which may be NULL. The text is never empty. */
void contract_write_stated(const struct contract *now, const struct contract *old,
                           struct bytes *out);

/* Does `now` leave a number of replicas to the cluster that `old` stated, and is that number too
 * low for a larger cluster? That is a change, even if the number stays. */
bool contract_releases_replicas(const struct contract *now, const struct contract *old);
/* Does applying `now` leave the stored contract `old` as it is? */
bool contract_restates(const struct contract *now, const struct contract *old);

/* Is this number of replicas left to the cluster? The path is "replicas" or "min_insync_replicas".
 */
bool contract_leaves_count(const struct contract *c, const char *path);
/* Has a Policy supplied a default for the field? */
bool contract_has_policy_default(const struct contract *c, const char *path);
/* A Topic as its author would write it. Applied to the same cluster, it means what their file does.
 */
void document_write_export(const struct document *d, struct bytes *out);

#endif
