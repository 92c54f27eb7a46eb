/* Describes the changes between two schema texts in readable lines, such as "+
 * /properties/giftWrap" or "/required: + channel". Differences in order, white space and number
 * notation are ignored. */
#include "schema/difference.h"

#include "base/json.h"
#include "base/map.h"
#include "schema/schema.h"

#include <stdio.h>

enum { SHORT_MAX = 60 };

struct difference {
    const struct json_doc *old, *now;
    struct json_writer *w;
    struct bytes path, line;
    size_t n, most;
};

static void put_line(struct difference *d)
{
    if (d->n++ < d->most && d->w)
        json_put_string(d->w, bytes_slice(&d->line));
    bytes_clear(&d->line);
}

/* Appends the value on one line, truncated at a character boundary. */
static void add_value(struct difference *d, const struct json_doc *doc, uint32_t i)
{
    struct bytes text = {0};
    if (json_type(doc, i) == JSON_STRING)
        bytes_printf(&text, "\"%.*s\"", SLICE_FMT(json_raw(doc, i)));
    else
        json_squeeze(json_raw(doc, i), &text);
    size_t n = text.n < SHORT_MAX ? text.n : SHORT_MAX;
    while (n < text.n && n > 0 && (text.p[n] & 0xc0) == 0x80)
        n--;
    bytes_printf(&d->line, "%.*s%s", (int)n, (const char *)text.p, n < text.n ? "..." : "");
    bytes_free(&text);
}

/* "+ /properties/giftWrap: {"type":"boolean"}" */
static void put_one(struct difference *d, char sign, const struct json_doc *doc, uint32_t i)
{
    bytes_printf(&d->line, "%c %.*s: ", sign, SLICE_FMT(bytes_slice(&d->path)));
    add_value(d, doc, i);
    put_line(d);
}

static bool is_simple(const struct json_doc *doc, uint32_t i)
{
    return json_type(doc, i) != JSON_ARRAY && json_type(doc, i) != JSON_OBJECT;
}

/* The name that identifies an array item, or JSON_NONE. Avro fields and types have names. */
static uint32_t name_of(const struct json_doc *doc, uint32_t i)
{
    uint32_t name = json_type(doc, i) == JSON_OBJECT ? json_get(doc, i, "name") : JSON_NONE;
    return json_type(doc, name) == JSON_STRING ? name : JSON_NONE;
}

static size_t push(struct difference *d, struct slice part)
{
    size_t before = d->path.n;
    bytes_add_u8(&d->path, '/');
    json_pointer_escape(part, &d->path);
    return before;
}

static void compare(struct difference *d, uint32_t i, uint32_t k);

static void compare_members(struct difference *d, uint32_t i, uint32_t k)
{
    for (uint32_t m = json_first(d->old, i); m != JSON_NONE; m = json_sibling(d->old, i, m + 1)) {
        struct slice name = json_raw(d->old, m);
        uint32_t other = json_get_slice(d->now, k, name);
        size_t before = push(d, name);
        if (other == JSON_NONE)
            put_one(d, '-', d->old, m + 1);
        else
            compare(d, m + 1, other);
        d->path.n = before;
    }
    for (uint32_t m = json_first(d->now, k); m != JSON_NONE; m = json_sibling(d->now, k, m + 1)) {
        struct slice name = json_raw(d->now, m);
        if (json_get_slice(d->old, i, name) != JSON_NONE)
            continue;
        size_t before = push(d, name);
        put_one(d, '+', d->now, m + 1);
        d->path.n = before;
    }
}

/* Appends the items of one array that the other lacks, compared by value. */
static void add_lacking(struct difference *d, char sign, const struct json_doc *a, uint32_t i,
                        const struct json_doc *b, uint32_t k, size_t *n)
{
    struct map known = {0};
    for (uint32_t m = json_first(b, k); m != JSON_NONE; m = json_sibling(b, k, m))
        map_put(&known, json_raw(b, m), d);
    for (uint32_t m = json_first(a, i); m != JSON_NONE; m = json_sibling(a, i, m)) {
        if (map_get(&known, json_raw(a, m)))
            continue;
        bytes_printf(&d->line, "%s%c ", (*n)++ ? ", " : "", sign);
        if (json_type(a, m) == JSON_STRING)
            bytes_add_slice(&d->line, json_raw(a, m));
        else
            add_value(d, a, m);
    }
    map_free(&known);
}

/* required, enum, type: "/required: + channel, - colour". */
static void compare_simple(struct difference *d, uint32_t i, uint32_t k)
{
    size_t n = 0;
    bytes_printf(&d->line, "%.*s: ", SLICE_FMT(bytes_slice(&d->path)));
    add_lacking(d, '+', d->now, k, d->old, i, &n);
    add_lacking(d, '-', d->old, i, d->now, k, &n);
    if (n == 0)
        bytes_add_str(&d->line, "another order");
    put_line(d);
}

static void put_named(struct difference *d, char sign, const struct json_doc *a, uint32_t i,
                      const struct json_doc *b, uint32_t k)
{
    struct map known = {0};
    for (uint32_t m = json_first(b, k); m != JSON_NONE; m = json_sibling(b, k, m))
        map_put(&known, json_raw(b, name_of(b, m)), (void *)(uintptr_t)(m + 1));
    for (uint32_t m = json_first(a, i); m != JSON_NONE; m = json_sibling(a, i, m)) {
        struct slice name = json_raw(a, name_of(a, m));
        uint32_t other = (uint32_t)(uintptr_t)map_get(&known, name);
        size_t before = push(d, name);
        if (!other)
            put_one(d, sign, a, m);
        else if (sign == '-')
            compare(d, m, other - 1);
        d->path.n = before;
    }
    map_free(&known);
}

static void compare_items(struct difference *d, uint32_t i, uint32_t k)
{
    uint32_t m = json_first(d->old, i), o = json_first(d->now, k);
    for (uint32_t index = 0; m != JSON_NONE || o != JSON_NONE; index++) {
        char part[12];
        int n = snprintf(part, sizeof part, "%u", index);
        size_t before = push(d, slice_of(part, (size_t)n));
        if (m == JSON_NONE)
            put_one(d, '+', d->now, o);
        else if (o == JSON_NONE)
            put_one(d, '-', d->old, m);
        else
            compare(d, m, o);
        d->path.n = before;
        m = m != JSON_NONE ? json_sibling(d->old, i, m) : m;
        o = o != JSON_NONE ? json_sibling(d->now, k, o) : o;
    }
}

static bool each(const struct json_doc *doc, uint32_t i, bool named)
{
    for (uint32_t m = json_first(doc, i); m != JSON_NONE; m = json_sibling(doc, i, m))
        if (named ? name_of(doc, m) == JSON_NONE : !is_simple(doc, m))
            return false;
    return true;
}

/* Recursive; schemas nest at most 256 levels deep. */
static void compare(struct difference *d, uint32_t i, uint32_t k)
{
    enum json_type type = json_type(d->old, i);
    if (d->n >= d->most || json_equal(d->old, i, d->now, k)) {
        return;
    }
    if (type == JSON_OBJECT && json_type(d->now, k) == JSON_OBJECT) {
        compare_members(d, i, k);
    } else if (type == JSON_ARRAY && json_type(d->now, k) == JSON_ARRAY) {
        if (each(d->old, i, false) && each(d->now, k, false)) {
            compare_simple(d, i, k);
        } else if (each(d->old, i, true) && each(d->now, k, true)) {
            put_named(d, '-', d->old, i, d->now, k);
            put_named(d, '+', d->now, k, d->old, i);
        } else {
            compare_items(d, i, k);
        }
    } else {
        bytes_printf(&d->line, "%.*s: ", SLICE_FMT(bytes_slice(&d->path)));
        add_value(d, d->old, i);
        bytes_add_str(&d->line, " -> ");
        add_value(d, d->now, k);
        put_line(d);
    }
}

/* Gets the next non-blank line of a non-JSON text, trimmed. Returns false at the end. */
static bool next_line(struct slice *text, struct slice *line)
{
    while (text->n > 0) {
        const uint8_t *end = memchr(text->p, '\n', text->n);
        size_t n = end ? (size_t)(end - text->p) : text->n;
        *line = slice_of(text->p, n);
        *text = slice_of(text->p + n + (end != NULL), text->n - n - (end != NULL));
        while (line->n > 0 && (line->p[0] == ' ' || line->p[0] == '\t'))
            *line = slice_of(line->p + 1, line->n - 1);
        while (line->n > 0 && strchr(" \t\r", line->p[line->n - 1]))
            line->n--;
        if (line->n > 0)
            return true;
    }
    return false;
}

static void put_lines(struct difference *d, char sign, struct slice a, struct slice b)
{
    struct map known = {0};
    struct slice line;
    while (next_line(&b, &line))
        map_put(&known, line, d);
    while (next_line(&a, &line)) {
        if (map_get(&known, line))
            continue;
        bytes_printf(&d->line, "%c %.*s", sign, (int)(line.n < 200 ? line.n : 200),
                     (const char *)line.p);
        put_line(d);
    }
    map_free(&known);
}

static size_t lines_apart(struct slice old, struct slice now)
{
    struct difference d = {.most = SIZE_MAX};
    put_lines(&d, '-', old, now);
    put_lines(&d, '+', now, old);
    bytes_free(&d.line);
    return d.n;
}

struct protobuf_summary *schema_summarize_protobuf(struct slice text, struct arena *a)
{
    struct protobuf_summary *parsed = arena_alloc(a, sizeof *parsed);
    struct bytes normal = {0};
    schema_normal(SCHEMA_PROTOBUF, text, NULL, 0, &normal);
    parsed->normal = arena_copy(a, bytes_slice(&normal));
    parsed->options = schema_custom_options(SCHEMA_PROTOBUF, text, NULL, 0);
    bytes_free(&normal);
    return parsed;
}

/* Compares .proto files as written, or in normal form if that gives fewer differences: a
 * generated file differs from a hand-written one in most lines. */
static void compare_protobuf(struct difference *d, struct slice old, struct slice now,
                             const struct protobuf_summary *const *parsed)
{
    struct arena arena;
    arena_init(&arena, 0);
    const struct protobuf_summary *a =
        parsed && parsed[0] ? parsed[0] : schema_summarize_protobuf(old, &arena);
    const struct protobuf_summary *b =
        parsed && parsed[1] ? parsed[1] : schema_summarize_protobuf(now, &arena);
    /* Normal forms omit custom options. */
    size_t normal_n = a->options == b->options ? lines_apart(a->normal, b->normal) : 0;
    if (normal_n && normal_n < lines_apart(old, now)) {
        old = a->normal;
        now = b->normal;
    }
    put_lines(d, '-', old, now);
    put_lines(d, '+', now, old);
    arena_free(&arena);
}

size_t schema_difference(struct slice old, struct slice now,
                         const struct protobuf_summary *const *parsed, size_t most,
                         struct json_writer *w)
{
    static const struct json_limits limits = {.max_depth = 256};
    struct json_doc before = {0}, after = {0};
    struct difference d = {.old = &before, .now = &after, .w = w, .most = most};
    if (json_parse(&before, old, &limits, NULL) != 0 ||
        json_parse(&after, now, &limits, NULL) != 0) {
        compare_protobuf(&d, old, now, parsed);
    } else {
        compare(&d, 0, 0);
    }
    json_free(&before);
    json_free(&after);
    bytes_free(&d.path);
    bytes_free(&d.line);
    return d.n;
}
