/* Rules as JSON outside their document: in the API, in drafts and in AsyncAPI. */
#ifndef POLICY_RULE_JSON_H
#define POLICY_RULE_JSON_H

#include "policy/rules/rule_set.h"

/* Each rule is written as an object into an open array. An inherited one names its `policy`. */
void rule_entries_write(const struct rule_entry *entries, size_t n, struct json_writer *w);
void rule_list_write(struct rule_list rules, struct json_writer *w);

#endif
