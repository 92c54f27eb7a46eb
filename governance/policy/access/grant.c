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
     "manages nodes and quotas, and can view everything except users and tokens"},
    {"owner", ACCESS_ROLE_OWNER, true,
     "all operations on the listed topics, groups and transactional ids"},
    {"producer", ACCESS_ROLE_PRODUCER, true, "writes to the listed topics"},
    {"consumer", ACCESS_ROLE_CONSUMER, true,
     "reads the listed topics as a member of the listed groups"},
    {"auditor", ACCESS_ROLE_AUDITOR, true, "can view everything, including the audit log"},
    {"viewer", ACCESS_ROLE_VIEWER, true,
     "can view everything except records, the audit log, users and tokens"},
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
    {"deny", true, true, "denies the operations, regardless of what other documents allow"},
    END_OF_CHOICES,
};

/* The longest topic name, used as a prefix with a trailing "*". */
enum { PATTERN_MAX = POLICY_TOPIC_NAME_MAX + 1 };

static const struct field grant_fields[] = {
    {"name", FIELD_NAME, AT(grant, name), .least = 1, .most = POLICY_NAME_MAX,
     .about = "The grant's name. Names that begin with `acl.` are used for Kafka ACLs."},
    {"description", FIELD_TEXT, AT(grant, description), .most = POLICY_TEXT_MAX, .standard = "",
     .about = "The purpose of the document."},
    {"principals", FIELD_LIST, AT(grant, principals), NAMES, .item_most = POLICY_PRINCIPAL_MAX,
     .about = "Who the grant applies to: principals, `team:NAME` for the members of a Team, `*` "
              "for everyone, or `anonymous` for unauthenticated connections."},
    {"issuer_groups", FIELD_LIST, AT(grant, issuer_groups), NAMES,
     .item_most = POLICY_PRINCIPAL_MAX, .later = true,
     .about =
         "The grant also applies to callers whose OAuth token lists one of these exact names in "
         "the claim `oauth-groups-claim`."},
    {"role", FIELD_CHOICE, AT(grant, role), .choices = roles, .standard = "null",
     .about = "The role to grant. Set either this or `operations`."},
    {"operations", FIELD_CHOICES, AT(grant, operation_names), .choices = operations, NAMES,
     .about = "The Kafka ACL operations to grant, instead of a role."},
    {"topics", FIELD_LIST, AT(grant, topics), NAMES, .item_most = PATTERN_MAX,
     .form = "^(?!\\.{1,2}\\*?$)[A-Za-z0-9._-]*\\*?$",
     .about = "The topics covered, including their schema registry subjects: exact names, or "
              "prefixes that end in `*`."},
    {"groups", FIELD_LIST, AT(grant, groups), NAMES, .item_most = PATTERN_MAX,
     .about = "The consumer groups covered, as names or prefixes."},
    {"transactional_ids", FIELD_LIST, AT(grant, transactional_ids), NAMES, .item_most = PATTERN_MAX,
     .about = "The transactional ids covered, as names or prefixes."},
    {"cluster", FIELD_BOOL, AT(grant, cluster), .standard = "false",
     .about = "Whether `operations` also apply to the cluster resource."},
    {"hosts", FIELD_LIST, AT(grant, hosts), NAMES, .item_most = POLICY_HOST_MAX,
     .about = "The clients that the grant applies to, as IPv4 or IPv6 addresses or CIDR ranges. "
              "Empty: all."},
    {"personal", FIELD_BOOL, AT(grant, personal), .standard = "false", .later = true,
     .about = "If true, the principals may see the [personal data](../how-to/personal-data.md) of "
              "these topics unmasked. Such a Grant needs no role or operations."},
    {"effect", FIELD_CHOICE_BOOL, AT(grant, deny), .choices = effects, .standard = "allow",
     .about = "Whether the grant allows or denies."},
};

static const struct field quota_fields[] = {
    {"name", FIELD_NAME, AT(quota, name), .least = 1, .most = POLICY_NAME_MAX,
     .about = "The quota's name."},
    {"description", FIELD_TEXT, AT(quota, description), .most = POLICY_TEXT_MAX, .standard = "",
     .about = "The purpose of the document."},
    {"principal", FIELD_TEXT, AT(quota, principal), .most = POLICY_PRINCIPAL_MAX, .standard = "",
     .about = "The principal to limit, `*` for each principal without a quota of its own, or "
              "`team:NAME` for the principals of a team together."},
    {"client_id", FIELD_TEXT, AT(quota, client_id), .most = POLICY_TOPIC_NAME_MAX, .standard = "",
     .about = "The client id to limit, or `*`."},
    {"address", FIELD_TEXT, AT(quota, address), .most = POLICY_HOST_MAX, .standard = "",
     .about = "The client address to limit, or `*`."},
    {"produce", FIELD_SIZE, AT(quota, produce), .least = 1, .most = INT64_MAX, .standard = "null",
     .about = "Maximum bytes produced per second, on each node."},
    {"fetch", FIELD_SIZE, AT(quota, fetch), .least = 1, .most = INT64_MAX, .standard = "null",
     .about = "Maximum bytes fetched per second, on each node."},
    {"requests", FIELD_INT, AT(quota, requests), .least = 1, .most = 100000, .standard = "null",
     .about = "Maximum request processing time, as a percentage of one CPU."},
    {"connections", FIELD_INT, AT(quota, connections), .least = 1, .most = 100000,
     .standard = "null", .about = "Maximum new connections per second."},
    {"mutations", FIELD_INT, AT(quota, mutations), .least = 1, .most = 100000, .standard = "null",
     .about = "Maximum partitions created or deleted per second."},
    {"storage", FIELD_SIZE, AT(quota, storage), .least = 1, .most = INT64_MAX, .standard = "null",
     .later = true,
     .about =
         "Maximum bytes on disk of the team's topics, counting one replica of each partition."},
    {"partitions", FIELD_INT, AT(quota, partitions), .least = 1, .most = 100000, .standard = "null",
     .later = true, .about = "Maximum partitions of the team's topics."},
};

const struct field_table grant_table = {
    "Grant", "Allows or denies operations ([permissions](../how-to/permissions.md)).", grant_fields,
    COUNT(grant_fields)};
const struct field_table quota_table = {"Quota", "Limits the resources that clients may use.",
                                        quota_fields, COUNT(quota_fields)};
