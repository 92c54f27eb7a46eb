/* Reads a MessagePack value into a JSON tape in one pass. Strings are validated in place. For
 * values that are binary in MessagePack, their JSON text is appended after the copy of the
 * value. */
#include "msgpack/internal.h"

#include "base/codec.h"
#include "base/json_scan.h"
#include "base/json_text.h"
#include "base/mem.h"
#include "base/number_text.h"

#include <math.h>
#include <stdio.h>

/* An extension is read as an object. Its two member names are stored at the start of the text. */
#define EXT_NAMES "typedata"

enum {
    PREFIX_BYTES = 8,
    TIMESTAMP = -1,    /* extension type */
    TEXT_PER_BYTE = 5, /* most text generated per input byte */
    TEXT_ROOM = 64,    /* additional bytes reserved for text */
};

/* Functions take a position in the value and return the position after what they have read, or
 * NULL. */
struct state {
    struct reader *r;
    struct json_doc *doc;
    struct bytes *text; /* preallocated, so it is never moved */
    const uint8_t *end; /* of the value */
    uint32_t depth;
};

static __attribute__((cold, noinline)) const uint8_t *fail(struct state *s, const uint8_t *at,
                                                           const char *rule)
{
    s->r->error = rule;
    s->r->error_offset = (size_t)(at - s->text->p) - PREFIX_BYTES;
    return NULL;
}

static const char truncated[] = "the value ends too early";

static inline struct json_node *new_node(struct json_doc *doc)
{
    MEM_ROOM(doc->node, doc->n, doc->cap, 64);
    struct json_node *node = &doc->node[doc->n++];
    *node = (struct json_node){.next = doc->n};
    return node;
}

/* ---- values that are converted to text ---- */

static inline void take_text(struct state *s, struct json_node *node, size_t from)
{
    node->start = (uint32_t)from;
    node->length = (uint32_t)(s->text->n - from);
}

static void put_integer(struct state *s, struct json_node *node, uint64_t v, bool negative)
{
    size_t from = s->text->n;
    if (negative)
        s->text->p[s->text->n++] = '-';
    s->text->n += number_write_unsigned(v, (char *)s->text->p + s->text->n);
    node->type = JSON_NUMBER;
    node->integer = true;
    node->negative = negative;
    take_text(s, node, from);
}

static void put_signed(struct state *s, struct json_node *node, int64_t v)
{
    put_integer(s, node, v < 0 ? -(uint64_t)v : (uint64_t)v, v < 0);
}

static void put_string(struct state *s, struct json_node *node, const char *text)
{
    size_t from = s->text->n;
    bytes_add_str(s->text, text);
    node->type = JSON_STRING;
    take_text(s, node, from);
}

/* JSON cannot represent NaN and the infinities, so they become the conventional strings. */
static void put_real(struct state *s, struct json_node *node, double v, bool single)
{
    size_t from = s->text->n;
    char *out = (char *)s->text->p + from;
    if (!isfinite(v)) {
        put_string(s, node, isnan(v) ? "NaN" : v > 0 ? "Infinity" : "-Infinity");
        return;
    }
    s->text->n +=
        single ? number_write_shortest_float((float)v, out) : number_write_shortest(v, out);
    node->type = JSON_NUMBER;
    node->negative = out[0] == '-';
    take_text(s, node, from);
}

static void put_base64(struct state *s, struct json_node *node, const uint8_t *p, size_t n)
{
    size_t from = s->text->n;
    base64_add(s->text, slice_of(p, n));
    node->type = JSON_STRING;
    take_text(s, node, from);
}

/* ---- extensions ---- */

bool reader_timestamp(struct slice data, int64_t *seconds, uint32_t *nanos)
{
    static const int64_t first = -62135596800, last = 253402300799; /* years 1 to 9999 */
    const uint8_t *p = data.p;
    size_t n = data.n;
    uint64_t word = n == 8 ? be64_get(p) : 0;
    *nanos = n == 8 ? (uint32_t)(word >> 34) : n == 12 ? be32_get(p) : 0;
    *seconds = n == 4   ? (int64_t)be32_get(p)
               : n == 8 ? (int64_t)(word & 0x3ffffffffu)
                        : (int64_t)(n == 12 ? be64_get(p + 4) : 0);
    return (n == 4 || n == 8 || n == 12) && *nanos <= 999999999 && *seconds >= first &&
           *seconds <= last;
}

void reader_timestamp_text(int64_t seconds, uint32_t nanos, char out[READER_TIME_SIZE])
{
    char text[TIME_TEXT_SIZE];
    time_text(seconds * 1000, text);
    if (nanos == 0)
        (void)snprintf(out, READER_TIME_SIZE, "%.19sZ", text);
    else
        (void)snprintf(out, READER_TIME_SIZE, "%.19s.%09uZ", text, nanos);
}

static bool put_timestamp(struct state *s, struct json_node *node, const uint8_t *p, size_t n)
{
    char text[READER_TIME_SIZE];
    int64_t seconds;
    uint32_t nanos;
    if (!reader_timestamp(slice_of(p, n), &seconds, &nanos))
        return false;
    reader_timestamp_text(seconds, nanos, text);
    put_string(s, node, text);
    return true;
}

static void put_ext_name(struct state *s, uint32_t start)
{
    struct json_node *name = new_node(s->doc);
    name->type = JSON_STRING;
    name->is_name = true;
    name->start = start;
    name->length = 4;
    name->count = json_name_hash(slice_of(s->text->p + start, 4));
}

/* {"type": 5, "data": "<base64>"} */
static const uint8_t *read_ext(struct state *s, const uint8_t *p, uint32_t node, uint64_t n)
{
    if ((uint64_t)(s->end - p) < n + 1)
        return fail(s, p, truncated);
    int8_t type = (int8_t)*p++;
    if (type == TIMESTAMP && put_timestamp(s, &s->doc->node[node], p, n))
        return p + n;
    s->doc->node[node].type = JSON_OBJECT;
    s->doc->node[node].count = 2;
    put_ext_name(s, 0);
    put_signed(s, new_node(s->doc), type);
    put_ext_name(s, 4);
    put_base64(s, new_node(s->doc), p, n);
    s->doc->node[node].next = s->doc->n;
    return p + n;
}

/* ---- values ---- */

static inline const uint8_t *read_string(struct state *s, const uint8_t *p, struct json_node *node,
                                         uint64_t n)
{
    if ((uint64_t)(s->end - p) < n)
        return fail(s, p, truncated);
    if (json_scan_plain(s->text->p, p, p + n) != p + n && !utf8_valid(slice_of(p, n)))
        return fail(s, p, "a string is not UTF-8 (use bin for bytes)");
    node->type = JSON_STRING;
    node->start = (uint32_t)(p - s->text->p);
    node->length = (uint32_t)n;
    return p + n;
}

static const uint8_t *read_binary(struct state *s, const uint8_t *p, struct json_node *node,
                                  uint64_t n)
{
    if ((uint64_t)(s->end - p) < n)
        return fail(s, p, truncated);
    put_base64(s, node, p, n);
    return p + n;
}

static const uint8_t *open(struct state *s, const uint8_t *p, uint32_t node, uint32_t n,
                           bool object)
{
    struct reader *r = s->r;
    s->doc->node[node].type = object ? JSON_OBJECT : JSON_ARRAY;
    s->doc->node[node].count = n;
    if (n == 0)
        return p;
    if (s->depth == MSGPACK_DEPTH_MAX)
        return fail(s, p, "nested too deep");
    r->frame[s->depth++] = (struct reader_frame){node, n, r->names.n, object};
    return p;
}

static uint64_t get_unsigned(const uint8_t *p, size_t n)
{
    return n == 1 ? *p : n == 2 ? be16_get(p) : n == 4 ? be32_get(p) : be64_get(p);
}

static int64_t get_signed(const uint8_t *p, size_t n)
{
    uint64_t v = get_unsigned(p, n);
    return n == 1   ? (int64_t)(int8_t)v
           : n == 2 ? (int64_t)(int16_t)v
           : n == 4 ? (int64_t)(int32_t)v
                    : (int64_t)v;
}

/* Reads a value whose type byte `c`, 0xc0 to 0xdf, has been consumed. */
static const uint8_t *read_marked(struct state *s, const uint8_t *p, uint32_t i, uint8_t c)
{
    /* The size of the number or length that follows each type byte. */
    static const uint8_t sizes[32] = {0, 0, 0, 0, 1, 2, 4, 1, 2, 4, 4, 8, 1, 2, 4, 8,
                                      1, 2, 4, 8, 0, 0, 0, 0, 0, 1, 2, 4, 2, 4, 2, 4};
    struct json_node *node = &s->doc->node[i];
    size_t size = sizes[c - 0xc0];
    if ((size_t)(s->end - p) < size)
        return fail(s, p, truncated);
    uint64_t v = size > 0 ? get_unsigned(p, size) : 0;
    const uint8_t *at = p;
    p += size;
    switch (c) {
    case 0xc0:
        node->type = JSON_NULL;
        return p;
    case 0xc1:
        return fail(s, p - 1, "0xc1 is not a valid type byte");
    case 0xc2:
    case 0xc3:
        node->type = c == 0xc3 ? JSON_TRUE : JSON_FALSE;
        return p;
    case 0xc4:
    case 0xc5:
    case 0xc6:
        return read_binary(s, p, node, v);
    case 0xc7:
    case 0xc8:
    case 0xc9:
        return read_ext(s, p, i, v);
    case 0xca: {
        uint32_t bits = (uint32_t)v;
        float single;
        memcpy(&single, &bits, sizeof single);
        put_real(s, node, (double)single, true);
        return p;
    }
    case 0xcb: {
        double real;
        memcpy(&real, &v, sizeof real);
        put_real(s, node, real, false);
        return p;
    }
    case 0xcc:
    case 0xcd:
    case 0xce:
    case 0xcf:
        put_integer(s, node, v, false);
        return p;
    case 0xd0:
    case 0xd1:
    case 0xd2:
    case 0xd3:
        put_signed(s, node, get_signed(at, size));
        return p;
    case 0xd9:
    case 0xda:
    case 0xdb:
        return read_string(s, p, node, v);
    case 0xdc:
    case 0xdd:
        return open(s, p, i, (uint32_t)v, false);
    case 0xde:
    case 0xdf:
        return open(s, p, i, (uint32_t)v, true);
    default: /* 0xd4 to 0xd8: extensions of 1 to 16 bytes */
        return read_ext(s, p, i, UINT64_C(1) << (c - 0xd4));
    }
}

static inline __attribute__((always_inline)) const uint8_t *read_value(struct state *s,
                                                                       const uint8_t *p)
{
    if (p == s->end)
        return fail(s, p, truncated);
    uint8_t c = *p++;
    struct json_node *node = new_node(s->doc);
    if (c < 0x80) {
        put_integer(s, node, c, false);
        return p;
    }
    if (c >= 0xa0 && c < 0xc0)
        return read_string(s, p, node, c & 0x1f);
    if (c >= 0xe0) {
        put_signed(s, node, (int8_t)c);
        return p;
    }
    if (c < 0xa0)
        return open(s, p, s->doc->n - 1, c & 0x0f, c < 0x90);
    return read_marked(s, p, s->doc->n - 1, c);
}

/* Reads a map key. Numbers, booleans, nil and bytes are converted to the same text as in values. */
static inline const uint8_t *read_name(struct state *s, const uint8_t *p)
{
    static const char *const words[] = {
        [JSON_NULL] = "null", [JSON_FALSE] = "false", [JSON_TRUE] = "true"};
    const uint8_t *from = p;
    uint32_t i = s->doc->n;
    uint32_t depth = s->depth;
    p = read_value(s, p);
    if (p == NULL)
        return NULL;
    struct json_node *node = &s->doc->node[i];
    if (node->type == JSON_ARRAY || node->type == JSON_OBJECT || s->depth != depth)
        return fail(s, from, "a key is an array, a map or an extension");
    if (node->type < JSON_NUMBER)
        put_string(s, node, words[node->type]);
    *node = (struct json_node){.start = node->start,
                               .length = node->length,
                               .next = i + 1,
                               .type = JSON_STRING,
                               .is_name = true};
    node->count = json_name_hash(slice_of(s->text->p + node->start, node->length));
    json_names_add(&s->r->names, (struct json_name_ref){node->count, i});
    return p;
}

/* Closes the containers that are complete. */
static const uint8_t *close(struct state *s, const uint8_t *p)
{
    struct reader *r = s->r;
    while (s->depth > 0) {
        struct reader_frame *f = &r->frame[s->depth - 1];
        if (--f->left > 0)
            return p;
        s->doc->node[f->node].next = s->doc->n;
        if (f->object && json_names_duplicate(&r->names, s->doc, f->names) != JSON_NONE)
            return fail(s, p, "a map that ends here has a duplicate key");
        r->names.n = f->names;
        s->depth--;
    }
    return p;
}

static const uint8_t *read_all(struct state *s, const uint8_t *p)
{
    do {
        uint32_t depth = s->depth;
        if (depth > 0 && s->r->frame[depth - 1].object)
            p = read_name(s, p);
        if (p != NULL)
            p = read_value(s, p);
        if (p != NULL && s->depth == depth)
            p = close(s, p);
    } while (p != NULL && s->depth > 0);
    return p == NULL || p == s->end ? p : fail(s, p, "bytes follow the value");
}

void reader_init(struct reader *r)
{
    json_names_init(&r->names);
}

void reader_free(struct reader *r)
{
    json_names_free(&r->names);
    bytes_free(&r->text);
}

bool reader_read(struct reader *r, struct slice value, struct json_doc *doc)
{
    struct state s = {.r = r, .doc = doc, .text = &r->text};
    doc->n = 0;
    doc->text = SLICE_NULL;
    r->names.n = 0;
    r->error_offset = 0;
    r->error = "the value is too large";
    if (value.n > MSGPACK_VALUE_MAX_BYTES)
        return false;
    if (r->text.cap > MSGPACK_KEEP_BYTES)
        bytes_free(&r->text);
    bytes_clear(&r->text);
    bytes_reserve(&r->text, value.n * (1 + TEXT_PER_BYTE) + PREFIX_BYTES + TEXT_ROOM);
    bytes_add(&r->text, EXT_NAMES, PREFIX_BYTES);
    bytes_add_slice(&r->text, value);
    s.end = r->text.p + r->text.n;
    doc->text = bytes_slice(&r->text);
    if (read_all(&s, r->text.p + PREFIX_BYTES) == NULL)
        return false;
    doc->text = bytes_slice(&r->text);
    return true;
}
