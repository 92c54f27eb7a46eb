/* The records of an object store (docs/internals/gateway.md).
 * Partition 0 is the index, with one record for each upload. The other partitions hold chunks. */
#ifndef ATTACHMENTS_FORMAT_H
#define ATTACHMENTS_FORMAT_H

#include "base/bytes.h"

enum {
    OBJECT_INDEX_PARTITION = 0,
    OBJECT_ID_BYTES = 16,
    OBJECT_DIGEST_BYTES = 32,
    OBJECT_CHUNK_BYTES = 512 << 10,
    OBJECT_CHUNKS_MAX = 2048 + 1, /* 1 GiB, and the chunk table */
    OBJECT_CHUNK_KEY_BYTES = OBJECT_ID_BYTES + 4,
    OBJECT_TABLE_ROW_BYTES = 8 + OBJECT_DIGEST_BYTES, /* a chunk's offset and SHA-256 */
    OBJECT_ENTRY_BYTES = 2 + OBJECT_ID_BYTES + 2 * 4 + 3 * 8 + 2 * OBJECT_DIGEST_BYTES,

    /* The gateway gives up an upload long before the index considers it abandoned. */
    OBJECT_UPLOAD_MAX_MS = 6 * 3600000,
    OBJECT_ABANDONED_MS = 24 * 3600000,
};

enum object_state {
    OBJECT_OPEN = 1, /* chunks are being written */
    OBJECT_STORED,
    OBJECT_GARBAGE, /* its chunks are yet to be deleted */
};

/* The value of an index record, whose key is the upload's ID. */
struct object_entry {
    enum object_state state;
    uint8_t upload[OBJECT_ID_BYTES];
    int32_t partition; /* of the chunks */
    uint32_t chunks;   /* at most so many were written */
    int64_t time_ms;   /* of the last upload, by the index leader's clock */
    /* Of a stored object. The root is its only chunk or, if it has several, their table. */
    int64_t size_bytes;
    int64_t root_offset;
    uint8_t sha256[OBJECT_DIGEST_BYTES];
    uint8_t root_sha256[OBJECT_DIGEST_BYTES];
    /* No record has named it yet. It is stored as a header of the index record. */
    bool is_unnamed;
};

#define OBJECT_UNNAMED_HEADER "unnamed"

void object_entry_write(const struct object_entry *e, uint8_t out[OBJECT_ENTRY_BYTES]);
bool object_entry_read(struct slice in, struct object_entry *out);

/* An empty object has one empty chunk. */
uint32_t object_data_chunks(int64_t size_bytes);
/* Including the table, which is the last one. */
uint32_t object_chunks(int64_t size_bytes);
void object_chunk_key(const uint8_t upload[OBJECT_ID_BYTES], uint32_t number,
                      uint8_t out[OBJECT_CHUNK_KEY_BYTES]);

enum object_range {
    OBJECT_RANGE_WHOLE, /* no range, or one that a server may ignore */
    OBJECT_RANGE_PART,
    OBJECT_RANGE_UNSATISFIABLE,
};

/* Interprets an HTTP Range field (RFC 9110, section 14) as the bytes [*from, *to). */
enum object_range object_range_parse(struct slice field, int64_t size_bytes, int64_t *from,
                                     int64_t *to);

#endif
