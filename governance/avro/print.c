/* Prints a binary value as JSON. The value has been validated, so its nesting is bounded, but
 * the output may still be long because names come from the schema. */
#include "avro/internal.h"
#include "avro/reader.h"

#include "base/number_text.h"

#include <math.h>

enum form { FORM_STANDARD, FORM_NUMBERS, FORM_READABLE, FORM_PLAIN };

struct printer {
    struct reader r;
    struct json_writer w;
    struct bytes text;
    size_t end; /* limit on the output's length */
    bool stopped;
    const struct avro_schema *schema;
    enum form form;
};

static bool stop(struct printer *p)
{
    p->stopped = true;
    return false;
}

static void print_real(struct printer *p, int size)
{
    struct slice raw = SLICE_NULL;
    uint64_t bits = 0;
    double v;
    if (!read_bytes(&p->r, (uint64_t)size, &raw)) {
        stop(p);
        json_put_null(&p->w);
        return;
    }
    for (int i = 0; i < size; i++)
        bits |= (uint64_t)raw.p[i] << 8 * i;
    if (size == 8) {
        memcpy(&v, &bits, sizeof v);
    } else {
        float small;
        memcpy(&small, &bits, sizeof small);
        v = (double)small;
    }
    if (!isfinite(v)) {
        json_put_cstr(&p->w, isnan(v) ? "NaN" : v > 0 ? "Infinity" : "-Infinity");
    } else if (size == 8) {
        json_put_double(&p->w, v);
    } else {
        char text[NUMBER_TEXT_SIZE];
        json_put_raw(&p->w, slice_of(text, number_write_float((float)v, text)));
    }
}

/* Prints each byte as the code point with the same value. */
static void print_bytes(struct printer *p, struct slice s)
{
    bytes_clear(&p->text);
    bytes_reserve(&p->text, s.n * 2 + 1);
    for (size_t i = 0; i < s.n; i++)
        p->text.n += utf8_put(p->text.p + p->text.n, s.p[i]);
    json_put_string(&p->w, bytes_slice(&p->text));
}

static bool print_readable(struct printer *p, const struct avro_type *t)
{
    bool is_plain = !t->meaning && (t->kind == AVRO_STRING || t->kind == AVRO_DOUBLE);
    if (is_plain || p->form == FORM_STANDARD ||
        (p->form == FORM_NUMBERS && !readable_is_decimal_bytes(t)))
        return false;
    bool found = readable_put(p->schema, t, &p->r, &p->text);
    if (found)
        json_put_raw(&p->w, bytes_slice(&p->text));
    return found;
}

static void print_value(struct printer *p, const struct avro_type *t);

static void print_items(struct printer *p, const struct avro_type *t)
{
    bool map = t->kind == AVRO_MAP;
    uint64_t left = 0;
    int64_t size;
    if (map)
        json_begin_object(&p->w);
    else
        json_begin_array(&p->w);
    while (!p->stopped && (read_block(&p->r, &left, &size) || stop(p)) && left > 0) {
        for (; left > 0 && !p->stopped; left--) {
            struct slice key = SLICE_NULL;
            if (map && (read_sized(&p->r, &key) || stop(p)))
                json_name_slice(&p->w, key);
            print_value(p, t->part[0]);
        }
    }
    if (map)
        json_end_object(&p->w);
    else
        json_end_array(&p->w);
}

static void print_record(struct printer *p, const struct avro_type *t)
{
    json_begin_object(&p->w);
    for (uint32_t i = 0; i < t->n && !p->stopped; i++) {
        json_name_slice(&p->w, t->field[i].name);
        print_value(p, t->part[i]);
    }
    json_end_object(&p->w);
}

/* Could a value of this type be an object whose only member has the name of its branch? Without
 * a wrapper, the encoder would take it for one. `r` is at the value. */
static bool resembles_wrapper(const struct avro_type *t, struct reader r)
{
    struct slice key = SLICE_NULL;
    uint64_t count = 0;
    int64_t size;
    if (t->kind == AVRO_RECORD)
        return t->n == 1 && slice_eq(t->field[0].name, avro_branch_name(t));
    return t->kind == AVRO_MAP && read_block(&r, &count, &size) && count == 1 &&
           read_sized(&r, &key) && slice_eq(key, avro_branch_name(t));
}

static bool is_optional(const struct avro_type *t)
{
    return t->n == 2 && (t->part[0]->kind == AVRO_NULL || t->part[1]->kind == AVRO_NULL);
}

static void print_union(struct printer *p, const struct avro_type *t)
{
    int64_t i = 0;
    bool ok = (read_int(&p->r, &i) && i >= 0 && i < t->n) || stop(p);
    const struct avro_type *branch = ok ? t->part[i] : NULL;
    if (!ok || branch->kind == AVRO_NULL) {
        json_put_null(&p->w);
        return;
    }
    if (p->form >= FORM_READABLE && print_readable(p, branch))
        return;
    if (p->form == FORM_PLAIN && is_optional(t) && !resembles_wrapper(branch, p->r)) {
        print_value(p, branch);
        return;
    }
    json_begin_object(&p->w);
    json_name_slice(&p->w, avro_branch_name(branch));
    print_value(p, branch);
    json_end_object(&p->w);
}

static void print_scalar(struct printer *p, const struct avro_type *t)
{
    int64_t number = 0;
    struct slice s = SLICE_NULL;
    bool ok = true;
    switch ((enum avro_kind)t->kind) {
    case AVRO_BOOLEAN:
        ok = read_bytes(&p->r, 1, &s);
        json_put_bool(&p->w, ok && s.p[0] == 1);
        break;
    case AVRO_INT:
    case AVRO_LONG:
        ok = read_long(&p->r, &number);
        json_put_int(&p->w, number);
        break;
    case AVRO_FLOAT:
    case AVRO_DOUBLE:
        print_real(p, t->kind == AVRO_FLOAT ? 4 : 8);
        break;
    case AVRO_STRING:
        ok = read_sized(&p->r, &s);
        json_put_string(&p->w, s);
        break;
    case AVRO_BYTES:
    case AVRO_FIXED:
        ok = t->kind == AVRO_FIXED ? read_bytes(&p->r, t->n, &s) : read_sized(&p->r, &s);
        print_bytes(p, s);
        break;
    case AVRO_ENUM:
        ok = read_int(&p->r, &number) && number >= 0 && number < t->n;
        json_put_string(&p->w, ok ? t->symbol[number] : SLICE_NULL);
        break;
    default:
        json_put_null(&p->w);
        break;
    }
    if (!ok)
        stop(p);
}

static void print_value(struct printer *p, const struct avro_type *t)
{
    if (p->w.out->n > p->end)
        stop(p);
    if (p->stopped)
        json_put_null(&p->w); /* the output will be discarded */
    else if (print_readable(p, t))
        return;
    else if (t->kind == AVRO_RECORD)
        print_record(p, t);
    else if (t->kind == AVRO_ARRAY || t->kind == AVRO_MAP)
        print_items(p, t);
    else if (t->kind == AVRO_UNION)
        print_union(p, t);
    else
        print_scalar(p, t);
}

static bool print_whole(const struct avro_schema *s, struct slice value,
                        struct avro_scratch *scratch, enum form form, struct bytes *out)
{
    if (avro_judge(s, value, scratch, NULL) != SCHEMA_VALID)
        return false;
    size_t before = out->n;
    struct printer p = {.r = {value.p, slice_end(value)},
                        .end = before + AVRO_PRINT_MAX,
                        .schema = s,
                        .form = form};
    json_writer_init(&p.w, out);
    print_value(&p, s->root);
    bytes_free(&p.text);
    if (p.stopped)
        out->n = before;
    return !p.stopped;
}

bool avro_print(const struct avro_schema *s, struct slice value, struct avro_scratch *scratch,
                struct bytes *out)
{
    return print_whole(s, value, scratch, FORM_STANDARD, out);
}

bool avro_print_readable(const struct avro_schema *s, struct slice value,
                         struct avro_scratch *scratch, struct bytes *out)
{
    return print_whole(s, value, scratch, FORM_READABLE, out);
}

bool avro_print_numbers(const void *schema, struct slice value, void *scratch, struct bytes *out)
{
    return print_whole(schema, value, scratch, FORM_NUMBERS, out);
}

bool avro_print_plain(const void *schema, struct slice value, void *scratch, struct bytes *out)
{
    return print_whole(schema, value, scratch, FORM_PLAIN, out);
}
