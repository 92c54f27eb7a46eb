#include "draft/pydantic.h"

#include "base/decimal.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "draft/decimal_pattern.h"

#define PYDANTIC_MARK "pydantic: "
#define BYTE_PATTERN  "(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])"
#define IPV4_PATTERN  "(" BYTE_PATTERN "\\.){3}" BYTE_PATTERN
#define IPV4_RANGE    IPV4_PATTERN "(/(3[0-2]|[12]?[0-9]))?"
#define IPV6_RANGE                                                                                 \
    "([0-9A-Fa-f]{0,4}:){2,8}([0-9A-Fa-f]{0,4}|" IPV4_PATTERN                                      \
    ")(/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))?"
#define URL_PATTERN "^[A-Za-z][A-Za-z0-9+.-]*:"
#define SECONDS     "[0-9]+(\\.[0-9]+)?S"
#define CLOCK_PARTS "T([0-9]+H([0-9]+M)?(" SECONDS ")?|[0-9]+M(" SECONDS ")?|" SECONDS ")"

static const uint8_t program_text[] = {
#include "pydantic_schema.inc"
};

/* What takes the place of a format. JSON Schema's durations have no sign or fraction, its times
 * need an offset, and its URIs exclude characters that pydantic leaves in a URL. */
static const struct format_repair {
    const char *format, *pattern;
    const char *standard, *other_standard; /* formats of which the value must have one */
} format_repairs[] = {
    {"duration", .pattern = "^-?P(([0-9]+[YMWD])+(" CLOCK_PARTS ")?|" CLOCK_PARTS ")$"},
    {"time", .pattern = "^([01][0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9](\\.[0-9]+)?)?"
                        "([Zz]|[+-]([01][0-9]|2[0-3]):?[0-5][0-9])?$"},
    {"uri", .pattern = URL_PATTERN},
    {"multi-host-uri", .pattern = URL_PATTERN},
    {"uuid1", "^.{14}1", .standard = "uuid"},
    {"uuid3", "^.{14}3", .standard = "uuid"},
    {"uuid4", "^.{14}4", .standard = "uuid"},
    {"uuid5", "^.{14}5", .standard = "uuid"},
    {"uuid6", "^.{14}6", .standard = "uuid"},
    {"uuid7", "^.{14}7", .standard = "uuid"},
    {"uuid8", "^.{14}8", .standard = "uuid"},
    {"ipvanyaddress", NULL, "ipv4", "ipv6"},
    {"ipv4network", .pattern = "^" IPV4_RANGE "$"},
    {"ipv4interface", .pattern = "^" IPV4_RANGE "$"},
    {"ipv6network", .pattern = "^" IPV6_RANGE "$"},
    {"ipv6interface", .pattern = "^" IPV6_RANGE "$"},
    {"ipvanynetwork", .pattern = "^(" IPV4_RANGE "|" IPV6_RANGE ")$"},
    {"ipvanyinterface", .pattern = "^(" IPV4_RANGE "|" IPV6_RANGE ")$"},
    {"base64",
     .pattern = "^([A-Za-z0-9+/]{4}|\\s)*([A-Za-z0-9+/]{2}(==)?|[A-Za-z0-9+/]{3}=?)?\\s*$"},
    {"base64url", .pattern = "^([A-Za-z0-9_-]{4})*([A-Za-z0-9_-]{2}(==)?|[A-Za-z0-9_-]{3}=?)?$"},
    {"fraction", .pattern = "^[+-]?[0-9]+(/0*[1-9][0-9]*|\\.[0-9]+)?$"},
    {.format = "regex"}, /* Python's syntax is not ECMAScript's */
};

/* pydantic writes its own word if a validator precedes the limit. */
static const struct {
    const char *own, *standard;
} limit_words[DECIMAL_LIMITS] = {
    [DECIMAL_GE] = {"ge", "minimum"},
    [DECIMAL_GT] = {"gt", "exclusiveMinimum"},
    [DECIMAL_LE] = {"le", "maximum"},
    [DECIMAL_LT] = {"lt", "exclusiveMaximum"},
    [DECIMAL_MULTIPLE_OF] = {"multiple_of", "multipleOf"},
    [DECIMAL_MAX_DIGITS] = {"max_digits", NULL},
    [DECIMAL_PLACES] = {"decimal_places", NULL},
};

struct model_repair {
    struct draft_source *source;
    const struct json_doc *doc;
    struct arena *arena;
    struct json_writer w;
    struct bytes unchecked, ambiguous;
    bool is_changed, has_guessed;
};

/* The union that a subschema is an alternative of, and the alternative before it. */
struct union_place {
    uint32_t whole, before;
};

static const struct union_place outside_union = {JSON_NONE, JSON_NONE};

struct slice draft_pydantic_program(void)
{
    return slice_of(program_text, sizeof program_text);
}

static bool member_is(const struct json_doc *d, uint32_t node, const char *name, const char *text)
{
    return json_string_is(d, json_find(d, node, name), slice_str(text));
}

/* ---- Recognition ---- */

/* "Placed At" is the title of placed_at, and "Placedat" that of placedAt. */
static bool is_title_of(struct slice title, struct slice name)
{
    for (size_t i = 0; i < title.n && title.n == name.n; i++)
        if (name.p[i] == '_' ? title.p[i] != ' ' : (title.p[i] | 0x20) != (name.p[i] | 0x20))
            return false;
    return title.n == name.n;
}

/* pydantic states no dialect, and gives a title to each field whose type has no definition. */
static bool is_pydantics(const struct json_doc *d)
{
    bool has_derived_title = false;
    if (json_find(d, 0, "$schema") != JSON_NONE)
        return false;
    for (uint32_t node = 0; node < d->n; node++) {
        uint32_t fields = json_find(d, node, "properties");
        if (!member_is(d, node, "type", "object") || json_type(d, fields) != JSON_OBJECT)
            continue;
        for (uint32_t i = json_first(d, fields); i != JSON_NONE;
             i = json_sibling(d, fields, i + 1)) {
            struct slice field = json_raw(d, i + 1);
            uint32_t title = json_find(d, i + 1, "title");
            if (title == JSON_NONE && !memmem(field.p, field.n, "\"$ref\"", strlen("\"$ref\"")))
                return false;
            has_derived_title |=
                title != JSON_NONE && is_title_of(json_raw(d, title), json_raw(d, i));
        }
    }
    return has_derived_title;
}

/* ---- Decimals ---- */

static struct slice number_at(const struct json_doc *d, uint32_t node, const char *word)
{
    uint32_t value = word ? json_find(d, node, word) : JSON_NONE;
    struct decimal number;
    return value != JSON_NONE && decimal_parse(json_raw(d, value), &number) ? json_raw(d, value)
                                                                            : SLICE_NULL;
}

static bool find_limits(const struct model_repair *r, uint32_t node, struct union_place at,
                        struct slice limit[DECIMAL_LIMITS])
{
    bool has_limit = false;
    for (size_t i = 0; i < DECIMAL_LIMITS; i++) {
        limit[i] = number_at(r->doc, node, limit_words[i].own);
        if (!limit[i].n)
            limit[i] = number_at(r->doc, at.whole, limit_words[i].own);
        if (!limit[i].n && !r->source->is_model && member_is(r->doc, at.before, "type", "number"))
            limit[i] = number_at(r->doc, at.before, limit_words[i].standard);
        has_limit |= limit[i].n > 0;
    }
    return has_limit;
}

/* Some versions of pydantic give a Decimal a pattern, which rejects the exponents that they write.
 */
static bool has_decimal_pattern(const struct model_repair *r, uint32_t node)
{
    return slice_starts(json_get_text(r->doc, node, "pattern", r->arena),
                        SLICE_LIT("^(?!^[-+.]*$)[+-]?0*"));
}

static bool is_decimal_string(struct model_repair *r, uint32_t node, struct union_place at)
{
    struct slice limit[DECIMAL_LIMITS];
    if (r->source->is_model || json_find(r->doc, node, "format") != JSON_NONE)
        return r->source->is_model && member_is(r->doc, node, "format", "decimal");
    if (json_find(r->doc, node, "pattern") != JSON_NONE)
        return has_decimal_pattern(r, node);
    if (find_limits(r, node, outside_union, limit))
        return true;
    /* Without a limit, this is also the schema of `float | str`, whose text must stay valid. */
    if (r->doc->node[node].count != 1 || !member_is(r->doc, at.before, "type", "number"))
        return false;
    bool has_limit = find_limits(r, node, at, limit);
    if (!has_limit) {
        bytes_add_str(&r->ambiguous, r->ambiguous.n ? ", " : "");
        json_pointer(r->doc, at.whole, &r->ambiguous);
    }
    r->has_guessed |= has_limit;
    return has_limit;
}

static void note_unchecked(struct model_repair *r, uint32_t node, struct slice what)
{
    bytes_printf(&r->unchecked, "%s%.*s at ", r->unchecked.n ? ", " : "", SLICE_FMT(what));
    json_pointer(r->doc, node, &r->unchecked);
}

static void put_decimal(struct model_repair *r, uint32_t node, struct union_place at)
{
    struct slice limit[DECIMAL_LIMITS];
    struct bytes comment = {0};
    (void)find_limits(r, node, at, limit);
    bytes_add_str(&comment, PYDANTIC_MARK "decimal");
    for (size_t i = 0; i < DECIMAL_LIMITS; i++)
        if (limit[i].n)
            bytes_printf(&comment, ", %s=%.*s", limit_words[i].own, SLICE_FMT(limit[i]));
    json_member_cstr(&r->w, "$comment", bytes_cstr(&comment));
    unsigned unchecked = decimal_pattern_write(limit, &r->w, r->arena);
    for (size_t i = 0; i < DECIMAL_LIMITS; i++)
        if (unchecked & (1U << i))
            note_unchecked(r, node, slice_str(limit_words[i].own));
    struct slice given = json_get_text(r->doc, node, "pattern", r->arena);
    if (slice_find(given, '{')) { /* it counts digits, but not those of a number with an exponent */
        json_name(&r->w, "if");
        json_put_raw(&r->w, SLICE_LIT("{\"pattern\":\"E\"}"));
        json_name(&r->w, "else");
        json_begin_object(&r->w);
        json_member_text(&r->w, "pattern", given);
        json_end_object(&r->w);
    }
    bytes_free(&comment);
}

/* ---- Other types ---- */

static const struct format_repair *format_repair_of(const struct model_repair *r, uint32_t node)
{
    for (size_t i = 0; i < sizeof format_repairs / sizeof *format_repairs; i++)
        if (member_is(r->doc, node, "format", format_repairs[i].format))
            return json_find(r->doc, node, "pattern") == JSON_NONE ? &format_repairs[i] : NULL;
    return NULL;
}

static void put_format(struct model_repair *r, uint32_t node, const struct format_repair *f)
{
    bool is_http = strcmp(f->format, "uri") == 0 && /* that is the length of HttpUrl */
                   slice_eq_str(number_at(r->doc, node, "maxLength"), "2083");
    if (json_find(r->doc, node, "$comment") == JSON_NONE)
        json_member_cstr(&r->w, "$comment", arena_printf(r->arena, PYDANTIC_MARK "%s", f->format));
    if (f->other_standard) {
        json_name(&r->w, "anyOf");
        json_put_raw(&r->w, slice_str(arena_printf(r->arena,
                                                   "[{\"type\":\"string\",\"format\":\"%s\"},"
                                                   "{\"type\":\"string\",\"format\":\"%s\"}]",
                                                   f->standard, f->other_standard)));
    } else if (f->standard) {
        json_member_cstr(&r->w, "format", f->standard);
    }
    if (f->pattern)
        json_member_cstr(&r->w, "pattern",
                         is_http && !r->source->is_model ? "^https?://[^/?#]" : f->pattern);
}

static uint32_t definition_of(const struct model_repair *r, uint32_t node)
{
    struct slice to = json_string_or_null(r->doc, json_find(r->doc, node, "$ref"), r->arena);
    return slice_take(&to, "#") ? json_at(r->doc, 0, to) : node;
}

/* pydantic reads the tag of a discriminated union even if the models have a default for it. */
static void put_required_tag(struct model_repair *r, uint32_t node)
{
    const struct json_doc *d = r->doc;
    struct slice tag = json_string_or_null(
        d, json_find(d, json_find(d, node, "discriminator"), "propertyName"), r->arena);
    bool is_optional = false;
    JSON_EACH (branch, d, json_find(d, node, "oneOf")) {
        uint32_t model = definition_of(r, branch);
        bool is_required = json_find(d, model, "properties") == JSON_NONE;
        JSON_EACH (name, d, json_find(d, model, "required"))
            is_required |= json_string_is(d, name, tag);
        is_optional |= !is_required;
    }
    if (!tag.n || !is_optional || json_find(d, node, "required") != JSON_NONE)
        return;
    r->is_changed = true;
    json_name(&r->w, "required");
    json_begin_array(&r->w);
    json_put_string(&r->w, tag);
    json_end_array(&r->w);
}

/* Keys are strings also for an enum of numbers, and a key's pattern is meant for all keys. Returns
 * whether it has written "propertyNames". */
static bool put_keys(struct model_repair *r, uint32_t node)
{
    const struct json_doc *d = r->doc;
    uint32_t names = json_find(d, node, "propertyNames"),
             patterns = json_find(d, node, "patternProperties");
    uint32_t values = json_find(d, definition_of(r, names), "enum");
    bool has_number = false;
    bool has_pattern = json_type(d, patterns) == JSON_OBJECT && d->node[patterns].count == 1 &&
                       json_find(d, node, "additionalProperties") == JSON_NONE &&
                       json_find(d, node, "properties") == JSON_NONE;
    JSON_EACH (value, d, values)
        has_number |= json_type(d, value) == JSON_NUMBER;
    if (!has_number && !has_pattern)
        return false;
    r->is_changed = true;
    json_name(&r->w, "propertyNames");
    json_begin_object(&r->w);
    json_member_cstr(&r->w, "$comment", PYDANTIC_MARK "key");
    if (has_number) {
        json_name(&r->w, "enum");
        json_begin_array(&r->w);
        JSON_EACH (value, d, values)
            json_put_string(&r->w, json_type(d, value) == JSON_STRING
                                       ? json_string(d, value, r->arena)
                                       : json_raw(d, value));
        json_end_array(&r->w);
    } else {
        json_member_text(&r->w, "pattern", json_string(d, patterns + 1, r->arena));
        for (uint32_t i = json_type(d, names) == JSON_OBJECT ? json_first(d, names) : JSON_NONE;
             i != JSON_NONE; i = json_sibling(d, names, i + 1)) {
            if (json_string_is(d, i, SLICE_LIT("pattern")) ||
                json_string_is(d, i, SLICE_LIT("$comment")))
                continue;
            json_name_slice(&r->w, json_string(d, i, r->arena));
            json_put_raw(&r->w, json_verbatim(d, i + 1));
        }
    }
    json_end_object(&r->w);
    return true;
}

/* ---- The schema ---- */

static bool is_listed(struct slice word, const char *const *list)
{
    while (*list && !slice_eq_str(word, *list))
        list++;
    return *list != NULL;
}

static void put_subschema(struct model_repair *r, uint32_t node, struct union_place at);

static void put_keyword(struct model_repair *r, uint32_t node, struct slice word, uint32_t value)
{
    static const char *const single[] = {"items", "additionalProperties", "propertyNames", NULL};
    static const char *const lists[] = {"anyOf", "oneOf", "allOf", "prefixItems", NULL};
    static const char *const maps[] = {"properties", "patternProperties", "$defs", NULL};
    const struct json_doc *d = r->doc;
    json_name_slice(&r->w, word);
    if (is_listed(word, single)) {
        put_subschema(r, value, outside_union);
    } else if (is_listed(word, lists) && json_type(d, value) == JSON_ARRAY) {
        struct union_place at = {node, JSON_NONE};
        json_begin_array(&r->w);
        JSON_EACH (item, d, value) {
            put_subschema(r, item, slice_eq_str(word, "anyOf") ? at : outside_union);
            at.before = item;
        }
        json_end_array(&r->w);
    } else if (is_listed(word, maps) && json_type(d, value) == JSON_OBJECT) {
        json_begin_object(&r->w);
        for (uint32_t i = json_first(d, value); i != JSON_NONE; i = json_sibling(d, value, i + 1)) {
            json_name_slice(&r->w, json_string(d, i, r->arena));
            put_subschema(r, i + 1, outside_union);
        }
        json_end_object(&r->w);
    } else {
        json_put_raw(&r->w, json_verbatim(d, value));
    }
}

/* Replaces pydantic's own word for a limit. Returns false for any other word. */
static bool put_limit(struct model_repair *r, uint32_t node, struct slice word, bool is_decimal)
{
    size_t i = 0;
    while (i < DECIMAL_LIMITS && !slice_eq_str(word, limit_words[i].own))
        i++;
    if (i == DECIMAL_LIMITS)
        return false;
    struct slice number = number_at(r->doc, node, limit_words[i].own);
    r->is_changed = true;
    if (is_decimal)
        return true;
    if (!number.n || member_is(r->doc, node, "type", "string")) {
        note_unchecked(r, node, word);
    } else if (limit_words[i].standard &&
               json_find(r->doc, node, limit_words[i].standard) == JSON_NONE) {
        struct bytes text = {0};
        struct decimal value;
        (void)decimal_parse(number, &value);
        decimal_text(&value, &text);
        json_name(&r->w, limit_words[i].standard);
        json_put_raw(&r->w, bytes_slice(&text));
        bytes_free(&text);
    }
    return true;
}

/* The parser has limited the depth. */
static void put_subschema(struct model_repair *r, uint32_t node, struct union_place at)
{
    static const char *const of_decimal[] = {"pattern", "allOf", "$comment", "if", "else", NULL};
    const struct json_doc *d = r->doc;
    if (json_type(d, node) != JSON_OBJECT) {
        json_put_raw(&r->w, json_verbatim(d, node));
        return;
    }
    bool is_decimal = member_is(d, node, "type", "string") && is_decimal_string(r, node, at);
    const struct format_repair *format = format_repair_of(r, node);
    r->is_changed |= is_decimal || format;
    json_begin_object(&r->w);
    bool has_keys = put_keys(r, node);
    for (uint32_t i = json_first(d, node); i != JSON_NONE; i = json_sibling(d, node, i + 1)) {
        struct slice word = json_string(d, i, r->arena);
        bool is_replaced = ((is_decimal || format) && slice_eq_str(word, "format")) ||
                           (is_decimal && is_listed(word, of_decimal)) ||
                           (has_keys && slice_eq_str(word, "propertyNames"));
        if (r->source->is_model && slice_eq_str(word, "x-unchecked")) {
            r->is_changed = true;
            note_unchecked(r, node, json_raw(d, i + 1));
        } else if (!is_replaced && !put_limit(r, node, word, is_decimal)) {
            put_keyword(r, node, word, i + 1);
        }
    }
    if (is_decimal)
        put_decimal(r, node, at);
    else if (format)
        put_format(r, node, format);
    put_required_tag(r, node);
    json_end_object(&r->w);
}

void draft_pydantic_repair(struct draft_source *s)
{
    struct json_doc d = {0};
    struct bytes text = {0};
    struct model_repair r = {.source = s, .doc = &d, .arena = &s->arena};
    json_writer_init(&r.w, &text);
    bool is_read =
        json_parse(&d, bytes_slice(&s->schema), &(struct json_limits){.max_depth = 256}, NULL) == 0;
    s->is_pydantics = is_read && !s->is_model && is_pydantics(&d);
    if (is_read && (s->is_model || s->is_pydantics))
        put_subschema(&r, 0, outside_union);
    if (r.unchecked.n > 0)
        s->unchecked = arena_strdup(&s->arena, bytes_slice(&r.unchecked));
    if (r.ambiguous.n > 0)
        s->ambiguous = arena_strdup(&s->arena, bytes_slice(&r.ambiguous));
    if (r.is_changed) {
        bytes_clear(&s->schema);
        bytes_add_slice(&s->schema, bytes_slice(&text));
    }
    if (r.is_changed && !s->is_model)
        s->repair = arena_printf(
            &s->arena, "pydantic's schema was corrected where it differs from the model.%s",
            r.has_guessed ? " Each `number or string` with a limit was taken for a Decimal. If one "
                            "is a float | str, remove its patterns."
                          : "");
    bytes_free(&r.unchecked);
    bytes_free(&r.ambiguous);
    bytes_free(&text);
    json_free(&d);
}
