/* Declarations internal to the module. */
#ifndef MSGPACK_INTERNAL_H
#define MSGPACK_INTERNAL_H

#include "base/json.h"
#include "base/json_names.h"
#include "msgpack/limits.h"
#include "msgpack/msgpack.h"
#include "json/program.h"
#include "json/rules.h"

struct reader {
    struct bytes text; /* the value, followed by the JSON text of its non-strings */
    struct json_names names;
    struct reader_frame {
        uint32_t node;
        uint32_t left;  /* remaining elements or members */
        uint32_t names; /* index of its first name */
        bool object;
    } frame[MSGPACK_DEPTH_MAX];
    const char *error; /* after a failure: the reason; error_offset is its byte */
    size_t error_offset;
};

void reader_init(struct reader *r);
void reader_free(struct reader *r);
/* Reads one value into the tape that the JSON reader would produce for the equivalent JSON. The
 * tape is valid until the next call. Returns false if the value is not MessagePack or exceeds a
 * limit. */
bool reader_read(struct reader *r, struct slice value, struct json_doc *doc);

/* The data of a timestamp extension. False: it is not in one of the three formats, or its year is
 * out of range. Its text is that of RFC 3339. */
enum { READER_TIME_SIZE = 48 };
bool reader_timestamp(struct slice data, int64_t *seconds, uint32_t *nanos);
void reader_timestamp_text(int64_t seconds, uint32_t nanos, char out[READER_TIME_SIZE]);

/* quick.c, the fast path (json/plain.h). True means that the value is valid; false is
 * inconclusive. */
bool quick_is_valid(const struct json_program *program, struct slice value, struct reader *reader,
                    struct json_scratch_run *scratch);

/* encode.c: these append an item in its shortest form. */
void msgpack_put_map_head(struct bytes *out, uint32_t entries);
void msgpack_put_text(struct bytes *out, struct slice text);
void msgpack_put_binary(struct bytes *out, struct slice bytes);

#endif
