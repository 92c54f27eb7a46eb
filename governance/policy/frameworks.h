/* Recognizes what Kafka Streams and Debezium write. */
#ifndef POLICY_FRAMEWORKS_H
#define POLICY_FRAMEWORKS_H

#include "policy/contract.h"

/* Sets *inner to the key without the window that Streams' TimeWindowedSerializer or
 * SessionWindowedSerializer has appended. Returns false if it does not end in such a window. */
bool frameworks_strip_window(enum contract_window window, struct slice key, struct slice *inner);

/* Does the key end in a plausible time of a window, after at least `least_bytes` of its own? */
bool frameworks_ends_in_window(struct slice key, size_t least_bytes);
enum { FRAMEWORKS_FRAMED_KEY_MIN_BYTES = 6 }; /* Confluent's prefix, and one byte */
/* Registered schemas do not show a window, so an adopted contract cannot declare one. Does the
 * contract accept this key if a valid key precedes its window? */
bool frameworks_infers_window(const struct contract *c, struct slice key);

/* Is it named like the internal topics that Streams' reset tool deletes? */
bool frameworks_is_streams_internal(struct slice topic);
/* Is it one of those whose records Streams deletes once it has processed them? They have the
 * timestamps of its input, so the topic has no retention time, which could remove them earlier. */
bool frameworks_trims_topic(struct slice topic, enum contract_cleanup cleanup,
                            int64_t retention_ms);

/* Is this the text of the schema of Debezium's change events, in any format? */
bool frameworks_is_debezium(struct slice schema_text);

/* The tag that names the policy that created a contract. */
#define ADOPTION_TAG "writ.policy"

bool contract_is_adopted(const struct contract *c);

#endif
