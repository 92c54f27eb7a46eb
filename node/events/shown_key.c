#include "events/shown_key.h"

#include "base/decimal.h"
#include "base/json_write.h"
#include "policy/conversion.h"
#include "policy/judge.h"

#include <stdio.h>

/* ---- Showing a key ---- */

/* What jq and JavaScript, which hold each number in a double, can do to a JSON text. */
struct number_changes {
    bool drops_zeros; /* as of 1.0 and 12.50 */
    bool rounds;
};

enum { DOUBLE_EXACT_DIGITS = 15 };

static struct number_changes find_number_changes(struct slice json)
{
    struct number_changes changes = {0};
    struct json_doc doc = {0};
    bool is_json = json_parse(&doc, json, &values_limits, NULL) == 0;
    for (uint32_t i = 0; is_json && i < doc.n; i++) {
        if (json_type(&doc, i) != JSON_NUMBER)
            continue;
        struct slice text = json_raw(&doc, i);
        struct decimal number = decimal_of(text);
        changes.rounds |= number.n > DOUBLE_EXACT_DIGITS || number.exponent > DOUBLE_EXACT_DIGITS;
        changes.drops_zeros |= slice_eq_str(text, "-0");
        changes.drops_zeros |=
            !doc.node[i].integer && (decimal_is_integer(&number) || text.p[text.n - 1] == '0');
    }
    json_free(&doc);
    return changes;
}

static bool converts_to(struct converter *c, struct slice json, enum dialect dialect,
                        struct slice stored)
{
    struct schema_problem unused;
    return converter_json(c, json, dialect, &unused) == SCHEMA_VALID && slice_eq(c->data, stored);
}

/* A key returns either in a whole record or alone, and these have different dialects. */
static bool returns_unchanged(struct converter *c, struct slice json, struct slice stored)
{
    return converts_to(c, json, DIALECT_PRINTED, stored) &&
           converts_to(c, json, DIALECT_NATIVE, stored);
}

/* Only a string keeps its spelling in a script that takes `key` from a record. This changes the
 * member's type, so it is done only in a compacted topic, where other bytes miss a value. */
static void spell_out(struct converter *c, struct slice stored, struct shown_key *key,
                      struct arena *a)
{
    struct bytes quoted = {0};
    struct json_writer w;
    size_t prefix_bytes = c->framing == FRAMING_CONFLUENT ? FRAME_PREFIX_BYTES : 0;
    if (stored.n <= prefix_bytes)
        return;
    json_writer_init(&w, &quoted);
    json_put_string(&w, slice_from(stored, prefix_bytes));
    if (returns_unchanged(c, bytes_slice(&quoted), stored)) {
        key->text = arena_copy(a, bytes_slice(&quoted));
        key->is_changed = false;
    }
    bytes_free(&quoted);
}

struct shown_key shown_key_of(struct key_rules rules, struct slice stored, enum shown kind,
                              struct slice text, struct arena *a)
{
    struct shown_key key = {.kind = kind, .text = text};
    if (kind == SHOWN_NULL || kind == SHOWN_BINARY)
        return key;
    /* Without a schema, a string is stored as its text, and nothing is encoded. */
    if (rules.contract == NULL || rules.schema == NULL ||
        schema_format_of(rules.schema) == SCHEMA_BYTES) {
        key.needs_bytes = key.is_changed = kind == SHOWN_JSON;
        return key;
    }
    /* Text would be converted as a JSON string, and null stands for a missing key. */
    if (kind == SHOWN_TEXT || slice_eq_str(text, "null")) {
        key.needs_bytes = key.is_changed = true;
        return key;
    }
    struct converter c = contract_converter(rules.contract, true);
    c.current = (struct converter_version){rules.schema, {.id = rules.schema_id}};
    struct number_changes changes = find_number_changes(text);
    key.is_changed = !returns_unchanged(&c, text, stored);
    bool is_respelled = key.is_changed || changes.drops_zeros;
    key.needs_bytes = is_respelled || changes.rounds;
    if (is_respelled && c.format == SCHEMA_JSON &&
        rules.contract->retention.cleanup != CLEANUP_DELETE)
        spell_out(&c, stored, &key, a);
    converter_free(&c);
    return key;
}

void shown_key_put(struct json_writer *w, struct shown_key key, struct slice stored)
{
    values_put(w, "key", key.kind, key.text);
    if (key.needs_bytes)
        values_put(w, "key", SHOWN_BINARY, stored);
}

/* ---- Recognizing a key ---- */

static bool is_string_of(struct slice json, struct slice text)
{
    struct json_doc doc = {0};
    bool is = json_parse(&doc, json, &values_limits, NULL) == 0 && json_string_is(&doc, 0, text);
    json_free(&doc);
    return is;
}

bool shown_key_spells(struct slice json, struct slice stored)
{
    int32_t id;
    if (!slice_starts(json, SLICE_LIT("\"")))
        return false;
    if (frame_has_prefix(stored, &id))
        stored = slice_from(stored, FRAME_PREFIX_BYTES);
    return converter_is_container(stored) && is_string_of(json, stored);
}

/* Is the text what the double becomes with that many digits? The next integer after a large ID has
 * the same double, but only a script that changes the key writes it. */
static bool is_rounded_from(struct slice text, double value)
{
    char room[64];
    struct decimal given = decimal_of(text), rounded;
    if (given.n >= sizeof room)
        return false;
    int n = snprintf(room, sizeof room, "%.*g", (int)given.n, value);
    return n > 0 && (size_t)n < sizeof room && decimal_parse(slice_str(room), &rounded) &&
           decimal_cmp(&given, &rounded) == 0;
}

static bool is_same_node(const struct json_doc *a, const struct json_doc *b, uint32_t i)
{
    double shown, given;
    if (json_type(a, i) != json_type(b, i))
        return false;
    if (json_type(a, i) >= JSON_ARRAY)
        return a->node[i].count == b->node[i].count;
    if (json_equal(a, i, b, i))
        return true;
    return json_double(a, i, &shown) && json_double(b, i, &given) && shown == given &&
           is_rounded_from(json_raw(b, i), shown);
}

/* A script may have sorted the members, or rounded the numbers to doubles. */
static bool is_same_json(struct slice shown, struct slice given)
{
    struct json_doc a = {0}, b = {0};
    bool are_json = json_parse(&a, shown, &values_limits, NULL) == 0 &&
                    json_parse(&b, given, &values_limits, NULL) == 0;
    bool same = are_json && a.n == b.n;
    for (uint32_t i = 0; same && i < a.n; i++)
        same = is_same_node(&a, &b, i);
    same = same || (are_json && json_equal(&a, 0, &b, 0));
    json_free(&a);
    json_free(&b);
    return same;
}

/* After values_show has decoded the key. A topic without a key schema takes any bytes. */
static bool has_topics_encoding(const struct values *v, const struct sign_record *r)
{
    const struct judge_record record = {.headers = r->headers, .headers_n = r->headers_n};
    struct frame unused;
    if (v->key.schema == NULL)
        return true;
    if (schema_format_of(v->written.schema) != schema_format_of(v->key.schema))
        return false;
    if (!v->written.is_framed)
        return v->key.framing == FRAMING_NONE;
    return v->key.framing ==
           frame_choose(v->key.framing, judge_frame_header(&record, true), r->key, &unused);
}

bool shown_key_matches(struct values *v, const struct sign_record *r, struct slice json)
{
    enum { FORM_PLAIN, FORM_READABLE, FORM_STANDARD, FORMS };
    for (int form = 0; form < FORMS; form++) {
        struct slice text = SLICE_NULL;
        v->plain = form == FORM_PLAIN;
        v->readable = form == FORM_READABLE;
        enum shown kind = values_show(v, &v->key, r, &text);
        if (kind == SHOWN_TEXT)
            return is_string_of(json, text) || (v->key.schema == NULL && is_same_json(text, json));
        if (kind != SHOWN_JSON || !has_topics_encoding(v, r))
            return false;
        if (is_same_json(text, json) || shown_key_spells(json, r->key))
            return true;
    }
    return false;
}
