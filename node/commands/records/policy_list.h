/* The Policies that have rules or defaults, as the cluster has them or as a plan would leave them.
 */
#ifndef COMMANDS_POLICY_LIST_H
#define COMMANDS_POLICY_LIST_H

#include "cli/tool.h"
#include "policy/contract.h"

struct policy_list {
    const struct policy **item;
    size_t n, cap;
    struct document **owned;
    size_t owned_n, owned_cap;
};

/* Loads none if the caller may not read Policies. Returns 0, or an exit code after printing a
 * message. */
int policy_list_load(struct policy_list *list, const struct cli *c);
/* `to` borrows the Policies of `from`. */
void policy_list_copy(struct policy_list *to, const struct policy_list *from);
/* Takes the document, which may be NULL. */
void policy_list_add(struct policy_list *list, struct document *d);
void policy_list_remove(struct policy_list *list, struct slice name);
const struct policy *policy_list_find(const struct policy_list *list, struct slice name);
/* Does the topic inherit a rule from `after` that is new, changed or stricter? */
bool policy_list_adds_rules(const struct policy_list *before, const struct policy_list *after,
                            struct slice topic);
void policy_list_free(struct policy_list *list);

/* The contract or other document of an item in a list of the API; NULL: it has none. */
struct document *listed_document(const struct json_doc *list, uint32_t item);

#endif
