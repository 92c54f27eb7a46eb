/* Attachments: large data that a record names in a header instead of carrying it
 * (docs/reference/attachments.md). */
#ifndef POLICY_ATTACHMENTS_H
#define POLICY_ATTACHMENTS_H

#include "policy/contract.h"
#include "policy/verdict.h"

#define ATTACHMENT_HEADER       "writ-object"
#define ATTACHMENT_STORE_SUFFIX ".objects" /* of the topic that holds another topic's objects */

#define ATTACHMENT_MAX_BYTES (INT64_C(1) << 30)
#define ATTACHMENT_UNUSED_MS INT64_C(86400000) /* default of attachments.unused */

enum {
    ATTACHMENT_DIGEST_BYTES = 32,
    ATTACHMENT_URL_MAX = 4096,
    ATTACHMENT_PREFIXES_MAX = 32,
    ATTACHMENTS_PER_RECORD_MAX = 64,
    ATTACHMENTS_PER_BATCH_MAX = 16384, /* different stored objects */
};

/* May objects be uploaded to the cluster for this contract, which may be NULL? */
static inline bool attachments_are_stored(const struct contract *c)
{
    return c && c->attachments.max_bytes > 0;
}

static inline bool attachments_are_allowed(const struct contract *c)
{
    return attachments_are_stored(c) || (c && c->attachments.prefixes.n > 0);
}

/* How long an object that no record has named is kept. */
static inline int64_t attachments_unused_ms(const struct contract *c)
{
    return c->attachments.unused_ms > 0 ? c->attachments.unused_ms : ATTACHMENT_UNUSED_MS;
}

/* "sha256:HEX" or "HEX" for a stored object, "URL#sha256=HEX" for an external one. */
struct attachment {
    uint8_t sha256[ATTACHMENT_DIGEST_BYTES];
    struct slice url; /* borrowed; p is NULL for a stored object */
};

bool attachment_parse(struct slice text, struct attachment *out);
/* Removes the first of the comma-separated references from a header value and returns it without
 * surrounding spaces. list->p is NULL after the last one. */
struct slice attachment_next(struct slice *list);

/* Validates one header value. `missing` holds the sorted digests of objects that are known not to
 * exist. *count is the number of references in the record so far. Fills *out on failure. */
bool attachments_validate(const struct contract *c, struct slice value, struct slice missing,
                          size_t *count, struct verdict *out);
/* Validates the field `attachments`. */
void attachments_check(struct document_errors *errors, const struct contract *c);

/* Orders two digests, for qsort and bsearch. */
int attachment_compare(const void *a, const void *b);
/* Is this the name of an object store? If so, *of receives the name of its topic. */
bool attachment_store_name(struct slice name, struct slice *of);

#endif
