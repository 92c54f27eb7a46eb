/* The field tables of Team and Producer. */
#include "policy/fields.h"
#include "policy/limits.h"
#include "policy/trace/index.h"

#define COUNT(a)          (sizeof(a) / sizeof((a)[0]))
#define AT(type, member)  .offset = (uint16_t)offsetof(struct type, member)
#define AT2(type, member) .offset2 = (uint16_t)offsetof(struct type, member)

enum { READ_POINTER_MAX_BYTES = 256 };

static const struct field_choice key_states[] = {
    {"active", KEY_ACTIVE, true, "signatures are accepted between not_before and not_after"},
    {"revoked", KEY_REVOKED, true, "signatures are rejected"},
    {0},
};

static const struct field team_fields[] = {
    {"name", FIELD_NAME, AT(team, name), .least = 1, .most = POLICY_NAME_MAX,
     .about = "The name by which topics and producers refer to the team."},
    {"description", FIELD_TEXT, AT(team, description), .most = POLICY_TEXT_MAX, .standard = "",
     .about = "What the team does."},
    {"contact", FIELD_TEXT, AT(team, contact), .most = POLICY_TYPE_MAX, .standard = "",
     .about = "How to contact the team: an address, channel or page."},
    {"members", FIELD_LIST, AT(team, members), .most = POLICY_LIST_MAX,
     .item_most = POLICY_PRINCIPAL_MAX, .standard = "",
     .about = "The principals that belong to the team."},
};

static const struct field producer_fields[] = {
    {"name", FIELD_NAME, AT(producer, name), .least = 1, .most = POLICY_PRODUCER_NAME_MAX,
     .about = "The application's name, which is the first part of its key IDs."},
    {"team", FIELD_NAME, AT(producer, team), .least = 1, .most = POLICY_NAME_MAX,
     .about = "The team that owns the application. It must exist."},
    {"description", FIELD_TEXT, AT(producer, description), .most = POLICY_TEXT_MAX, .standard = "",
     .about = "What the application does."},
    {"keys", FIELD_KEYS, AT(producer, key), AT2(producer, keys_n), .most = POLICY_KEYS_MAX,
     .standard = "", .about = "Its Ed25519 public keys; see below."},
    {"topics", FIELD_LIST, AT(producer, topics), .most = POLICY_LIST_MAX,
     .item_most = POLICY_TOPIC_NAME_MAX, .standard = "",
     .form = "^(?!\\.{1,2}\\*?$)[A-Za-z0-9._-]*\\*?$",
     .about = "The topics it may write: exact names, or prefixes that end in `*`."},
    {"principals", FIELD_LIST, AT(producer, principals), .most = POLICY_LIST_MAX,
     .item_most = POLICY_PRINCIPAL_MAX, .standard = "",
     .about = "The principals that may write unsigned records as this producer. `anonymous` "
              "matches every connection on a listener without authentication."},
    {"groups", FIELD_LIST, AT(producer, groups), .most = POLICY_LIST_MAX,
     .item_most = POLICY_TOPIC_NAME_MAX + 1, .standard = "", .later = true, .form = "^[^*]*\\*?$",
     .about = "The groups by which this [service](../how-to/trace-a-request.md#services) "
              "reads: exact names, or prefixes that end in `*`. This grants no permission."},
    {"internal", FIELD_LIST, AT(producer, internal), .most = POLICY_LIST_MAX,
     .item_most = POLICY_TOPIC_NAME_MAX, .standard = "", .later = true,
     .form = "^[A-Za-z0-9._-]+(-\\*)?$",
     .about = "Its [internal topics](../how-to/live-topics.md#internal-topics-of-frameworks), "
              "which need no contract and which only its team can use: exact names, or one of "
              "its `groups` followed by `-*`."},
    {"reads", FIELD_READS, AT(producer, reads), .most = POLICY_LIST_MAX, .standard = "",
     .later = true,
     .about = "The topics and fields on which the service "
              "[relies](../how-to/change-a-schema.md#declare-the-fields-that-a-service-reads); "
              "see below. This grants no permission."},
    {"replies", FIELD_REPLIES, AT(producer, replies), .most = POLICY_REPLIES_MAX, .standard = "",
     .later = true,
     .about = "The records that the service promises to answer; see below. `writ overdue` lists "
              "those without a reply. This grants no permission."},
};

static const struct field reply_fields[] = {
    {"to", FIELD_NAME, AT(reply, to), .least = 1, .most = POLICY_TOPIC_NAME_MAX,
     .about = "The topic whose records need a reply."},
    {"with", FIELD_WITH, AT(reply, with), .least = 1, .most = POLICY_REPLY_TOPICS_MAX,
     .about = "The topics of the replies. Each is a name, or `{topic: NAME, id: PLACE}` if the ID "
              "has another place there."},
    {"id", FIELD_TEXT, AT(reply, id), .least = 1, .most = INDEX_ITEM_MAX_BYTES,
     .form = INDEX_ITEM_FORM,
     .about = "The place of the ID that a record and its reply share, as in a Topic's `index`."},
    {"within", FIELD_DURATION, AT(reply, within_ms), .least = 100, .most = INT64_C(3650) * 86400000,
     .about = "The time for a reply, from when the record became readable."},
    {"when", FIELD_TEXT, AT(reply, when), .most = POLICY_RULE_EXPRESSION_MAX, .standard = "",
     .later = true,
     .about =
         "A CEL expression, as in a rule. Only the records for which it is true need a reply."},
};

static const struct field reply_topic_fields[] = {
    {"topic", FIELD_NAME, AT(reply_topic, topic), .least = 1, .most = POLICY_TOPIC_NAME_MAX,
     .about = "The topic's name."},
    {"id", FIELD_TEXT, AT(reply_topic, id), .least = 1, .most = INDEX_ITEM_MAX_BYTES,
     .standard = "null", .form = INDEX_ITEM_FORM,
     .about = "The place of the ID in this topic. Default: the same as in `to`."},
};

static const struct field read_fields[] = {
    {"topic", FIELD_NAME, AT(producer_read, topic), .least = 1, .most = POLICY_TOPIC_NAME_MAX,
     .about = "The exact name of a topic that the service's team may read."},
    {"fields", FIELD_LIST, AT(producer_read, fields), .most = POLICY_LIST_MAX,
     .item_most = READ_POINTER_MAX_BYTES, .standard = "", .form = "^/([^~]|~[01])*$",
     .about = "JSON Pointers into the value, in which `*` stands for every item or member. "
              "If the list is empty, the service is protected only against the topic's deletion."},
};

static const struct field key_fields[] = {
    {"id", FIELD_NAME, AT(producer_key, id), .least = 1, .most = POLICY_KEY_ID_MAX,
     .about = "The key's name; a signature's `kid` is `<producer>/<id>`."},
    {"public_key", FIELD_PUBLIC_KEY, AT(producer_key, public_key),
     .about = "The public key, 32 bytes as 43 characters of base64url."},
    {"not_before", FIELD_TIME, AT(producer_key, not_before_ms), .standard = "null",
     .about = "Not valid before this time (RFC 3339)."},
    {"not_after", FIELD_TIME, AT(producer_key, not_after_ms), .standard = "null",
     .about = "Not valid after this time (RFC 3339)."},
    {"state", FIELD_CHOICE, AT(producer_key, state), .choices = key_states, .standard = "active",
     .about = "Set by `writ key revoke`. Revocation is permanent."},
    {"revoked_at", FIELD_TIME, AT(producer_key, revoked_at_ms), .standard = "null",
     .about = "When it was revoked."},
    {"reason", FIELD_TEXT, AT(producer_key, reason), .most = POLICY_KEY_REASON_MAX, .standard = "",
     .about = "Why it was revoked."},
};

const struct field_table team_table = {"Team", "The owner of topics and producers.", team_fields,
                                       COUNT(team_fields)};
const struct field_table producer_table = {
    "Producer",
    "A service, also one that only reads: its logins, its keys, and what it writes and reads.",
    producer_fields, COUNT(producer_fields)};
const struct field_table reply_table = {"Reply of a Producer",
                                        "A promise to answer the records of one topic.",
                                        reply_fields, COUNT(reply_fields)};
const struct field_table reply_topic_table = {"Topic of a reply", "A topic that holds replies.",
                                              reply_topic_fields, COUNT(reply_topic_fields)};

const struct field_table *field_table_reads(void)
{
    static const struct field_table table = {"Read of a Producer",
                                             "What a service relies on in one topic.", read_fields,
                                             COUNT(read_fields)};
    return &table;
}

const struct field_table *field_table_keys(void)
{
    static const struct field_table table = {"Key of a Producer", "An Ed25519 public key.",
                                             key_fields, COUNT(key_fields)};
    return &table;
}
