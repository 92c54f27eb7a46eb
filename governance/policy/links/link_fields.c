/* The field tables of Link. */
#include "policy/fields.h"
#include "policy/limits.h"
#include "policy/links/link.h"

#define AT(member) .offset = (uint16_t)offsetof(struct link_document, member)
#define PATTERNS   .most = POLICY_LIST_MAX, .item_most = POLICY_TOPIC_NAME_MAX + 1
#define PEM        .most = PEM_MAX_BYTES, .standard = "", .form = "^$|-----BEGIN CERTIFICATE-----"

enum { PEM_MAX_BYTES = 65536, SERVERS_MAX = 32, SERVER_MAX_BYTES = 260, EXTENSIONS_MAX = 16 };
enum { SHARED_USERS_MAX = 2000 };

static const struct field_choice kinds[] = {
    {"kafka", LINK_KIND_KAFKA, true, "a cluster that speaks the Kafka protocol"},
    {"writ", LINK_KIND_WRIT, true, "the other site of a primary and its standby"},
    {0},
};
static const struct field_choice mechanisms[] = {
    {"plain", LINK_LOGIN_PLAIN, true, NULL},
    {"scram-sha-256", LINK_LOGIN_SCRAM_256, true, NULL},
    {"scram-sha-512", LINK_LOGIN_SCRAM_512, true, NULL},
    {"oauthbearer", LINK_LOGIN_OAUTHBEARER, true, NULL},
    {0},
};
static const struct field_choice followed_rules[] = {
    {"acls", LINK_ACLS, true, "as Grants for the link's topics and groups"},
    {"quotas", LINK_QUOTAS, true, "as Quotas"},
    {"schemas", LINK_SCHEMAS, true, "those of `registry`, each before its records"},
    {0},
};

static const struct field_choice early_producers[] = {
    {"reject", LINK_PRODUCERS_REJECT, true, "their records are rejected"},
    {"wait", LINK_PRODUCERS_WAIT, true, "they get a retriable error"},
    {0},
};

static const struct field tls_fields[] = {
    {"ca", FIELD_TEXT, AT(source.tls.ca), PEM,
     .about = "The authorities that the brokers' certificates are verified with. If it is empty, "
              "those of the system are used."},
    {"certificate", FIELD_TEXT, AT(source.tls.certificate), PEM,
     .about = "A client certificate. Its key is set with `writ link secret`."},
};
const struct field_table link_tls_table = {
    "TLS of a Link", "Both fields are PEM. In a file, each can be a path such as `./ca.pem`.",
    tls_fields, sizeof tls_fields / sizeof tls_fields[0]};

static const struct field login_fields[] = {
    {"mechanism", FIELD_CHOICE, AT(source.login.mechanism), .choices = mechanisms,
     .about = "The SASL mechanism."},
    {"user", FIELD_TEXT, AT(source.login.user), .least = 1, .most = POLICY_PRINCIPAL_MAX,
     .standard = "null", .later = true,
     .about = "The user at the source. Required except with `oauthbearer`, where the token names "
              "the user and this field is not sent."},
    {"extensions", FIELD_TAGS, AT(source.login.extension_names),
     .offset2 = (uint16_t)offsetof(struct link_document, source.login.extension_values),
     .most = EXTENSIONS_MAX, .item_most = POLICY_TAG_MAX, .standard = "", .later = true,
     .about = "SASL extensions that are sent with a token, such as `logicalCluster`. They are not "
              "secret."},
};
const struct field_table link_login_table = {
    "Login of a Link",
    "The password is set with `writ link secret`. A token is set in the same way, or comes from "
    "[the nodes' configuration](../how-to/migrate-from-kafka.md#log-in-with-a-token).",
    login_fields, sizeof login_fields / sizeof login_fields[0]};

static const struct field fields[] = {
    {"name", FIELD_NAME, AT(name), .least = 1, .most = POLICY_NAME_MAX,
     .about = "The link's name. The audit log shows its actions under the principal `link:NAME`."},
    {"description", FIELD_TEXT, AT(description), .most = POLICY_TEXT_MAX, .standard = "",
     .about = "What the source is."},
    {"source.kind", FIELD_CHOICE, AT(source.kind), .choices = kinds, .standard = "kafka",
     .about = "The kind of the source."},
    {"source.servers", FIELD_LIST, AT(source.servers), .least = 1, .most = SERVERS_MAX,
     .item_most = SERVER_MAX_BYTES, .form = ".:[0-9]{1,5}$|^https?://.",
     .about = "Bootstrap servers, each `HOST:PORT`. For `writ`, the URLs of admin listeners."},
    {"source.tls", FIELD_MAP, AT(source.tls.is_off), .members = &link_tls_table, .may_be_off = true,
     .standard = "", .about = "Connections use verified TLS unless this is `off`."},
    {"source.login", FIELD_MAP, .members = &link_login_table, .standard = "null",
     .about = "The SASL login, if the source needs one."},
    {"topics", FIELD_LIST, AT(topics), PATTERNS, .standard = "[]", .form = "^[A-Za-z0-9._-]*\\*?$",
     .about = "The topics to copy: names, or prefixes that end in `*`. Kafka's internal topics are "
              "never copied. Required for `kafka`; a standby copies all topics."},
    {"exclude", FIELD_LIST, AT(exclude), PATTERNS, .standard = "", .later = true,
     .form = "^[A-Za-z0-9._-]*\\*?$",
     .about = "Topics that are not copied although `topics` matches them: names, or prefixes that "
              "end in `*`."},
    {"start", FIELD_TIME, AT(start_ms), .or_date = true, .standard = "null", .later = true,
     .about = "The copy of each partition [begins](links.md#start-at-a-time) at its first "
              "record of this time or later. A date means midnight in UTC. Compacted topics are "
              "always copied whole."},
    {"groups", FIELD_LIST, AT(groups), PATTERNS, .standard = "[\"*\"]", .form = "^[^*]*\\*?$",
     .about = "The consumer groups whose offsets are copied: names, or prefixes that end in `*`."},
    {"registry", FIELD_TEXT, AT(registry), .most = POLICY_URL_MAX, .standard = "",
     .form = "^$|^https?://.",
     .about = "The URL of the source's schema registry, for `follow` and `writ link import`."},
    {"registry_ca", FIELD_TEXT, AT(registry_ca), PEM, .later = true,
     .about = "The authorities, in PEM, with which the nodes verify the registry's certificate. In "
              "a file, it can be a path. If it is empty, those of the system are used."},
    {"follow", FIELD_CHOICES, AT(follow), .choices = followed_rules, .most = LINK_RULES,
     .standard = "[]", .later = true,
     .about = "The [rules](links.md#followed-acls-quotas-and-schemas) that the link keeps equal to "
              "the source until the "
              "promotion."},
    {"shared.users", FIELD_LIST, AT(shared.users), .most = SHARED_USERS_MAX,
     .item_most = POLICY_PRINCIPAL_MAX, .standard = "", .later = true, .form = "^[^*]*\\*?$",
     .about = "This cluster's [own users](links.md#a-cluster-that-is-already-in-use) to which "
              "followed rules may apply: names, or prefixes that end in `*`."},
    {"shared.groups", FIELD_LIST, AT(shared.groups), PATTERNS, .standard = "", .later = true,
     .form = "^[^*]*\\*?$", .about = "This cluster's own groups that followed ACLs may cover."},
    {"shared.transactional_ids", FIELD_LIST, AT(shared.transactional_ids), PATTERNS, .standard = "",
     .later = true, .form = "^[^*]*\\*?$",
     .about = "This cluster's own transactional IDs that followed ACLs may cover."},
    {"rate", FIELD_SIZE, AT(rate_bytes), .most = INT64_C(1) << 40, .standard = "0",
     .about = "Maximum number of bytes per second, for all nodes together. 0 sets no limit."},
    {"producers", FIELD_CHOICE, AT(producers), .choices = early_producers, .standard = "reject",
     .later = true,
     .about = "What happens to producers that write to a topic here before its promotion."},
};

const struct field_table link_table = {
    "Link",
    "Copies topics and group offsets from another cluster, its source ([migrate from "
    "Kafka](../how-to/migrate-from-kafka.md)). Only administrators can change it. Any change of "
    "`source` clears the link's secret.",
    fields, sizeof fields / sizeof fields[0]};
