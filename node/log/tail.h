/* The tail of a segment: batches that were written past the page cache and stay in the buffers in
 * which they arrived until the partition's readers have received them. The file has the same
 * bytes, so a tail can be dropped at any time. */
#ifndef LOG_TAIL_H
#define LOG_TAIL_H

#include "log/store.h"

/* Records that a consumer or follower has received everything below `offset` and will read on from
 * there. `reader` is any number that tells it from the partition's other readers. */
void plog_note_reader(struct store *s, struct plog *p, uint64_t reader, int64_t offset);

/* Finds the bytes at `position` of the file that plog_range.path and plog_range.segment name.
 * Returns the number of consecutive slices stored in `out`, which hold at most *size bytes and are
 * valid until the next call that changes the store. If it returns 0, *size is lowered to the number
 * of bytes that precede the tail. */
size_t store_tail_find(const struct store *s, const char *path, uint64_t segment, uint64_t position,
                       size_t *size, struct slice *out, size_t out_max);

/* The same for use on another thread: the first piece of `size` bytes, with a new reference to its
 * buffer. If buf is NULL, bytes.n bytes are only in the file. */
struct buf_slice store_tail_ref(const struct store *s, const char *path, uint64_t segment,
                                uint64_t position, size_t size);

/* Reads from such a file like disk.read, but takes what it can from the tail. */
int64_t store_segment_read(const struct store *s, const char *path, uint64_t segment,
                           uint64_t position, void *to, size_t size);
/* Returns true if it has read all `size` bytes at `position` of the range's file. */
bool store_range_read(const struct store *s, const struct plog_range *range, uint64_t position,
                      void *to, size_t size);

/* Sets store_config.tail_bytes, up to its default. Tails that exist drain as they are read. */
void store_limit_tails(struct store *s, uint64_t bytes);

#endif
