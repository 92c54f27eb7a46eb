/* What the single pass over JSON needs out of order: discriminators, excerpts and deferred values.
 * The text may be malformed. These functions stay within it, and are exact if it is well-formed. */
#include "json/quick.h"

#include "json/run.h"
#include "json/text_skip.h"

enum { EXCERPT_SMALL_BYTES = 256 };

/* ---- skipping ---- */

/* From after the opening quote to after the closing one. */
static const uint8_t *skip_string(const struct quick *q, const uint8_t *p, bool *escaped)
{
    while ((p = json_scan_plain(q->begin, p, q->end)) != q->end && *p != '"') {
        if (*p == '\\') {
            *escaped = true;
            p += q->end - p > 1;
        }
        for (p++; p != q->end && *p >= 0x80;)
            p++;
    }
    return p != q->end ? p + 1 : NULL;
}

static const uint8_t *skip_container(const struct quick *q, const uint8_t *p)
{
    uint32_t depth = 0;
    bool escaped;
    while (p != NULL && p != q->end) {
        uint8_t c = *p++;
        if (c == '"') {
            p = skip_string(q, p, &escaped);
        } else if (c == '{' || c == '[') {
            depth++;
            p = pass_nested(p, q->end, &depth);
        } else {
            depth -= c == '}' || c == ']';
        }
        if (depth == 0)
            return p;
    }
    return NULL;
}

static const uint8_t *skip_value(const struct quick *q, const uint8_t *p)
{
    bool escaped;
    if (p == q->end)
        return NULL;
    if (*p == '"')
        return skip_string(q, p + 1, &escaped);
    if (*p == '{' || *p == '[')
        return skip_container(q, p);
    while (p != q->end && *p > ' ' && *p != ',' && *p != '}' && *p != ']')
        p++;
    return p;
}

/* ---- members ---- */

enum member_step { MEMBER_FOUND, MEMBER_END, MEMBER_UNKNOWN };

struct member_scan {
    const uint8_t *p; /* the opening brace, or the end of the previous value */
    struct slice name;
    const uint8_t *value;
};

/* An escaped name could be any name, so it ends the search. */
static enum member_step next_name(const struct quick *q, struct member_scan *s)
{
    bool escaped = false;
    const uint8_t *p = json_skip_space(s->p, q->end);
    if (p != q->end && (*p == ',' || *p == '{'))
        p = json_skip_space(p + 1, q->end);
    if (p == q->end || *p != '"')
        return p != q->end && *p == '}' ? MEMBER_END : MEMBER_UNKNOWN;
    const uint8_t *after = skip_string(q, p + 1, &escaped);
    if (after == NULL || escaped)
        return MEMBER_UNKNOWN;
    s->name = slice_of(p + 1, (size_t)(after - p - 2));
    p = json_skip_space(after, q->end);
    if (p == q->end || *p != ':')
        return MEMBER_UNKNOWN;
    s->value = json_skip_space(p + 1, q->end);
    return s->value != q->end ? MEMBER_FOUND : MEMBER_UNKNOWN;
}

/* Nested objects are searched again at each level, so the bytes are charged. */
static bool pass_value(struct quick *q, struct member_scan *s)
{
    const uint8_t *after = skip_value(q, s->value);
    q->p.search_bytes -= (after != NULL ? after : q->end) - s->p;
    s->p = after;
    return after != NULL && q->p.search_bytes >= 0;
}

/* Moves *p from an object to the value of its member. */
static enum member_step find_member(struct quick *q, const uint8_t **p, struct slice name)
{
    struct member_scan s = {.p = *p};
    enum member_step step = **p == '{' ? next_name(q, &s) : MEMBER_UNKNOWN;
    while (step == MEMBER_FOUND && !text_eq(s.name, name))
        step = pass_value(q, &s) ? next_name(q, &s) : MEMBER_UNKNOWN;
    *p = s.value;
    return step;
}

/* ---- discriminators ---- */

/* The key (plain.h) of the value at p, or SLICE_NULL. */
static struct slice key_at(struct quick *q, const uint8_t *p)
{
    bool escaped = false;
    if (*p == '{' || *p == '[')
        return SLICE_NULL;
    const uint8_t *after = *p == '"' ? skip_string(q, p + 1, &escaped) : skip_value(q, p);
    if (after == NULL || after == p)
        return SLICE_NULL;
    struct slice key = slice_of(p, (size_t)(after - p) - (*p == '"'));
    if (escaped) { /* some writers escape every slash, or every letter beyond ASCII */
        struct json_doc *doc = &q->p.scratch->doc;
        struct bytes *text = &q->p.scratch->excerpt;
        if (json_parse(doc, slice_of(p, key.n + 1), NULL, NULL) != 0)
            return SLICE_NULL;
        bytes_clear(text);
        bytes_add_u8(text, '"');
        bytes_add_slice(text, node_string(doc, 0, &q->p.scratch->text));
        return bytes_slice(text);
    }
    if (*p != '-' && !json_is_digit(*p))
        return key;
    for (size_t i = 1; i < key.n; i++)
        if (!json_is_digit(p[i]))
            return SLICE_NULL;
    return slice_eq_str(key, "-0") ? SLICE_NULL : key;
}

static const struct plain_object *choose_by_marker(struct quick *q, const struct plain_choice *c,
                                                   const uint8_t *p)
{
    const struct plain_case *found = NULL;
    struct member_scan s = {.p = p};
    for (enum member_step step; (step = next_name(q, &s)) != MEMBER_END;) {
        if (step == MEMBER_UNKNOWN || !pass_value(q, &s))
            return NULL;
        if (!plain_note_marker(c, s.name, &found))
            return c->other;
    }
    return found != NULL ? found->object : c->absent;
}

static const struct plain_object *choose_case(struct quick *q, const struct plain_choice *c,
                                              const uint8_t *p)
{
    if (c->path_n == 0)
        return choose_by_marker(q, c, p);
    for (uint32_t i = 0; i < c->path_n; i++) {
        enum member_step step = find_member(q, &p, c->path[i]);
        if (step != MEMBER_FOUND)
            return step == MEMBER_END ? c->absent : NULL;
    }
    struct slice key = key_at(q, p);
    return key.p != NULL ? plain_case_of(c, key) : NULL;
}

/* ---- the full validator ---- */

static bool text_is_accepted(struct quick *q, uint32_t rule, struct slice text)
{
    _Static_assert((int)PLAIN_DEPTH_MAX < (int)JSON_PAYLOAD_DEPTH_MAX, "0 would mean the default");
    struct json_limits limits = {.max_depth = JSON_PAYLOAD_DEPTH_MAX - q->p.depth};
    return json_parse(&q->p.scratch->doc, text, &limits, NULL) == 0 && plain_run_tape(&q->p, rule);
}

static void copy_member(struct bytes *out, const struct member_scan *s, bool needs_value)
{
    const uint8_t *quote = s->name.p - 1;
    bytes_add_u8(out, out->n == 0 ? '{' : ',');
    bytes_add(out, quote, (size_t)((needs_value ? s->p : s->value) - quote));
    if (!needs_value)
        bytes_add_u8(out, '0');
}

static bool excerpt_is_accepted(struct quick *q, const struct plain_excerpt *e, const uint8_t *p)
{
    struct bytes *out = &q->p.scratch->excerpt;
    struct member_scan s = {.p = p};
    bytes_clear(out);
    for (uint32_t found = 0; found < e->members_n;) {
        enum member_step step = next_name(q, &s);
        if (step == MEMBER_END)
            break;
        if (step == MEMBER_UNKNOWN || !pass_value(q, &s))
            return false;
        const struct plain_excerpt_member *m =
            name_index_find(&e->members, s.name, json_name_hash(s.name));
        if (m == NULL)
            continue;
        /* If most of a large object is needed, deferring all of it is cheaper than two readings. */
        size_t size_bytes = out->n + (m->needs_value ? (size_t)(s.p - s.value) : 0);
        if (size_bytes > EXCERPT_SMALL_BYTES && size_bytes > (size_t)(q->end - p) / 2)
            return false;
        copy_member(out, &s, m->needs_value);
        found++;
    }
    bytes_add_str(out, out->n == 0 ? "{}" : "}");
    return text_is_accepted(q, e->rule, bytes_slice(out));
}

const struct plain_object *quick_resolve(struct quick *q, const struct plain_object *o,
                                         const uint8_t *p)
{
    while (o != NULL && o->choice != NULL)
        o = choose_case(q, o->choice, p);
    return o == NULL || o->excerpt == NULL || excerpt_is_accepted(q, o->excerpt, p) ? o : NULL;
}

const uint8_t *quick_defer(struct quick *q, const struct plain_rule *r, const uint8_t *p)
{
    bool may_defer = plain_may_defer(&q->p, r);
    const uint8_t *after = may_defer || r->literals != NULL ? skip_value(q, p) : NULL;
    if (after == NULL)
        return NULL;
    struct slice text = slice_of(p, (size_t)(after - p));
    struct slice key = slice_of(p, text.n - (*p == '"'));
    return plain_has_literal(r, key) || (may_defer && text_is_accepted(q, r->full, text)) ? after
                                                                                          : NULL;
}
