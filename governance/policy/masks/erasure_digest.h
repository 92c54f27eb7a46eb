/* The digest by which an erasure remembers a person's ID without storing it. It can confirm a
 * guess, so it is as confidential as a password's hash. */
#ifndef POLICY_ERASURE_DIGEST_H
#define POLICY_ERASURE_DIGEST_H

#include "base/slice.h"

enum { ERASURE_SALT_BYTES = 16, ERASURE_DIGEST_BYTES = 32, ERASURE_SUBJECT_MAX_BYTES = 4096 };
/* Of one erasure. Each has one digest, or two for two spellings. */
enum { ERASURE_PEOPLE_MAX = 50000 };

/* BLAKE2b-256 of the ID, keyed by the salt, with erasure_index_hash in place of its first four
 * bytes and the ledger's key in place of its last eight. A UUID, or 32 hexadecimal digits, has the
 * same digest in upper and lower case. */
void erasure_digest(const uint8_t salt[ERASURE_SALT_BYTES], struct slice id,
                    uint8_t out[ERASURE_DIGEST_BYTES]);
/* A hash without a salt, from which the indexes of IDs derive their entries, so that a digest
 * suffices to search them. All spellings of a trace ID have the same one. */
uint32_t erasure_index_hash(struct slice id);
/* The erasure_index_hash of the ID that has this digest. */
uint32_t erasure_digest_index_hash(const uint8_t digest[ERASURE_DIGEST_BYTES]);
/* Likewise its correlation_key as an ID from a record's content, by which the ledger finds it. */
uint64_t erasure_digest_ledger_key(const uint8_t digest[ERASURE_DIGEST_BYTES]);

/* Does the text contain the ID, in any case? A short ID counts only as a word of its own. */
bool erasure_text_has_id(struct slice text, struct slice id);
/* For one of many IDs, of which some would occur in any text by chance: a short one never counts,
 * and a longer one only as a word of its own. */
bool erasure_text_has_listed_id(struct slice text, struct slice id);

#endif
