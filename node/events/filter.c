#include "events/filter.h"

#include "base/codec.h"
#include "base/field_path.h"
#include "events/read/limits.h"
#include "events/search_text.h"
#include "events/spelling.h"
#include "policy/webhooks/webhook_condition.h"

#define FILTER_WHERE_FORMS                                                                         \
    "where=/POINTER=TEXT tests only for equality, as in /status=paid; for other comparisons, "     \
    "write an expression, as in where=value.total >= 100"

/* ---- parsing ---- */

bool filter_is_parameter(struct slice name)
{
    return slice_eq_str(name, "key") || slice_eq_str(name, "key_base64") ||
           slice_eq_str(name, "header") || slice_eq_str(name, "where") ||
           slice_eq_str(name, "fields");
}

/* Splits at the first separator. *after is SLICE_NULL if there is none. */
static struct slice split(struct slice s, char separator, struct slice *after)
{
    const uint8_t *at = slice_find(s, separator);
    *after = at != NULL ? slice_of(at + 1, (size_t)(slice_end(s) - at - 1)) : SLICE_NULL;
    return at != NULL ? slice_of(s.p, (size_t)(at - s.p)) : s;
}

static bool is_pointer(struct slice s)
{
    return field_path_is_valid(s) && field_path_depth(s) <= FILTER_DEPTH_MAX;
}

static void keep_json(struct filter_term *t, struct arena *a)
{
    struct json_doc doc = {0};
    if (json_parse(&doc, t->value, NULL, NULL) == 0 && json_type(&doc, 0) != JSON_STRING) {
        size_t size = doc.n * sizeof *doc.node;
        t->json = (struct json_doc){.text = t->value, .node = arena_alloc(a, size), .n = doc.n};
        memcpy(t->json.node, doc.node, size);
    }
    json_free(&doc);
}

static int add_term(struct filter *f, struct filter_term term, struct arena *a, struct err *err)
{
    if (f->n == FILTER_TERMS_MAX)
        return err_set(err, ERR_LIMIT, "a filter has at most %d conditions and fields",
                       FILTER_TERMS_MAX);
    if ((term.kind == FILTER_WHERE || term.kind == FILTER_FIELD) && !is_pointer(term.name))
        return err_set(err, ERR_INVALID,
                       "\"%.*s\" is not a JSON Pointer of at most %d levels, such as /customer/id",
                       SLICE_FMT(term.name), FILTER_DEPTH_MAX);
    struct filter_term *t = arena_alloc(a, sizeof *t);
    *t = term;
    if (t->kind == FILTER_KEY || t->kind == FILTER_WHERE)
        keep_json(t, a);
    t->next = f->first;
    f->first = t;
    f->n++;
    f->has_fields |= t->kind == FILTER_FIELD;
    return 0;
}

static int add_fields(struct filter *f, struct slice list, struct arena *a, struct err *err)
{
    int rc = 0;
    while (rc == 0 && list.p != NULL) {
        struct slice name = split(list, ',', &list);
        if (name.n == 0)
            return err_set(err, ERR_INVALID, "fields must be a list such as /id,/customer/name");
        if (name.p[0] != '/')
            name = slice_str(arena_printf(a, "/%.*s", SLICE_FMT(name)));
        rc = add_term(f, (struct filter_term){.kind = FILTER_FIELD, .name = name}, a, err);
    }
    return rc;
}

static int add_key_bytes(struct filter *f, struct slice text, struct arena *a, struct err *err)
{
    struct bytes key = {0};
    bool ok = base64_get(text, &key);
    struct filter_term t = {.kind = FILTER_KEY_BYTES, .value = arena_copy(a, bytes_slice(&key))};
    bytes_free(&key);
    return ok ? add_term(f, t, a, err)
              : err_set(err, ERR_INVALID, "key_base64 must be base64 with padding");
}

static void lower(uint8_t *p, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (p[i] >= 'A' && p[i] <= 'Z')
            p[i] += 'a' - 'A';
}

static int add_contains(struct filter *f, struct filter_term t, struct arena *a, struct err *err)
{
    struct slice text = t.value;
    if (text.n == 0)
        return 0;
    uint8_t *copy = memcpy(arena_alloc(a, text.n), text.p, text.n);
    lower(copy, text.n);
    t.kind = FILTER_CONTAINS;
    t.value = slice_of(copy, text.n);
    if (t.any_spelling) {
        struct bytes form = {0};
        search_text_normalize(text, &form);
        t.normalized = arena_copy(a, bytes_slice(&form));
        search_text_read_hex(text, &form);
        t.stored = arena_copy(a, bytes_slice(&form));
        bytes_free(&form);
    }
    return add_term(f, t, a, err);
}

/* "status=paid" is not valid CEL, and most likely lacks the slash of its pointer.
 * "value.status=paid" is an expression with a mistake. */
static bool is_expression(struct slice where)
{
    struct slice rest, name = split(where, '=', &rest);
    size_t n = 0;
    while (n < name.n && !slice_find(SLICE_LIT(" !<>(\"'"), (char)name.p[n]))
        n++;
    bool lacks_slash = n == name.n && rest.p != NULL && !slice_starts(rest, SLICE_LIT("="));
    return name.n > 0 && name.p[0] != '/' &&
           (!lacks_slash || slice_starts(name, SLICE_LIT("value.")));
}

int filter_add(struct filter *f, struct slice name, struct slice value, struct arena *a,
               struct err *err)
{
    struct filter_term t = {.kind = FILTER_KEY,
                            .any_spelling = slice_starts(name, SLICE_LIT("search"))};
    f->bytes += value.n;
    if (f->bytes > FILTER_MAX_BYTES)
        return err_set(err, ERR_LIMIT, "a filter has at most %d bytes", FILTER_MAX_BYTES);
    t.value = value = value.n > 0 ? arena_copy(a, value) : SLICE_LIT("");
    if (slice_eq_str(name, "fields"))
        return add_fields(f, value, a, err);
    if (slice_eq_str(name, "contains") || slice_eq_str(name, "search"))
        return add_contains(f, t, a, err);
    if (slice_eq_str(name, "key_base64"))
        return add_key_bytes(f, value, a, err);
    if (slice_eq_str(name, "header") || slice_eq_str(name, "search_header")) {
        const uint8_t *colon = slice_find(value, ':'), *equals = slice_find(value, '=');
        t.kind = FILTER_HEADER;
        t.name = split(value, colon != NULL && (!equals || colon < equals) ? ':' : '=', &t.value);
        if (t.name.n == 0)
            return err_set(err, ERR_INVALID, "header must be NAME or NAME=VALUE");
    } else if (slice_eq_str(name, "where") && is_expression(value)) {
        t.kind = FILTER_EXPRESSION;
    } else if (slice_eq_str(name, "where")) {
        t.kind = FILTER_WHERE;
        t.name = split(value, '=', &t.value);
        if (t.value.p == NULL)
            return err_set(err, ERR_INVALID, FILTER_WHERE_FORMS);
    } else if (!slice_eq_str(name, "key") && !slice_eq_str(name, "search_key")) {
        return err_set(err, ERR_INVALID, "\"%.*s\" is not a filter", SLICE_FMT(name));
    }
    return add_term(f, t, a, err);
}

int filter_add_requested(struct filter *f, struct slice name, struct slice value, struct arena *a,
                         struct err *err)
{
    int rc = filter_add(f, name, value, a, err);
    if (rc == 0 && slice_eq_str(name, "where") && f->first->kind == FILTER_WHERE &&
        webhook_condition_has_other_operator(
            (struct webhook_condition){f->first->name, f->first->value}))
        return err_set(err, ERR_INVALID, FILTER_WHERE_FORMS);
    return rc;
}

/* ---- matching ---- */

/* A string is compared with the term's text alone. Otherwise a ticket for the customer "x", with
 * the quotes as part of the name, would also show the records of the customer x. */
static bool equals(const struct filter_term *t, const struct schema *schema,
                   const struct json_doc *doc, uint32_t node)
{
    if (node == JSON_NONE)
        return false;
    if (json_type(doc, node) == JSON_STRING)
        return json_string_is(doc, node, t->value) || spelling_is_time(schema, doc, node, t->value);
    if (t->json.n == 0)
        return spelling_is_number(schema, doc, node, t->value);
    return json_equal(doc, node, &t->json, 0) ||
           spelling_is_value(schema, doc, node, t->name, &t->json);
}

static bool term_denotes(const struct filter_term *t, struct slice bytes)
{
    return t->any_spelling && search_text_denotes(t->value, bytes);
}

static bool has_key(const struct filter_term *t, struct item_ref r)
{
    struct json_doc *doc = &r.decoder->values.doc;
    struct slice key = r.record->wire.key, text;
    if (key.p == NULL)
        return false;
    if (t->kind == FILTER_KEY_BYTES || item_key(r, &text) != SHOWN_JSON)
        return slice_eq(key, t->value) || term_denotes(t, key);
    if (shown_key_spells(t->value, key))
        return true;
    return json_parse(doc, text, &values_limits, NULL) == 0 &&
           equals(t, r.decoder->values.key.schema, doc, 0);
}

/* A term that was split at a colon may instead have one in its name, as in ns:x=1. */
static bool has_colon_in_name(const struct filter_term *t, const struct wire_record_header *h)
{
    if (t->value.p == NULL || t->name.p[t->name.n] != ':' || h->key.n <= t->name.n)
        return false;
    struct slice value, name = split(slice_of(t->name.p, t->name.n + 1 + t->value.n), '=', &value);
    return slice_eq(h->key, name) &&
           (value.p == NULL || (h->value.p != NULL && slice_eq(h->value, value)) ||
            (t->any_spelling && search_text_denotes(value, h->value)));
}

static bool has_header(const struct filter_term *t, const struct wire_record *r)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    wire_header_iter_init(&it, r);
    while (wire_header_next(&it, &h))
        if (slice_eq(h.key, t->name)
                ? t->value.p == NULL || (h.value.p != NULL && slice_eq(h.value, t->value)) ||
                      term_denotes(t, h.value)
                : has_colon_in_name(t, &h))
            return true;
    return false;
}

static bool text_contains(const struct filter_term *t, struct item_decoder *d, struct slice text)
{
    if (t->normalized.n > 0 && text.n > 0) {
        search_text_normalize(text, &d->text);
        if (memmem(d->text.p, d->text.n, t->normalized.p, t->normalized.n) != NULL)
            return true;
    }
    if (text.n < t->value.n)
        return false;
    bytes_clear(&d->text);
    bytes_add_slice(&d->text, text);
    lower(d->text.p, text.n);
    return memmem(d->text.p, text.n, t->value.p, t->value.n) != NULL;
}

/* Strings with escapes are also searched as what they stand for. */
static bool json_contains(const struct filter_term *t, struct item_decoder *d,
                          const struct json_doc *doc)
{
    struct arena a = {0};
    bool found = text_contains(t, d, doc->text);
    for (uint32_t i = 0; !found && i < doc->n; i++)
        if (json_type(doc, i) == JSON_STRING && slice_find(json_raw(doc, i), '\\') != NULL)
            found = text_contains(t, d, json_string(doc, i, &a));
    arena_free(&a);
    return found;
}

static bool stored_contains(const struct filter_term *t, struct slice bytes)
{
    return t->stored.n > 0 && bytes.n > 0 &&
           memmem(bytes.p, bytes.n, t->stored.p, t->stored.n) != NULL;
}

static bool contains(const struct filter_term *t, struct item_ref r)
{
    struct item_decoder *d = r.decoder;
    struct wire_header_iter it;
    struct wire_record_header h;
    struct slice key;
    if (stored_contains(t, r.record->wire.key) || stored_contains(t, r.record->wire.value))
        return true;
    wire_header_iter_init(&it, &r.record->wire);
    while (wire_header_next(&it, &h))
        if (text_contains(t, d, h.key) || text_contains(t, d, h.value) ||
            stored_contains(t, h.value) || term_denotes(t, h.value))
            return true;
    bool key_is_json = item_key(r, &key) == SHOWN_JSON &&
                       json_parse(&d->values.doc, key, &values_limits, NULL) == 0;
    if (key_is_json ? json_contains(t, d, &d->values.doc)
                    : text_contains(t, d, key) || term_denotes(t, key))
        return true;
    const struct json_doc *value = item_value(r);
    return value != NULL ? json_contains(t, d, value) : text_contains(t, d, r.record->wire.value);
}

static bool has_field(const struct filter_term *t, struct item_ref r)
{
    const struct json_doc *doc = item_value(r);
    const struct schema *schema = r.decoder->values.value.schema;
    return doc != NULL && equals(t, schema, doc, spelling_find(schema, doc, t->name));
}

/* For a term that has failed, and so has decoded what it tests. */
static bool term_is_in_doubt(const struct filter_term *t, struct item_ref r)
{
    return ((t->kind == FILTER_KEY || t->kind == FILTER_CONTAINS) && item_warning(r, true)) ||
           ((t->kind == FILTER_WHERE || t->kind == FILTER_CONTAINS) && item_warning(r, false));
}

static bool terms_pass(const struct filter *f, struct item_ref r, bool doubt_passes)
{
    bool needs_key = false, found_key = false;
    for (const struct filter_term *t = f->first; t != NULL; t = t->next) {
        if (t->kind == FILTER_KEY || t->kind == FILTER_KEY_BYTES) {
            needs_key = true;
            found_key = found_key || has_key(t, r) || (doubt_passes && term_is_in_doubt(t, r));
        } else if (t->kind == FILTER_HEADER && !has_header(t, &r.record->wire)) {
            return false;
        }
    }
    if (needs_key && !found_key)
        return false;
    for (const struct filter_term *t = f->first; t != NULL; t = t->next) {
        bool fails = (t->kind == FILTER_CONTAINS && !contains(t, r)) ||
                     (t->kind == FILTER_WHERE && !has_field(t, r));
        if (fails && !(doubt_passes && term_is_in_doubt(t, r)))
            return false;
    }
    return true;
}

bool filter_matches(const struct filter *f, struct item_ref r)
{
    return terms_pass(f, r, false);
}

bool filter_is_in_doubt(const struct filter *f, struct item_ref r)
{
    return (item_warning(r, true) || item_warning(r, false)) && terms_pass(f, r, true);
}

/* ---- projection ---- */

/* The nodes that the fields name. The nodes of a subtree are adjacent, so an index tells whether a
 * node is inside another. */
struct selection {
    const struct json_doc *doc;
    uint32_t node[FILTER_TERMS_MAX];
    size_t n;
};

static bool selects_within(const struct selection *s, uint32_t from, uint32_t to)
{
    for (size_t i = 0; i < s->n; i++)
        if (s->node[i] >= from && s->node[i] < to)
            return true;
    return false;
}

/* The recursion is at most FILTER_DEPTH_MAX deep. */
static void project(const struct selection *s, uint32_t node, struct bytes *out)
{
    const struct json_doc *doc = s->doc;
    bool is_object = json_type(doc, node) == JSON_OBJECT, any = false;
    if (selects_within(s, node, node + 1)) {
        bytes_add_slice(out, json_verbatim(doc, node));
        return;
    }
    bytes_add_u8(out, is_object ? '{' : '[');
    for (uint32_t at = node + 1; at < doc->node[node].next;) {
        uint32_t value = at + is_object, next = doc->node[value].next;
        if (selects_within(s, value, next)) {
            bytes_add_str(out, any ? "," : "");
            if (is_object) {
                bytes_add_slice(out, json_verbatim(doc, at));
                bytes_add_u8(out, ':');
            }
            project(s, value, out);
            any = true;
        }
        at = next;
    }
    bytes_add_u8(out, is_object ? '}' : ']');
}

void filter_project(const struct filter *f, struct item_ref r, struct bytes *out)
{
    const struct json_doc *value = item_value(r);
    struct selection s = {.doc = value};
    if (value == NULL ||
        (json_type(value, 0) != JSON_OBJECT && json_type(value, 0) != JSON_ARRAY)) {
        bytes_add_str(out, "null");
        return;
    }
    for (const struct filter_term *t = f->first; t != NULL; t = t->next)
        if (t->kind == FILTER_FIELD)
            s.node[s.n++] = spelling_find(r.decoder->values.value.schema, value, t->name);
    project(&s, 0, out);
}

bool filter_returns(const struct filter *f, struct slice pointer)
{
    for (const struct filter_term *t = f->first; t != NULL; t = t->next)
        if (t->kind == FILTER_FIELD && slice_starts(pointer, t->name) &&
            (pointer.n == t->name.n || pointer.p[t->name.n] == '/'))
            return true;
    return false;
}

bool filter_is_within(const struct filter *f, const struct filter *bound)
{
    for (const struct filter_term *t = f->first; t != NULL && bound->has_fields; t = t->next)
        if (t->kind == FILTER_CONTAINS || ((t->kind == FILTER_WHERE || t->kind == FILTER_FIELD) &&
                                           !filter_returns(bound, t->name)))
            return false;
    return true;
}
