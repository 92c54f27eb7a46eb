#include "json/field_path.h"

#include "base/field_match.h"
#include "base/json.h"
#include "json/targets.h"

struct path_walk {
    struct json_doc doc;
    struct json_targets targets;
    const struct field_match *match;
    struct json_doc given; /* the text of the match */
    bool is_given_json;
    int work; /* limits the recursion */
};

static bool node_may_match(struct path_walk *w, uint32_t node, struct slice pointer);

static bool has_keyword(const struct json_doc *d, uint32_t node, const char *keyword)
{
    return json_get(d, node, keyword) != JSON_NONE;
}

/* A schema with properties and no type is taken to describe objects. */
static bool allows_type(const struct json_doc *d, uint32_t node, const char *name)
{
    uint32_t type = json_get(d, node, "type");
    if (type == JSON_NONE)
        return !has_keyword(d, node, "properties") || strcmp(name, "object") == 0;
    for (uint32_t i = type; i < d->node[type].next; i++)
        if (json_string_is(d, i, slice_str(name)))
            return true;
    return false;
}

/* Does a schema in the keyword's list give this result? */
static bool any_gives(struct path_walk *w, uint32_t list, struct slice pointer, bool result)
{
    if (json_type(&w->doc, list) != JSON_ARRAY)
        return result;
    for (uint32_t i = json_first(&w->doc, list); i != JSON_NONE; i = json_sibling(&w->doc, list, i))
        if (node_may_match(w, i, pointer) == result)
            return true;
    return false;
}

/* The schema of the member that the step names. JSON_NONE: it is open, or not known. */
static uint32_t schema_of_member(const struct json_doc *d, uint32_t node, struct slice step)
{
    static const char applicators[][20] = {"allOf", "anyOf",       "oneOf",
                                           "if",    "$dynamicRef", "dependentSchemas"};
    uint32_t properties = json_get(d, node, "properties");
    uint32_t member = properties == JSON_NONE ? JSON_NONE : json_at(d, properties, step);
    if (member != JSON_NONE || has_keyword(d, node, "patternProperties"))
        return member;
    member = json_get(d, node, "additionalProperties");
    for (size_t i = 0; i < sizeof applicators / sizeof *applicators; i++)
        if (member != JSON_NONE || has_keyword(d, node, applicators[i]))
            return member;
    return json_get(d, node, "unevaluatedProperties");
}

static bool any_member_may_match(struct path_walk *w, uint32_t node, struct slice rest)
{
    const struct json_doc *d = &w->doc;
    uint32_t properties = json_get(d, node, "properties");
    uint32_t i = json_type(d, properties) == JSON_OBJECT ? json_first(d, properties) : JSON_NONE;
    for (; i != JSON_NONE; i = json_sibling(d, properties, i + 1))
        if (node_may_match(w, i + 1, rest))
            return true;
    return node_may_match(w, schema_of_member(d, node, SLICE_LIT("/*")), rest);
}

/* A filter compares a string with its text, and any other value with that text as JSON. */
static bool equals_text(const struct path_walk *w, uint32_t value)
{
    if (json_type(&w->doc, value) == JSON_STRING)
        return json_string_is(&w->doc, value, w->match->text);
    return w->is_given_json && json_equal(&w->doc, value, &w->given, 0);
}

/* An x-extensible-enum is not read, because a filter may expect a value of a later version. */
static bool lists_text(const struct path_walk *w, uint32_t node)
{
    const struct json_doc *d = &w->doc;
    const uint32_t only = json_get(d, node, "const"), list = json_get(d, node, "enum");
    if (only != JSON_NONE)
        return equals_text(w, only);
    for (uint32_t i = json_first_item(d, list); i != JSON_NONE; i = json_sibling(d, list, i))
        if (equals_text(w, i))
            return true;
    return list == JSON_NONE;
}

static bool node_may_match(struct path_walk *w, uint32_t node, struct slice pointer)
{
    const struct json_doc *d = &w->doc;
    if (json_type(d, node) != JSON_OBJECT || --w->work < 0)
        return json_type(d, node) != JSON_FALSE;
    if (has_keyword(d, node, "$ref"))
        return node_may_match(w, json_targets_of(&w->targets, node), pointer);
    if (any_gives(w, json_get(d, node, "allOf"), pointer, false) ||
        !any_gives(w, json_get(d, node, "anyOf"), pointer, true) ||
        !any_gives(w, json_get(d, node, "oneOf"), pointer, true))
        return false;
    if (!pointer.n && w->match->text.p != NULL && !lists_text(w, node))
        return false;
    if (field_match_is_complete(pointer, w->match))
        return true;
    if (allows_type(d, node, "array") && field_match_enters_array(pointer, w->match) &&
        (has_keyword(d, node, "prefixItems") ||
         node_may_match(w, json_get(d, node, "items"), field_path_in_array(pointer))))
        return true;
    if (!pointer.n)
        return allows_type(d, node, "string") ||
               (field_match_takes_number(w->match) &&
                (allows_type(d, node, "integer") || allows_type(d, node, "number")));
    struct slice step = field_path_step(pointer);
    if (field_path_read(pointer, w->match->options).is_wildcard)
        return allows_type(d, node, "object") &&
               any_member_may_match(w, node, slice_from(pointer, step.n));
    if (slice_eq_str(step, "/*") && (!has_keyword(d, node, "properties") ||
                                     !has_keyword(d, json_get(d, node, "properties"), "*")))
        return false;
    return allows_type(d, node, "object") &&
           node_may_match(w, schema_of_member(d, node, step), slice_from(pointer, step.n));
}

bool json_path_may_match(const struct json_program *program, struct slice schema_text,
                         struct slice pointer, const struct field_match *match)
{
    struct path_walk w = {.match = match, .work = FIELD_PATH_WORK};
    w.targets = (struct json_targets){.doc = &w.doc, .program = program};
    w.is_given_json = match->text.n > 0 && json_parse(&w.given, match->text, NULL, NULL) == 0;
    bool may = json_parse(&w.doc, schema_text, NULL, NULL) != 0 || node_may_match(&w, 0, pointer);
    json_targets_free(&w.targets);
    json_free(&w.given);
    json_free(&w.doc);
    return may;
}
