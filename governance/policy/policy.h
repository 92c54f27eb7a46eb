/* Rules over contracts, by topic-name prefix: the longest prefix that sets a field wins, the root
 * ("") last. Pure: contract and policies in, violations out. */
#ifndef POLICY_POLICY_H
#define POLICY_POLICY_H

#include "policy/contract.h"

/* Does `a` take precedence over `b`, which may be NULL, for a topic that both cover? */
bool policy_precedes(const struct policy *a, const struct policy *b);
/* Appends to the first n policies of `list` those of `others` whose names are not among them.
 * Returns the new length. */
size_t policies_add_others(const struct policy **list, size_t n, const struct policy *const *others,
                           size_t others_n);
/* What a topic name gets when all policies are laid over one another. */
struct policy policy_resolve(const struct policy *const *policies, size_t n, struct slice topic);
/* How long a deleted topic can be restored. Without a Policy, only one with a contract can. */
int64_t policy_deletion_grace_ms(const struct policy *resolved, bool has_contract);
/* What holds for this name. cluster: where no policy says anything; never UNSET. */
enum governance policy_governance(const struct policy *const *policies, size_t n,
                                  struct slice topic, enum governance cluster);
/* The policy under which applications create this topic and its contract is made from its schemas;
 * NULL: none. A longer prefix that sets `governance` is exempt, and so are governance off and a
 * prefix that another team owns. */
const struct policy *policy_adopting(const struct policy *const *policies, size_t n,
                                     struct slice topic, enum governance cluster);
/* What to do about a topic that needs a contract and has none, as a clause for a message. Static.
 */
const char *policy_advice(struct slice topic);
/* Adds a violation ("policy.naming", "policy.retention-max", ...) for each rule broken. document is
 * the contract's full JSON text, for required_fields. */
void policy_check(const struct policy *resolved, const struct contract *c,
                  const struct json_doc *document, struct document_errors *out);
/* Does a grant ("shop.orders.placed" or "shop.*") cover the topic? */
bool policy_grant_covers(struct slice grant, struct slice topic);

#endif
