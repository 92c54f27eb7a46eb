/* Framing: how a record identifies the schema of its value or key, as written by schema registry
 * serializers. It is either a prefix of the payload (0x00 and a 4-byte schema ID) or a separate
 * header (0x01 and the schema's GUID). Format-specific data, such as Protobuf's message index,
 * follows it. */
#ifndef SCHEMA_FRAME_H
#define SCHEMA_FRAME_H

#include "base/bytes.h"
#include "base/slice.h"

#define FRAME_VALUE_HEADER "__value_schema_id"
#define FRAME_KEY_HEADER   "__key_schema_id"

enum { FRAME_PREFIX_BYTES = 5, FRAME_GUID_BYTES = 17 };

enum framing { FRAMING_NONE, FRAMING_CONFLUENT, FRAMING_HEADER };

/* Identifies a schema by ID, or by GUID if id is 0. */
struct frame_name {
    int32_t id;
    uint8_t guid[16];
};

struct frame {
    struct frame_name name;
    struct slice payload; /* after the prefix; `confluent`: may start with a message index */
    struct slice index;   /* with `header`: what follows the GUID */
};

/* The slice that would contain the message index, for schema_validate_indexed. */
static inline struct slice *frame_index(struct frame *f)
{
    return f->index.p ? &f->index : &f->payload;
}

/* Chooses the schema of a non-null value or key, for validation and for every reader. `header` is
 * the record's last schema header, or SLICE_NULL. A record may predate its topic's framing, so
 * `framing` only decides between a header and a prefix if there are both: the prefix counts unless
 * it is FRAMING_HEADER. Returns the framing that the record has; FRAMING_NONE: it names no schema.
 */
enum framing frame_choose(enum framing framing, struct slice header, struct slice data,
                          struct frame *out);
/* Reads the schema reference of a non-null value or key. `header` is the record's schema header,
 * or SLICE_NULL. Returns false if the record does not match the framing; *why then describes
 * what was found and which setting is wrong. */
bool frame_read(enum framing framing, bool is_key, struct slice header, struct slice data,
                struct frame *out, char *why, size_t why_size);
/* Does the data start with a schema ID prefix? Also detects one on a supposedly bare payload. */
bool frame_has_prefix(struct slice data, int32_t *id);

/* Appends the prefix or header value that a serializer would write. */
void frame_write(enum framing framing, const struct frame_name *name, struct bytes *out);

#endif
