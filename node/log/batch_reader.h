/* Reads and verifies the batches of a segment file (scan.c). */
#ifndef LOG_BATCH_READER_H
#define LOG_BATCH_READER_H

#include "log/store.h"

struct log_epoch;

struct log_reader {
    struct disk *disk;
    const char *path;
    uint64_t position, end;
    int64_t offset; /* the base offset that must come next: it is not under the CRC */
    int32_t epoch;  /* nor is the leader epoch: of batches below epoch_until */
    int64_t epoch_until;
    const struct log_epoch *epochs; /* not NULL: of all batches, in place of the two above */
    uint32_t epochs_n;
    bool cached;    /* fail instead of waiting for the device */
    uint8_t *bytes; /* owned */
    size_t cap, n;  /* n bytes from chunk_at on */
    uint64_t chunk_at;
};
/* 1: the next batch, its CRC checked; 0: the end; <0: error. */
int log_reader_next(struct log_reader *r, struct slice *batch, struct err *err);

#endif
