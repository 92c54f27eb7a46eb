/* What the files of the room share. */
#ifndef MSGPACK_INTERNAL_H
#define MSGPACK_INTERNAL_H

#include "base/json.h"
#include "base/json_names.h"
#include "msgpack/limits.h"
#include "msgpack/msgpack.h"
#include "json/program.h"
#include "json/rules.h"

struct reader {
    struct bytes text; /* the value, and behind it the texts of what is no text in it */
    struct json_names names;
    struct reader_frame {
        uint32_t node;
        uint32_t left;  /* elements, or members */
        uint32_t names; /* where its names begin */
        bool object;
    } frame[MSGPACK_DEPTH_MAX];
    const char *error; /* after a failure: which rule, and at which byte of the value */
    size_t error_offset;
};

void reader_init(struct reader *r);
void reader_free(struct reader *r);
/* One value -> the tape that the JSON reader would make of the JSON that stands for it; valid until
 * the next call. False: it is no MessagePack, or passes a limit. */
bool reader_read(struct reader *r, struct slice value, struct json_doc *doc);

/* quick.c, for plain schemas (json/plain.h). True: the value is valid. False says nothing. */
bool quick_is_valid(const struct json_program *program, struct slice value,
                    struct json_scratch_run *scratch);

/* real.cc: the shortest decimal that is read back as the same number, as JSON has it; finite ones
 * only. At most 32 bytes, without a NUL; returns their number. */
size_t real_text(double v, char *out);
size_t real_text_single(float v, char *out);

/* encode.c: the MessagePack that a JSON text stands for. */
enum schema_verdict encode_json(struct slice json, struct bytes *out,
                                struct schema_problem *problem);

#endif
