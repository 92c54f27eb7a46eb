/* Encodes an example or a value written in JSON as MessagePack. Strings always become str. Bytes
 * and extensions are read as the same JSON, so the verdict is the same. */
#include "msgpack/internal.h"

#include "base/codec.h"
#include "base/decimal.h"
#include "base/number_text.h"

#include <math.h>
#include <stdio.h>

struct encoder {
    struct json_doc *doc;
    struct arena arena; /* unescaped strings */
    struct bytes *out;
    bool printed;
};

/* Writes n in the shortest form: within the type byte, or in 1, 2 or 4 bytes after it. mark8 is
 * the type byte of the 1-byte form, or 0 if there is none. */
static void put_length(struct bytes *out, uint32_t n, uint8_t short_mark, uint32_t short_max,
                       uint8_t mark8, uint8_t mark16)
{
    if (n <= short_max) {
        bytes_add_u8(out, (uint8_t)(short_mark | n));
    } else if (mark8 != 0 && n <= UINT8_MAX) {
        bytes_add_u8(out, mark8);
        bytes_add_u8(out, (uint8_t)n);
    } else if (n <= UINT16_MAX) {
        bytes_add_u8(out, mark16);
        bytes_add_be16(out, (uint16_t)n);
    } else {
        bytes_add_u8(out, (uint8_t)(mark16 + 1));
        bytes_add_be32(out, n);
    }
}

static void put_unsigned(struct bytes *out, uint64_t v)
{
    if (v <= UINT32_MAX) {
        put_length(out, (uint32_t)v, 0, 0x7f, 0xcc, 0xcd);
        return;
    }
    bytes_add_u8(out, 0xcf);
    bytes_add_be64(out, v);
}

static void put_negative(struct bytes *out, int64_t v)
{
    if (v >= -32) {
        bytes_add_u8(out, (uint8_t)v);
    } else if (v >= INT8_MIN) {
        bytes_add_u8(out, 0xd0);
        bytes_add_u8(out, (uint8_t)v);
    } else if (v >= INT16_MIN) {
        bytes_add_u8(out, 0xd1);
        bytes_add_be16(out, (uint16_t)v);
    } else if (v >= INT32_MIN) {
        bytes_add_u8(out, 0xd2);
        bytes_add_be32(out, (uint32_t)v);
    } else {
        bytes_add_u8(out, 0xd3);
        bytes_add_be64(out, (uint64_t)v);
    }
}

/* Returns false if the number does not fit in 64 bits. A float is printed without a fraction if it
 * has none, which shows where no integer could be meant: in -0 and beyond 64 bits. */
static bool put_number(struct encoder *e, uint32_t i)
{
    const struct json_node *node = &e->doc->node[i];
    struct slice given = json_raw(e->doc, i);
    char text[64];
    int64_t v;
    if (json_int64(e->doc, i, &v) && !(e->printed && v == 0 && node->negative)) {
        if (v < 0)
            put_negative(e->out, v);
        else
            put_unsigned(e->out, (uint64_t)v);
        return true;
    }
    struct decimal d = decimal_of(given);
    double real;
    uint64_t bits;
    if (node->integer && !node->negative && decimal_magnitude(&d, &bits)) {
        put_unsigned(e->out, bits);
        return true;
    }
    if (!json_double(e->doc, i, &real) || !isfinite(real))
        return false;
    if (node->integer &&
        !(e->printed && slice_eq(given, slice_of(text, number_write_shortest(real, text)))))
        return false;
    memcpy(&bits, &real, sizeof bits);
    bytes_add_u8(e->out, 0xcb);
    bytes_add_be64(e->out, bits);
    return true;
}

static void put_text(struct encoder *e, uint32_t i)
{
    struct slice s = json_string(e->doc, i, &e->arena);
    put_length(e->out, (uint32_t)s.n, 0xa0, 31, 0xd9, 0xda);
    bytes_add_slice(e->out, s);
}

/* The tape already holds the values in MessagePack's order. */
static bool put_node(struct encoder *e, uint32_t i)
{
    const struct json_node *node = &e->doc->node[i];
    switch ((enum json_type)node->type) {
    case JSON_NULL:
        bytes_add_u8(e->out, 0xc0);
        return true;
    case JSON_FALSE:
    case JSON_TRUE:
        bytes_add_u8(e->out, node->type == JSON_TRUE ? 0xc3 : 0xc2);
        return true;
    case JSON_NUMBER:
        return put_number(e, i);
    case JSON_STRING:
        put_text(e, i);
        return true;
    case JSON_ARRAY:
        put_length(e->out, node->count, 0x90, 15, 0, 0xdc);
        return true;
    case JSON_OBJECT:
        put_length(e->out, node->count, 0x80, 15, 0, 0xde);
        return true;
    }
    return false;
}

static void describe(struct schema_problem *problem, const char *rule, struct slice path,
                     const char *message)
{
    if (problem == NULL)
        return;
    *problem = (struct schema_problem){0};
    (void)snprintf(problem->path, sizeof problem->path, "%.*s", SLICE_FMT(path));
    (void)snprintf(problem->rule, sizeof problem->rule, "%s", rule);
    (void)snprintf(problem->message, sizeof problem->message, "%s", message);
}

enum schema_verdict msgpack_from_json(const void *schema, const struct conversion *c)
{
    static const struct json_limits limits = {.max_depth = MSGPACK_DEPTH_MAX};
    struct json_doc own = {0};
    struct encoder e = {
        .doc = c->doc ? c->doc : &own, .out = c->out, .printed = c->dialect == DIALECT_PRINTED};
    struct err err;
    enum schema_verdict verdict = SCHEMA_VALID;
    (void)schema;
    arena_init(&e.arena, 0);
    if (json_parse(e.doc, c->json, &limits, &err) != 0) {
        describe(c->problem, "malformed", SLICE_NULL, err.msg);
        verdict = SCHEMA_MALFORMED;
    }
    for (uint32_t i = 0; i < e.doc->n && verdict == SCHEMA_VALID; i++) {
        if (put_node(&e, i))
            continue;
        struct bytes path = {0};
        json_pointer(e.doc, i, &path);
        describe(c->problem, "type", bytes_slice(&path), "is a number that 64 bits cannot hold");
        bytes_free(&path);
        verdict = SCHEMA_INVALID;
    }
    json_free(&own);
    arena_free(&e.arena);
    return verdict;
}

void msgpack_put_map_head(struct bytes *out, uint32_t entries)
{
    put_length(out, entries, 0x80, 15, 0, 0xde);
}

void msgpack_put_text(struct bytes *out, struct slice text)
{
    put_length(out, (uint32_t)text.n, 0xa0, 31, 0xd9, 0xda);
    bytes_add_slice(out, text);
}

/* No form has the length within the type byte. */
void msgpack_put_binary(struct bytes *out, struct slice bytes)
{
    if (bytes.n == 0)
        bytes_add_be16(out, 0xc400);
    else
        put_length(out, (uint32_t)bytes.n, 0, 0, 0xc4, 0xc5);
    bytes_add_slice(out, bytes);
}
