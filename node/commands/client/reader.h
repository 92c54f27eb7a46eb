/* Reads a topic's records one at a time: decompressed, merged across partitions by timestamp,
 * and across leader changes. Transactional records are returned only if committed. */
#ifndef KAFKACLIENT_READER_H
#define KAFKACLIENT_READER_H

#include "commands/client/records.h"
#include "wire/batch.h"

#define READER_ENDLESS INT64_MAX

struct reader_record {
    int32_t partition;
    int64_t offset, time_ms;
    bool stamped;            /* the broker set time_ms */
    struct wire_record wire; /* key, value, headers: wire_header_iter_init */
};

struct reader_partition {
    int32_t index;
    int64_t next;      /* the offset to read next */
    int64_t end;       /* exclusive; READER_ENDLESS: wait for new records */
    bool undecided;    /* `end` was lowered to an open transaction */
    bool unreachable;  /* skipped by reader_open_some */
    int32_t leader;    /* of a skipped partition; -1: none */
    bool has_withheld; /* it has passed committed records that cannot be masked */
    /* Private to the reader: */
    struct wire_fetch_response_withheld *withheld; /* among `batches`; owned */
    int32_t withheld_n, withheld_at;
    struct records_aborted aborted;
    struct bytes batches; /* as fetched */
    size_t batches_at;    /* position of the next batch */
    struct bytes plain;   /* decompressed records of the current batch */
    struct wire_batch batch;
    struct wire_record_iter records;
    bool open, ready;            /* a batch is open; a record is ready */
    struct reader_record record; /* when ready */
};

struct reader {
    struct kafka *k;
    char *topic;
    struct reader_partition *partition; /* all partitions, by index */
    int32_t partitions_n;
    struct wire_codec_scratch *codec;
    uint64_t fetches;               /* how many have brought records */
    bool adds_partitions;           /* while it follows all; they are read from their start */
    bool reads_uncommitted;         /* it also returns aborted and open transactions */
    bool keeps_ended;               /* ended partitions keep their buffers: `end` may rise */
    int64_t metadata_ms;            /* when it last looked for them */
    struct reader_partition *taken; /* partition of the record last returned */
};

/* Opens a reader on the topic's current contents, from the first record. Returns ERR_NOT_FOUND
 * if there is no such topic. Call reader_close even on error. */
int reader_open(struct reader *r, struct kafka *k, struct slice topic, struct err *err);
/* Like reader_open, for one partition (-1: all). A partition whose leader is unreachable is
 * marked and treated as empty. It waits for unavailable nodes only once in total, and not at all
 * if there is no controller. */
int reader_open_some(struct reader *r, struct kafka *k, struct slice topic, int32_t only,
                     struct err *err);
/* Selects another range of the partition. May be called at any time. */
void reader_seek(struct reader_partition *p, int64_t next, int64_t end);
void reader_close(struct reader *r);

/* Returns 1 with the next record in *out, valid until the next call. Returns 0 at the end or,
 * with an endless partition, if nothing arrived for wait_ms. Otherwise returns an error, and may
 * be called again after ERR_UNAVAILABLE. Records that retention deletes meanwhile are skipped.
 * Other calls on the same `k` may be interleaved. */
int reader_next(struct reader *r, int64_t wait_ms, const struct reader_record **out,
                struct err *err);

#endif
