/* Journal, checkpoint and index formats: structs to bytes and back, nothing else
 * (docs/internals/formats.md specifies them). All integers are big-endian. */
#ifndef LOG_FORMAT_H
#define LOG_FORMAT_H

#include "base/bytes.h"
#include "base/slice.h"

enum {
    LOG_FORMAT_VERSION = 2,
    /* Of a journal file that may hold STORED records: an older program must not open it. */
    LOG_FORMAT_STORED = 3,
    LOG_FORMAT_CLEANED = 4, /* ... and CLEANED ones, whose segments it would take for strangers */
    /* The oldest that is read: it lacks generations, truncations, epochs and watermarks. */
    LOG_FORMAT_OLDEST = 1,
    LOG_FILE_HEADER_BYTES = 64, /* written as one page of LOG_ALIGN */
    LOG_GROUP_HEADER_BYTES = 64,
    LOG_RECORD_BATCH_BYTES = 56, /* TRUNCATE's too */
    LOG_RECORD_SMALL_BYTES = 32, /* every other kind, before its inline bytes */
    LOG_INDEX_HEADER_BYTES = 48,
    LOG_INDEX_ENTRY_BYTES = 16,
    LOG_CHECKPOINT_HEADER_BYTES = 80,
};

/* The first page of a journal file. */
struct log_file_header {
    uint32_t version;   /* 0 when put: the current one */
    uint64_t store_id;  /* of the folder: files of another one are refused */
    uint64_t seq;       /* 0, 1, 2, ...: the order of the files */
    uint64_t start_lsn; /* of the first group */
    uint64_t salt;      /* of this lap */
    uint64_t capacity;  /* bytes of the file that groups may use, header included */
};
void log_file_header_put(uint8_t p[LOG_FILE_HEADER_BYTES], const struct log_file_header *h);
/* Whole, but of a version that is not known here. */
bool log_file_header_is_newer(const uint8_t p[LOG_FILE_HEADER_BYTES]);
bool log_file_header_get(const uint8_t p[LOG_FILE_HEADER_BYTES], struct log_file_header *h);

/* A group: this header, the headers of its records, then the records' bodies in the same order,
 * padded with zeros to LOG_ALIGN. */
struct log_group_header {
    uint64_t salt;
    uint64_t lsn;          /* of this group */
    uint64_t synced_lsn;   /* everything below was synced when this was written */
    uint32_t header_bytes; /* this header and those of the records */
    uint32_t group_bytes;  /* all, without the padding */
    uint32_t records_n;
    int64_t time_ms; /* the clock of the day when it was written; 0: an earlier release wrote it */
};
/* p: the whole header region, the records' headers already in it; adds the CRC over it. */
void log_group_header_put(uint8_t *p, const struct log_group_header *h);
/* Fields only; false: not a group. */
bool log_group_header_get(const uint8_t p[LOG_GROUP_HEADER_BYTES], struct log_group_header *h);
/* The CRC over the header region. */
bool log_group_header_intact(const uint8_t *p, const struct log_group_header *h);

enum log_record_kind {
    LOG_NONE = 0,   /* never written */
    LOG_CREATE = 1, /* inline: topic id and partition */
    LOG_DELETE = 2,
    LOG_BATCH = 3, /* body: the batch */
    LOG_START = 4, /* value: log start offset */
    LOG_NOTE = 5,  /* value: the offset it is for; inline: its bytes */
    LOG_TRUNCATE = 6,
    LOG_RESET = 7,     /* value: the empty log's start and end */
    LOG_EPOCH = 8,     /* value: its start offset */
    LOG_WATERMARK = 9, /* value: the high watermark; inline: nothing, or see arrival.c */
    LOG_STORED = 10,   /* a BATCH without its body: that was synced in its segment before */
    LOG_CLEANED = 11,  /* value: how many segments compaction has replaced; inline: swap.c */
};

struct log_record {
    enum log_record_kind kind;
    uint32_t plog_no;
    int64_t value;             /* START, NOTE, RESET, EPOCH, WATERMARK; CREATE: time */
    struct slice inline_bytes; /* CREATE, NOTE */
    /* BATCH, STORED; TRUNCATE: the new end, as the place of a batch that is no more */
    int64_t base_offset;
    int64_t segment;     /* base offset of its segment */
    uint32_t generation; /* of its segment; RESET: of the new one; EPOCH: none */
    uint32_t position;   /* in the segment */
    uint32_t size_bytes;
    uint32_t crc; /* the batch's own: it guards the body */
    int32_t records_n;
    int32_t epoch; /* EPOCH too */
    int64_t max_timestamp;
    /* TRUNCATE: with max_timestamp, what the segment that was cut is left with (-1, -1: nothing).
     * next_generation is that of the segment behind the cut. Segment -1: only epochs go. */
    int64_t max_offset;
    uint32_t next_generation;
    /* WATERMARK: plog_held_start; 0: none is known. START: the offset behind a hole, whose size is
     * in `generation`; 0: none. */
    int64_t held;
};
size_t log_record_put(uint8_t *p, const struct log_record *r);
/* Bytes read, 0: malformed or of an unknown kind. */
size_t log_record_get(struct slice s, struct log_record *r);

struct log_index_header {
    uint32_t plog_no; /* a file that a deleted replica of this name left is not taken for ours */
    int64_t base;     /* of the segment */
    uint32_t covered; /* bytes of the segment that the entries speak of */
    uint32_t interval;
    uint32_t entries_n;
    bool timed; /* times are those of the records; false: of their batches' headers */
};
void log_index_header_put(uint8_t *p /* whole file */, const struct log_index_header *h);
bool log_index_header_get(struct slice file, struct log_index_header *h); /* checks the CRC */

struct log_checkpoint_header {
    uint32_t version; /* 0 when put: the current one */
    uint64_t store_id;
    uint64_t seq;        /* of checkpoints: the higher one counts */
    uint64_t replay_lsn; /* the journal below is in the segments, synced */
    uint64_t synced_lsn; /* of the journal when this was written */
    uint32_t next_no;
    uint32_t plogs_n;
    uint64_t total_bytes; /* of the file, this header included */
};
void log_checkpoint_header_put(uint8_t *p /* whole file */, const struct log_checkpoint_header *h);
/* Changes synced_lsn in an encoded checkpoint, its CRC with it. */
void log_checkpoint_set_synced(uint8_t *p, size_t n, uint64_t synced_lsn);
bool log_checkpoint_header_get(struct slice file, struct log_checkpoint_header *h);

#endif
