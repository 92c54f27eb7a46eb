#include "json/place.h"

#include "base/json_index.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "json/internal.h"
#include "json/targets.h"

enum { PLACE_NESTING_MAX = 200, PLACE_REGEX_STEPS = 100000 };

struct json_places {
    struct json_index index;
    struct json_targets targets;
};

struct place_search {
    struct json_places *places;
    const struct json_doc *doc;
    struct arena arena;
    int work, depth;
};

static struct value_place search_place(struct place_search *s, uint32_t schema,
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
static struct value_place search_own(struct place_search *s, uint32_t schema,
                                     struct place_path path)
{
    const struct json_doc *d = s->doc;
    if (path.n == 0)
        return (struct value_place){kinds_named(d, schema), false};
    int64_t index = place_step_index(path.step[0]);
    uint32_t part = index >= 0 ? subschema_of_item(d, schema, index) : JSON_NONE;
    if (part == JSON_NONE)
        part = subschema_of_member(s, schema, path.step[0]);
    struct value_place found = search_place(s, part, place_path_rest(path));
    if (path.n == 1)
        found.is_required = lists_name(d, json_get(d, schema, "required"), path.step[0]);
    return found;
}

static struct value_place search_branches(struct place_search *s, uint32_t schema,
                                          const char *keyword, struct place_path path)
{
    struct value_place found = PLACE_OF_NO_BRANCH;
    bool has_branch = false;
    JSON_EACH (branch, s->doc, json_get(s->doc, schema, keyword)) {
        if (path.n > 0 && !(search_place(s, branch, (struct place_path){path.step, 0}).kinds &
                            (PLACE_OBJECT | PLACE_ARRAY)))
            continue;
        found = place_either(found, search_place(s, branch, path));
        has_branch = true;
    }
    found.is_required &= has_branch;
    return found;
}

static struct value_place search_place(struct place_search *s, uint32_t schema,
                                       struct place_path path)
{
    const struct json_doc *d = s->doc;
    if (json_type(d, schema) != JSON_OBJECT || --s->work < 0 || s->depth == PLACE_NESTING_MAX)
        return (struct value_place){json_type(d, schema) == JSON_TRUE ? PLACE_ANY : 0, false};
    s->depth++;
    struct value_place found = search_own(s, schema, path);
    found = place_both(found, search_place(s, json_targets_of(&s->places->targets, schema), path));
    JSON_EACH (node, d, json_get(d, schema, "allOf"))
        found = place_both(found, search_place(s, node, path));
    found = place_both(found, search_branches(s, schema, "anyOf", path));
    found = place_both(found, search_branches(s, schema, "oneOf", path));
    /* Some members are described only under a condition. */
    if (!found.kinds)
        found.kinds = search_place(s, json_get(d, schema, "then"), path).kinds |
                      search_place(s, json_get(d, schema, "else"), path).kinds;
    s->depth--;
    return found;
}

struct json_places *json_places_index(const struct json_doc *schema,
                                      const struct json_program *program, struct arena *a)
{
    struct json_places *places = arena_alloc(a, sizeof *places);
    *places =
        (struct json_places){{.doc = schema, .arena = a}, {.doc = schema, .program = program}};
    return places;
}

struct value_place json_find_place(struct json_places *places, struct place_path path)
{
    struct place_search s = {.places = places, .doc = places->index.doc, .work = PLACE_WORK_MAX};
    struct value_place found = search_place(&s, 0, path);
    arena_free(&s.arena);
    return found;
}

void json_places_free(struct json_places *places)
{
    if (places != NULL)
        json_targets_free(&places->targets);
}
