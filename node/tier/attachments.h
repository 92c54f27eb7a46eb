/* The block of an object that lists the attachments that its records name, so that a sweep of
 * attachments downloads no records. It is a sequence of *uses*, by offset: the digest of an
 * attachment, and the offset of the object's last record that names it. */
#ifndef TIER_ATTACHMENTS_H
#define TIER_ATTACHMENTS_H

#include "base/arena.h"
#include "base/map.h"
#include "tier/find.h"
#include "tier/object.h"

enum { TIER_USE_BYTES = TIER_DIGEST_BYTES + 8, TIER_USES_MAX = 1 << 20 };

struct tier_uses {
    struct map last; /* digest -> its offset, in the arena */
    struct arena arena;
    bool is_partial; /* some records could not be read, or they name too many */
};

void tier_uses_init(struct tier_uses *u, uint64_t seed);
void tier_uses_add(struct tier_uses *u, const uint8_t *digest, int64_t offset); /* by offset */
/* After the last batch. Adds the block and TIER_SECTION_ATTACHMENTS. */
void tier_uses_write(const struct tier_uses *u, struct tier_writer *w);
void tier_uses_free(struct tier_uses *u);

/* TIER_FOUND: *out is the block. TIER_NONE: the records name no attachment. TIER_FAILED: only the
 * records can tell. */
enum tier_result tier_uses_block(const struct tier_block *footer, struct tier_entry *out);
/* Appends about max_bytes of uses for the offsets [from, end), and returns the offset up to which
 * they are complete. A later use counts as one at end - 1, because it may hide an earlier one. */
int64_t tier_uses_copy(struct slice block, int64_t from, int64_t end, size_t max_bytes,
                       struct bytes *out);

#endif
