#include "generate/json_shape.h"

#include "base/json_read.h"
#include "base/json_value.h"
#include "base/map.h"

/* The hash ends after a chain of this many references, so it also ends for a recursive schema. */
enum { SHAPE_REFERENCES_MAX = 16 };

static const char *const definition_lists[] = {"$defs", "definitions", NULL};

/* A file is named by its title, or else as "common/money.schema.json" is by "money". */
static struct slice definition_name(struct json_shapes *s, uint32_t node)
{
    static const char *const endings[] = {".json", ".yaml", ".yml"};
    struct slice name = json_string(s->doc, node - 1, s->arena);
    struct slice title = json_string_or_null(s->doc, json_find(s->doc, node, "title"), s->arena);
    bool is_file = slice_find(name, '/') != NULL;
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++)
        is_file |= name.n > strlen(endings[i]) &&
                   slice_eq_str(slice_from(name, name.n - strlen(endings[i])), endings[i]);
    if (!is_file || title.n)
        return is_file ? title : name;
    for (const uint8_t *slash; (slash = slice_find(name, '/')) != NULL;)
        name = slice_from(name, (size_t)(slash - name.p) + 1);
    const uint8_t *dot = slice_find(name, '.');
    return dot ? slice_of(name.p, (size_t)(dot - name.p)) : name;
}

struct slice json_shape_name(struct json_shapes *s, uint32_t node)
{
    if (node == JSON_NONE || node == 0 || !s->doc->node[node - 1].is_name)
        return SLICE_NULL;
    return definition_name(s, node);
}

uint32_t json_shape_target(struct json_shapes *s, uint32_t node, struct slice *name)
{
    s->targets.doc = s->doc;
    const uint32_t target = json_targets_of(&s->targets, node);
    const struct slice own = json_shape_name(s, target);
    if (own.p)
        *name = own;
    return target;
}

void json_shapes_free(struct json_shapes *s)
{
    json_targets_free(&s->targets);
}

static bool is_among(struct slice word, const char *const *list)
{
    while (*list && !slice_eq_str(word, *list))
        list++;
    return *list != NULL;
}

static uint64_t shape_of_data(const struct json_doc *doc, uint32_t node)
{
    struct bytes text = {0};
    json_canonical(doc, node, &text);
    uint64_t shape = hash_bytes(bytes_slice(&text), 0);
    bytes_free(&text);
    return shape;
}

static uint64_t shape_at(struct json_shapes *s, uint32_t node, unsigned references);

/* Sums are used where the order does not count. */
static uint64_t shape_of_keyword(struct json_shapes *s, struct slice word, uint32_t value,
                                 unsigned references)
{
    static const char *const data[] = {"const", "default", "dependentRequired", NULL};
    static const char *const sets[] = {"enum", "required", NULL};
    static const char *const maps[] = {"properties", "patternProperties", "dependentSchemas",
                                       "dependencies", NULL};
    const struct json_doc *doc = s->doc;
    uint64_t shape = 0;
    if (is_among(word, data) || json_type(doc, value) < JSON_ARRAY)
        return shape_of_data(doc, value);
    if (json_type(doc, value) == JSON_OBJECT && !is_among(word, maps))
        return shape_at(s, value, references);
    for (uint32_t i = json_first(doc, value); i != JSON_NONE; i = json_sibling(doc, value, i)) {
        if (doc->node[i].is_name) {
            shape += hash_bytes(json_string(doc, i, s->arena), shape_at(s, i + 1, references));
            i++;
        } else if (is_among(word, sets)) {
            shape += shape_of_data(doc, i);
        } else {
            shape = hash_bytes(word, shape) + shape_at(s, i, references);
        }
    }
    return shape;
}

static uint64_t shape_of_target(struct json_shapes *s, uint32_t target, unsigned references)
{
    if (references == SHAPE_REFERENCES_MAX)
        return 0;
    if (!s->known)
        s->known = (uint64_t **)arena_zalloc(s->arena, s->doc->n, sizeof *s->known);
    if (!s->known[target])
        s->known[target] = arena_zalloc(s->arena, SHAPE_REFERENCES_MAX, sizeof **s->known);
    if (s->known[target][references] == 0)
        s->known[target][references] = shape_at(s, target, references + 1);
    return s->known[target][references];
}

/* The parser has limited the depth of the schema. */
static uint64_t shape_at(struct json_shapes *s, uint32_t node, unsigned references)
{
    static const char *const annotations[] = {"title",   "description", "examples",
                                              "example", "$comment",    "$id",
                                              "$schema", "$anchor",     NULL};
    const struct json_doc *doc = s->doc;
    struct slice ignored = SLICE_NULL;
    uint64_t shape = 0;
    if (json_type(doc, node) != JSON_OBJECT)
        return shape_of_data(doc, node);
    uint32_t target = json_shape_target(s, node, &ignored);
    for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i + 1)) {
        struct slice word = json_string(doc, i, s->arena);
        if (target != JSON_NONE && slice_eq_str(word, "$ref"))
            shape += shape_of_target(s, target, references);
        else if (!is_among(word, annotations) && !is_among(word, definition_lists) &&
                 !slice_starts(word, SLICE_LIT("x-")))
            shape += hash_bytes(word, shape_of_keyword(s, word, i + 1, references));
    }
    return shape;
}

uint64_t json_shape_of(struct json_shapes *s, uint32_t node)
{
    return shape_at(s, node, 0);
}
