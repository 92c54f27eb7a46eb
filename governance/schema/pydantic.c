#include "schema/pydantic_internal.h"

#include "base/decimal.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "schema/decimal_pattern.h"
#include "schema/json_targets.h"
#include "json/decimal_string.h"

#define BYTE_PATTERN "(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])"
#define IPV4_PATTERN "(" BYTE_PATTERN "\\.){3}" BYTE_PATTERN
#define IPV4_RANGE   IPV4_PATTERN "(/(3[0-2]|[12]?[0-9]))?"
#define IPV6_RANGE                                                                                 \
    "([0-9A-Fa-f]{0,4}:){2,8}([0-9A-Fa-f]{0,4}|" IPV4_PATTERN                                      \
    ")(%[^%/]+)?(/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))?"
#define URL_PATTERN "^[A-Za-z][A-Za-z0-9+.-]*:"
#define SECONDS     "[0-9]+(\\.[0-9]+)?S"
#define CLOCK_PARTS "T([0-9]+H([0-9]+M)?(" SECONDS ")?|[0-9]+M(" SECONDS ")?|" SECONDS ")"

#define NAIVE_PATTERN                                                                              \
    "^[0-9]{4}-((0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-9])|(0[13-9]|1[0-2])-30|(0[13578]|1[02])-31)"   \
    "[T ]([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\\.[0-9]+)?$"
#define SCOPED_IPV6_PATTERN "^[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*%[^%/]+$"

/* What draft/pydantic_schema.py adds to a subschema. */
#define MODEL_UNCHECKED "x-unchecked"    /* limits that it could not express */
#define MODEL_IS_EXACT  "x-exact"        /* the format means what JSON Schema says */
#define MODEL_IS_PYTHON "x-python-regex" /* Python's library matches the patterns */

enum { PLACES_MAX_BYTES = 2000 }; /* of a list in a message */

/* What takes the place of a format. JSON Schema's durations have no sign or fraction, its times
 * need an offset, and its URIs and email addresses exclude characters that pydantic allows. */
static const struct format_repair {
    const char *format, *pattern;
    const char *standard, *other_standard; /* formats of which the value must have one, ... */
    const char *alternative;               /* ... unless it matches this pattern */
    const char *mark;                      /* for the comment, if that is not `format` */
} format_repairs[] = {
    {"date-time", .standard = "date-time", .alternative = NAIVE_PATTERN},
    {"naive-date-time", .pattern = NAIVE_PATTERN, .mark = "date-time"},
    {"email", .standard = "email",
     .alternative = "^[^@]*[^\\x00-\\x7f][^@]*@[^@]+$|^[^@]+@[^@]*[^\\x00-\\x7f][^@]*$"},
    {"ipv6", .standard = "ipv6", .alternative = SCOPED_IPV6_PATTERN},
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
    {"ipvanyaddress", .standard = "ipv4", .other_standard = "ipv6",
     .alternative = SCOPED_IPV6_PATTERN},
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
    struct pydantic_repair *out;
    enum pydantic_input input;
    bool is_model;
    const struct json_doc *doc;
    struct json_targets targets;
    struct arena *arena;
    struct json_writer w;
    bool is_changed;
};

/* The union that a subschema is an alternative of, and the alternatives beside it. */
struct union_place {
    uint32_t whole, before, after;
};

static const struct union_place outside_union = {JSON_NONE, JSON_NONE, JSON_NONE};

static bool member_is(const struct json_doc *d, uint32_t node, const char *name, const char *text)
{
    return json_string_is(d, json_find(d, node, name), slice_str(text));
}

/* ---- Notes ---- */

static void add_place(const struct model_repair *r, uint32_t node, struct slice what,
                      struct bytes *list)
{
    if (list->n > PLACES_MAX_BYTES)
        return;
    bytes_printf(list, "%s%.*s%s", list->n ? ", " : "", SLICE_FMT(what), what.n ? " at " : "");
    json_pointer(r->doc, node, list);
    bytes_add_str(list, list->n > PLACES_MAX_BYTES ? ", and perhaps others" : "");
}

static void note_unchecked(struct model_repair *r, uint32_t node, struct slice what)
{
    add_place(r, node, what, &r->out->todo[PYDANTIC_UNCHECKED]);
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
        if (!limit[i].n && !r->is_model && member_is(r->doc, at.before, "type", "number"))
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
    if (r->is_model || json_find(r->doc, node, "format") != JSON_NONE)
        return r->is_model && member_is(r->doc, node, "format", "decimal");
    if (json_find(r->doc, node, "pattern") != JSON_NONE)
        return has_decimal_pattern(r, node);
    if (find_limits(r, node, outside_union, limit))
        return true;
    /* Without a limit, this is also the schema of `float | str`, whose text must stay valid. */
    if (r->doc->node[node].count != 1 || !member_is(r->doc, at.before, "type", "number"))
        return false;
    bool has_limit = find_limits(r, node, at, limit);
    if (!has_limit)
        add_place(r, at.whole, SLICE_NULL, &r->out->ambiguous);
    r->out->has_guessed |= has_limit;
    return has_limit;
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
    json_member_cstr(&r->w, "format", "decimal");
    unsigned unchecked = 0;
    if (json_find(r->doc, node, "allow_inf_nan") == JSON_NONE) {
        unchecked = decimal_pattern_write(limit, &r->w, r->arena);
    } else {
        json_member_cstr(&r->w, "pattern", DECIMAL_OR_SPECIAL_SYNTAX);
        for (size_t i = 0; i < DECIMAL_LIMITS; i++)
            unchecked |= (unsigned)(limit[i].n > 0) << i;
    }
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
    if (json_find(r->doc, node, "pattern") != JSON_NONE ||
        json_find(r->doc, node, "anyOf") != JSON_NONE ||
        (r->is_model && json_find(r->doc, node, MODEL_IS_EXACT) != JSON_NONE))
        return NULL;
    for (size_t i = 0; i < sizeof format_repairs / sizeof *format_repairs; i++)
        if (member_is(r->doc, node, "format", format_repairs[i].format))
            return &format_repairs[i];
    return NULL;
}

static void put_string_alternative(struct model_repair *r, const char *word, const char *value)
{
    if (value == NULL)
        return;
    json_begin_object(&r->w);
    json_member_cstr(&r->w, "type", "string");
    json_member_cstr(&r->w, word, value);
    json_end_object(&r->w);
}

static void put_format(struct model_repair *r, uint32_t node, const struct format_repair *f)
{
    bool is_http = strcmp(f->format, "uri") == 0 && /* that is the length of HttpUrl */
                   slice_eq_str(number_at(r->doc, node, "maxLength"), "2083");
    if (json_find(r->doc, node, "$comment") == JSON_NONE)
        json_member_cstr(&r->w, "$comment",
                         arena_printf(r->arena, PYDANTIC_MARK "%s", f->mark ? f->mark : f->format));
    if (f->alternative) {
        json_name(&r->w, "anyOf");
        json_begin_array(&r->w);
        put_string_alternative(r, "format", f->standard);
        put_string_alternative(r, "format", f->other_standard);
        put_string_alternative(r, "pattern", f->alternative);
        json_end_array(&r->w);
    } else if (f->standard) {
        json_member_cstr(&r->w, "format", f->standard);
    }
    if (f->pattern)
        json_member_cstr(&r->w, "pattern",
                         is_http && !r->is_model ? "^https?://[^/?#]" : f->pattern);
}

/* ---- Keywords that mean something else in pydantic ---- */

/* Returns SLICE_NULL if the pattern must be left out. `node` is where it stands. */
static struct slice translated(struct model_repair *r, uint32_t node, struct slice pattern,
                               bool is_noted)
{
    struct bytes text = {0};
    bool is_python = r->is_model && json_find(r->doc, node, MODEL_IS_PYTHON) != JSON_NONE;
    enum pattern_translation result = pydantic_translate_pattern(pattern, is_python, &text);
    struct slice copy = slice_str(arena_strdup(r->arena, bytes_slice(&text)));
    copy.n = text.n;
    bytes_free(&text);
    if (is_noted && result == TRANSLATION_NONE)
        note_unchecked(r, node, SLICE_LIT("pattern"));
    if (is_noted && result == TRANSLATION_WIDER)
        add_place(r, node, SLICE_LIT("a pattern's word boundaries or characters beyond ASCII"),
                  &r->out->todo[PYDANTIC_INEXACT]);
    return result == TRANSLATION_NONE ? SLICE_NULL : copy;
}

/* pydantic divides floats with a tolerance. It measures a secret, but writes asterisks, and it
 * measures bytes before it encodes them. The program for models has handled what has a comment. */
static bool is_unreliable_limit(const struct model_repair *r, uint32_t node, struct slice word,
                                struct union_place at)
{
    const struct json_doc *d = r->doc;
    if (slice_eq_str(word, "multipleOf"))
        return member_is(d, node, "type", "number") &&
               (r->is_model || !member_is(d, at.after, "type", "string"));
    if (!slice_eq_str(word, "minLength") && !slice_eq_str(word, "maxLength"))
        return false;
    if (member_is(d, node, "format", "base64") || member_is(d, node, "format", "password"))
        return true;
    return !r->is_model &&
           (member_is(d, node, "format", "base64url") || member_is(d, node, "format", "binary"));
}

/* Replaces or omits the member whose name is at `name`, and adds it to `originals`. Returns false
 * if it means the same in JSON Schema. */
static bool put_other_meaning(struct model_repair *r, uint32_t node, uint32_t name,
                              struct union_place at, struct bytes *originals)
{
    const struct json_doc *d = r->doc;
    struct slice word = json_string(d, name, r->arena);
    bool is_own = r->is_model && json_find(d, node, "$comment") != JSON_NONE;
    if (slice_eq_str(word, "pattern") && json_type(d, name + 1) == JSON_STRING && !is_own &&
        member_is(d, node, "type", "string")) {
        struct slice given = json_string(d, name + 1, r->arena);
        struct slice pattern = translated(r, node, given, true);
        if (pattern.p && slice_eq(pattern, given))
            return false;
        if (pattern.n > 0)
            json_member_text(&r->w, "pattern", pattern);
    } else if (is_unreliable_limit(r, node, word, at)) {
        note_unchecked(r, node, word);
    } else {
        return false;
    }
    r->is_changed = true;
    bytes_printf(originals, "%s\"%.*s\": %.*s", originals->n ? ", " : "", SLICE_FMT(word),
                 SLICE_FMT(json_verbatim(d, name + 1)));
    return true;
}

/* ---- Unions and dictionaries ---- */

static uint32_t definition_of(struct model_repair *r, uint32_t node)
{
    uint32_t target = json_targets_of(&r->targets, node);
    return target != JSON_NONE ? target : node;
}

/* pydantic reads the tag of a discriminated union even if the models have a default for it. */
static void put_required_tag(struct model_repair *r, uint32_t node)
{
    const struct json_doc *d = r->doc;
    uint32_t stated = json_find(d, node, "discriminator"); /* AsyncAPI has only the name */
    if (json_type(d, stated) == JSON_OBJECT)
        stated = json_find(d, stated, "propertyName");
    struct slice tag = json_string_or_null(d, stated, r->arena);
    if (tag.n == 0)
        return;
    bool is_optional = false;
    JSON_EACH (branch, d, json_find(d, node, "oneOf")) {
        uint32_t model = definition_of(r, branch);
        bool is_required = json_find(d, model, "properties") == JSON_NONE;
        JSON_EACH (name, d, json_find(d, model, "required"))
            is_required |= json_string_is(d, name, tag);
        is_optional |= !is_required;
    }
    if (!is_optional || json_find(d, node, "required") != JSON_NONE)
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
        struct slice pattern = translated(r, node, json_string(d, patterns + 1, r->arena), false);
        if (pattern.n > 0)
            json_member_text(&r->w, "pattern", pattern);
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
    static const char *const maps[] = {"properties", "patternProperties", "$defs", "definitions",
                                       NULL};
    const struct json_doc *d = r->doc;
    json_name_slice(&r->w, word);
    if (is_listed(word, single)) {
        put_subschema(r, value, outside_union);
    } else if (is_listed(word, lists) && json_type(d, value) == JSON_ARRAY) {
        struct union_place at = {node, JSON_NONE, JSON_NONE};
        json_begin_array(&r->w);
        JSON_EACH (item, d, value) {
            at.after = json_sibling(d, value, item);
            put_subschema(r, item, slice_eq_str(word, "anyOf") ? at : outside_union);
            at.before = item;
        }
        json_end_array(&r->w);
    } else if (is_listed(word, maps) && json_type(d, value) == JSON_OBJECT) {
        json_begin_object(&r->w);
        for (uint32_t i = json_first(d, value); i != JSON_NONE; i = json_sibling(d, value, i + 1)) {
            struct slice name = json_string(d, i, r->arena);
            if (slice_eq_str(word, "patternProperties") && d->node[value].count == 1)
                name = translated(r, node, name, true); /* an empty one matches each key */
            json_name_slice(&r->w, name);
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

/* Returns whether the member is a message to this repair, and no part of the schema. */
static bool take_instruction(struct model_repair *r, uint32_t node, struct slice word,
                             uint32_t value)
{
    static const char *const of_model[] = {MODEL_UNCHECKED, MODEL_IS_EXACT, MODEL_IS_PYTHON,
                                           "allow_inf_nan", NULL};
    if (r->is_model && slice_eq_str(word, MODEL_UNCHECKED))
        note_unchecked(r, node, json_raw(r->doc, value));
    if (r->is_model)
        return is_listed(word, of_model);
    /* An import assumes draft 7, which lacks the keyword for a tuple. */
    r->is_changed |= r->input == PYDANTIC_IMPORTED && slice_eq_str(word, "prefixItems");
    return r->input == PYDANTIC_IMPORTED && node == 0 && slice_eq_str(word, "$schema");
}

/* The parser has limited the depth. */
static void put_subschema(struct model_repair *r, uint32_t node, struct union_place at)
{
    static const char *const of_decimal[] = {"pattern", "allOf", "$comment", "if", "else", NULL};
    const struct json_doc *d = r->doc;
    struct bytes originals = {0};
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
        if (!is_replaced && !take_instruction(r, node, word, i + 1) &&
            !put_limit(r, node, word, is_decimal) && !put_other_meaning(r, node, i, at, &originals))
            put_keyword(r, node, word, i + 1);
    }
    if (is_decimal)
        put_decimal(r, node, at);
    else if (format)
        put_format(r, node, format);
    else if (originals.n > 0 && json_find(d, node, "$comment") == JSON_NONE)
        json_member_cstr(&r->w, "$comment",
                         arena_printf(r->arena, PYDANTIC_MARK "{%s}", bytes_cstr(&originals)));
    put_required_tag(r, node);
    json_end_object(&r->w);
    bytes_free(&originals);
}

static void repair_document(const struct json_doc *d, enum pydantic_input input,
                            struct pydantic_repair *out)
{
    struct arena arena;
    struct bytes text = {0};
    struct model_repair r = {.out = out,
                             .input = input,
                             .is_model = input == PYDANTIC_MODEL,
                             .doc = d,
                             .targets = {.doc = d},
                             .arena = &arena};
    arena_init(&arena, 0);
    json_writer_init(&r.w, &text);
    put_subschema(&r, 0, outside_union);
    if (!pydantic_allow_defaults(bytes_slice(&text), &out->text) && (r.is_changed || r.is_model))
        bytes_add_slice(&out->text, bytes_slice(&text));
    json_targets_free(&r.targets);
    bytes_free(&text);
    arena_free(&arena);
}

/* ---- Models ---- */

/* The checksums let the registry recognize the model's serializers. They also keep a later repair,
 * which cannot see the model, from changing the schema. Most simple models need neither. */
static void add_sources(const struct json_doc *d, uint32_t sources, struct bytes *text)
{
    struct bytes list = {0}, checksum = {0};
    bool is_needed = false;
    JSON_EACH (own, d, sources) {
        is_needed |= !json_texts_equal(json_raw(d, own), bytes_slice(text), PYDANTIC_LIMITS) ||
                     pydantic_needs_repair(json_raw(d, own));
        bytes_clear(&checksum);
        pydantic_put_checksum(d, own, &checksum);
        if (strstr(bytes_cstr(&list), bytes_cstr(&checksum)) == NULL)
            bytes_printf(&list, "%s\"%s\"", list.n ? "," : "", bytes_cstr(&checksum));
    }
    if (is_needed && text->n > 0 && text->p[text->n - 1] == '}') {
        text->n--;
        bytes_printf(text, "%s\"" PYDANTIC_SOURCES "\":[%s]}", text->n > 1 ? "," : "",
                     bytes_cstr(&list));
    }
    bytes_free(&checksum);
    bytes_free(&list);
}

static void repair_model(const struct json_doc *printed, struct pydantic_repair *out)
{
    static const char *const lists[PYDANTIC_TODOS] = {[PYDANTIC_UNCHECKED] = "unchecked",
                                                      [PYDANTIC_INEXACT] = "inexact",
                                                      [PYDANTIC_ALIASES] = "aliases"};
    struct json_doc d = {0};
    struct arena a;
    uint32_t schema = json_find(printed, 0, "schema");
    if (schema == JSON_NONE)
        return;
    arena_init(&a, 0);
    for (size_t i = 0; i < PYDANTIC_TODOS; i++)
        bytes_add_str(&out->todo[i], json_get_cstr(printed, 0, lists[i], &a));
    if (json_parse(&d, json_verbatim(printed, schema), PYDANTIC_LIMITS, NULL) == 0)
        repair_document(&d, PYDANTIC_MODEL, out);
    add_sources(printed, json_find(printed, 0, "sources"), &out->text);
    json_free(&d);
    arena_free(&a);
}

/* ---- The interface ---- */

static void introduce_todos(struct pydantic_repair *out)
{
    static const char *const introductions[PYDANTIC_TODOS] = {
        [PYDANTIC_UNCHECKED] = "JSON Schema cannot check these limits of the model, so add a rule "
                               "for each that matters",
        [PYDANTIC_INEXACT] = "these parts of the model are not known to mean the same in the "
                             "schema, so check that it accepts the right values",
        [PYDANTIC_ALIASES] = "the schema has aliases that model_dump_json() does not write, so set "
                             "serialize_by_alias=True in model_config, or pass by_alias=True"};
    for (size_t i = 0; i < PYDANTIC_TODOS; i++) {
        struct bytes list = out->todo[i];
        out->todo[i] = (struct bytes){0};
        if (list.n > 0)
            bytes_printf(&out->todo[i], "%s: %s", introductions[i], bytes_cstr(&list));
        bytes_free(&list);
    }
}

void pydantic_repair(struct slice text, enum pydantic_input input, struct pydantic_repair *out)
{
    struct json_doc d = {0};
    *out = (struct pydantic_repair){0};
    bool is_read = json_parse(&d, text, PYDANTIC_LIMITS, NULL) == 0;
    out->is_recognized = is_read && input != PYDANTIC_MODEL && !pydantic_has_marks(text) &&
                         pydantic_has_written(&d, input);
    if (is_read && input == PYDANTIC_MODEL)
        repair_model(&d, out);
    else if (out->is_recognized)
        repair_document(&d, input, out);
    introduce_todos(out);
    json_free(&d);
}

void pydantic_repair_free(struct pydantic_repair *r)
{
    bytes_free(&r->text);
    for (size_t i = 0; i < PYDANTIC_TODOS; i++)
        bytes_free(&r->todo[i]);
    bytes_free(&r->ambiguous);
}

bool pydantic_needs_repair(struct slice text)
{
    struct pydantic_repair r;
    pydantic_repair(text, PYDANTIC_IF_RECOGNIZED, &r);
    bool needs_repair = r.text.n > 0;
    pydantic_repair_free(&r);
    return needs_repair;
}

bool pydantic_is_repaired(struct slice text)
{
    struct pydantic_repair r;
    pydantic_repair(text, PYDANTIC_IF_RECOGNIZED, &r);
    bool is_repaired = pydantic_has_marks(text) || (r.is_recognized && r.text.n == 0);
    pydantic_repair_free(&r);
    return is_repaired;
}

bool pydantic_is_repair_of(struct slice repaired, struct slice own)
{
    struct pydantic_repair r;
    if (slice_eq(repaired, own))
        return false;
    bool has_dialect_of_import = own.n > 0 && memmem(own.p, own.n, "/draft-07/", 10) != NULL;
    pydantic_repair(own, has_dialect_of_import ? PYDANTIC_IMPORTED : PYDANTIC_IF_RECOGNIZED, &r);
    bool is_repair =
        r.text.n > 0 && json_texts_equal(repaired, bytes_slice(&r.text), PYDANTIC_LIMITS);
    pydantic_repair_free(&r);
    return is_repair;
}
