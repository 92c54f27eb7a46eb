/* Writes an object: pieces of batches, then other blocks, then the footer. */
#ifndef TIER_OBJECT_H
#define TIER_OBJECT_H

#include "tier/format.h"

struct tier_writer {
    struct buf *body;
    struct tier_entry *piece; /* the last one is still growing */
    size_t pieces_n, pieces_cap;
    uint32_t piece_bytes;
    int64_t next;
    bool has_excess;
    uint32_t last_crc;     /* of the last batch */
    struct bytes sections; /* for the footer: tier_section_write */
};

/* `first` may lie inside the first batch. expected_bytes is the size of all batches. */
void tier_writer_init(struct tier_writer *w, int64_t first, uint32_t piece_bytes,
                      size_t expected_bytes);
/* The next whole and verified batch, with the largest timestamp of its records. */
void tier_writer_add(struct tier_writer *w, struct slice batch, int64_t newest_ms);
/* After the last batch. Returns an entry with the block's position, size and digest. */
struct tier_entry tier_writer_add_block(struct tier_writer *w, struct slice block);
/* After at least one batch. The object is then w->body. */
struct tier_entry tier_writer_finish(struct tier_writer *w, int32_t leader_epoch, int64_t time_ms);
void tier_writer_free(struct tier_writer *w);

#endif
