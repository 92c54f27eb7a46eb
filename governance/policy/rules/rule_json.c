#include "policy/rules/rule_json.h"

void rule_entries_write(const struct rule_entry *entries, size_t n, struct json_writer *w)
{
    for (size_t i = 0; i < n; i++) {
        const struct contract_rule *rule = entries[i].rule;
        json_begin_object(w);
        json_member_text(w, "name", rule->name);
        json_member_text(w, "expression", rule->expression);
        if (rule->message.n)
            json_member_text(w, "message", rule->message);
        json_member_cstr(w, "mode", rule->mode == RULE_SHADOW ? "shadow" : "enforce");
        if (rule->dialect == RULE_DIALECT_CONFLUENT)
            json_member_cstr(w, "dialect", "confluent");
        if (entries[i].policy)
            json_member_text(w, "policy", entries[i].policy->name);
        json_end_object(w);
    }
}

void rule_list_write(struct rule_list rules, struct json_writer *w)
{
    for (size_t i = 0; i < rules.n; i++)
        rule_entries_write(&(struct rule_entry){.rule = &rules.item[i]}, 1, w);
}
