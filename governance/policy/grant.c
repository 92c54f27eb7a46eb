/* The field tables of Grant and Quota. */
#include "policy/fields.h"
#include "policy/limits.h"

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))
#define END_OF_CHOICES                                                                             \
    {                                                                                              \
        NULL, 0, false, NULL                                                                       \
    }
#define AT(type, member) .offset = (uint16_t)offsetof(struct type, member)
#define NAMES            .most = POLICY_LIST_MAX, .standard = ""

static const struct field_choice roles[] = {
    {"administrator", ACCESS_ROLE_ADMINISTRATOR, true, "everything"},
    {"operator", ACCESS_ROLE_OPERATOR, true,
     "runs the nodes, sets quotas, and looks at everything else"},
    {"owner", ACCESS_ROLE_OWNER, true,
     "everything with these topics, groups and transactional ids"},
    {"producer", ACCESS_ROLE_PRODUCER, true, "writes these topics"},
    {"consumer", ACCESS_ROLE_CONSUMER, true, "reads these topics as a member of these groups"},
    {"auditor", ACCESS_ROLE_AUDITOR, true, "looks at everything, the audit log included"},
    {"viewer", ACCESS_ROLE_VIEWER, true, "looks at everything but the audit log; reads no records"},
    END_OF_CHOICES,
};

static const struct field_choice operations[] = {
    {"all", 0, true, NULL},
    {"read", ACCESS_READ, true, NULL},
    {"write", ACCESS_WRITE, true, NULL},
    {"create", ACCESS_CREATE, true, NULL},
    {"delete", ACCESS_DELETE, true, NULL},
    {"alter", ACCESS_ALTER, true, NULL},
    {"describe", ACCESS_DESCRIBE, true, NULL},
    {"cluster_action", ACCESS_CLUSTER_ACTION, true, NULL},
    {"describe_configs", ACCESS_DESCRIBE_CONFIGS, true, NULL},
    {"alter_configs", ACCESS_ALTER_CONFIGS, true, NULL},
    {"idempotent_write", ACCESS_IDEMPOTENT_WRITE, true, NULL},
    END_OF_CHOICES,
};

static const struct field_choice effects[] = {
    {"allow", false, true, "they may"},
    {"deny", true, true, "they may not, whatever other documents allow"},
    END_OF_CHOICES,
};

/* The longest name, as a beginning with its "*". */
enum { PATTERN_MAX = POLICY_TOPIC_NAME_MAX + 1 };

static const struct field grant_fields[] = {
    {"name", FIELD_NAME, AT(grant, name), .least = 1, .most = POLICY_NAME_MAX,
     .about = "The grant's name. Names that begin with `acl.` are given to Kafka's ACLs."},
    {"description", FIELD_TEXT, AT(grant, description), .most = POLICY_TEXT_MAX, .standard = "",
     .about = "What it is for."},
    {"principals", FIELD_LIST, AT(grant, principals), NAMES, .item_most = POLICY_PRINCIPAL_MAX,
     .about = "To whom: principals, `team:NAME` for the members of a Team, `*` for everybody, "
              "`anonymous` for connections without a login."},
    {"role", FIELD_CHOICE, AT(grant, role), .choices = roles, .standard = "null",
     .about = "What they may do. Either this or `operations`."},
    {"operations", FIELD_CHOICES, AT(grant, operation_names), .choices = operations, NAMES,
     .about = "The same in Kafka's words."},
    {"topics", FIELD_LIST, AT(grant, topics), NAMES, .item_most = PATTERN_MAX,
     .form = "^(?!\\.{1,2}\\*?$)[A-Za-z0-9._-]*\\*?$",
     .about = "With which topics, and their subjects in the schema registry: exact names, or "
              "beginnings that end in `*`."},
    {"groups", FIELD_LIST, AT(grant, groups), NAMES, .item_most = PATTERN_MAX,
     .about = "With which consumer groups, likewise."},
    {"transactional_ids", FIELD_LIST, AT(grant, transactional_ids), NAMES, .item_most = PATTERN_MAX,
     .about = "With which transactional ids, likewise."},
    {"cluster", FIELD_BOOL, AT(grant, cluster), .standard = "false",
     .about = "Whether `operations` are also about the cluster itself."},
    {"hosts", FIELD_LIST, AT(grant, hosts), NAMES, .item_most = POLICY_HOST_MAX,
     .about = "Only from these addresses. Empty: from any."},
    {"effect", FIELD_CHOICE_BOOL, AT(grant, deny), .choices = effects, .standard = "allow",
     .about = "Whether they may or may not."},
};

static const struct field quota_fields[] = {
    {"name", FIELD_NAME, AT(quota, name), .least = 1, .most = POLICY_NAME_MAX,
     .about = "The quota's name."},
    {"description", FIELD_TEXT, AT(quota, description), .most = POLICY_TEXT_MAX, .standard = "",
     .about = "What it is for."},
    {"principal", FIELD_TEXT, AT(quota, principal), .most = POLICY_PRINCIPAL_MAX, .standard = "",
     .about = "Who: a principal; `*`: each one that has no quota of its own."},
    {"client_id", FIELD_TEXT, AT(quota, client_id), .most = POLICY_TOPIC_NAME_MAX, .standard = "",
     .about = "Which client id, likewise."},
    {"address", FIELD_TEXT, AT(quota, address), .most = POLICY_HOST_MAX, .standard = "",
     .about = "Which address, likewise."},
    {"produce", FIELD_SIZE, AT(quota, produce), .least = 1, .most = INT64_MAX, .standard = "null",
     .about = "Bytes that they may write a second, on each node."},
    {"fetch", FIELD_SIZE, AT(quota, fetch), .least = 1, .most = INT64_MAX, .standard = "null",
     .about = "Bytes that they may read a second, on each node."},
    {"requests", FIELD_INT, AT(quota, requests), .least = 1, .most = 100000, .standard = "null",
     .about = "Percent of one processor that their requests may take."},
    {"connections", FIELD_INT, AT(quota, connections), .least = 1, .most = 100000,
     .standard = "null", .about = "New connections a second."},
    {"mutations", FIELD_INT, AT(quota, mutations), .least = 1, .most = 100000, .standard = "null",
     .about = "Partitions that they may make or delete a second."},
};

const struct field_table grant_table = {"Grant",
                                        "Who may do what ([access](../how-to/permissions.md)).",
                                        grant_fields, COUNT(grant_fields)};
const struct field_table quota_table = {"Quota", "How much somebody may use.", quota_fields,
                                        COUNT(quota_fields)};
