#include "generate/json_shape.h"

#include "base/json_read.h"
#include "base/json_value.h"
#include "base/map.h"
#include "base/uri.h"

#include <stdlib.h>

/* The hash ends after a chain of this many references, so it also ends for a recursive schema. */
enum { SHAPE_REFERENCES_MAX = 16 };

static const char *const definition_lists[] = {"$defs", "definitions", NULL};

static struct slice resource_uri(struct json_shapes *s, uint32_t resource)
{
    if (!s->uri)
        s->uri = arena_zalloc(s->arena, s->doc->n, sizeof *s->uri);
    if (s->uri[resource].p)
        return s->uri[resource];
    struct slice root = json_get_text(s->doc, 0, "$id", s->arena), uri, fragment;
    struct slice own = json_get_text(s->doc, resource, "$id", s->arena);
    uri_split(resource > 0 && root.n ? uri_resolve(root, own, s->arena) : own, &uri, &fragment);
    s->uri[resource] = uri;
    return uri;
}

static bool is_embedded_file(struct json_shapes *s, uint32_t node)
{
    struct slice id = json_string_or_null(s->doc, json_find(s->doc, node, "$id"), s->arena);
    return id.n > 0 && id.p[0] != '#';
}

/* Returns the embedded file that contains the node, or else the root. */
static uint32_t resource_around(struct json_shapes *s, uint32_t node)
{
    for (const char *const *word = definition_lists; *word; word++) {
        uint32_t list = json_find(s->doc, 0, *word);
        uint32_t file = json_type(s->doc, list) == JSON_OBJECT
                            ? json_index_child_around(&s->index, list, node)
                            : JSON_NONE;
        if (is_embedded_file(s, file))
            return file;
    }
    return 0;
}

struct embedded_file {
    struct slice uri;
    uint32_t node;
};

static int compare_files(const void *a, const void *b)
{
    return slice_cmp(((const struct embedded_file *)a)->uri,
                     ((const struct embedded_file *)b)->uri);
}

/* Of several files with one URI, only the first is listed. */
static void list_files(struct json_shapes *s)
{
    const struct json_doc *doc = s->doc;
    struct map listed = {0};
    s->file = arena_zalloc(s->arena, doc->n / 2 + 1, sizeof *s->file);
    for (const char *const *word = definition_lists; *word; word++) {
        uint32_t list = json_find(doc, 0, *word);
        for (uint32_t i = json_type(doc, list) == JSON_OBJECT ? json_first(doc, list) : JSON_NONE;
             i != JSON_NONE; i = json_sibling(doc, list, i + 1))
            if (is_embedded_file(s, i + 1) && !map_put(&listed, resource_uri(s, i + 1), s))
                s->file[s->files_n++] = (struct embedded_file){resource_uri(s, i + 1), i + 1};
    }
    qsort(s->file, s->files_n, sizeof *s->file, compare_files);
    map_free(&listed);
}

static uint32_t resource_with_uri(struct json_shapes *s, struct slice uri)
{
    if (slice_eq(uri, resource_uri(s, 0)))
        return 0;
    if (!s->file)
        list_files(s);
    const struct embedded_file *found = bsearch(&(struct embedded_file){.uri = uri}, s->file,
                                                s->files_n, sizeof *s->file, compare_files);
    return found ? found->node : JSON_NONE;
}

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

uint32_t json_shape_target(struct json_shapes *s, uint32_t node, struct slice *name)
{
    struct slice to = json_string_or_null(s->doc, json_find(s->doc, node, "$ref"), s->arena);
    struct slice place, fragment, pointer;
    if (!to.n)
        return JSON_NONE;
    s->index.doc = s->doc;
    s->index.arena = s->arena;
    uint32_t resource = resource_around(s, node);
    uri_split(to, &place, &fragment);
    if (place.n) {
        struct slice base = resource_uri(s, resource);
        place = base.n ? uri_resolve(base, place, s->arena) : place;
        resource = resource_with_uri(s, place);
    }
    (void)slice_take(&fragment, "#");
    if (resource == JSON_NONE || !uri_decode(fragment, s->arena, &pointer))
        return JSON_NONE;
    uint32_t target = json_index_at(&s->index, resource, pointer);
    if (target != JSON_NONE && target > 0 && s->doc->node[target - 1].is_name)
        *name = definition_name(s, target);
    return target;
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
    static const char *const annotations[] = {"title",    "description", "examples", "example",
                                              "$comment", "$id",         "$schema",  NULL};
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
