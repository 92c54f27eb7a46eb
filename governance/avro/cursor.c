/* Reads values through their bindings. A value's data runs to the end of the payload, because its
 * own end is only found by skipping it. */
#include "avro/cursor_internal.h"

#include "avro/reader.h"
#include "cel/decimal.h"
#include "cel/times.h"

/* ---- skipping ---- */

static bool skip_container(struct cel_run *run, const struct avro_type *t, struct reader *r,
                           uint32_t depth);

static inline bool take_branch(const struct avro_type *t, struct reader *r, int64_t *branch)
{
    return read_long(r, branch) && (uint64_t)*branch < t->n;
}

static inline bool skip_value(struct cel_run *run, const struct avro_type *t, struct reader *r,
                              uint32_t depth)
{
    struct slice bytes;
    int64_t branch = 0;
    if (!cel_charge(run, 1) || (t->kind == AVRO_UNION && !take_branch(t, r, &branch)))
        return false;
    if (t->kind == AVRO_UNION)
        t = t->part[branch];
    switch ((enum avro_kind)t->kind) {
    case AVRO_NULL:
        return true;
    case AVRO_BOOLEAN:
    case AVRO_INT:
    case AVRO_LONG:
    case AVRO_ENUM:
        while (r->p < r->end)
            if (*r->p++ < 0x80)
                return true;
        return false;
    case AVRO_FLOAT:
        return read_bytes(r, 4, &bytes);
    case AVRO_DOUBLE:
        return read_bytes(r, 8, &bytes);
    case AVRO_FIXED:
        return read_bytes(r, t->n, &bytes);
    case AVRO_BYTES:
    case AVRO_STRING:
        return read_sized(r, &bytes);
    default:
        return depth <= AVRO_VALUE_DEPTH_MAX && skip_container(run, t, r, depth + 1);
    }
}

static bool skip_container(struct cel_run *run, const struct avro_type *t, struct reader *r,
                           uint32_t depth)
{
    struct slice key;
    uint64_t items;
    int64_t size;
    if (t->kind == AVRO_RECORD) {
        for (uint32_t i = 0; i < t->n; i++)
            if (!skip_value(run, t->part[i], r, depth))
                return false;
        return true;
    }
    while (read_block(r, &items, &size)) {
        if (items == 0)
            return true;
        for (; items > 0; items--)
            if ((t->kind == AVRO_MAP && !read_sized(r, &key)) ||
                !skip_value(run, t->part[0], r, depth))
                return false;
    }
    return false;
}

/* ---- values ---- */

static struct cel_value integer_value(const struct avro_binding *b, int64_t v)
{
    enum { DAY_S = 24 * 60 * 60 };
    switch (b->kind) {
    case CEL_INT:
        return cel_int(v);
    case CEL_DOUBLE:
        return cel_double(b->reader->kind == AVRO_FLOAT ? (double)(float)v : (double)v);
    case CEL_TIMESTAMP:
        if (b->per_second)
            return cel_timestamp_of_units(v, b->per_second);
        return v == (int32_t)v ? cel_timestamp(v * DAY_S, 0) : cel_unreadable();
    case CEL_DURATION:
        return cel_duration(v / b->per_second,
                            v % b->per_second * (CEL_NANOS_PER_SECOND / b->per_second));
    default:
        return (uint64_t)v < b->writer->n && b->symbol[v].p ? cel_string(b->symbol[v])
                                                            : cel_unreadable();
    }
}

static struct cel_value uuid_value(struct cel_run *run, struct slice bytes)
{
    char text[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    for (size_t i = 0, digit = 0; text[i]; i++)
        if (text[i] == 'x') {
            text[i] = "0123456789abcdef"[bytes.p[digit / 2] >> (digit % 2 ? 0 : 4) & 15];
            digit++;
        }
    return cel_lazy_copy(run, slice_str(text));
}

static struct cel_value bytes_value(struct cel_run *run, const struct avro_binding *b,
                                    struct slice bytes)
{
    if (b->kind == CEL_BYTES)
        return cel_bytes(bytes);
    if (b->kind == CEL_STRING)
        return b->writer->kind == AVRO_STRING  ? cel_string(bytes)
               : b->writer->kind == AVRO_FIXED ? uuid_value(run, bytes)
                                               : cel_lazy_text(run, bytes);
    struct reader big = {bytes.p, slice_end(bytes)};
    int64_t scale = b->reader->scale;
    bool ok = b->kind == CEL_DECIMAL && cel_charge_bytes(run, bytes.n) &&
              (b->reader->logical == LOGICAL_DECIMAL ||
               (read_sized(&big, &bytes) && read_int(&big, &scale)));
    return ok ? cel_decimal_of_bytes(bytes, scale) : cel_unreadable();
}

static struct cel_value scalar_value(struct cel_run *run, const struct avro_binding *b,
                                     struct reader r)
{
    const struct avro_type *w = b->writer;
    struct slice s;
    int64_t v;
    switch ((enum avro_kind)w->kind) {
    case AVRO_NULL:
        return cel_null();
    case AVRO_BOOLEAN:
        return read_bytes(&r, 1, &s) ? cel_bool(*s.p) : cel_unreadable();
    case AVRO_FLOAT:
        return read_bytes(&r, 4, &s)
                   ? cel_lazy_float(run, __builtin_bswap32(be32_get(s.p)), b->standard)
                   : cel_unreadable();
    case AVRO_DOUBLE:
        return read_bytes(&r, 8, &s) ? cel_lazy_double(__builtin_bswap64(be64_get(s.p)))
                                     : cel_unreadable();
    case AVRO_FIXED:
        return read_bytes(&r, w->n, &s) ? bytes_value(run, b, s) : cel_unreadable();
    case AVRO_BYTES:
    case AVRO_STRING:
        return read_sized(&r, &s) ? bytes_value(run, b, s) : cel_unreadable();
    default:
        return read_long(&r, &v) ? integer_value(b, v) : cel_unreadable();
    }
}

/* Debezium's record of a scale and an unscaled value. */
static struct cel_value scaled_decimal(struct cel_run *run, const struct cel_value *record)
{
    const struct cel_class *cls = record->object.cls;
    struct cel_value scale, digits;
    return cls->field(run, record, &cls->type->fields[0], &scale) && scale.kind == CEL_INT &&
                   cls->field(run, record, &cls->type->fields[1], &digits) &&
                   digits.kind == CEL_BYTES && cel_charge_bytes(run, digits.s.n)
               ? cel_decimal_of_bytes(digits.s, scale.i)
               : cel_unreadable();
}

static void bound_value(struct cel_run *run, const struct avro_binding *b, struct reader r,
                        struct cel_value *out)
{
    int64_t branch;
    if (b->writer->kind == AVRO_UNION && b->reader && take_branch(b->writer, &r, &branch))
        b = b->part[branch];
    struct cel_source from = {.data = slice_of(r.p, (size_t)(r.end - r.p))};
    if (!b->reader || b->writer->kind == AVRO_UNION) {
        *out = cel_unreadable();
    } else if (b->writer->kind < AVRO_RECORD) {
        *out = scalar_value(run, b, r);
    } else if (b->writer->kind > AVRO_RECORD) {
        cel_lazy_collection(run, &b->lazy, from, out);
    } else {
        cel_lazy_message(run, &b->lazy.cls, from, out);
        if (b->kind == CEL_DECIMAL && out->kind == CEL_MESSAGE)
            *out = scaled_decimal(run, out);
    }
}

struct cel_value avro_cursor_open(const struct avro_binding *b, struct slice payload,
                                  bool unencoded, struct cel_run *run)
{
    struct cel_value value;
    if (unencoded)
        return b->reader ? bytes_value(run, b, payload) : cel_unreadable();
    bound_value(run, b, (struct reader){payload.p, slice_end(payload)}, &value);
    return value;
}

/* it->p is the previous item, and at[0] the number of items left in its block. */
bool avro_next_item(struct cel_run *run, const struct cel_lazy_class *cls,
                    const struct cel_source *from, struct cel_iterator *it, struct cel_value *key,
                    struct cel_value *out)
{
    const struct avro_binding *item = cls->host;
    struct reader r = {it->p ? it->p : from->data.p, slice_end(from->data)};
    struct slice name = SLICE_NULL;
    int64_t size;
    if (!(it->p ? skip_value(run, item->writer, &r, 0) : cel_charge(run, 1)) ||
        (it->at[0] == 0 && (!read_block(&r, &it->at[0], &size) || it->at[0] == 0)) ||
        (cls->kind == CEL_MAP && !read_sized(&r, &name)))
        return false;
    it->p = r.p;
    it->at[0]--;
    if (key)
        *key = cel_string(name);
    if (out)
        bound_value(run, item, r, out);
    return true;
}

/* ---- records: the index has the offsets of the writer's fields 0 to `count` ---- */

static bool seek_field(struct cel_run *run, const struct avro_type *w, struct cel_lazy_message *m,
                       uint32_t position, struct reader *r)
{
    const uint8_t *base = m->from.data.p;
    uint32_t *offset = m->index;
    if (!offset) {
        m->index = offset = cel_alloc(run, w->n * sizeof *offset);
        if (!offset)
            return false;
        offset[0] = 0;
    }
    *r = (struct reader){base + offset[m->count], base + m->from.data.n};
    while (m->count < position) {
        if (!skip_value(run, w->part[m->count], r, 0))
            return false;
        offset[++m->count] = (uint32_t)(r->p - base);
    }
    r->p = base + offset[position];
    return true;
}

static bool record_field(struct cel_run *run, const struct cel_value *self,
                         const struct cel_field *f, struct cel_value *out)
{
    const struct avro_binding *b = (const struct avro_binding *)self->object.cls;
    const struct avro_bound_field *field = &b->field[f - b->lazy.cls.type->fields];
    struct cel_lazy_message *m = cel_lazy_state(self);
    struct reader r = {field->fallback.p, slice_end(field->fallback)};
    if (!field->binding)
        return false;
    if (cel_lazy_recall(run, m, f, out))
        return true;
    if (r.p || seek_field(run, b->writer, m, field->position, &r))
        bound_value(run, field->binding, r, out);
    else
        *out = cel_unreadable();
    cel_lazy_remember(run, m, f, out);
    return out->kind != CEL_NULL || b->standard;
}

struct cel_class avro_record_class(const struct cel_type *type)
{
    return (struct cel_class){.type = type, .field = record_field};
}
