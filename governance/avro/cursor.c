/* Reads values that are known to be valid. A container's source has no length, because its end is
 * only found by skipping it. */
#include "avro/cursor_internal.h"

#include "avro/reader.h"
#include "cel/decimal.h"
#include "cel/times.h"

static inline int64_t take_long(const uint8_t **at)
{
    const uint8_t *p = *at;
    uint64_t v = *p & 0x7fu;
    for (unsigned shift = 7; *p++ >= 0x80; shift += 7)
        v |= (uint64_t)(*p & 0x7f) << shift;
    *at = p;
    return zigzag_decode(v);
}

static inline struct slice take_sized(const uint8_t **at)
{
    size_t n = (size_t)take_long(at);
    *at += n;
    return slice_of(*at - n, n);
}

/* The number of items in the next block of an array or map. */
static inline uint64_t take_block(const uint8_t **at)
{
    int64_t n = take_long(at);
    if (n < 0)
        (void)take_long(at);
    return n < 0 ? 0 - (uint64_t)n : (uint64_t)n;
}

/* ---- skipping: returns the end of the value, or NULL if the budget is exhausted ---- */

static const uint8_t *skip_other(struct cel_run *run, const struct avro_type *t, const uint8_t *p);

/* The caller charges for the value itself. Validation has limited its depth. */
static inline const uint8_t *skip_value(struct cel_run *run, const struct avro_type *t,
                                        const uint8_t *p)
{
    enum { VARINTS = 1 << AVRO_BOOLEAN | 1 << AVRO_INT | 1 << AVRO_LONG | 1 << AVRO_ENUM };
    if (t->kind == AVRO_STRING || t->kind == AVRO_BYTES)
        (void)take_sized(&p);
    else if (VARINTS >> t->kind & 1)
        (void)take_long(&p);
    else
        return skip_other(run, t, p);
    return p;
}

static inline const uint8_t *skip_fields(struct cel_run *run, const struct avro_type *t,
                                         const uint8_t *p)
{
    if (!cel_charge(run, t->n))
        return NULL;
    for (uint32_t i = 0; i < t->n && p; i++)
        p = skip_value(run, t->part[i], p);
    return p;
}

static const uint8_t *skip_other(struct cel_run *run, const struct avro_type *t, const uint8_t *p)
{
    if (t->kind < AVRO_RECORD)
        return p + (t->kind == AVRO_FIXED    ? t->n
                    : t->kind == AVRO_DOUBLE ? 8
                    : t->kind == AVRO_FLOAT  ? 4
                                             : 0);
    if (t->kind == AVRO_RECORD)
        return skip_fields(run, t, p);
    const struct avro_type *part = t->part[t->kind == AVRO_UNION ? take_long(&p) : 0];
    if (t->kind == AVRO_UNION)
        return skip_value(run, part, p);
    for (uint64_t items; p && (items = take_block(&p)) > 0;) {
        if (!cel_charge(run, items))
            return NULL;
        for (; items > 0 && p; items--) {
            if (t->kind == AVRO_MAP)
                (void)take_sized(&p);
            p = part->kind == AVRO_RECORD ? skip_fields(run, part, p) : skip_value(run, part, p);
        }
    }
    return p;
}

const uint8_t *avro_skip(const struct avro_type *t, const uint8_t *p)
{
    return skip_value(&(struct cel_run){.steps = INT64_MAX}, t, p);
}

/* ---- values ---- */

static inline void time_value(const struct avro_binding *b, int64_t v, struct cel_value *out)
{
    enum { DAY_S = 24 * 60 * 60, THOUSAND = 1000, MILLION = 1000000 };
    int64_t seconds = 0, nanos = v;
    if (b->digits == 3) { /* constant divisors are much faster */
        seconds = v / THOUSAND;
        nanos = v % THOUSAND * MILLION;
    } else if (b->digits == 6) {
        seconds = v / MILLION;
        nanos = v % MILLION * THOUSAND;
    } else if (b->digits == 0) {
        seconds = v == (int32_t)v ? v * DAY_S : INT64_MAX;
        nanos = 0;
    }
    if (b->kind == CEL_TIMESTAMP)
        cel_set_timestamp(out, seconds, nanos);
    else
        *out = cel_duration(seconds, nanos);
}

static inline void integer_value(const struct avro_binding *b, int64_t v, struct cel_value *out)
{
    if (b->kind == CEL_INT)
        cel_set_int(out, v);
    else if (b->kind == CEL_TIMESTAMP || b->kind == CEL_DURATION)
        time_value(b, v, out);
    else if (b->kind == CEL_DOUBLE)
        *out = cel_double(b->reader->kind == AVRO_FLOAT ? (double)(float)v : (double)v);
    else if (b->symbol[v].p)
        cel_set_string(out, b->symbol[v]);
    else
        *out = cel_unreadable();
}

static __attribute__((noinline)) struct cel_value uuid_value(struct cel_run *run,
                                                             struct slice bytes)
{
    char text[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    for (size_t i = 0, digit = 0; text[i]; i++)
        if (text[i] == 'x') {
            text[i] = "0123456789abcdef"[bytes.p[digit / 2] >> (digit % 2 ? 0 : 4) & 15];
            digit++;
        }
    return cel_lazy_copy(run, slice_str(text));
}

/* Validation does not look inside a big-decimal. */
static __attribute__((noinline)) struct cel_value big_decimal(struct cel_run *run,
                                                              struct slice bytes)
{
    struct reader r = {bytes.p, slice_end(bytes)};
    int64_t scale;
    return cel_charge_bytes(run, bytes.n) && read_sized(&r, &bytes) && read_int(&r, &scale)
               ? cel_decimal_of_bytes(bytes, scale)
               : cel_unreadable();
}

static inline __attribute__((always_inline)) void bytes_value(struct cel_run *run,
                                                              const struct avro_binding *b,
                                                              struct slice bytes,
                                                              struct cel_value *out)
{
    if (b->kind == CEL_DECIMAL && b->reader->logical == LOGICAL_DECIMAL) {
        (void)cel_charge_bytes(run, bytes.n);
        cel_set_decimal_bytes(out, bytes, b->reader->scale);
    } else if (b->kind == CEL_DECIMAL) {
        *out = big_decimal(run, bytes);
    } else if (b->kind == CEL_BYTES || b->writer->kind == AVRO_STRING) {
        *out = (struct cel_value){.kind = b->kind, .s = bytes};
    } else if (b->writer->kind == AVRO_FIXED) {
        *out = uuid_value(run, bytes);
    } else {
        cel_lazy_text(run, bytes, out);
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

static void other_value(struct cel_run *run, const struct avro_binding *b, const uint8_t *p,
                        struct cel_value *out)
{
    switch ((enum avro_kind)b->writer->kind) {
    case AVRO_NULL:
        *out = cel_null();
        break;
    case AVRO_BOOLEAN:
        *out = cel_bool(*p);
        break;
    case AVRO_FLOAT:
        *out = cel_lazy_float(run, __builtin_bswap32(be32_get(p)), b->standard);
        break;
    case AVRO_DOUBLE:
        *out = cel_lazy_double(__builtin_bswap64(be64_get(p)));
        break;
    case AVRO_FIXED:
        bytes_value(run, b, slice_of(p, b->writer->n), out);
        break;
    case AVRO_RECORD:
        cel_lazy_message(run, &b->lazy.cls, slice_of(p, 0), NULL, out);
        if (b->kind == CEL_DECIMAL && out->kind == CEL_MESSAGE)
            *out = scaled_decimal(run, out);
        break;
    default:
        cel_lazy_collection(run, &b->lazy, (struct cel_source){.data = slice_of(p, 0)}, out);
    }
}

static inline void bound_value(struct cel_run *run, const struct avro_binding *b, const uint8_t *p,
                               struct cel_value *out)
{
    if (b->writer->kind == AVRO_UNION && b->reader)
        b = b->part[take_long(&p)];
    uint8_t kind = b->writer->kind;
    if (!b->reader)
        *out = cel_unreadable();
    else if (kind == AVRO_STRING || kind == AVRO_BYTES)
        bytes_value(run, b, take_sized(&p), out);
    else if (kind == AVRO_INT || kind == AVRO_LONG || kind == AVRO_ENUM)
        integer_value(b, take_long(&p), out);
    else
        other_value(run, b, p, out);
}

void avro_cursor_open(const struct avro_binding *b, struct slice payload, bool unencoded,
                      struct cel_run *run, struct cel_value *out)
{
    if (unencoded && b->reader)
        bytes_value(run, b, payload, out);
    else
        bound_value(run, b, payload.p ? payload.p : (const uint8_t *)"", out);
}

/* it->p is the previous item, and at[0] the number of items left in its block. */
bool avro_next_item(struct cel_run *run, const struct cel_lazy_class *cls,
                    const struct cel_source *from, struct cel_iterator *it, struct cel_value *key,
                    struct cel_value *out)
{
    const struct avro_binding *item = cls->host;
    const uint8_t *p = it->p ? skip_value(run, item->writer, it->p) : from->data.p;
    if (!p || !cel_charge(run, 1) || (it->at[0] == 0 && (it->at[0] = take_block(&p)) == 0))
        return false;
    struct slice name = cls->kind == CEL_MAP ? take_sized(&p) : SLICE_NULL;
    it->p = p;
    it->at[0]--;
    if (key)
        cel_set_string(key, name);
    if (out)
        bound_value(run, item, p, out);
    return true;
}

/* ---- records: the index has the offsets of the writer's fields 0 to `count` ---- */

static inline const uint8_t *seek_field(struct cel_run *run, const struct avro_type *w,
                                        struct cel_lazy_message *m, uint32_t position)
{
    const uint8_t *base = m->from.data.p;
    uint32_t *offset = m->index, i = m->count;
    if (position <= i)
        return position ? base + offset[position] : base;
    if (!offset)
        m->index = offset = cel_alloc(run, w->n * sizeof *offset);
    if (!offset || !cel_charge(run, position - i))
        return NULL;
    const uint8_t *p = i ? base + offset[i] : base;
    while (i < position && (p = skip_value(run, w->part[i], p)) != NULL)
        offset[++i] = (uint32_t)(p - base);
    m->count = i;
    return p;
}

static bool record_field(struct cel_run *run, const struct cel_value *self,
                         const struct cel_field *f, struct cel_value *out)
{
    const struct avro_binding *b = (const struct avro_binding *)self->object.cls;
    const struct avro_bound_field *field = &b->field[f - b->lazy.cls.type->fields];
    struct cel_lazy_message *m = cel_lazy_state(self);
    if (!field->binding)
        return false;
    if (cel_lazy_recall(run, m, f, out))
        return true;
    const uint8_t *p =
        field->fallback.p ? field->fallback.p : seek_field(run, b->writer, m, field->position);
    if (!p)
        return false;
    bound_value(run, field->binding, p, out);
    cel_lazy_remember(run, m, f, out);
    return out->kind != CEL_NULL || b->standard;
}

struct cel_class avro_record_class(const struct cel_type *type)
{
    return (struct cel_class){.type = type, .field = record_field};
}
