/* The field table of Policy. */
#include "policy/policy_fields.h"

#include "policy/limits.h"

#define COUNT(a)          (sizeof(a) / sizeof((a)[0]))
#define AT(type, member)  .offset = (uint16_t)offsetof(struct type, member)
#define AT2(type, member) .offset2 = (uint16_t)offsetof(struct type, member)

static const struct field_choice governances[] = {
    {"on", GOVERNANCE_ON, true,
     "a topic needs a contract before it accepts records, and the contract is enforced"},
    {"optional", GOVERNANCE_OPTIONAL, true,
     "topics may exist without a contract; existing contracts are enforced"},
    {"off", GOVERNANCE_OFF, true,
     "topics may exist without a contract; contracts are not enforced"},
    {0},
};

static const struct field_choice proposals[] = {
    {"review", PROPOSALS_REVIEW, true, "the topic's team decides"},
    {"compatible", PROPOSALS_COMPATIBLE, true, "a compatible schema is applied immediately"},
    {0},
};

static const struct field_choice adopted_modes[] = {
    {"enforce", 0, true, "invalid records are rejected"},
    {"shadow", 0, true, "they are stored and counted"},
    {"quarantine", 0, true, "they go to the quarantine"},
    {0},
};

static const struct field policy_fields[] = {
    {"name", FIELD_NAME, AT(policy, name), .least = 1, .most = POLICY_NAME_MAX,
     .about = "The policy's name."},
    {"prefix", FIELD_TEXT, AT(policy, prefix), .most = POLICY_TOPIC_NAME_MAX, .standard = "",
     .form = "^(?!\\.{1,2}$)[A-Za-z0-9._-]*$",
     .about =
         "The policy applies to topics whose names begin with this prefix. Empty: all topics."},
    {"governance", FIELD_CHOICE, AT(policy, governance), .choices = governances, .standard = "null",
     .about = "Whether contracts are required and enforced. If unset, the policy with the next "
              "shorter prefix applies, and finally the cluster's setting."},
    {"owner", FIELD_NAME, AT(policy, owner), .least = 1, .most = POLICY_NAME_MAX,
     .standard = "null", .later = true,
     .about = "The team that [owns the prefix](../how-to/policies.md#reserve-a-prefix). Only "
              "its members and administrators create topics there."},
    {"discoverable", FIELD_TRISTATE, AT(policy, discoverable), .standard = "null", .later = true,
     .about = "If true, everyone who is signed in may [read the "
              "contracts](../how-to/policies.md#let-others-find-your-topics), but no records, "
              "and may request access."},
    {"team_logins", FIELD_TRISTATE, AT(policy, team_logins), .standard = "null", .later = true,
     .about = "If true, the members of the prefix's `owner` may [create and remove "
              "logins](../how-to/policies.md#create-logins-for-services) for the team's "
              "services."},
    {"defaults", FIELD_VALUES, AT(policy, default_names), AT2(policy, default_values),
     .most = FIELDS_MAX, .item_most = POLICY_DEFAULTS_MAX_BYTES, .standard = "", .later = true,
     .about = "Fields of a Topic, whose values [complete new "
              "contracts](../how-to/policies.md#defaults). Existing contracts do not change."},
    {"naming.pattern", FIELD_PATTERN, AT(policy, naming_pattern), .least = 1,
     .most = POLICY_PATTERN_MAX, .standard = "null",
     .about = "A regular expression (PCRE2) that the whole topic name must match."},
    {"required", FIELD_LIST, AT(policy, required_fields), .most = POLICY_LIST_MAX,
     .item_most = POLICY_TYPE_MAX, .standard = "", .form = "^/",
     .about = "JSON Pointers into the contract, e.g. `/description` or `/tags/domain`, that must "
              "not be empty."},
    {"formats", FIELD_CHOICES, AT(policy, allowed_formats), .choices = field_formats,
     .most = POLICY_LIST_MAX, .standard = "", .about = "Allowed values of `value.format`."},
    {"compatibility", FIELD_CHOICE_TEXT, AT(policy, compatibility),
     .choices = field_compatibilities, .standard = "null", .later = true,
     .about =
         "The minimum compatibility of new schema versions, regardless of `value.compatibility`."},
    {"retention.min", FIELD_DURATION, AT(policy, retention_min_ms), .least = 0, .most = INT64_MAX,
     .standard = "null",
     .about = "Minimum `retention.time`, and minimum `compaction.min_lag` of a compacted topic."},
    {"retention.max", FIELD_DURATION, AT(policy, retention_max_ms), .least = 0, .most = INT64_MAX,
     .standard = "null", .about = "Longest `retention.time`."},
    {"replicas.min", FIELD_INT, AT(policy, replicas_min), .least = 1, .most = POLICY_REPLICAS_MAX,
     .standard = "null", .about = "Fewest `replicas`."},
    {"min_insync_replicas.min", FIELD_INT, AT(policy, min_insync_min), .least = 1,
     .most = POLICY_REPLICAS_MAX, .standard = "null",
     .about = "Minimum `min_insync_replicas`. If 2 or more, a contract also needs at least that "
              "many `replicas`."},
    {"flush", FIELD_CHOICES, AT(policy, flush_allowed), .choices = field_flushes,
     .most = POLICY_LIST_MAX, .standard = "", .later = true, .about = "Allowed values of `flush`."},
    {"signing.required", FIELD_TRISTATE, AT(policy, signing_required), .standard = "null",
     .about = "If true, `signing.required` must be true."},
    {"modes", FIELD_CHOICES, AT(policy, modes_allowed), .choices = field_modes,
     .most = POLICY_LIST_MAX, .standard = "", .about = "Allowed values of `mode`."},
    {"limits.record", FIELD_SIZE, AT(policy, record_limit_max_bytes), .least = 1,
     .most = POLICY_RECORD_MAX_BYTES, .standard = "null",
     .about = "Maximum `limits.record` that a contract may set."},
    {"adopt.team", FIELD_NAME, AT(policy, adopt.team), .least = 1, .most = POLICY_NAME_MAX,
     .standard = "null", .later = true,
     .about = "If set, applications may create topics with this prefix, and each gets a contract "
              "of this team from its registered schemas ([adopting "
              "topics](../how-to/live-topics.md#make-contracts-from-registered-schemas))."},
    {"adopt.compatibility", FIELD_CHOICE_TEXT, AT(policy, adopt.compatibility),
     .choices = field_compatibilities, .standard = "null", .later = true,
     .about = "`value.compatibility` of these contracts. Default: the subject's level."},
    {"adopt.mode", FIELD_CHOICE_TEXT, AT(policy, adopt.mode), .choices = adopted_modes,
     .standard = "null", .later = true, .about = "`mode` of these contracts. Default: `enforce`."},
    {"adopt.accept", FIELD_CHOICE_TEXT, AT(policy, adopt.accept), .choices = field_accepts,
     .standard = "null", .later = true,
     .about = "`value.accept` of these contracts. Default: `compatible`."},
    {"adopt.event", FIELD_CHOICE_TEXT, AT(policy, adopt.event), .choices = field_events,
     .standard = "null", .later = true,
     .about = "`event` of these contracts. Default: `change` for a schema of Debezium's, otherwise "
              "`event`."},
    {"adopt.rules", FIELD_CHOICE_TEXT, AT(policy, adopt.rules), .choices = field_rule_imports,
     .standard = "null", .later = true,
     .about = "Whether these contracts get the CEL conditions of the schema's `ruleSet` as rules, "
              "and in which mode. Default: `ignore`."},
    {"proposals", FIELD_CHOICE, AT(policy, proposals), .choices = proposals, .standard = "null",
     .later = true,
     .about = "What happens when a serializer [registers a new schema](registry.md#proposals) for "
              "a topic with a contract. Default: `review`."},
    {"deletion.grace", FIELD_DURATION, AT(policy, deletion_grace_ms), .least = 0,
     .most = INT64_C(365) * 86400000, .standard = "null", .later = true,
     .about = "How long a deleted topic can be restored with its records ([deleting a "
              "topic](../how-to/change-a-contract.md#delete-a-topic)). With `0s`, deletion is "
              "immediate. Default: `7d` for a topic with a contract, otherwise `0s`."},
    {"deletion.approval", FIELD_TRISTATE, AT(policy, deletion_approval), .standard = "null",
     .later = true, .third = "independent",
     .about = "If true, changes that can lose records wait for approval by a second person. "
              "`independent`: even if the requester is an administrator, the approver must not be "
              "someone whom the requester created or added "
              "([approvals](../how-to/policies.md#require-approval-for-changes))."},
    {"webhooks.networks", FIELD_LIST, AT(policy, webhooks.networks), .most = POLICY_LIST_MAX,
     .item_most = POLICY_HOST_MAX, .standard = "", .later = true,
     .about = "Addresses and CIDR ranges to which [webhooks](../how-to/webhooks.md) of these "
              "topics may connect."},
    {"webhooks.hosts", FIELD_LIST, AT(policy, webhooks.hosts), .most = POLICY_LIST_MAX,
     .item_most = POLICY_TOPIC_NAME_MAX, .standard = "", .later = true,
     .about = "Host names, such as `*.example.com`, to which webhooks may connect if the name "
              "resolves to a public address."},
    {"personal.modes", FIELD_CHOICES, AT(policy, personal_modes), .choices = field_personal_modes,
     .most = POLICY_LIST_MAX, .standard = "", .later = true,
     .about = "Allowed values of `personal.mode`. If any are listed, a contract must state one."},
    {"personal.closed", FIELD_TRISTATE, AT(policy, personal_closed), .standard = "null",
     .later = true,
     .about = "If true, a contract needs `personal.show`, unless it states `personal.mode: none`. "
              "Adopted topics get an empty list."},
    {"rules", FIELD_RULES, AT(policy, rules), .most = POLICY_RULES_MAX, .standard = "",
     .later = true,
     .about = "[Conditions](#rule) on the records of every contract with this prefix. The rules of "
              "all matching policies apply; a longer prefix replaces a rule of the same name."},
};

const struct field_table policy_table = {
    "Policy",
    "Rules for contracts, selected by topic name prefix. For each field, the "
    "policy with the longest prefix that sets it applies.",
    policy_fields, COUNT(policy_fields)};
