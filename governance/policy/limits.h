/* Limits of documents. Lengths in bytes unless said otherwise. */
#ifndef POLICY_LIMITS_H
#define POLICY_LIMITS_H

enum {
    POLICY_TOPIC_NAME_MAX = 249, /* Kafka's own */
    POLICY_NAME_MAX = 100,       /* teams, policies */
    /* "<producer>/<key id>" fits into 96 bytes with its NUL (admit's key_id). */
    POLICY_PRODUCER_NAME_MAX = 60,
    POLICY_KEY_ID_MAX = 32,
    POLICY_PRINCIPAL_MAX = 512,
    POLICY_HOST_MAX = 64, /* an address */
    POLICY_TEXT_MAX = 4000,
    POLICY_TYPE_MAX = 200,
    POLICY_KEY_REASON_MAX = 1000, /* why a key was revoked */
    POLICY_HEADER_NAME_MAX = 120,
    POLICY_HEADERS_MAX = 32, /* names in headers.required */
    POLICY_LIST_MAX = 200,
    POLICY_KEYS_MAX = 64,
    POLICY_TAGS_MAX = 64,
    POLICY_TAG_MAX = 200,
    POLICY_SCHEMA_MAX_BYTES = 4 * 1024 * 1024,
    POLICY_SMALL_SCHEMA_MAX_BYTES = 1024 * 1024,
    POLICY_EXAMPLES_MAX = 16,
    POLICY_EXAMPLE_MAX_BYTES = 256 * 1024,
    /* A key's stay in the memory of each node, unpacked. */
    POLICY_KEY_SCHEMA_MAX_BYTES = 64 * 1024,
    POLICY_KEY_EXAMPLE_MAX_BYTES = 4 * 1024,
    POLICY_DEFAULTS_MAX = 160, /* fields and tags that Policies supply to one contract */
    POLICY_DEFAULTS_MAX_BYTES = 64 * 1024,
    POLICY_RULES_MAX = 64,            /* in one document */
    POLICY_INHERITED_RULES_MAX = 128, /* that one contract gets from Policies */
    POLICY_RULE_NAME_MAX = 64,
    POLICY_RULE_EXPRESSION_MAX = 4096,
    POLICY_RULE_MESSAGE_MAX = 200,
    POLICY_REPLIES_MAX = 100,     /* of one Producer */
    POLICY_REPLY_TOPICS_MAX = 32, /* in `with` */
    POLICY_PARTITIONS_MAX = 1000,
    POLICY_REPLICAS_MAX = 32,
    POLICY_RECORD_MAX_BYTES = 16 * 1024 * 1024,
    POLICY_PATTERN_MAX = 512,
    POLICY_URL_MAX = 2000,
    POLICY_CONDITIONS_MAX = 10, /* of one kind in a webhook's filter */
    POLICY_WEBHOOK_BATCH_MAX = 500,
    POLICY_WEBHOOK_REQUESTS_MAX = 256,
    /* PCRE2: steps and heap (KiB) of one match of a naming pattern. */
    POLICY_PATTERN_MATCH_LIMIT = 100000,
    POLICY_PATTERN_DEPTH_LIMIT = 1000,
    POLICY_PATTERN_HEAP_KIB = 256,
};

#endif
