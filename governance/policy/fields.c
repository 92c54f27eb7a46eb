#include "policy/fields.h"

#include "base/check.h"
#include "policy/attachments.h"
#include "policy/defaults.h"
#include "policy/delivery/retry.h"
#include "policy/foreign_signature.h"
#include "policy/limits.h"
#include "policy/masks/personal.h"
#include "policy/policy_fields.h"
#include "policy/trace/index.h"
#include "sign/sign.h"

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))
#define END_OF_CHOICES                                                                             \
    {                                                                                              \
        NULL, 0, false, NULL                                                                       \
    }

const struct field_choice field_events[] = {
    {"event", CONTRACT_EVENT, true, "reports that something happened"},
    {"command", CONTRACT_COMMAND, true, "requests an action"},
    {"change", CONTRACT_CHANGE, true,
     "reports a change of data; a redrive does not overwrite a later change of the key"},
    END_OF_CHOICES,
};

const struct field_choice field_formats[] = {
    {"json", SCHEMA_JSON, true,
     "JSON text (RFC 8259) under a JSON Schema, from draft 4 to 2020-12"},
    {"avro", SCHEMA_AVRO, true, "one value in Avro's binary encoding, under an Avro schema"},
    {"protobuf", SCHEMA_PROTOBUF, true, "one message of a `.proto` file, proto2 or proto3"},
    {"bytes", SCHEMA_BYTES, true, "any bytes, without a schema"},
    {"msgpack", SCHEMA_MSGPACK, true, "one MessagePack value, under a JSON Schema"},
    END_OF_CHOICES,
};

static const struct field_choice format_asserts[] = {
    {"annotate", false, true, "the `format` keyword is an annotation and is not validated"},
    {"assert", true, true, "a string that does not match its `format` is rejected"},
    END_OF_CHOICES,
};

static const struct field_choice unknown_fields[] = {
    {"refuse", UNKNOWN_REFUSE, true, "a value with an unknown field is rejected"},
    {"accept", UNKNOWN_ACCEPT, true,
     "unknown fields are accepted, as are unknown values of closed enums"},
    END_OF_CHOICES,
};

static const struct field_choice framings[] = {
    {"none", FRAMING_NONE, true, "no schema ID; the contract's schema applies"},
    {"confluent", FRAMING_CONFLUENT, true,
     "prefixed with 0x00 and the schema ID, as written by schema registry serializers"},
    {"header", FRAMING_HEADER, true,
     "the header `__value_schema_id` (for keys, `__key_schema_id`) holds the schema's GUID"},
    END_OF_CHOICES,
};

const struct field_choice field_accepts[] = {
    {"latest", ACCEPT_LATEST, true, "only the latest version"},
    {"compatible", ACCEPT_COMPATIBLE, true,
     "also older versions, back to the last incompatible change"},
    {"resolvable", ACCEPT_RESOLVABLE, true,
     "in addition, any Avro schema that resolves to the contract's schema without loss"},
    END_OF_CHOICES,
};

static const struct field_choice fallbacks[] = {
    {"older", FALLBACK_OLDER, true, "the older versions that `value.accept` allows are tried"},
    {"none", FALLBACK_NONE, true, "it is rejected"},
    END_OF_CHOICES,
};

static const struct field_choice subject_strategies[] = {
    {"topic", SUBJECTS_TOPIC, true, "the subject `TOPIC-value`"},
    {"record", SUBJECTS_RECORD, true,
     "also `TYPE` and `TOPIC-TYPE`, for each type that the schema lists"},
    END_OF_CHOICES,
};

static const struct field_choice tombstones[] = {
    {"allow", TOMBSTONES_ALLOW, true, "a null value is stored"},
    {"refuse", TOMBSTONES_REFUSE, true, "a null value is rejected"},
    END_OF_CHOICES,
};

const struct field_choice field_compatibilities[] = {
    {"NONE", 0, true, "a new schema version may differ in any way"},
    {"BACKWARD", 0, true, "it accepts everything that was valid under the previous version"},
    {"BACKWARD_TRANSITIVE", 0, true, "the same, for all earlier versions"},
    {"FORWARD", 0, true, "the previous version accepts everything that is valid under it"},
    {"FORWARD_TRANSITIVE", 0, true, "the same, for all earlier versions"},
    {"FULL", 0, true, "BACKWARD and FORWARD"},
    {"FULL_TRANSITIVE", 0, true, "both, for all earlier versions"},
    END_OF_CHOICES,
};

static const struct field_choice key_formats[] = {
    {"any", KEY_ANY, true, "keys are not validated"},
    {"string", KEY_STRING, true, "UTF-8 text"},
    {"bytes", KEY_BYTES, true, "any bytes"},
    {"json", KEY_JSON, true, NULL},
    {"avro", KEY_AVRO, true, NULL},
    {"protobuf", KEY_PROTOBUF, true, NULL},
    {"msgpack", KEY_MSGPACK, true, NULL},
    END_OF_CHOICES,
};

static const struct field_choice key_windows[] = {
    {"none", KEY_WINDOW_NONE, true, NULL},
    {"time", KEY_WINDOW_TIME, true, "8 bytes, for tumbling, hopping and sliding windows"},
    {"session", KEY_WINDOW_SESSION, true, "16 bytes"},
    END_OF_CHOICES,
};

static const struct field_choice partitioners[] = {
    {"murmur2", PARTITIONER_MURMUR2, true, "the default of Kafka's Java client"},
    {"crc32", PARTITIONER_CRC32, true, "the default of librdkafka"},
    {"any", PARTITIONER_UNSET, true, "each sender uses its own"},
    END_OF_CHOICES,
};

static const struct field_choice foreign_signatures[] = {
    {"reject", FOREIGN_REJECT, true, "a record with a foreign signature is rejected"},
    {"ignore", FOREIGN_IGNORE, true, "a record with a foreign signature counts as unsigned"},
    END_OF_CHOICES,
};

static const struct field_choice groups[] = {
    {"allow", GROUPS_ALLOW, true, "a record may have a single signature or a group signature"},
    {"refuse", GROUPS_REFUSE, true, "a record with a group signature is rejected"},
    END_OF_CHOICES,
};

static const struct field_choice once_ids[] = {
    {"signature", ONCE_SIGNATURE, true, "the key ID and `jti` of the record's signature"},
    {"header", ONCE_HEADER, true, "the value of `once.header`"},
    {"cloudevent", ONCE_CLOUDEVENT, true, "the headers `ce_source` and `ce_id` together"},
    END_OF_CHOICES,
};

static const struct field_choice replays[] = {
    {"partition", REPLAY_PARTITION, true, "once per partition"},
    {"topic", REPLAY_TOPIC, true, "once across all partitions"},
    END_OF_CHOICES,
};

static const struct field_choice cleanups[] = {
    {"delete", CLEANUP_DELETE, true, "records past the retention limits are deleted"},
    {"compact", CLEANUP_COMPACT, true,
     "the newest record of each key is kept regardless of age and size; every record needs a key"},
    {"compact,delete", CLEANUP_COMPACT_DELETE, true, "both"},
    END_OF_CHOICES,
};

static const struct field_choice timestamps[] = {
    {"create", TIMESTAMP_CREATE, true, "its producer's"},
    {"append", TIMESTAMP_APPEND, true,
     "the time at which the leader appends the record, replacing the producer's"},
    END_OF_CHOICES,
};

static const struct field_choice orderings[] = {
    {"none", QUEUE_ORDERING_NONE, true, NULL},
    {"key", QUEUE_ORDERING_KEY, true,
     "no record is delivered while an earlier one with its key is unfinished"},
    END_OF_CHOICES,
};

static const struct field_choice dead_letters[] = {
    {"keep", DEAD_LETTERS_KEEP, true, "in the group's dead-letter topic"},
    {"drop", DEAD_LETTERS_DROP, true, "as in Kafka"},
    END_OF_CHOICES,
};

const struct field_choice field_flushes[] = {
    {"sync", FLUSH_SYNC, true, "acknowledged after it is synced to disk"},
    {"replicated", FLUSH_REPLICATED, true,
     "acknowledged after it is written, and synced shortly afterwards; requires "
     "`min_insync_replicas` of 2 or more, and [can lose "
     "records](../concepts/guarantees.md#acknowledging-before-the-sync) if all "
     "in-sync replicas lose power"},
    END_OF_CHOICES,
};

const struct field_choice field_modes[] = {
    {"enforce", MODE_ENFORCE, true, "a record that violates the contract is rejected"},
    {"shadow", MODE_SHADOW, true,
     "all records are stored; violations are counted and recorded in the ledger"},
    {"quarantine", MODE_QUARANTINE, true,
     "records that violate the contract go to the topic `<name>.quarantine` with the reasons; the "
     "others are stored"},
    {"off", MODE_OFF, true, "records are not validated"},
    END_OF_CHOICES,
};

static const struct field_choice derived_topics[] = {
    {"listed", DERIVED_LISTED, true, "subscriptions by pattern match them"},
    {"unlisted", DERIVED_UNLISTED, true, "clients reach them by name only"},
    END_OF_CHOICES,
};

static const struct field_choice accesses[] = {
    {"team", CONTRACT_ACCESS_TEAM, true,
     "the team's members and logins read and write it without a Grant or Producer"},
    {"listed", CONTRACT_ACCESS_LISTED, true,
     "every writer needs a Producer, and the team's logins need a Grant to read"},
    END_OF_CHOICES,
};

static const struct field_choice rule_modes[] = {
    {"enforce", RULE_ENFORCE, true, "a violation is handled as the contract's `mode` says"},
    {"shadow", RULE_SHADOW, true, "a violation is only counted and recorded in the ledger"},
    END_OF_CHOICES,
};

const struct field_choice field_rule_imports[] = {
    {"ignore", RULE_IGNORE, true, NULL},
    {"shadow", RULE_SHADOW, true, NULL},
    {"enforce", RULE_ENFORCE, true, NULL},
    END_OF_CHOICES,
};

static const struct field_choice rule_dialects[] = {
    {"cel", RULE_DIALECT_CEL, true, NULL},
    {"confluent", RULE_DIALECT_CONFLUENT, true,
     "a condition of Confluent's `ruleSet`, with the variable `message` and an optional guard"},
    END_OF_CHOICES,
};

const struct field_choice field_personal_modes[] = {
    {"none", PERSONAL_NONE, true, "the records have no personal data"},
    {"label", PERSONAL_LABEL, true, "they have some, and every reader sees it"},
    {"mask", PERSONAL_MASK, true,
     "readers without a Grant that has `personal: true` get the marked fields masked"},
    END_OF_CHOICES,
};

static bool has_schema(const struct contract *c)
{
    return c->value.format != SCHEMA_BYTES || c->key.schema_text.n > 0;
}

static bool is_protobuf(const struct contract *c)
{
    return c->value.format == SCHEMA_PROTOBUF;
}

static bool has_room_for_dead_letters(const struct contract *c)
{
    return ladder_topic_ok(c->name);
}

/* With fewer, a write must not need the replica whose node is restarting. */
static bool has_three_replicas(const struct contract *c)
{
    return c->replicas >= DEFAULT_REPLICAS;
}

#define AT(type, member)  .offset = (uint16_t)offsetof(struct type, member)
#define AT2(type, member) .offset2 = (uint16_t)offsetof(struct type, member)

static const struct field topic_fields[] = {
    {"name", FIELD_NAME, AT(contract, name), .least = 1, .most = POLICY_TOPIC_NAME_MAX,
     .about = "The topic's name in Kafka."},
    {"team", FIELD_NAME, AT(contract, team), .least = 1, .most = POLICY_NAME_MAX,
     .about = "The team that owns the topic. It must exist."},
    {"description", FIELD_TEXT, AT(contract, description), .most = POLICY_TEXT_MAX, .standard = "",
     .about = "What the records mean, for readers outside the team."},
    {"event", FIELD_CHOICE, AT(contract, event), .choices = field_events, .standard = "event",
     .about = "The kind of message."},
    {"type", FIELD_TEXT, AT(contract, type), .most = POLICY_TYPE_MAX, .standard = "",
     .about = "The topic's message type, e.g. `com.example.shop.OrderPlaced`. With a "
              "Protobuf schema, it selects the message used for values."},
    {"value.format", FIELD_CHOICE, AT(contract, value.format), .choices = field_formats,
     .about = "The format of record values."},
    {"value.schema", FIELD_SOURCE, AT(contract, value.schema_text), .most = POLICY_SCHEMA_MAX_BYTES,
     .standard = "null",
     .about = "The schema, as text or inline JSON. In a file read by the CLI, text that begins "
              "with `./`, `../` or `/` is a path relative to that file. Not allowed for bytes; "
              "required for other formats."},
    {"value.formats", FIELD_CHOICE_BOOL, AT(contract, value.check_formats),
     .choices = format_asserts, .standard = "assert", .otherwise = "annotate",
     .about = "Whether the JSON Schema keyword `format` is validated."},
    {"value.unknown_fields", FIELD_CHOICE, AT(contract, value.unknown_fields),
     .choices = unknown_fields, .standard = "refuse", .later = true,
     .about = "Protobuf only: how to handle fields that are not in the schema."},
    {"value.framing", FIELD_CHOICE, AT(contract, value.framing), .choices = framings,
     .standard = "none", .about = "How a value identifies its schema."},
    {"value.compatibility", FIELD_CHOICE_TEXT, AT(contract, value.compatibility),
     .choices = field_compatibilities, .standard = "FULL", .otherwise = "NONE",
     .about = "The compatibility required of a new schema version. An incompatible version is "
              "rejected unless `breaks-schema` is accepted."},
    {"value.examples", FIELD_SOURCES, AT(contract, value.examples), .most = POLICY_EXAMPLES_MAX,
     .item_most = POLICY_EXAMPLE_MAX_BYTES, .standard = "",
     .about = "Payloads that must be valid: text, inline JSON, or paths as for the schema. "
              "Examples are JSON for every format."},
    {"value.accept", FIELD_CHOICE, AT(contract, value.accept), .choices = field_accepts,
     .standard = "compatible", .later = true, .applies = has_schema, .otherwise = "latest",
     .about = "Which schema versions a value or key may use."},
    {"value.fallback", FIELD_CHOICE, AT(contract, value.fallback), .choices = fallbacks,
     .standard = "none", .later = true, .otherwise = "null",
     .about = "What happens to a JSON or MessagePack key or value that names no schema version and "
              "violates the latest."},
    {"value.subjects", FIELD_CHOICE, AT(contract, value.subjects), .choices = subject_strategies,
     .standard = "null", .later = true,
     .about = "Where producers register the schemas of values; see [record "
              "types](registry.md#record-types). Default: `topic`."},
    {"value.tombstones", FIELD_CHOICE, AT(contract, value.tombstones), .choices = tombstones,
     .standard = "null", .later = true,
     .about = "Whether a record may have a null value, as Debezium sends after a delete. Default: "
              "`allow` if `retention.cleanup` includes compaction, otherwise `refuse`."},
    {"value.protovalidate", FIELD_CHOICE, AT(contract, value.protovalidate),
     .choices = field_rule_imports, .standard = "enforce", .later = true, .applies = is_protobuf,
     .otherwise = "ignore",
     .about = "Protobuf only: whether the schema's `buf.validate` options apply as rules."},
    {"value.references", FIELD_TAGS, AT(contract, value.reference_names),
     AT2(contract, value.references), .most = POLICY_HEADERS_MAX,
     .item_most = POLICY_TOPIC_NAME_MAX, .standard = "", .later = true,
     .about = "Schemas from other subjects: a map from the name used in this schema to "
              "`subject@version`, or to a subject alone for its latest version. They are embedded "
              "in the schema when the contract is applied."},
    {"key.format", FIELD_CHOICE, AT(contract, key.format), .choices = key_formats,
     .standard = "any",
     .about = "The format of record keys. The formats with a schema work as for values."},
    {"key.required", FIELD_BOOL, AT(contract, key.required), .standard = "false",
     .about = "Whether a record without a key is rejected."},
    {"key.window", FIELD_CHOICE, AT(contract, key.window), .choices = key_windows,
     .standard = "none", .later = true,
     .about = "The [window](../how-to/frameworks.md#windowed-keys) that Kafka Streams appends "
              "to each key. The format applies to the part before it."},
    {"key.schema", FIELD_SOURCE, AT(contract, key.schema_text), .most = POLICY_KEY_SCHEMA_MAX_BYTES,
     .standard = "null", .later = true,
     .about = "The key schema, given as for values. Required for formats that use a schema."},
    {"key.examples", FIELD_SOURCES, AT(contract, key.examples), .most = POLICY_EXAMPLES_MAX,
     .item_most = POLICY_KEY_EXAMPLE_MAX_BYTES, .standard = "", .later = true,
     .about = "Keys that must be valid, as for values."},
    {"key.framing", FIELD_CHOICE, AT(contract, key.framing), .choices = framings,
     .standard = "none", .later = true,
     .about = "How a key identifies its schema, as in `value.framing`."},
    {"key.canonical", FIELD_BOOL, AT(contract, key.canonical), .standard = "false", .later = true,
     .about = "Whether HTTP routes write JSON keys in [one spelling](events.md#json-keys), as "
              "Confluent's REST Proxy does. If it is omitted, a new topic with `key.format: json` "
              "gets true, and an existing one keeps its value."},
    {"key.partitioner", FIELD_CHOICE, AT(contract, key.partitioner), .choices = partitioners,
     .standard = "murmur2", .later = true, .otherwise = "any",
     .about = "The hash that [maps a key to its "
              "partition](../how-to/client-config.md#keep-each-key-in-one-partition). Records "
              "in other partitions are counted, and a compacted topic rejects them."},
    {"headers.required", FIELD_LIST, AT(contract, headers_required), .most = POLICY_HEADERS_MAX,
     .item_most = POLICY_HEADER_NAME_MAX, .standard = "",
     .about = "Header names that each record must carry, with a value."},
    {"signing.required", FIELD_BOOL, AT(contract, signing.required), .standard = "false",
     .about = "Whether an unsigned record is rejected. A signature that is present is verified in "
              "either case."},
    {"signing.window", FIELD_DURATION, AT(contract, signing.window_ms), .least = 1000,
     .most = 3600000, .standard = "2m",
     .about = "Maximum difference between the signature's time and both the broker's clock and the "
              "record's timestamp."},
    {"signing.headers", FIELD_LIST, AT(contract, signing.headers), .most = SIGN_SH_MAX,
     .item_most = POLICY_HEADER_NAME_MAX, .standard = "",
     .about = "Header names that a signature must cover."},
    {"signing.groups", FIELD_CHOICE, AT(contract, signing.groups), .choices = groups,
     .standard = "null", .later = true,
     .about = "Whether [group signatures](signatures.md#group-signatures) are accepted. Default: "
              "`refuse`."},
    {"signing.foreign", FIELD_CHOICE, AT(contract, signing.foreign), .choices = foreign_signatures,
     .standard = "ignore", .later = true, .applies = foreign_signature_may_be_ignored,
     .otherwise = "null",
     .about = "What happens to a [signature that was made for another topic, key or header "
              "value](signatures.md#foreign-signatures), such as one that a stream processor "
              "forwards. With `signing.required` or `once.id: signature`, it is always rejected."},
    {"signing.replay", FIELD_CHOICE, AT(contract, signing.replay), .choices = replays,
     .standard = "null", .later = true,
     .about = "Shorthand for `once: { id: signature, replay: ... }`, and stored in that form."},
    {"once.id", FIELD_CHOICE, AT(contract, once.id), .choices = once_ids, .standard = "null",
     .later = true,
     .about = "The ID by which a record is [stored once](../how-to/exactly-once.md#deduplication). "
              "Default: `header` "
              "if `once.header` is set, `signature` in a new contract with `signing.required` and "
              "[several partitions](signatures.md#verification-by-the-broker), and otherwise no "
              "deduplication."},
    {"once.header", FIELD_TEXT, AT(contract, once.header), .most = POLICY_HEADER_NAME_MAX,
     .standard = "", .later = true,
     .about = "The header that holds the record ID. Each record must carry it, with a value."},
    {"once.window", FIELD_DURATION, AT(contract, once.window_ms), .least = 1000,
     .most = INT64_C(365) * 86400000, .standard = "null", .later = true,
     .about = "How long after a record is stored another one with its ID counts as a duplicate. "
              "Default: `retention.time`, but at most `30d`; with `retention.cleanup: compact`, "
              "`30d`. To lengthen a window of `1h`, state the new one, because omitting the field "
              "keeps that value."},
    {"once.replay", FIELD_CHOICE, AT(contract, once.replay), .choices = replays, .standard = "null",
     .later = true,
     .about = "The scope within which an ID is unique. Default: `topic`. Omitting the field does "
              "not change the scope of a topic that already has `once`."},
    {"retention.time", FIELD_DURATION, AT(contract, retention.time_ms), .least = 1000,
     .most = INT64_MAX, .standard = "7d",
     .about = "How long records are kept; `forever` means no time limit."},
    {"retention.bytes", FIELD_SIZE, AT(contract, retention.size_bytes), .least = 1,
     .most = INT64_MAX, .standard = "unlimited", .about = "Maximum size retained per partition."},
    {"retention.cleanup", FIELD_CHOICE, AT(contract, retention.cleanup), .choices = cleanups,
     .standard = "delete", .about = "How old records are removed."},
    {"retention.local", FIELD_DURATION, AT(contract, retention.local_ms), .least = 1000,
     .most = INT64_MAX, .standard = "null", .later = true,
     .about = "Turns tiered storage on: older records are kept only in the object store. At most "
              "`retention.time`."},
    {"retention.local_bytes", FIELD_SIZE, AT(contract, retention.local_bytes), .least = 1,
     .most = INT64_MAX, .standard = "null", .later = true,
     .about = "Turns tiered storage on: the size per partition that stays on the nodes' disks. At "
              "most `retention.bytes`."},
    {"compaction.min_lag", FIELD_DURATION, AT(contract, compaction.min_lag_ms), .most = INT64_MAX,
     .standard = "null", .later = true,
     .about = "Records younger than this are not compacted. Default: 0s."},
    {"compaction.max_lag", FIELD_DURATION, AT(contract, compaction.max_lag_ms), .least = 1000,
     .most = INT64_MAX, .standard = "null", .later = true,
     .about = "Replaced and deleted records are removed within this time. Default: no deadline."},
    {"compaction.delete_retention", FIELD_DURATION, AT(contract, compaction.delete_retention_ms),
     .most = INT64_MAX, .standard = "null", .later = true,
     .about = "How long a tombstone is kept after compaction first processes it. Default: 1d."},
    {"compaction.dirty_percent", FIELD_INT, AT(contract, compaction.dirty_percent), .most = 100,
     .standard = "null", .later = true,
     .about = "A partition is compacted when more than this percentage of its closed segments is "
              "uncompacted. Default: 50."},
    {"timestamp.source", FIELD_CHOICE, AT(contract, timestamp.source), .choices = timestamps,
     .standard = "null", .later = true,
     .about = "The source of record timestamps. Default: `create`."},
    {"timestamp.past", FIELD_DURATION, AT(contract, timestamp.past_ms), .least = 1000,
     .most = INT64_MAX, .standard = "null", .later = true, .may_be_forever = true,
     .about =
         "Maximum age of a record's timestamp; older records are rejected. Default: `forever`."},
    {"timestamp.future", FIELD_DURATION, AT(contract, timestamp.future_ms), .least = 1000,
     .most = INT64_MAX, .standard = "1h", .later = true,
     .about = "How far a record's timestamp may be ahead of the cluster's clock; `forever` means "
              "no limit. It also applies while the contract is not enforced."},
    {"attachments.max_size", FIELD_SIZE, AT(contract, attachments.max_bytes), .least = 1,
     .most = ATTACHMENT_MAX_BYTES, .standard = "null", .later = true,
     .about = "Allows [uploading objects](attachments.md) up to this size."},
    {"attachments.unused", FIELD_DURATION, AT(contract, attachments.unused_ms), .least = 1000,
     .most = INT64_C(365) * 86400000, .standard = "null", .later = true,
     .about = "How long an object is kept if no record names it. Default: `1d`."},
    {"attachments.prefixes", FIELD_LIST, AT(contract, attachments.prefixes),
     .most = ATTACHMENT_PREFIXES_MAX, .item_most = ATTACHMENT_URL_MAX, .standard = "",
     .later = true, .form = "^[a-z][a-z0-9+.-]*://[^/].*/$",
     .about = "URL prefixes under which records may name external objects."},
    {"partitions", FIELD_INT, AT(contract, partitions), .least = 1, .most = POLICY_PARTITIONS_MAX,
     .standard = "1", .about = "Number of partitions. It can be increased but not decreased."},
    {"replicas", FIELD_INT, AT(contract, replicas), .least = 1, .most = POLICY_REPLICAS_MAX,
     .standard = "3", .otherwise = "1",
     .about = "Number of nodes that hold each partition. In a cluster of fewer than three nodes, "
              "the default is one on each, and [grows with the "
              "cluster](../how-to/change-a-contract.md#change-the-replication-factor)."},
    {"limits.record", FIELD_SIZE, AT(contract, record_limit_bytes), .least = 1,
     .most = POLICY_RECORD_MAX_BYTES, .standard = "1MiB",
     .about =
         "Maximum uncompressed record size, counting key, value, header names and header values."},
    {"limits.rate", FIELD_NOT_BUILT,
     .about = "leave it out, and limit the producers with a Quota document"},
    {"min_insync_replicas", FIELD_INT, AT(contract, min_insync_replicas), .least = 1,
     .most = POLICY_REPLICAS_MAX, .standard = "2", .applies = has_three_replicas, .otherwise = "1",
     .about = "How many replicas must have a record before it is acknowledged (`acks=all`). With "
              "fewer than three replicas, the default is 1."},
    {"flush", FIELD_CHOICE, AT(contract, flush), .choices = field_flushes, .standard = "sync",
     .about = "When a record is acknowledged."},
    {"mode", FIELD_CHOICE, AT(contract, mode), .choices = field_modes, .standard = "enforce",
     .about = "How the contract is enforced. (YAML 1.1 reads `off` as false; both mean off.)"},
    {"retry", FIELD_LIST, AT(contract, retry), .most = LADDER_RUNGS_MAX, .item_most = 32,
     .repeats = true, .standard = "", .later = true, .form = "^[0-9]+(ms|s|m|h|d)",
     .about = "Delays, such as `[10s, 1m, 10m]`, after which a record that a consumer returns is "
              "redelivered to its group ([retries](../how-to/retries.md)). Each is between 100ms "
              "and 30d."},
    {"queue.ordering", FIELD_CHOICE, AT(contract, queue.ordering), .choices = orderings,
     .standard = "null", .later = true,
     .about = "The order in which [queues](../how-to/queues.md) deliver. Default: `none`."},
    {"queue.dead_letters", FIELD_CHOICE, AT(contract, queue.dead_letters), .choices = dead_letters,
     .standard = "keep", .later = true, .applies = has_room_for_dead_letters, .otherwise = "null",
     .about = "What queues and webhooks do with a record that they give up. The default does not "
              "apply if the topic's name leaves no room for that of a dead-letter topic."},
    {"index", FIELD_LIST, AT(contract, index), .most = INDEX_ITEMS_MAX,
     .item_most = INDEX_ITEM_MAX_BYTES, .standard = "", .later = true, .form = INDEX_ITEM_FORM,
     .about = "Further IDs by which [`writ trace`](../how-to/trace-a-request.md) finds a record: "
              "`key`, `header:NAME`, or a JSON Pointer such as `/order/id`. More than 8 need "
              "`personal.subjects`."},
    {"rules", FIELD_RULES, AT(contract, rules), .most = POLICY_RULES_MAX, .standard = "",
     .later = true, .about = "[Conditions](#rule) that each record must meet."},
    {"personal.mode", FIELD_CHOICE, AT(contract, personal.mode), .choices = field_personal_modes,
     .standard = "null", .later = true,
     .about = "Whether the records have [personal data](../how-to/personal-data.md), and whether "
              "it is hidden. Masks apply in every `mode`, and also where governance is off."},
    {"personal.show", FIELD_LIST, AT(contract, personal.show), .most = PERSONAL_SHOW_MAX,
     .item_most = PERSONAL_ITEM_MAX_BYTES, .standard = "null", .later = true, .keeps_empty = true,
     .form = "^(header:.|(attachments|value|key|(key)?(/([^~/]|~[01])*)+)$)",
     .about = "[What readers without clearance see](masks.md#show): JSON Pointers into the value, "
              "`key`, `key/POINTER`, `header:NAME` or `attachments`. Everything else is hidden, so "
              "an empty list hides everything."},
    {"personal.pseudonyms", FIELD_TAGS, AT(contract, personal.pseudonym_places),
     AT2(contract, personal.pseudonym_kinds), .most = PERSONAL_FIELDS_MAX,
     .item_most = PERSONAL_ITEM_MAX_BYTES, .standard = "", .later = true,
     .about =
         "The fields, keys or headers whose IDs are replaced by [pseudonyms](masks.md#pseudonyms), "
         "each with the kind of its ID, such as `key: email`."},
    {"personal.fields", FIELD_LIST, AT(contract, personal.fields), .most = PERSONAL_FIELDS_MAX,
     .item_most = PERSONAL_ITEM_MAX_BYTES, .standard = "", .later = true,
     .form = "^(header:.|(attachments|value|key|(key)?(/([^~/]|~[01])*)+)$)",
     .about = "What to hide or label: JSON Pointers into the value, in which `*` is every item "
              "of an array or map, `value` for all of it, `header:NAME`, `attachments`, or, with "
              "`label` or `show`, `key`."},
    {"personal.tags", FIELD_LIST, AT(contract, personal.tags), .most = PERSONAL_TAGS_MAX,
     .item_most = PERSONAL_ITEM_MAX_BYTES, .standard = "", .later = true,
     .about = "Also marks the fields that have one of these tags in the schema's `confluent:tags` "
              "or `confluent.field_meta`. `debug_redact` selects that Protobuf option."},
    {"personal.subjects", FIELD_TAGS, AT(contract, personal.subject_places),
     AT2(contract, personal.subject_kinds), .most = INDEX_ITEMS_MAX,
     .item_most = INDEX_ITEM_MAX_BYTES, .standard = "", .later = true,
     .about = "The fields, keys or headers that identify a person, each with the "
              "[kind](erasures.md#what-is-erased) of its ID, such as `/customer/id: customer`. "
              "They are added to `index`."},
    {"personal.subject", FIELD_TEXT, AT(contract, personal.subject), .most = INDEX_ITEM_MAX_BYTES,
     .standard = "", .later = true,
     .about = "Instead of `personal.subjects`: the item of `index` that identifies a person, "
              "without a kind."},
    {"personal.former_subjects", FIELD_LIST, AT(contract, personal.former_subjects),
     .most = INDEX_PLAIN_ITEMS_MAX - 1, .item_most = INDEX_ITEM_MAX_BYTES, .standard = "",
     .later = true,
     .about = "Items of `index` that identified a person in older records. For a record without "
              "`personal.subject`, the first of these that it has counts."},
    {"personal.replace", FIELD_VALUES, AT(contract, personal.replace_pointers),
     AT2(contract, personal.replace_values), .most = PERSONAL_FIELDS_MAX,
     .item_most = PERSONAL_REPLACEMENT_MAX_BYTES, .standard = "", .later = true,
     .about = "Maps the pointer of a masked field, or of a required part of one, to the value that "
              "readers without clearance see. It is used instead of the [one that Writ "
              "chooses](masks.md#replacements)."},
    {"derived_topics", FIELD_CHOICE, AT(contract, derived_topics), .choices = derived_topics,
     .standard = "unlisted", .later = true, .otherwise = "null",
     .about = "How Kafka clients find the topic's quarantine, retry and dead-letter topics "
              "([derived topics](../how-to/live-topics.md#derived-topics))."},
    {"access", FIELD_CHOICE, AT(contract, access), .choices = accesses, .standard = "team",
     .later = true,
     .about = "With access control, the [rights of the topic's "
              "team](../how-to/permissions.md#what-a-team-may-do)."},
    {"deprecated.successor", FIELD_NAME, AT(contract, deprecated.successor), .least = 1,
     .most = POLICY_TOPIC_NAME_MAX, .standard = "null", .later = true,
     .about = "Marks the topic as [deprecated](../how-to/change-a-contract.md#deprecate-a-topic), "
              "and names the topic "
              "to use instead."},
    {"deprecated.sunset", FIELD_TIME, AT(contract, deprecated.sunset_ms), .or_date = true,
     .standard = "null", .later = true,
     .about = "Marks the topic as deprecated, and says from when its team may delete it: a date "
              "such as `2027-06-30`, or a time (RFC 3339). Nothing stops by itself."},
    {"tags", FIELD_TAGS, AT(contract, tag_names), AT2(contract, tag_values),
     .most = POLICY_TAGS_MAX, .item_most = POLICY_TAG_MAX, .standard = "",
     .about = "User-defined names and values."},
    {"policy_defaults", FIELD_VALUES, AT(contract, defaults.paths), AT2(contract, defaults.values),
     .most = POLICY_DEFAULTS_MAX, .item_most = POLICY_DEFAULTS_MAX_BYTES, .standard = "",
     .keeps_empty = true, .later = true,
     .about = "Set by the cluster: the [defaults of Policies](../how-to/policies.md#defaults) at "
              "the time of the topic's first contract, and the [values that an upgraded topic "
              "keeps](../how-to/upgrade.md#values-that-existing-topics-keep). They supply the "
              "fields that later versions of the contract omit."},
};

static const struct field rule_fields[] = {
    {"name", FIELD_NAME, AT(contract_rule, name), .least = 1, .most = POLICY_RULE_NAME_MAX,
     .about = "The rule's name in verdicts, unique within the document."},
    {"expression", FIELD_TEXT, AT(contract_rule, expression), .least = 1,
     .most = POLICY_RULE_EXPRESSION_MAX, .about = "A CEL expression that must be true."},
    {"message", FIELD_TEXT, AT(contract_rule, message), .most = POLICY_RULE_MESSAGE_MAX,
     .standard = "", .later = true,
     .about = "What the producer is told about a violation. Default: the expression."},
    {"mode", FIELD_CHOICE, AT(contract_rule, mode), .choices = rule_modes, .standard = "enforce",
     .about = "How the rule is enforced."},
    {"dialect", FIELD_CHOICE, AT(contract_rule, dialect), .choices = rule_dialects,
     .standard = "cel", .later = true, .about = "How the expression is read."},
};

static const struct field_table topic_table = {"Topic", "The contract of one topic.", topic_fields,
                                               COUNT(topic_fields)};

_Static_assert(COUNT(topic_fields) <= FIELDS_MAX, "the parser has a flag for each field");

const struct field_table *field_table_of(enum document_kind kind)
{
    static const struct field_table *const tables[DOCUMENT_KINDS] = {
        [DOCUMENT_TOPIC] = &topic_table,       [DOCUMENT_TEAM] = &team_table,
        [DOCUMENT_PRODUCER] = &producer_table, [DOCUMENT_POLICY] = &policy_table,
        [DOCUMENT_GRANT] = &grant_table,       [DOCUMENT_QUOTA] = &quota_table,
        [DOCUMENT_WEBHOOK] = &webhook_table,   [DOCUMENT_LINK] = &link_table};
    ASSERT((unsigned)kind < DOCUMENT_KINDS);
    return tables[kind];
}

const struct field *contract_field(const char *path)
{
    for (size_t i = 0; i < COUNT(topic_fields); i++)
        if (strcmp(topic_fields[i].path, path) == 0)
            return &topic_fields[i];
    return NULL;
}

size_t contract_field_index(const struct field *f)
{
    ASSERT(f >= topic_fields && f < topic_fields + COUNT(topic_fields));
    return (size_t)(f - topic_fields);
}

const struct field_table *field_table_rules(void)
{
    static const struct field_table table = {
        "Rule", "A condition on records, in a Topic or a Policy.", rule_fields, COUNT(rule_fields)};
    return &table;
}

const char *document_kind_name(enum document_kind k)
{
    return field_table_of(k)->title;
}
