/* Splits JSON Schemas into one file for each type. A type is a schema's root or the target of a
 * reference, so each "$ref" becomes the name of a file. Two types are the same if they have the
 * same name and content, and so have all types that they reach. */
#include "generate/schemas/internal.h"

#include "base/check.h"
#include "base/json_value.h"
#include "base/mem.h"
#include "generate/type_graph.h"
#include "schema/json_names.h"
#include "schema/json_targets.h"
#include "schema/messages.h"

#define SUFFIX ".schema.json"

/* A type as it is written. */
struct written {
    const char *title, *file;
};

struct type {
    uint32_t node;
    const char *name;
    const char *label; /* the name, made unique within its schema */
    struct slice dialect;
    uint64_t hash; /* of its text, and of all that it reaches */
    struct written *written;
    bool is_first; /* no earlier type is the same */
};

struct source {
    struct schema_export *export;
    struct exported_schema *schema;
    struct json_doc doc;
    struct json_targets targets;
    struct json_index index;
    bool is_draft_4;
    bool is_whole;     /* it cannot be split */
    struct type *type; /* the root is first */
    size_t n, cap;
    uint32_t *number_of; /* by node: 1 + the index of its type, or 0 */
    uint32_t *use;       /* indexes of types */
    size_t uses_n, uses_cap;
    struct map labels;
    struct map attempts; /* a name -> the number of its last alternative */
};

static bool is_one_of(struct slice word, const char *const *list)
{
    while (*list && !slice_eq_str(word, *list))
        list++;
    return *list != NULL;
}

static bool holds_data(struct slice keyword)
{
    static const char *const all[] = {"enum", "const", "default", "example", "examples", NULL};
    return is_one_of(keyword, all);
}

static bool holds_names(struct slice keyword)
{
    static const char *const all[] = {"properties",       "patternProperties", "dependencies",
                                      "dependentSchemas", "dependentRequired", NULL};
    return is_one_of(keyword, all);
}

/* These keywords serve references within one text. An "$id" would redirect those to files. */
static bool is_dropped(const struct source *s, struct slice keyword)
{
    static const char *const all[] = {"$id",         "$schema",       "$anchor",       "$defs",
                                      "definitions", "x-definitions", SCHEMA_MESSAGES, NULL};
    return !s->is_whole &&
           (is_one_of(keyword, all) || (s->is_draft_4 && slice_eq_str(keyword, "id")));
}

/* ---- Names ---- */

static const char *topic_name(const struct source *s)
{
    struct arena *a = &s->export->arena;
    const char *name = json_name_from_text(s->schema->topic, a);
    return arena_printf(a, "%s%s", name[0] ? name : "Topic", s->schema->is_key ? "Key" : "");
}

static struct slice member_text(struct source *s, uint32_t node, const char *name)
{
    return json_string(&s->doc, json_index_member(&s->index, node, slice_str(name)),
                       &s->export->arena);
}

static const char *choose_name(struct source *s, uint32_t node)
{
    struct arena *a = &s->export->arena;
    const char *name = json_name_from_text(member_text(s, node, "title"), a);
    if (!name[0] && node == 0)
        name = json_name_from_type(s->schema->type, a);
    if (!name[0] && node > 0 && s->doc.node[node - 1].is_name)
        name = json_name_from_key(json_string(&s->doc, node - 1, a), a);
    return name[0] ? name : node == 0 ? topic_name(s) : "Type";
}

/* ---- Finding the types ---- */

/* The "$schema" of the innermost object around the node that has one. */
static struct slice dialect_at(struct source *s, uint32_t node)
{
    struct slice dialect = SLICE_NULL;
    for (uint32_t at = 0;;) {
        struct slice own = member_text(s, at, "$schema");
        dialect = own.n ? own : dialect;
        if (at == node)
            return dialect;
        at = json_index_child_around(&s->index, at, node);
        ASSERT(at != JSON_NONE);
    }
}

static void add_type(struct source *s, uint32_t node)
{
    if (s->number_of[node] > 0)
        return;
    struct type t = {.node = node, .name = choose_name(s, node), .dialect = dialect_at(s, node)};
    t.label = t.name;
    if (map_put(&s->labels, slice_str(t.name), s))
        t.label = arena_printf(&s->export->arena, "%s-%zu", t.name, s->n);
    MEM_ROOM(s->type, s->n, s->cap, 8);
    s->type[s->n++] = t;
    s->number_of[node] = (uint32_t)s->n;
}

static uint32_t target_of(struct source *s, struct slice keyword, uint32_t value)
{
    return slice_eq_str(keyword, "$ref") ? json_targets_follow(&s->targets, value) : JSON_NONE;
}

/* The "mapping" of OpenAPI's discriminator, if the member is one. Otherwise JSON_NONE. */
static uint32_t mapping_of(const struct source *s, struct slice keyword, uint32_t value)
{
    const uint32_t mapping =
        slice_eq_str(keyword, "discriminator") ? json_get(&s->doc, value, "mapping") : JSON_NONE;
    return json_type(&s->doc, mapping) == JSON_OBJECT ? mapping : JSON_NONE;
}

/* A value of a mapping is a reference, or the name of a definition. */
static uint32_t mapped_type(struct source *s, uint32_t value)
{
    static const char *const lists[] = {"$defs", "definitions"};
    const struct slice name = json_string_or_null(&s->doc, value, &s->export->arena);
    uint32_t target = json_targets_follow(&s->targets, value);
    for (size_t i = 0; name.p && target == JSON_NONE && i < sizeof lists / sizeof *lists; i++)
        target = json_index_member(&s->index, json_index_member(&s->index, 0, slice_str(lists[i])),
                                   name);
    return target;
}

static void find_types(struct source *s, uint32_t node, bool has_names);

/* pydantic maps a value to a whole subschema if that is another discriminated union. */
static void find_mapped_types(struct source *s, uint32_t mapping)
{
    const struct json_doc *doc = &s->doc;
    for (uint32_t i = json_first(doc, mapping); i != JSON_NONE;
         i = json_sibling(doc, mapping, i + 1)) {
        const uint32_t target = mapped_type(s, i + 1);
        if (target != JSON_NONE)
            add_type(s, target);
        else
            find_types(s, i + 1, false);
    }
}

/* With `has_names`, the members of the node are not keywords. The parser has limited the depth. */
static void find_types(struct source *s, uint32_t node, bool has_names)
{
    const struct json_doc *doc = &s->doc;
    for (uint32_t i = json_first_item(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i))
        find_types(s, i, false);
    if (json_type(doc, node) != JSON_OBJECT)
        return;
    for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i + 1)) {
        struct slice keyword = has_names ? SLICE_NULL : json_string(doc, i, &s->export->arena);
        uint32_t target = target_of(s, keyword, i + 1);
        /* The target of a dynamic reference depends on the resources around it. */
        s->is_whole |=
            slice_eq_str(keyword, "$dynamicRef") || slice_eq_str(keyword, "$recursiveRef");
        if (target != JSON_NONE)
            add_type(s, target);
        else if (mapping_of(s, keyword, i + 1) != JSON_NONE)
            find_mapped_types(s, mapping_of(s, keyword, i + 1));
        else if (!holds_data(keyword) && !is_dropped(s, keyword))
            find_types(s, i + 1, holds_names(keyword));
    }
}

/* A root that only refers to a definition stands for that definition. */
static uint32_t find_root(struct source *s)
{
    const struct json_doc *doc = &s->doc;
    uint32_t root = 0, i = json_type(doc, 0) == JSON_OBJECT ? json_first(doc, 0) : JSON_NONE;
    for (; i != JSON_NONE; i = json_sibling(doc, 0, i + 1)) {
        struct slice keyword = json_string(doc, i, &s->export->arena);
        uint32_t target = target_of(s, keyword, i + 1);
        if (target != JSON_NONE)
            root = target;
        else if (!is_dropped(s, keyword))
            return 0;
    }
    return root;
}

/* ---- Writing a type ---- */

/* Until the type has a file, writes its label and records the use. */
static void put_reference(struct source *s, struct json_writer *w, struct slice name,
                          uint32_t target)
{
    uint32_t index = s->number_of[target] - 1;
    const struct type *t = &s->type[index];
    json_name_slice(w, name);
    json_put_cstr(w, t->written ? t->written->file : t->label);
    MEM_ROOM(s->use, s->uses_n, s->uses_cap, 16);
    s->use[s->uses_n++] = index;
}

static void put_value(struct source *s, struct json_writer *w, uint32_t node, bool has_names);

static void put_mapping(struct source *s, struct json_writer *w, uint32_t mapping)
{
    const struct json_doc *doc = &s->doc;
    json_begin_object(w);
    for (uint32_t i = json_first(doc, mapping); i != JSON_NONE;
         i = json_sibling(doc, mapping, i + 1)) {
        const struct slice name = json_string(doc, i, &s->export->arena);
        const uint32_t target = mapped_type(s, i + 1);
        if (target != JSON_NONE) {
            put_reference(s, w, name, target);
        } else {
            json_name_slice(w, name);
            put_value(s, w, i + 1, false);
        }
    }
    json_end_object(w);
}

static void put_discriminator(struct source *s, struct json_writer *w, uint32_t node,
                              uint32_t mapping)
{
    const struct json_doc *doc = &s->doc;
    json_begin_object(w);
    for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i + 1)) {
        json_name_slice(w, json_string(doc, i, &s->export->arena));
        if (i + 1 == mapping)
            put_mapping(s, w, mapping);
        else
            json_put_raw(w, json_verbatim(doc, i + 1));
    }
    json_end_object(w);
}

static void put_members(struct source *s, struct json_writer *w, uint32_t node, bool has_names)
{
    const struct json_doc *doc = &s->doc;
    bool is_type = !has_names && s->number_of[node] > 0;
    for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i + 1)) {
        struct slice name = json_string(doc, i, &s->export->arena);
        struct slice keyword = has_names ? SLICE_NULL : name;
        uint32_t target = s->is_whole ? JSON_NONE : target_of(s, keyword, i + 1);
        if (is_dropped(s, keyword) || (is_type && slice_eq_str(keyword, "title")))
            continue;
        if (target != JSON_NONE) {
            put_reference(s, w, name, target);
            continue;
        }
        json_name_slice(w, name);
        if (s->is_whole || holds_data(keyword))
            json_put_raw(w, json_verbatim(doc, i + 1));
        else if (mapping_of(s, keyword, i + 1) != JSON_NONE)
            put_discriminator(s, w, i + 1, mapping_of(s, keyword, i + 1));
        else
            put_value(s, w, i + 1, holds_names(keyword));
    }
}

static void put_value(struct source *s, struct json_writer *w, uint32_t node, bool has_names)
{
    const struct json_doc *doc = &s->doc;
    if (json_type(doc, node) == JSON_ARRAY) {
        json_begin_array(w);
        for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i))
            put_value(s, w, i, false);
        json_end_array(w);
    } else if (json_type(doc, node) == JSON_OBJECT) {
        json_begin_object(w);
        if (s->number_of[node] > 0 && !has_names)
            put_reference(s, w, SLICE_LIT("$ref"), node);
        else
            put_members(s, w, node, has_names);
        json_end_object(w);
    } else {
        json_put_raw(w, json_verbatim(doc, node));
    }
}

/* Generators name a type after its title. */
static void put_type(struct source *s, const struct type *t, struct bytes *out)
{
    struct json_writer w;
    bytes_clear(out);
    json_writer_init(&w, out);
    json_begin_object(&w);
    if (t->dialect.n && t->written && !s->is_whole)
        json_member_text(&w, "$schema", t->dialect);
    json_member_cstr(&w, "title", t->written ? t->written->title : t->name);
    if (json_type(&s->doc, t->node) == JSON_OBJECT) {
        put_members(s, &w, t->node, false);
    } else if (json_type(&s->doc, t->node) == JSON_FALSE) {
        json_name(&w, "not");
        json_put_raw(&w, SLICE_LIT("{}"));
    }
    json_end_object(&w);
}

/* ---- Identifying the types ---- */

static bool has_part(struct slice text, const char *part)
{
    return text.n > 0 && memmem(text.p, text.n, part, strlen(part)) != NULL;
}

/* Schemas of different drafts often share a file. Its meaning differs only if it has a keyword
 * that has changed, or one beside a reference. */
static bool depends_on_dialect(struct slice text)
{
    static const char *const parts[] = {"\"items\":[",       "Items\":",    "\"dependen",
                                        "\"unevaluated",     "Contains\":", "\"contains\"",
                                        "\"const\"",         "\"if\"",      "\"exclusiveM",
                                        "\"propertyNames\"", ",\"$ref\"",   NULL};
    for (const char *const *part = parts; *part; part++)
        if (has_part(text, *part))
            return true;
    return false;
}

static void read_source(struct source *s)
{
    struct arena *a = &s->export->arena;
    struct bytes text = {0};
    s->is_draft_4 = has_part(json_string(&s->doc, json_get(&s->doc, 0, "$schema"), a), "/draft-04");
    s->number_of = arena_zalloc(a, s->doc.n, sizeof *s->number_of);
    s->targets = (struct json_targets){.doc = &s->doc};
    s->index = (struct json_index){.doc = &s->doc, .arena = a};
    add_type(s, find_root(s));
    for (size_t i = 0; i < s->n; i++)
        find_types(s, s->type[i].node, false);
    if (s->is_whole) {
        s->n = s->number_of[0] = 0;
        add_type(s, 0);
    }
    struct type_vertex *vertex = arena_zalloc(a, s->n, sizeof *vertex);
    for (size_t i = 0; i < s->n; i++) {
        struct type_vertex *v = &vertex[i];
        v->uses_from = s->uses_n;
        put_type(s, &s->type[i], &text);
        v->uses_to = s->uses_n;
        v->own_hash = export_hash_json(bytes_slice(&text));
        if (depends_on_dialect(bytes_slice(&text)))
            v->own_hash = hash_bytes(s->type[i].dialect, v->own_hash);
    }
    type_graph_hash(vertex, s->n, s->use);
    for (size_t i = 0; i < s->n; i++)
        s->type[i].hash = vertex[i].hash;
    bytes_free(&text);
}

/* ---- All schemas ---- */

/* A title is in use if its path is. The title of a root reserves a path that stays unused. */
static bool reserve_title(const struct source *s, const char *title, bool is_root)
{
    struct bytes path = {0};
    bytes_printf(&path, "json/%s" SUFFIX, title);
    bool is_free = export_reserve(s->export, bytes_cstr(&path)) ||
                   (is_root && slice_eq_nocase(bytes_slice(&path), slice_str(s->schema->path)));
    bytes_free(&path);
    return is_free;
}

static void name_type(struct source *s, struct type *t, struct map *by_hash)
{
    struct arena *a = &s->export->arena;
    bool is_root = t == s->type;
    t->written = map_get(by_hash, slice_of(&t->hash, sizeof t->hash));
    if (t->written)
        return;
    const char *title = t->name, *prefix = topic_name(s);
    struct bytes other = {0};
    uintptr_t attempt = (uintptr_t)map_get(&s->attempts, slice_str(t->name));
    while (!reserve_title(s, title, is_root)) {
        json_name_alternative(prefix, t->name, ++attempt, &other);
        title = bytes_cstr(&other);
    }
    if (attempt > 0)
        map_put(&s->attempts, slice_str(t->name), (void *)attempt);
    title = title == t->name ? title : arena_strdup(a, bytes_slice(&other));
    bytes_free(&other);
    if (title != t->name)
        bytes_printf(&s->export->notes, "note: the name %s is in use, so that type of %.*s is %s\n",
                     t->name, SLICE_FMT(s->schema->topic), title);
    t->is_first = true;
    t->written = arena_alloc(a, sizeof *t->written);
    *t->written = (struct written){title, is_root ? strchr(s->schema->path, '/') + 1
                                                  : arena_printf(a, "%s" SUFFIX, title)};
    map_put(by_hash, slice_of(&t->hash, sizeof t->hash), t->written);
}

static void write_source(struct source *s)
{
    struct bytes text = {0};
    if (!s->type->is_first) {
        bytes_printf(&text, "{\"$ref\":\"%s\"}", s->type->written->file);
        export_add_json(s->export, s->schema->path, bytes_slice(&text));
    }
    for (const struct type *t = s->type; t < s->type + s->n; t++) {
        if (!t->is_first)
            continue;
        put_type(s, t, &text);
        export_add_json(s->export, arena_printf(&s->export->arena, "json/%s", t->written->file),
                        bytes_slice(&text));
    }
    bytes_free(&text);
}

void export_json(struct schema_export *e, struct exported_schema *schema, size_t n)
{
    struct source *all = arena_zalloc(&e->arena, n + 1, sizeof *all), *end = all;
    struct map by_hash = {0};
    for (size_t i = 0; i < n; i++) {
        if (schema[i].format != SCHEMA_JSON && schema[i].format != SCHEMA_MSGPACK)
            continue;
        *end = (struct source){.export = e, .schema = &schema[i]};
        export_place(e, &schema[i], "json", SUFFIX);
        if (export_parse(e, &schema[i], schema[i].text, &end->doc))
            read_source(end++);
        else
            json_free(&end->doc);
    }
    for (struct source *s = all; s < end; s++) /* a root keeps its name and its topic's file */
        name_type(s, s->type, &by_hash);
    for (struct source *s = all; s < end; s++) {
        for (size_t i = 1; i < s->n; i++)
            name_type(s, &s->type[i], &by_hash);
        write_source(s);
        json_targets_free(&s->targets);
        json_free(&s->doc);
        map_free(&s->labels);
        map_free(&s->attempts);
        mem_free(s->type);
        mem_free(s->use);
    }
    map_free(&by_hash);
}
