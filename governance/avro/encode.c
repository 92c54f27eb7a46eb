/* Encodes JSON as a binary value, for senders, examples and a schema's defaults. Nesting is
 * bounded, and so is the work, since a default may try each branch of a union. */
#include "avro/internal.h"
#include "avro/reader.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/short_bytes.h"

#include <endian.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

static bool fail(struct encoder *e, uint32_t node, const char *rule, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

static bool fail(struct encoder *e, uint32_t node, const char *rule, const char *fmt, ...)
{
    if (e->problem == NULL)
        return false;
    struct bytes path = {0};
    va_list ap;
    json_pointer(e->doc, node, &path);
    avro_problem(e->problem, &path, rule);
    va_start(ap, fmt);
    vsnprintf(e->problem->message, sizeof e->problem->message, fmt, ap);
    va_end(ap);
    bytes_free(&path);
    return false;
}

static inline __attribute__((always_inline)) bool
encode_part(struct encoder *e, const struct avro_type *t, uint32_t node);

static void charge_bytes(struct encoder *e, size_t n)
{
    e->steps -= e->counts_bytes ? (int64_t)n / 16 : 0;
}

void encode_long(struct bytes *out, int64_t v)
{
    short_add_varint(out, zigzag_encode(v));
}

void encode_sized(struct bytes *out, struct slice s)
{
    encode_long(out, (int64_t)s.n);
    short_add(out, s);
}

static bool encode_number(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    int64_t v;
    if (!json_int64(e->doc, node, &v) || (t->kind == AVRO_INT && (v < INT32_MIN || v > INT32_MAX)))
        return fail(e, node, avro_kind_names[t->kind], "must be a whole number of %d bits",
                    t->kind == AVRO_INT ? 32 : 64);
    const char *why = logical_check(t, v, SLICE_NULL);
    if (why != NULL)
        return fail(e, node, "logicalType", "%s", why);
    encode_long(e->out, v);
    return true;
}

/* JSON cannot represent NaN or infinity; Avro's own libraries write these strings. */
static bool special(struct encoder *e, uint32_t node, double *v)
{
    if (json_string_is(e->doc, node, SLICE_LIT("NaN")))
        *v = (double)NAN;
    else if (json_string_is(e->doc, node, SLICE_LIT("Infinity")))
        *v = (double)INFINITY;
    else if (json_string_is(e->doc, node, SLICE_LIT("-Infinity")))
        *v = -(double)INFINITY;
    else
        return false;
    return true;
}

static bool encode_real(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    double v;
    uint64_t bits = 0;
    if (!json_double(e->doc, node, &v) && !special(e, node, &v))
        return fail(e, node, avro_kind_names[t->kind], "must be a number");
    if (t->kind == AVRO_FLOAT) {
        float small = (float)v;
        if (e->converts && isinf(small) && json_type(e->doc, node) == JSON_NUMBER)
            return fail(e, node, "float", "is too large for a float");
        memcpy(&bits, &small, sizeof small);
    } else {
        memcpy(&bits, &v, sizeof v);
    }
    bits = htole64(bits);
    short_add(e->out, slice_of(&bits, t->kind == AVRO_FLOAT ? 4 : 8));
    return true;
}

/* In JSON, bytes are a string of the characters U+0000 to U+00FF. */
static bool bytes_of(struct encoder *e, uint32_t node, struct slice *text)
{
    uint8_t *out = arena_alloc(e->arena, text->n + 1);
    size_t n = 0;
    for (size_t i = 0; i < text->n; i++) {
        uint8_t c = text->p[i];
        if (c >= 0x80 && c > 0xc3)
            return fail(e, node, "bytes",
                        "may contain only characters up to \\u00ff, one for each byte");
        out[n++] = (uint8_t)(c < 0x80 ? c : (c & 3) << 6 | (text->p[++i] & 0x3f));
    }
    *text = slice_of(out, n);
    return true;
}

static bool encode_text(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    const char *kind = avro_kind_names[t->kind];
    if (json_type(e->doc, node) != JSON_STRING)
        return fail(e, node, kind, "must be a string");
    e->steps -= e->doc->node[node].length / 16; /* defaults may be copied often */
    struct slice text = json_string(e->doc, node, e->arena);
    if (t->kind == AVRO_ENUM) {
        e->steps -= t->n;
        for (uint32_t i = 0; i < t->n; i++) {
            if (slice_eq(t->symbol[i], text)) {
                encode_long(e->out, i);
                return true;
            }
        }
        return fail(e, node, kind, "is not one of the %u symbols", t->n);
    }
    if (t->kind != AVRO_STRING && !bytes_of(e, node, &text))
        return false;
    if (t->kind == AVRO_FIXED && text.n != t->n)
        return fail(e, node, kind, "must have %u bytes, not %zu", t->n, text.n);
    const char *why = logical_check(t, 0, text);
    if (why != NULL)
        return fail(e, node, "logicalType", "%s", why);
    if (t->kind == AVRO_FIXED)
        bytes_add_slice(e->out, text);
    else
        encode_sized(e->out, text);
    return true;
}

/* Encodes the schema's default for a field that the value lacks. */
static bool encode_default(struct encoder *e, const struct avro_type *t, uint32_t i, uint32_t node)
{
    const struct avro_field *f = &t->field[i];
    if (f->standard == JSON_NONE)
        return fail(e, node, "record", "needs the field %.*s",
                    (int)(f->name.n < 100 ? f->name.n : 100), (const char *)f->name.p);
    struct encoder other = *e;
    other.doc = &e->schema->documents[t->document];
    other.is_default = true;
    other.converts = other.readable = false;
    bool ok = encode_value(&other, t->part[i], f->standard);
    e->steps = other.steps;
    return ok;
}

struct member {
    struct slice name;
    uint32_t value; /* its node; JSON_NONE once a field has taken it */
};

/* The members of an object. They are sorted by name when a field is first missing or out of order.
 */
struct members {
    struct member *rest;
    uint32_t n;
    bool sorted;
};

static int member_compare(const void *a, const void *b)
{
    return slice_cmp(((const struct member *)a)->name, ((const struct member *)b)->name);
}

static uint32_t member_take(struct members *m, struct slice name)
{
    if (m->n > 0 && slice_eq(m->rest->name, name)) {
        m->n--;
        return m->rest++->value;
    }
    if (!m->sorted)
        qsort(m->rest, m->n, sizeof *m->rest, member_compare);
    m->sorted = true;
    struct member *found =
        bsearch(&(struct member){.name = name}, m->rest, m->n, sizeof *m->rest, member_compare);
    uint32_t value = found ? found->value : JSON_NONE;
    if (found)
        found->value = JSON_NONE;
    return value;
}

static bool encode_members(struct encoder *e, const struct avro_type *t, uint32_t node,
                           struct members m)
{
    uint32_t unknown = JSON_NONE;
    for (uint32_t i = 0; i < t->n; i++) {
        uint32_t value = member_take(&m, t->field[i].name);
        if (!(value != JSON_NONE ? encode_value(e, t->part[i], value)
                                 : encode_default(e, t, i, node)))
            return false;
    }
    for (uint32_t i = 0; i < m.n; i++)
        unknown = m.rest[i].value < unknown ? m.rest[i].value : unknown;
    return unknown == JSON_NONE ||
           fail(e, unknown, "record", "is not a field of %.*s",
                (int)(t->name.n < 100 ? t->name.n : 100), (const char *)t->name.p);
}

/* Sorting pays only if both the fields and the members are many. */
static bool encode_wide(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    struct member *all = mem_alloc(e->doc->node[node].count * sizeof *all);
    struct members m = {.rest = all};
    for (uint32_t i = json_first(e->doc, node); i != JSON_NONE;
         i = json_sibling(e->doc, node, i + 1)) {
        e->steps -= 1 + e->doc->node[i].length / 16;
        all[m.n++] = (struct member){json_string(e->doc, i, e->arena), i + 1};
    }
    bool ok = encode_members(e, t, node, m);
    mem_free(all);
    return ok;
}

/* Members usually have the order of the fields, so the one at *next is tried first. Only a schema
 * can have two members of one name. */
static uint32_t find_member(const struct encoder *e, uint32_t object, struct slice name,
                            uint32_t *next)
{
    const struct json_node *node = e->doc->node;
    bool is_next = !e->is_default && *next < node[object].next && !node[*next].escaped &&
                   short_eq(json_raw(e->doc, *next), name);
    uint32_t value = is_next ? *next + 1 : json_get_slice(e->doc, object, name);
    if (value != JSON_NONE)
        *next = node[value].next;
    return value;
}

static bool encode_record(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    uint32_t found = 0;
    if (json_type(e->doc, node) != JSON_OBJECT)
        return fail(e, node, "record", "must be an object");
    if (!e->is_default && t->n > AVRO_NARROW_FIELDS_MAX &&
        e->doc->node[node].count > AVRO_NARROW_FIELDS_MAX)
        return encode_wide(e, t, node);
    e->steps -= (int64_t)t->n * e->doc->node[node].count / 16; /* cost of member lookups */
    for (uint32_t i = 0, next = node + 1; i < t->n; i++) {
        charge_bytes(e, t->field[i].name.n);
        uint32_t value = find_member(e, node, t->field[i].name, &next);
        found += value != JSON_NONE;
        if (!(value != JSON_NONE ? encode_part(e, t->part[i], value)
                                 : encode_default(e, t, i, node)))
            return false;
    }
    if (found == e->doc->node[node].count)
        return true;
    for (uint32_t i = json_first(e->doc, node); i != JSON_NONE;
         i = json_sibling(e->doc, node, json_sibling(e->doc, node, i))) {
        struct slice name = json_string(e->doc, i, e->arena);
        bool known = false;
        charge_bytes(e, name.n);
        for (uint32_t k = 0; k < t->n && !known; k++)
            known = slice_eq(name, t->field[k].name);
        if (!known)
            return fail(e, json_sibling(e->doc, node, i), "record", "is not a field of %.*s",
                        (int)(t->name.n < 100 ? t->name.n : 100), (const char *)t->name.p);
    }
    return true;
}

static bool encode_items(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    bool map = t->kind == AVRO_MAP;
    if (json_type(e->doc, node) != (map ? JSON_OBJECT : JSON_ARRAY))
        return fail(e, node, avro_kind_names[t->kind], "must be an %s", map ? "object" : "array");
    uint32_t count = e->doc->node[node].count, i = json_first(e->doc, node);
    if (count > 0)
        encode_long(e->out, count);
    for (; i != JSON_NONE; i = json_sibling(e->doc, node, i)) {
        if (map) {
            charge_bytes(e, e->doc->node[i].length);
            encode_sized(e->out, json_string(e->doc, i, e->arena));
            i = json_sibling(e->doc, node, i);
        }
        if (!encode_value(e, t->part[0], i))
            return false;
    }
    encode_long(e->out, 0);
    return true;
}

static bool encode_branch(struct encoder *e, const struct avro_type *t, uint32_t i, uint32_t node)
{
    encode_long(e->out, i);
    return encode_value(e, t->part[i], node);
}

/* A default is encoded as the first branch that it matches. */
static bool encode_any(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    struct schema_problem *problem = e->problem;
    size_t before = e->out->n;
    e->problem = NULL;
    for (uint32_t i = 0; i < t->n && e->steps >= 0; i++) {
        if (encode_branch(e, t, i, node)) {
            e->problem = problem;
            return true;
        }
        e->out->n = before;
    }
    e->problem = problem;
    return fail(e, node, "union", "matches no branch of the union");
}

/* Orders the branches so that a number keeps its digits and a string stays a string. */
static int branch_rank(const struct avro_type *t)
{
    return t->kind == AVRO_FLOAT    ? 3
           : t->kind == AVRO_DOUBLE ? 2
                                    : t->kind == AVRO_BYTES || t->kind == AVRO_FIXED;
}

/* Only logical values are printed without the name of their branch. Prefers the branch that prints
 * this very text; a program such as jq may have respelled a number. */
static bool encode_printed(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    struct slice given = json_raw(e->doc, node);
    struct bytes text = {0};
    size_t before = e->out->n, quotes = json_type(e->doc, node) == JSON_STRING;
    bool ok = false;
    for (uint32_t k = 0; k < 2 * t->n && !ok && e->steps >= 0; k++) {
        uint32_t i = k % t->n;
        e->out->n = before;
        e->in_union = true;
        if (!encode_branch(e, t, i, node))
            continue;
        struct reader r = {e->out->p + before + varint_size(zigzag_encode(i)),
                           e->out->p + e->out->n};
        ok = readable_put(e->schema, t->part[i], &r, &text) && (text.p[0] == '"') == quotes &&
             (k >= t->n || slice_eq(given, slice_of(text.p + quotes, text.n - 2 * quotes)));
    }
    bytes_free(&text);
    return ok;
}

/* Encodes a value that does not name its branch as the first one that can hold it. */
static bool encode_unnamed(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    struct schema_problem *problem = e->problem;
    size_t before = e->out->n;
    enum json_type type = json_type(e->doc, node);
    e->problem = NULL;
    bool ok = e->dialect == DIALECT_PRINTED && (type == JSON_STRING || type == JSON_NUMBER) &&
              encode_printed(e, t, node);
    for (int rank = 0; rank <= 3 && !ok; rank++) {
        for (uint32_t i = 0; i < t->n && !ok && e->steps >= 0; i++) {
            e->out->n = before;
            e->in_union = true;
            ok = branch_rank(t->part[i]) == rank && encode_branch(e, t, i, node);
        }
    }
    e->in_union = false;
    /* An integer type takes 1.0 or 1e18 only if no other branch does. */
    for (uint32_t i = 0; type == JSON_NUMBER && i < t->n && !ok && e->steps >= 0; i++) {
        e->out->n = before;
        ok = (t->part[i]->kind == AVRO_INT || t->part[i]->kind == AVRO_LONG) &&
             encode_branch(e, t, i, node);
    }
    e->problem = problem;
    return ok || fail(e, node, "union", "matches no branch of the union");
}

/* null, {"branch": value}, or the value alone where null is the only other branch. */
static bool encode_union(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    enum json_type type = json_type(e->doc, node);
    uint32_t name =
        type == JSON_OBJECT && e->doc->node[node].count == 1 ? json_first(e->doc, node) : JSON_NONE;
    uint32_t others = 0, other = 0;
    if (e->is_default)
        return encode_any(e, t, node);
    e->steps -= t->n;
    for (uint32_t i = 0; i < t->n; i++) {
        if (t->part[i]->kind == AVRO_NULL) {
            if (type == JSON_NULL)
                return encode_branch(e, t, i, node);
            continue;
        }
        if (json_string_is(e->doc, name, avro_branch_name(t->part[i]))) {
            e->named_node = json_sibling(e->doc, node, name);
            return encode_branch(e, t, i, e->named_node);
        }
        others++;
        other = i;
    }
    if (others == 1 && t->n == 2 && type != JSON_NULL)
        return encode_branch(e, t, other, node);
    if (e->readable)
        return encode_unnamed(e, t, node);
    e->lacked_branch = true;
    return fail(e, node, "union", "must name its branch: {\"%.*s\": ...}",
                (int)(t->n > 0 ? avro_branch_name(t->part[other]).n : 0),
                t->n > 0 ? (const char *)avro_branch_name(t->part[other]).p : "");
}

static bool encode_by_kind(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    enum json_type type = json_type(e->doc, node);
    const char *why = NULL;
    if (e->converts && type < JSON_ARRAY && readable_encode(e, t, node, &why))
        return !why ||
               fail(e, node, t->meaning ? "logicalType" : avro_kind_names[t->kind], "%s", why);
    e->in_union = false;
    switch ((enum avro_kind)t->kind) {
    case AVRO_NULL:
        return type == JSON_NULL || fail(e, node, "null", "must be null");
    case AVRO_BOOLEAN:
        bytes_add_u8(e->out, type == JSON_TRUE);
        return type == JSON_TRUE || type == JSON_FALSE ||
               fail(e, node, "boolean", "must be true or false");
    case AVRO_INT:
    case AVRO_LONG:
        return encode_number(e, t, node);
    case AVRO_FLOAT:
    case AVRO_DOUBLE:
        return encode_real(e, t, node);
    case AVRO_RECORD:
        return encode_record(e, t, node);
    case AVRO_ARRAY:
    case AVRO_MAP:
        return encode_items(e, t, node);
    case AVRO_UNION:
        return encode_union(e, t, node);
    default:
        return encode_text(e, t, node);
    }
}

/* Is inlined in the loop over a record's fields. Plain strings, doubles and integers have only one
 * reading and do not nest, so they bypass encode_by_kind. */
static inline bool encode_part(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    const struct json_node *given = &e->doc->node[node];
    if (t->kind >= AVRO_INT && t->kind <= AVRO_DOUBLE)
        charge_bytes(e, given->length);
    if (--e->steps < 0)
        return fail(e, node, "limit", "exceeds the work limit");
    if (e->depth == AVRO_JSON_DEPTH_MAX)
        return fail(e, node, "limit", "nests deeper than %d", AVRO_JSON_DEPTH_MAX);
    if (t->kind == AVRO_STRING && t->logical == LOGICAL_NONE && given->type == JSON_STRING &&
        !given->escaped) {
        e->in_union = false;
        e->steps -= given->length / 16;
        encode_sized(e->out, json_raw(e->doc, node));
        return true;
    }
    if (t->kind == AVRO_DOUBLE ||
        (given->integer && (t->kind == AVRO_INT || t->kind == AVRO_LONG))) {
        e->in_union = false;
        return t->kind == AVRO_DOUBLE ? encode_real(e, t, node) : encode_number(e, t, node);
    }
    e->depth++;
    bool ok = encode_by_kind(e, t, node);
    e->depth--;
    return ok;
}

bool encode_value(struct encoder *e, const struct avro_type *t, uint32_t node)
{
    return encode_part(e, t, node);
}

/* A printable string for a decimal can be text or bytes. The lenient reading of it stands only if
 * the dialect or another string confirms the sender's notation, and no string contradicts it. */
static bool has_clear_notation(const struct encoder *e)
{
    bool is_native = e->dialect == DIALECT_NATIVE;
    if (e->decimal_strings.text)
        return (!is_native || e->decimal_strings.bytes) && !e->decimal_strings.number &&
               e->ambiguous == JSON_NONE;
    return is_native || e->ambiguous == JSON_NONE ||
           (e->decimal_strings.number && !e->decimal_strings.bytes);
}

/* A record is printed either wholly in Avro's own JSON or wholly in the readable form. */
static bool encode_root(struct encoder *e)
{
    size_t before = e->out->n;
    if (!e->converts || (e->dialect != DIALECT_NATIVE && !e->lenient)) {
        e->steps = AVRO_ENCODE_STEPS;
        bool ok = encode_value(e, e->schema->root, 0);
        if (ok && e->unclear.why && !e->took_number)
            return fail(e, e->unclear.node, "logicalType", "%s", e->unclear.why);
        if ((ok && !e->unclear.why) || !e->converts)
            return ok;
    }
    e->out->n = before;
    e->unclear.why = NULL;
    e->readable = true;
    e->steps = AVRO_STEPS_BASE + AVRO_READABLE_STEPS_PER_BYTE * (int64_t)e->doc->text.n;
    if (!encode_value(e, e->schema->root, 0))
        return false;
    if (e->unclear.why)
        return fail(e, e->unclear.node, "logicalType", "%s", e->unclear.why);
    if (e->lenient)
        return has_clear_notation(e);
    /* It may be Avro's own JSON after all, from before a field became a union. */
    return !e->lacked_branch || e->ambiguous == JSON_NONE ||
           fail(e, e->ambiguous, "logicalType", "could be a number or the bytes of another one");
}

static enum schema_verdict encode_whole(const struct avro_schema *s, const struct conversion *c,
                                        bool converts)
{
    struct json_limits limits = {.max_depth = AVRO_JSON_DEPTH_MAX};
    struct json_doc own = {0}, *doc = c->doc ? c->doc : &own;
    struct arena arena;
    struct encoder e = {.schema = s,
                        .doc = doc,
                        .arena = &arena,
                        .out = c->out,
                        .converts = converts,
                        .lenient = c->lenient,
                        .is_generated = c->is_generated,
                        .dialect = c->dialect,
                        .ambiguous = JSON_NONE,
                        .problem = c->problem};
    enum schema_verdict verdict = SCHEMA_VALID;
    arena_init(&arena, 0);
    if (json_parse(doc, c->json, &limits, NULL) != 0) {
        if (c->problem) {
            *c->problem = (struct schema_problem){.rule = "malformed"};
            snprintf(c->problem->message, sizeof c->problem->message, "is not JSON: %s at byte %u",
                     doc->error, doc->error_offset);
        }
        verdict = SCHEMA_MALFORMED;
    } else if (!encode_root(&e)) {
        verdict = SCHEMA_INVALID;
    }
    json_free(&own);
    arena_free(&arena);
    return verdict;
}

enum schema_verdict avro_encode(const struct avro_schema *s, struct slice json, struct bytes *out,
                                struct schema_problem *problem)
{
    return encode_whole(s, &(struct conversion){.json = json, .out = out, .problem = problem},
                        false);
}

enum schema_verdict avro_from_json(const void *schema, const struct conversion *c)
{
    return encode_whole(schema, c, true);
}
