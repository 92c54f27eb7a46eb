/* The records of a topic one after the other: all partitions in order of their times, decompressed,
 * over changes of leaders. Of transactions only those that are committed. */
#ifndef KAFKACLIENT_READER_H
#define KAFKACLIENT_READER_H

#include "kafkaclient/records.h"
#include "wire/batch.h"

#define READER_ENDLESS INT64_MAX

struct reader_record {
    int32_t partition;
    int64_t offset, time_ms;
    struct wire_record wire; /* key, value, headers: wire_header_iter_init */
};

struct reader_partition {
    int32_t index;
    int64_t next;     /* the offset to read next */
    int64_t end;      /* not read: this one and what follows. READER_ENDLESS: waits for new ones */
    bool undecided;   /* the end was moved back to a transaction that is open */
    bool unreachable; /* reader_open_some: it is left out */
    /* The reader's own: */
    struct records_aborted aborted;
    struct bytes batches; /* as they came; */
    size_t batches_at;    /* the next one begins here */
    struct bytes plain;   /* the records of the one at hand */
    struct wire_batch batch;
    struct wire_record_iter records;
    bool open, ready;            /* a batch is; a record is */
    struct reader_record record; /* when ready */
};

struct reader {
    struct kafka *k;
    char *topic;
    struct reader_partition *partition; /* all of the topic, by their numbers */
    int32_t partitions_n;
    struct wire_codec_scratch *codec;
    struct reader_partition *taken; /* whose record the caller has */
};

/* All that the topic holds now, from the first record on. ERR_NOT_FOUND: no such topic.
 * reader_close in any case. */
int reader_open(struct reader *r, struct kafka *k, struct slice topic, struct err *err);
/* The same for one partition (-1: all). One whose leader cannot be reached is marked and counts as
 * empty; the nodes are waited for once in all, and not at all without a controller. */
int reader_open_some(struct reader *r, struct kafka *k, struct slice topic, int32_t only,
                     struct err *err);
/* Another part of it, at any time. */
void reader_seek(struct reader_partition *p, int64_t next, int64_t end);
void reader_close(struct reader *r);

/* 1: *out is the next record, valid until the next call; 0: the end, or with an endless partition:
 * nothing came for wait_ms; or an error. What retention deletes meanwhile is passed over. Other
 * calls with the same `k` may stand between. After ERR_UNAVAILABLE it may be called again. */
int reader_next(struct reader *r, int64_t wait_ms, const struct reader_record **out,
                struct err *err);

#endif
