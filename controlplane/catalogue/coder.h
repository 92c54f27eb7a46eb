/* Runs a list of fields (coder_fields.h) as an encoder or as a decoder.
 *
 * A value's bytes are its original fields, followed by a section for each cluster level that has
 * added fields: a zero, the level, and those fields. The list runs once for each section, and the
 * fields of the other sections do nothing. A section is omitted if its fields are zero or empty. */
#ifndef CATALOGUE_CODER_H
#define CATALOGUE_CODER_H

#include "catalogue/features.h"
#include "catalogue/pack.h"

struct coder {
    struct bytes *out; /* NULL: it decodes */
    struct unpack in;
    struct arena *arena;  /* for lists and slices. NULL: slices borrow from the input. */
    unsigned level;       /* the last section that may be written or read */
    unsigned section;     /* 0: the original fields */
    unsigned field_level; /* the section of the current field */
    unsigned levels_seen; /* a set of bits */
    size_t value_at, section_at;
    bool has_content;                     /* the section */
    bool lacks_optional, forces_optional; /* a section can follow only a complete value */
};

/* Ends a run of the list. Returns true if it must run again. */
bool coder_next(struct coder *c);

static inline bool coder_reads(const struct coder *c)
{
    return !c->out && c->field_level == c->section && !c->in.failed;
}

/* Each writes `value` and returns it, or returns what it has read. */
uint64_t code_uint(struct coder *c, uint64_t value, uint64_t most);
int64_t code_int(struct coder *c, int64_t value, int64_t base, size_t size_bytes);
size_t code_count(struct coder *c, size_t value, size_t most);
uint64_t code_fixed(struct coder *c, uint64_t value, size_t size_bytes);
uint64_t code_decimal(struct coder *c, uint64_t value, uint64_t most, char separator);
struct slice code_slice(struct coder *c, struct slice value);
struct slice code_data(struct coder *c, struct slice value); /* value.n bytes, without a length */
size_t code_buffer(struct coder *c, void *p, size_t n, size_t least, size_t most);
void code_string(struct coder *c, char *text, size_t cap);
bool code_optional(struct coder *c, bool is_present, size_t least_bytes);

#endif
