/* Validates a topic's last records against another contract, to report how many would be
 * rejected and from which producers. */
#ifndef COMMANDS_SAMPLE_H
#define COMMANDS_SAMPLE_H

#include "commands/client/reader.h"
#include "commands/records/policy_list.h"
#include "policy/rules/rule_set.h"

/* True if changing this field (such as "/value/framing") affects which records are rejected. */
bool sample_depends_on(const char *pointer);

/* The outcome for one rule of the contract or a Policy, or for the options of Protovalidate. */
struct sample_rule {
    char id[RULE_ID_SIZE];
    bool is_shadow;
    int64_t tried, failed;
    struct bytes example; /* the first failure, or else why the rule was skipped */
    struct bytes summary; /* one sentence */
};

struct sample_report {
    int64_t refused;
    struct bytes summary; /* one sentence */
    struct bytes shown;   /* lines about visible places that contain hidden values */
    struct sample_rule *rule;
    size_t rules_n, rules_cap;
};

/* Modifies the contract for the trial. Returns 0, or an exit code after printing a message. Call
 * sample_report_free in either case. */
int sample_topic(struct cli *c, struct document *now, const struct policy_list *policies,
                 uint64_t most, struct sample_report *out);
void sample_report_free(struct sample_report *report);

#endif
