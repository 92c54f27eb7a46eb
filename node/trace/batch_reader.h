/* Reads and verifies the batches of a segment file, on any thread. */
#ifndef TRACE_BATCH_READER_H
#define TRACE_BATCH_READER_H

#include "log/batch.h"
#include "log/segment_list.h"
#include "wire/batch.h"

/* Set `disk` and zero the rest. */
struct batch_reader {
    struct disk *disk;
    const struct plog_segment *segment;
    char path[DISK_PATH_MAX];
    struct bytes window, plain;
    uint32_t window_at;
    struct wire_codec_scratch *codec;
};

void batch_reader_open(struct batch_reader *r, const struct plog_id *id,
                       const struct plog_segment *g);
/* Frees the memory. The reader can be opened again. */
void batch_reader_free(struct batch_reader *r);
/* The first position at or after this one that is neither deleted nor known to be damaged. */
uint32_t batch_reader_skip(const struct plog_segment *g, uint32_t position);
/* Reads the batch at a position; *out is valid until the next call. With `sequential`, it reads
 * ahead. Returns false if the batch is unreadable or damaged. */
bool batch_reader_get(struct batch_reader *r, uint32_t position, bool sequential,
                      struct wire_batch *out);
/* Reads only the header of a large batch whose offsets are within [from, to). Returns false for any
 * other batch, and if the header may be damaged. */
bool batch_reader_pass(struct batch_reader *r, uint32_t position, int64_t from, int64_t to,
                       struct log_batch *out);
/* Starts an iteration over the batch's records. Returns false if it has none for consumers. */
bool batch_reader_records(struct batch_reader *r, const struct wire_batch *b,
                          struct wire_record_iter *it);

#endif
