#include "json/place.h"

#include "base/json_index.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "base/percent.h"
#include "json/internal.h"
#include "json/named_schemas.h"

enum { PLACE_NESTING_MAX = 200, PLACE_REGEX_STEPS = 100000 };

struct json_places {
    struct json_index index;
    struct named_schemas named;
};

struct place_search {
    struct json_places *places;
    const struct json_doc *doc;
    struct arena arena;
    int work, depth;
};

/* A subschema, and the enclosing one against which its references are resolved. */
struct subschema {
    uint32_t node, resource;
};

static struct value_place search_place(struct place_search *s, struct subschema in,
                                       struct place_path path);

/* ---- The kinds that one subschema names ---- */

/* Adds the narrower kinds that each kind includes. */
static unsigned with_narrower(unsigned kinds)
{
    return kinds | (kinds & PLACE_NUMBER ? PLACE_INTEGER : 0) |
           (kinds & PLACE_TEXT ? PLACE_TIMES : 0);
}

static struct value_place place_both(struct value_place a, struct value_place b)
{
    unsigned common = (with_narrower(a.kinds) & b.kinds) | (a.kinds & with_narrower(b.kinds));
    return (struct value_place){a.kinds && b.kinds ? common : a.kinds | b.kinds,
                                a.is_required || b.is_required};
}

static bool lists_name(const struct json_doc *d, uint32_t list, struct slice name)
{
    JSON_EACH (item, d, list)
        if (json_string_is(d, item, name))
            return true;
    return json_type(d, list) == JSON_STRING && json_string_is(d, list, name);
}

static unsigned kind_of_constant(const struct json_doc *d, uint32_t value)
{
    static const unsigned kinds[] = {
        [JSON_NULL] = PLACE_NULL,     [JSON_FALSE] = PLACE_BOOLEAN, [JSON_TRUE] = PLACE_BOOLEAN,
        [JSON_NUMBER] = PLACE_NUMBER, [JSON_STRING] = PLACE_TEXT,   [JSON_ARRAY] = PLACE_ARRAY,
        [JSON_OBJECT] = PLACE_OBJECT};
    return value == JSON_NONE ? 0 : kinds[json_type(d, value)];
}

static unsigned kinds_named(const struct json_doc *d, uint32_t node)
{
    static const struct {
        const char *name;
        unsigned kind;
    } types[] = {{"null", PLACE_NULL},     {"boolean", PLACE_BOOLEAN}, {"integer", PLACE_INTEGER},
                 {"number", PLACE_NUMBER}, {"string", PLACE_TEXT},     {"array", PLACE_ARRAY},
                 {"object", PLACE_OBJECT}},
      formats[] = {
          {"date", PLACE_DATE}, {"time", PLACE_ZONED_TIME}, {"date-time", PLACE_TIMESTAMP}};
    unsigned kinds = 0, constants = kind_of_constant(d, json_find(d, node, "const"));
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (lists_name(d, json_find(d, node, "type"), slice_str(types[i].name)))
            kinds |= types[i].kind;
    kinds = kinds ? kinds : PLACE_ANY;
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
        if ((kinds & PLACE_TEXT) &&
            lists_name(d, json_find(d, node, "format"), slice_str(formats[i].name)))
            kinds ^= PLACE_TEXT | formats[i].kind;
    JSON_EACH (value, d, json_find(d, node, "enum"))
        constants |= kind_of_constant(d, value);
    return place_both((struct value_place){kinds, false}, (struct value_place){constants, false})
        .kinds;
}

/* ---- References ---- */

static struct slice id_of_subschema(struct place_search *s, uint32_t node)
{
    struct slice id = json_string_or_null(s->doc, json_find(s->doc, node, "$id"), &s->arena);
    if (!id.p)
        id = json_string_or_null(s->doc, json_find(s->doc, node, "id"), &s->arena);
    id.n -= id.n > 0 && id.p[id.n - 1] == '#';
    return id;
}

/* Compares the ends, because either may be relative. */
static bool names_same_resource(struct slice id, struct slice reference)
{
    while (slice_take(&reference, "./") || slice_take(&reference, "../"))
        continue;
    struct slice longer = id.n > reference.n ? id : reference;
    struct slice shorter = id.n > reference.n ? reference : id;
    size_t at = longer.n - shorter.n;
    return shorter.n > 0 && slice_eq(slice_from(longer, at), shorter) &&
           (at == 0 || shorter.p[0] == '/' || longer.p[at - 1] == '/');
}

/* JSON_NONE unless exactly one subschema has this name. */
static uint32_t find_named_subschema(struct place_search *s, uint32_t within, struct slice name)
{
    uint32_t found = JSON_NONE, n = 0;
    const struct named_schemas similar = named_schemas_find(s->places->named, name);
    for (size_t k = 0; k < similar.n; k++) {
        const uint32_t i = similar.item[k].node;
        if (i < within || i >= s->doc->node[within].next)
            continue;
        struct slice id = id_of_subschema(s, i);
        if (slice_eq(id, name) ||
            (name.p[0] == '#' &&
             lists_name(s->doc, json_get(s->doc, i, "$anchor"), slice_from(name, 1))))
            return i;
        if (name.p[0] != '#' && names_same_resource(id, name) && n++ == 0)
            found = i;
    }
    return n == 1 ? found : JSON_NONE;
}

static struct subschema follow_reference(struct place_search *s, struct subschema in,
                                         struct slice reference)
{
    const uint8_t *hash = slice_find(reference, '#');
    size_t n = hash ? (size_t)(hash - reference.p) : reference.n;
    struct slice fragment = slice_from(reference, n);
    if (n > 0)
        in.resource = find_named_subschema(s, 0, slice_of(reference.p, n));
    if (in.resource == JSON_NONE || fragment.n <= 1)
        in.node = in.resource;
    else if (fragment.p[1] == '/')
        in.node = json_index_at(&s->places->index, in.resource,
                                percent_decode(slice_from(fragment, 1), false, &s->arena));
    else
        in.node = find_named_subschema(s, in.resource, fragment);
    return in;
}

/* ---- Members and items ---- */

static bool pattern_accepts_name(struct slice pattern, struct slice name)
{
    struct err err;
    pcre2_code *code = regex_compile_published(pattern, &err);
    if (!code)
        return false;
    pcre2_match_data *data = pcre2_match_data_create(1, NULL);
    pcre2_match_context *context = pcre2_match_context_create(NULL);
    bool accepts =
        data && context && regex_match(code, name, PLACE_REGEX_STEPS, data, context) == REGEX_YES;
    pcre2_match_context_free(context);
    pcre2_match_data_free(data);
    pcre2_code_free(code);
    return accepts;
}

static uint32_t subschema_of_member(struct place_search *s, uint32_t node, struct slice name)
{
    const struct json_doc *d = s->doc;
    uint32_t properties = json_get(d, node, "properties");
    uint32_t patterns = json_get(d, node, "patternProperties");
    const uint32_t listed = json_type(d, properties) == JSON_OBJECT
                                ? json_index_member(&s->places->index, properties, name)
                                : JSON_NONE;
    if (listed != JSON_NONE)
        return listed;
    for (uint32_t i = json_type(d, patterns) == JSON_OBJECT ? json_first(d, patterns) : JSON_NONE;
         i != JSON_NONE; i = json_sibling(d, patterns, i + 1))
        if (pattern_accepts_name(json_string(d, i, &s->arena), name))
            return i + 1;
    /* `true` says no more than an absent keyword. */
    uint32_t others = json_get(d, node, "additionalProperties");
    return json_type(d, others) == JSON_OBJECT ? others : JSON_NONE;
}

static uint32_t subschema_of_item(const struct json_doc *d, uint32_t node, int64_t index)
{
    uint32_t items = json_get(d, node, "items");
    bool is_tuple = json_type(d, items) == JSON_ARRAY;
    JSON_EACH (item, d, is_tuple ? items : json_get(d, node, "prefixItems"))
        if (index-- == 0)
            return item;
    return is_tuple ? json_get(d, node, "additionalItems") : items;
}

/* By the subschema's own keywords, without those that apply further subschemas to the value. */
static struct value_place search_own(struct place_search *s, struct subschema in,
                                     struct place_path path)
{
    const struct json_doc *d = s->doc;
    if (path.n == 0)
        return (struct value_place){kinds_named(d, in.node), false};
    int64_t index = place_step_index(path.step[0]);
    struct subschema part = {index >= 0 ? subschema_of_item(d, in.node, index) : JSON_NONE,
                             in.resource};
    if (part.node == JSON_NONE)
        part.node = subschema_of_member(s, in.node, path.step[0]);
    struct value_place found = search_place(s, part, place_path_rest(path));
    if (path.n == 1)
        found.is_required = lists_name(d, json_get(d, in.node, "required"), path.step[0]);
    return found;
}

static struct value_place search_branches(struct place_search *s, struct subschema in,
                                          const char *keyword, struct place_path path)
{
    struct value_place found = PLACE_OF_NO_BRANCH;
    bool has_branch = false;
    JSON_EACH (node, s->doc, json_get(s->doc, in.node, keyword)) {
        struct subschema branch = {node, in.resource};
        if (path.n > 0 && !(search_place(s, branch, (struct place_path){path.step, 0}).kinds &
                            (PLACE_OBJECT | PLACE_ARRAY)))
            continue;
        found = place_either(found, search_place(s, branch, path));
        has_branch = true;
    }
    found.is_required &= has_branch;
    return found;
}

static struct value_place search_place(struct place_search *s, struct subschema in,
                                       struct place_path path)
{
    const struct json_doc *d = s->doc;
    if (json_type(d, in.node) != JSON_OBJECT || --s->work < 0 || s->depth == PLACE_NESTING_MAX)
        return (struct value_place){json_type(d, in.node) == JSON_TRUE ? PLACE_ANY : 0, false};
    struct slice id = id_of_subschema(s, in.node);
    struct slice reference = json_get_string(d, in.node, "$ref", &s->arena);
    if (id.n > 0 && id.p[0] != '#')
        in.resource = in.node;
    s->depth++;
    struct value_place found = search_own(s, in, path);
    if (reference.p)
        found = place_both(found, search_place(s, follow_reference(s, in, reference), path));
    JSON_EACH (node, d, json_get(d, in.node, "allOf"))
        found = place_both(found, search_place(s, (struct subschema){node, in.resource}, path));
    found = place_both(found, search_branches(s, in, "anyOf", path));
    found = place_both(found, search_branches(s, in, "oneOf", path));
    /* Some members are described only under a condition. */
    if (!found.kinds)
        found.kinds =
            search_place(s, (struct subschema){json_get(d, in.node, "then"), in.resource}, path)
                .kinds |
            search_place(s, (struct subschema){json_get(d, in.node, "else"), in.resource}, path)
                .kinds;
    s->depth--;
    return found;
}

struct json_places *json_places_index(const struct json_doc *schema, struct arena *a)
{
    struct json_places *places = arena_alloc(a, sizeof *places);
    *places = (struct json_places){{.doc = schema, .arena = a}, named_schemas_collect(schema, a)};
    return places;
}

struct value_place json_find_place(struct json_places *places, struct place_path path)
{
    struct place_search s = {.places = places, .doc = places->index.doc, .work = PLACE_WORK_MAX};
    struct value_place found = search_place(&s, (struct subschema){0, 0}, path);
    arena_free(&s.arena);
    return found;
}
