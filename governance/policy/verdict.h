/* The stable reason codes of a verdict (docs/reference/verdicts.md). One table, from which the
 * documentation page is generated; codes are never renumbered or reused. */
#ifndef POLICY_VERDICT_H
#define POLICY_VERDICT_H

#include "base/slice.h"

/* X(symbol, "code", "cause", "remedy") */
#define VERDICT_CODES(X)                                                                           \
    X(ACCEPTED, "accepted", "The record meets its contract.", "Nothing to do.")                    \
    X(TOPIC_UNKNOWN, "topic.unknown", "No such topic.", "Register it: writ apply -f FILE.")        \
    X(TOPIC_UNGOVERNED, "topic.ungoverned",                                                        \
      "The topic has no contract, and its namespace requires one.",                                \
      "Register a contract: writ apply -f FILE. For the topics of a framework, apply a Policy.")   \
    X(TOPIC_DELETED, "topic.deleted", "The topic was deleted.", "Use its successor.")              \
    X(WRITE_NOT_GRANTED, "write.not-granted",                                                      \
      "The connection's principal does not belong to a producer that is granted this topic.",      \
      "Grant the topic to a producer, or sign the record.")                                        \
    X(RECORD_TOO_LARGE, "record.too-large", "The record is larger than the contract allows.",      \
      "Send a smaller record, or raise limits.record in the contract.")                            \
    X(KEY_REQUIRED, "key.required", "The contract requires a key.", "Send a key.")                 \
    X(KEY_INVALID, "key.invalid",                                                                  \
      "The key does not match the contract's key format, or is in the wrong partition.",           \
      "Fix the key, or use the contract's key.partitioner.")                                       \
    X(HEADER_MISSING, "header.missing", "A header that the contract requires is absent.",          \
      "Send the header.")                                                                          \
    X(TYPE_MISMATCH, "type.mismatch",                                                              \
      "A redrive has found a dead letter that belongs to another topic.",                          \
      "Redrive that topic's dead letters too.")                                                    \
    X(SCHEMA_MISSING, "schema.missing", "The record carries no schema id.",                        \
      "Use a serializer that matches the contract's framing.")                                     \
    X(SCHEMA_UNKNOWN, "schema.unknown", "No schema has this id.", "Register the schema.")          \
    X(SCHEMA_WRONG_SUBJECT, "schema.wrong-subject", "The schema belongs to another subject.",      \
      "Use a schema of the contract's subject.")                                                   \
    X(SCHEMA_RETIRED, "schema.retired", "The schema version is no longer allowed.",                \
      "Use a newer version.")                                                                      \
    X(PAYLOAD_INVALID, "payload.invalid", "The value violates the contract's schema.",             \
      "Fix the value at the location given in the message.")                                       \
    X(PAYLOAD_MALFORMED, "payload.malformed",                                                      \
      "The value cannot be parsed in the contract's format.", "Check the serializer.")             \
    X(SIGNATURE_MISSING, "signature.missing", "The contract requires a signature.",                \
      "Sign the record: writ sign, or a helper library.")                                          \
    X(SIGNATURE_MALFORMED, "signature.malformed", "The signature header cannot be read.",          \
      "Use a helper library; see docs/reference/signatures.md.")                                   \
    X(SIGNATURE_DUPLICATE, "signature.duplicate",                                                  \
      "The record has more than one signature header.", "Send exactly one.")                       \
    X(SIGNATURE_ALGORITHM, "signature.algorithm",                                                  \
      "The algorithm is not EdDSA (Ed25519), or the contract does not allow group signatures.",    \
      "Sign with an Ed25519 key. For group signatures, set signing.groups: allow in the "          \
      "contract.")                                                                                 \
    X(SIGNATURE_KEY_UNKNOWN, "signature.key-unknown", "No producer has this key.",                 \
      "Add the public key: writ key add.")                                                         \
    X(SIGNATURE_KEY_INACTIVE, "signature.key-inactive", "The key is not valid at this time.",      \
      "Use an active key.")                                                                        \
    X(SIGNATURE_KEY_REVOKED, "signature.key-revoked", "The key was revoked.", "Use a new key.")    \
    X(SIGNATURE_NOT_GRANTED, "signature.not-granted",                                              \
      "The key's producer is not granted this topic.", "Grant the topic to the producer.")         \
    X(SIGNATURE_EXPIRED, "signature.expired", "The signature is older than the window.",           \
      "Sign when sending; check the clock.")                                                       \
    X(SIGNATURE_FUTURE, "signature.future", "The signature's time is too far in the future.",      \
      "Check the clock.")                                                                          \
    X(SIGNATURE_REPLAYED, "signature.replayed", "A record with this signature is already stored.", \
      "Sign each record separately; use an idempotent producer for retries.")                      \
    X(SIGNATURE_CONTEXT, "signature.context",                                                      \
      "The signature was made for another topic, key or header set.",                              \
      "Sign for this topic. If the signature was forwarded, remove its header, or set "            \
      "signing.foreign: ignore in the contract.")                                                  \
    X(SIGNATURE_INVALID, "signature.invalid",                                                      \
      "The signature does not match the value and the signing key.",                               \
      "The record was altered after signing, or signed with another key.")                         \
    X(TOMBSTONE_FORBIDDEN, "tombstone.forbidden",                                                  \
      "The value is null, and the topic does not accept tombstones.",                              \
      "Send a value, or set value.tombstones: allow in the contract.")                             \
    X(RATE_EXCEEDED, "rate.exceeded",                                                              \
      "An HTTP client has exceeded its quota. Kafka clients are throttled instead.", "Slow down.") \
    X(CATALOGUE_STALE, "catalogue.stale",                                                          \
      "This node's copy of the catalogue is too old to validate records.",                         \
      "Retry; clients do this automatically.")                                                     \
    X(TIMESTAMP_FUTURE, "timestamp.future",                                                        \
      "The record's timestamp is too far ahead of the cluster's clock.",                           \
      "Use timestamps in milliseconds; check the clock.")                                          \
    X(TIMESTAMP_PAST, "timestamp.past",                                                            \
      "The record's timestamp is older than the contract allows.",                                 \
      "Use timestamps in milliseconds; for old events, raise timestamp.past.")                     \
    X(ACCESS_DENIED, "access.denied",                                                              \
      "Access control denied a write, or a request that precedes one. Only the ledger shows this " \
      "code; the client receives Kafka's authorization error.",                                    \
      "Check with writ can, and grant the permission.")                                            \
    X(OBJECT_MISSING, "object.missing",                                                            \
      "The record names an object that its topic does not have.",                                  \
      "Upload the object before sending the record.")                                              \
    X(OBJECT_INVALID, "object.invalid", "The header writ-object cannot be read.",                  \
      "Use sha256:DIGEST or URL#sha256=DIGEST; see docs/reference/attachments.md.")                \
    X(OBJECT_NOT_ALLOWED, "object.not-allowed",                                                    \
      "The record names an object in a place that the contract does not allow.",                   \
      "Use a URL under one of attachments.prefixes, without dot segments.")                        \
    X(RULE_FAILED, "rule.failed", "The record violates a rule of its contract or of a Policy.",    \
      "Fix the record as the rule's message says.")                                                \
    X(RULE_ERROR, "rule.error",                                                                    \
      "A rule cannot be evaluated: a field is absent, or a conversion or calculation fails.",      \
      "Fix the record, or guard the field with has() in the rule.")                                \
    X(RULE_LIMIT, "rule.limit", "The rules need more steps or memory than a record may use.",      \
      "Send fewer items in one record, or avoid nested iteration in the rule.")                    \
    X(TOPIC_LINKED, "topic.linked",                                                                \
      "A link has closed the topic: its records are written in another cluster.",                  \
      "Write to that cluster, or move the topic here with writ link promote.")                     \
    X(RECORD_MASKED, "record.masked",                                                              \
      "The record was masked when it was read, and must not replace a real one.",                  \
      "Read it with a Grant that has personal: true, or write it to another topic.")               \
    X(TOPIC_OVER_QUOTA, "topic.over-quota",                                                        \
      "The topic's team has reached the storage limit of its Quota.",                              \
      "Delete records or topics of the team, or ask for a higher limit.")                          \
    X(ONCE_ID_REUSED, "once.id-reused",                                                            \
      "A record with this ID is stored, and this one has another key or value.",                   \
      "A retry needs nothing more. A correction needs a new ID.")

enum verdict_code {
#define X(sym, code, cause, remedy) VERDICT_##sym,
    VERDICT_CODES(X)
#undef X
        VERDICT_CODE_COUNT
};

const char *verdict_code_name(enum verdict_code c); /* "payload.invalid" */
const char *verdict_cause(enum verdict_code c);
const char *verdict_remedy(enum verdict_code c);

/* In the detail of a rule.error. */
#define VERDICT_NO_SUCH_HEADER "no such header"

/* One record's verdict. rule is the place in the contract
 * ("value.schema#/properties/total/minimum", "signing.window"); path the place in the record (JSON
 * Pointer for values, a header name, ""). detail is the sentence fragment ("must be >= 0"). */
struct verdict {
    enum verdict_code code;
    char rule[176];
    char path[256];
    char detail[256];
    /* These two have a meaning only if verdict_is_of_rule. */
    bool by_clock;      /* the rule reads the node's time */
    uint8_t private_at; /* from here on, detail may quote the record; 0: nowhere */
};

static inline bool verdict_is_of_rule(enum verdict_code c)
{
    return c == VERDICT_RULE_FAILED || c == VERDICT_RULE_ERROR || c == VERDICT_RULE_LIMIT;
}

/* The detail for those who may not read the record. */
static inline struct slice verdict_public_detail(const struct verdict *v)
{
    return verdict_is_of_rule(v->code) && v->private_at ? slice_of(v->detail, v->private_at)
                                                        : slice_str(v->detail);
}

/* "payload.invalid at /total: must be >= 0 (contract shop.orders.placed v3)"; returns out. */
const char *verdict_text(const struct verdict *v, struct slice topic, uint64_t contract_version,
                         char *out, size_t out_size);

#endif
