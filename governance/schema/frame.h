/* How a record names the schema of its value or key, as serializers for schema registries write it:
 * in front of the payload (0x00, the schema's number in 4 bytes), or in a header of its own (0x01,
 * the schema's GUID). Where a format needs more, such as Protobuf's message index, it follows. */
#ifndef SCHEMA_FRAME_H
#define SCHEMA_FRAME_H

#include "base/bytes.h"
#include "base/slice.h"

#define FRAME_VALUE_HEADER "__value_schema_id"
#define FRAME_KEY_HEADER   "__key_schema_id"

enum { FRAME_PREFIX_BYTES = 5, FRAME_GUID_BYTES = 17 };

enum framing { FRAMING_NONE, FRAMING_CONFLUENT, FRAMING_HEADER };

/* A schema by its number, or by its GUID when id is 0. */
struct frame_name {
    int32_t id;
    uint8_t guid[16];
};

struct frame {
    struct frame_name name;
    struct slice payload; /* without the prefix; with `confluent` a message index may begin it */
    struct slice index;   /* with `header`: what follows the GUID */
};

/* Where a message index stands, for schema_validate_indexed. */
static inline struct slice *frame_index(struct frame *f)
{
    return f->index.p ? &f->index : &f->payload;
}

/* A value or key (not null), and its header where the record has it (else SLICE_NULL) -> what they
 * name. False: nothing as the framing wants it, and *why says what came instead and which setting
 * is wrong. */
bool frame_read(enum framing framing, bool is_key, struct slice header, struct slice data,
                struct frame *out, char *why, size_t why_size);
/* Is there a prefix in front of what should be a bare payload? */
bool frame_has_prefix(struct slice data, int32_t *id);

/* What a serializer would put in front, or into the header. */
void frame_write(enum framing framing, const struct frame_name *name, struct bytes *out);

#endif
