#include "commands/records/send_repair.h"

#include "base/json.h"
#include "base/mem.h"
#include "base/random.h"
#include "schema/generator.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>

enum { PATH_NAMES_MAX = 8, REPAIRED_LENGTH_MAX = 1024, NUMBER_SPREAD = 100 };

enum hint_use { USE_WHOLE, USE_PREFIX, USE_SUFFIX, USE_PART, USE_PATTERN, USE_NUMBER };

struct hint_path {
    struct slice name[PATH_NAMES_MAX];
    size_t n;
    bool is_rooted; /* it begins at the value, and not at the variable of a loop */
};

struct repair_hint {
    struct hint_path path;
    size_t term; /* the hints of one term, such as the items of a list, are alternatives */
    enum hint_use use;
    struct slice text;
    struct schema *pattern; /* for USE_PATTERN: a JSON Schema of the matching strings */
};

struct repair_hints {
    struct repair_hint *item;
    size_t n, cap;
    struct arena arena;
};

/* ---- reading an expression ---- */

struct hint_reader {
    struct repair_hints *hints;
    struct slice rest;
    struct hint_path path; /* the last one that was read */
    enum hint_use use;     /* of the next string */
    size_t term;
    size_t waiting; /* the first hint of a term that has named no field yet, or SIZE_MAX */
};

static struct schema *compile_hint_pattern(struct slice pattern)
{
    struct bytes text = {0};
    struct json_writer w;
    struct schema *schema = NULL;
    struct err err = {0};
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_cstr(&w, "type", "string");
    json_member_text(&w, "pattern", pattern);
    json_end_object(&w);
    int rc = schema_compile(SCHEMA_JSON, bytes_slice(&text), NULL, 0, &(struct schema_options){0},
                            &schema, NULL, &err);
    bytes_free(&text);
    return rc == 0 ? schema : NULL;
}

static void add_repair_hint(struct hint_reader *r, enum hint_use use, struct slice text)
{
    struct repair_hints *h = r->hints;
    struct schema *pattern = use == USE_PATTERN ? compile_hint_pattern(text) : NULL;
    if (use == USE_PATTERN && !pattern)
        return;
    MEM_ROOM(h->item, h->n, h->cap, 8);
    h->item[h->n++] = (struct repair_hint){r->path, r->term, use, text, pattern};
}

/* Of the escapes, only those of punctuation are understood. */
static void read_string_hint(struct hint_reader *r, bool is_raw)
{
    struct slice s = r->rest;
    size_t quotes_n = s.n > 2 && s.p[1] == s.p[0] && s.p[2] == s.p[0] ? 3 : 1, n = 0;
    struct slice quotes = slice_of(s.p, quotes_n);
    uint8_t *text = arena_alloc(&r->hints->arena, s.n);
    for (s = slice_from(s, quotes_n); s.n > 0 && !slice_starts(s, quotes); s = slice_from(s, 1)) {
        if (!is_raw && s.p[0] == '\\' && s.n > 1)
            s = slice_from(s, 1);
        text[n++] = s.p[0];
    }
    r->rest = slice_from(s, s.n > 0 ? quotes_n : 0);
    add_repair_hint(r, r->use, slice_of(text, n));
    r->use = USE_WHOLE;
}

static void read_number_hint(struct hint_reader *r)
{
    struct slice s = r->rest;
    size_t n = 1;
    while (n < s.n && (isdigit(s.p[n]) || s.p[n] == '.'))
        n++;
    r->rest = slice_from(s, n);
    add_repair_hint(r, USE_NUMBER, slice_of(s.p, n));
}

static struct slice take_identifier(struct slice *s)
{
    struct slice name = slice_of(s->p, 0);
    while (name.n < s->n && (isalnum(s->p[name.n]) || s->p[name.n] == '_'))
        name.n++;
    *s = slice_from(*s, name.n);
    return name;
}

static enum hint_use use_of_function(struct slice name)
{
    static const char *const functions[] = {[USE_PREFIX] = "startsWith",
                                            [USE_SUFFIX] = "endsWith",
                                            [USE_PART] = "contains",
                                            [USE_PATTERN] = "matches"};
    for (enum hint_use use = USE_PREFIX; use <= USE_PATTERN; use++)
        if (slice_eq_str(name, functions[use]))
            return use;
    return USE_WHOLE;
}

/* A variable without fields keeps the path, as the t in value.tags.all(t, t != '') must. */
static void read_hint_path(struct hint_reader *r)
{
    struct slice name = take_identifier(&r->rest);
    struct hint_path path = {.is_rooted = slice_eq_str(name, "value")};
    if (slice_eq_str(name, "r") && r->rest.n > 0 && (*r->rest.p == '\'' || *r->rest.p == '"')) {
        read_string_hint(r, true);
        return;
    }
    while (path.n < PATH_NAMES_MAX && slice_take(&r->rest, ".")) {
        slice_take(&r->rest, "?");
        name = take_identifier(&r->rest);
        if (!slice_starts(r->rest, SLICE_LIT("(")))
            path.name[path.n++] = name;
    }
    if (slice_starts(r->rest, SLICE_LIT("(")))
        r->use = use_of_function(name);
    if (path.n == 0 && !path.is_rooted)
        return;
    for (size_t i = r->waiting; i < r->hints->n; i++)
        r->hints->item[i].path = path;
    r->waiting = SIZE_MAX;
    r->path = path;
    r->term++;
}

struct repair_hints *repair_hints_new(struct slice expression)
{
    struct hint_reader r = {.hints = MEM_NEW(struct repair_hints), .rest = expression};
    while (r.rest.n > 0) {
        uint8_t c = r.rest.p[0];
        if (c == '\'' || c == '"') {
            read_string_hint(&r, false);
        } else if (isdigit(c) || (c == '-' && r.rest.n > 1 && isdigit(r.rest.p[1]))) {
            read_number_hint(&r);
        } else if (isalpha(c) || c == '_') {
            read_hint_path(&r);
        } else if (slice_take(&r.rest, "&&") || slice_take(&r.rest, "||")) {
            r.waiting = r.hints->n;
            r.term++;
        } else if (slice_take(&r.rest, "//")) {
            const uint8_t *end = slice_find(r.rest, '\n');
            r.rest = slice_from(r.rest, end ? (size_t)(end - r.rest.p) : r.rest.n);
        } else {
            r.rest = slice_from(r.rest, 1);
        }
    }
    return r.hints;
}

void repair_hints_free(struct repair_hints *hints)
{
    if (!hints)
        return;
    for (size_t i = 0; i < hints->n; i++)
        schema_unref(hints->item[i].pattern);
    mem_free(hints->item);
    arena_free(&hints->arena);
    mem_free(hints);
}

/* ---- changing a value ---- */

struct value_repair {
    const struct repair_hint *hint;
    uint64_t random;
    struct json_doc doc;
    struct arena arena;
    struct bytes out;
    size_t copied; /* bytes of the document's text */
};

/* The literal itself or a number near it, because it may be a bound. */
static void put_near_number(struct value_repair *r, struct bytes *out)
{
    const char *literal = arena_strdup(&r->arena, r->hint->text);
    int64_t spread = random_below(&r->random, 2) ? 1 : NUMBER_SPREAD, moved = 0;
    int64_t offset = (int64_t)random_below(&r->random, 2 * (uint64_t)spread + 1) - spread;
    if (offset == 0 || __builtin_add_overflow(strtoll(literal, NULL, 10), offset, &moved))
        bytes_add_str(out, literal);
    else
        bytes_printf(out, "%" PRId64, moved);
}

static void put_pattern_sample(struct value_repair *r)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct generated_record sample = {0};
    if (schema_generate(r->hint->pattern, random_next(&r->random), GENERATION_EDGE_CASES, scratch,
                        &sample))
        bytes_add_slice(&r->out, bytes_slice(&sample.json));
    else
        bytes_add_str(&r->out, "\"\"");
    generated_record_free(&sample);
    schema_scratch_free(scratch);
}

/* A number is the length of the string, or its content, as for a 64-bit integer of Protobuf. */
static void put_text_for_number(struct value_repair *r, struct slice old, struct bytes *text)
{
    int64_t length = slice_to_int(r->hint->text, REPAIRED_LENGTH_MAX);
    bool is_numeric = old.n > 0 && (isdigit(old.p[0]) || old.p[0] == '-');
    if (length < 0 || (is_numeric && random_below(&r->random, 4) > 0)) {
        put_near_number(r, text);
        return;
    }
    length += (int64_t)random_below(&r->random, 3) - 1;
    for (size_t i = 0; (int64_t)i < length; i++)
        bytes_add_u8(text, i < old.n && isgraph(old.p[i])
                               ? old.p[i]
                               : (uint8_t)('a' + random_below(&r->random, 26)));
}

static void put_repaired_string(struct value_repair *r, struct slice old)
{
    enum hint_use use = r->hint->use;
    struct bytes text = {0};
    struct json_writer w;
    size_t before = use == USE_SUFFIX ? old.n : use == USE_PART ? old.n / 2 : 0;
    while (before < old.n && (old.p[before] & 0xc0) == 0x80)
        before++; /* to the start of a character */
    if (use == USE_NUMBER) {
        put_text_for_number(r, old, &text);
    } else {
        bytes_add(&text, old.p, before);
        bytes_add_slice(&text, r->hint->text);
        if (use != USE_WHOLE)
            bytes_add_slice(&text, slice_from(old, before));
    }
    json_writer_init(&w, &r->out);
    json_put_string(&w, bytes_slice(&text));
    bytes_free(&text);
}

static void repair_scalar(struct value_repair *r, uint32_t node)
{
    struct slice old = json_verbatim(&r->doc, node);
    size_t start = (size_t)(old.p - r->doc.text.p);
    bool is_string = json_type(&r->doc, node) == JSON_STRING;
    bytes_add(&r->out, r->doc.text.p + r->copied, start - r->copied);
    r->copied = start + old.n;
    if (r->hint->use == USE_PATTERN)
        put_pattern_sample(r);
    else if (r->hint->use == USE_NUMBER && !is_string)
        put_near_number(r, &r->out);
    else
        put_repaired_string(r, is_string ? json_string(&r->doc, node, &r->arena) : SLICE_LIT(""));
}

/* Protobuf's JSON form has orderId for order_id. */
static bool is_same_field(struct slice a, struct slice b)
{
    for (;; a = slice_from(a, 1), b = slice_from(b, 1)) {
        slice_take(&a, "_");
        slice_take(&b, "_");
        if (a.n == 0 || b.n == 0 || tolower(a.p[0]) != tolower(b.p[0]))
            return a.n == 0 && b.n == 0;
    }
}

/* The first `matched` names of the path lead to the node. Arrays take no name, and neither does an
 * object with one member, which may be the branch of an Avro union. */
static void repair_node(struct value_repair *r, uint32_t node, size_t matched)
{
    const struct json_doc *doc = &r->doc;
    const struct hint_path *path = &r->hint->path;
    enum json_type type = json_type(doc, node);
    if (type != JSON_ARRAY && type != JSON_OBJECT) {
        if (matched == path->n)
            repair_scalar(r, node);
        return;
    }
    for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i)) {
        bool is_named = type == JSON_OBJECT && matched < path->n &&
                        is_same_field(json_raw(doc, i), path->name[matched]);
        i += type == JSON_OBJECT;
        if (is_named || type == JSON_ARRAY || doc->node[node].count == 1 ||
            (matched == 0 && !path->is_rooted))
            repair_node(r, i, matched + is_named);
    }
}

static void apply_repair_hint(const struct repair_hint *hint, uint64_t seed, struct bytes *json)
{
    struct value_repair r = {.hint = hint, .random = seed};
    if (json_parse(&r.doc, bytes_slice(json), NULL, NULL) == 0) {
        repair_node(&r, 0, 0);
        bytes_add_slice(&r.out, slice_from(r.doc.text, r.copied));
        bytes_clear(json);
        bytes_add_slice(json, bytes_slice(&r.out));
    }
    json_free(&r.doc);
    arena_free(&r.arena);
    bytes_free(&r.out);
}

/* Some terms are skipped, because they may be negated, or be met already. */
void repair_value(const struct repair_hints *hints, uint64_t *random, struct bytes *json)
{
    for (size_t first = 0, end = 0; first < hints->n; first = end) {
        while (end < hints->n && hints->item[end].term == hints->item[first].term)
            end++;
        const struct repair_hint *hint = &hints->item[first + random_below(random, end - first)];
        if ((hint->path.n > 0 || hint->path.is_rooted) && random_below(random, 4) > 0)
            apply_repair_hint(hint, random_next(random), json);
    }
}
