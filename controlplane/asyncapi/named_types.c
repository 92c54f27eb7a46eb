/* Names the types of JSON Schemas for code generators. AsyncAPI's parser names a schema after the
 * component that refers to it, so each type gets a component, and the payloads stay as they are.
 *
 * Keys must be unique. An equal type of a later topic gets underscores after its name, which
 * generators drop. Any other type of that name gets its topic's name as a prefix. */
#include "asyncapi/internal.h"
#include "asyncapi/read.h"

#include "base/json_value.h"
#include "base/mem.h"
#include "schema/json_names.h"
#include "schema/json_targets.h"

enum { UNDERSCORES_MAX = 64, REFERENCE_DEPTH_MAX = 32 };

struct name_use {
    uint64_t hash; /* of the first type with the name */
    int repeats_n;
};

struct node_state {
    uint64_t hash; /* 0: not computed */
    bool is_open, is_named;
};

struct topic_types {
    struct asyncapi_names *names;
    const struct contract *contract;
    struct arena arena;
    struct json_doc doc;
    struct json_targets targets;
    struct json_index index;
    struct node_state *state; /* by node */
    const char *place;
    uint64_t text_hash;
};

static uint32_t target_at(struct topic_types *t, uint32_t name)
{
    return asyncapi_is_reference(&t->doc, name) ? json_targets_follow(&t->targets, name + 1)
                                                : JSON_NONE;
}

/* Equal hashes mean equal types. Where references form a cycle of several types or a long chain,
 * the hash covers the whole schema. */
static uint64_t hash_type(struct topic_types *t, uint32_t node, unsigned depth)
{
    struct node_state *s = &t->state[node];
    struct bytes text = {0};
    if (s->hash != 0)
        return s->hash;
    if (s->is_open || depth == REFERENCE_DEPTH_MAX)
        return t->text_hash;
    s->is_open = true;
    json_canonical(&t->doc, node, &text);
    uint64_t hash = hash_bytes(bytes_slice(&text), 0);
    bytes_free(&text);
    for (uint32_t i = node; i < t->doc.node[node].next; i++) {
        uint32_t target = target_at(t, i);
        if (target != JSON_NONE && (target < node || target >= t->doc.node[node].next))
            hash += hash_type(t, target, depth + 1);
    }
    s->hash = hash;
    return hash;
}

/* Does the pattern have syntax that JavaScript lacks, such as (?i), a++ or \Z? */
static bool is_foreign_pattern(struct slice pattern)
{
    for (size_t i = 0; i + 1 < pattern.n; i++) {
        uint8_t c = pattern.p[i], next = pattern.p[i + 1];
        bool is_group = c == '(' && next == '?' && i + 2 < pattern.n;
        if ((c == '\\' && next == 'Z') || (next == '+' && strchr("*+?}", c)) ||
            (is_group && !strchr(":=!<", pattern.p[i + 2])))
            return true;
        i += c == '\\';
    }
    return false;
}

/* A component must be valid in AsyncAPI's dialect, which extends draft 7, whereas a payload states
 * its own. `name` is that of a keyword. */
static bool is_rejected_keyword(struct topic_types *t, uint32_t name)
{
    struct slice keyword = json_raw(&t->doc, name);
    enum json_type type = json_type(&t->doc, name + 1);
    bool is_boolean = type == JSON_TRUE || type == JSON_FALSE;
    if (slice_eq_str(keyword, "discriminator"))
        return type != JSON_STRING;
    if (slice_eq_str(keyword, "deprecated") || slice_eq_str(keyword, "readOnly") ||
        slice_eq_str(keyword, "writeOnly"))
        return !is_boolean;
    if (slice_starts(keyword, SLICE_LIT("exclusiveM")) || slice_eq_str(keyword, "required"))
        return is_boolean;
    if (slice_eq_str(keyword, "examples"))
        return type != JSON_ARRAY;
    if (slice_eq_str(keyword, "enum"))
        return type == JSON_ARRAY && t->doc.node[name + 1].count == 0;
    if (slice_eq_str(keyword, "pattern"))
        return is_foreign_pattern(json_string_or_null(&t->doc, name + 1, &t->arena));
    return slice_eq_str(keyword, "externalDocs") || slice_eq_str(keyword, "schema") ||
           slice_eq_str(keyword, "schemaFormat");
}

/* With `has_names`, the members of the node are not keywords. The parser has limited the depth. */
static bool is_rejected(struct topic_types *t, uint32_t node, bool has_names)
{
    const struct json_doc *doc = &t->doc;
    for (uint32_t i = json_first_item(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i))
        if (is_rejected(t, i, false))
            return true;
    uint32_t i = json_type(doc, node) == JSON_OBJECT ? json_first(doc, node) : JSON_NONE;
    for (; i != JSON_NONE; i = json_sibling(doc, node, i + 1)) {
        struct slice keyword = has_names ? SLICE_NULL : json_raw(doc, i);
        bool has_pattern_names = slice_eq_str(keyword, "patternProperties");
        if (slice_eq_str(keyword, "default") || slice_eq_str(keyword, "const") ||
            slice_eq_str(keyword, SCHEMA_MESSAGES))
            continue;
        if ((!has_names && is_rejected_keyword(t, i)) ||
            (has_pattern_names && is_foreign_pattern(json_raw(doc, i + 1))))
            return true;
        if (!slice_eq_str(keyword, "examples") && !slice_eq_str(keyword, "enum") &&
            is_rejected(t, i + 1,
                        has_pattern_names || slice_eq_str(keyword, "properties") ||
                            slice_eq_str(keyword, "$defs") || slice_eq_str(keyword, "definitions")))
            return true;
    }
    return false;
}

static const char *choose_key(struct topic_types *t, const char *name, uint64_t hash)
{
    const char *prefix = json_name_from_text(t->contract->name, &t->arena);
    struct bytes key = {0};
    struct name_use *use;
    bytes_add_str(&key, name);
    for (size_t i = 1; (use = map_get(&t->names->by_name, bytes_slice(&key))) != NULL; i++) {
        if (use->hash == hash && use->repeats_n < UNDERSCORES_MAX)
            break;
        json_name_alternative(prefix, name, i, &key);
    }
    if (use) {
        use->repeats_n++;
        for (int i = 0; i < use->repeats_n; i++)
            bytes_add_u8(&key, '_');
    } else {
        use = mem_alloc(sizeof *use);
        *use = (struct name_use){.hash = hash};
        map_put(&t->names->by_name, bytes_slice(&key), use);
    }
    const char *chosen = arena_strdup(&t->arena, bytes_slice(&key));
    bytes_free(&key);
    return chosen;
}

static void put_named_type(struct asyncapi_names *names, const char *key, struct slice reference)
{
    if (!names->has_begun) {
        json_name(names->w, "schemas");
        json_begin_object(names->w);
        names->has_begun = true;
    }
    json_name(names->w, key);
    json_begin_object(names->w);
    json_member_text(names->w, "$ref", reference);
    json_end_object(names->w);
}

/* Generators prefer a title or an "$id" to any other name. A reference is not a type of its own. */
static void put_component(struct topic_types *t, uint32_t node, const char *name)
{
    struct bytes pointer = {0}, reference = {0};
    if (t->state[node].is_named || !name[0] || json_type(&t->doc, node) != JSON_OBJECT ||
        json_get(&t->doc, node, "title") != JSON_NONE ||
        json_get(&t->doc, node, "$id") != JSON_NONE || json_get(&t->doc, node, "$ref") != JSON_NONE)
        return;
    t->state[node].is_named = true;
    json_index_pointer(&t->index, node, &pointer);
    bytes_printf(&reference, "#%s", t->place);
    asyncapi_add_fragment(&reference, bytes_slice(&pointer));
    /* The parser does not always resolve a pointer that has percent escapes. */
    if (!slice_find(bytes_slice(&reference), '%'))
        put_named_type(t->names, choose_key(t, name, hash_type(t, node, 0)),
                       bytes_slice(&reference));
    bytes_free(&pointer);
    bytes_free(&reference);
}

static void put_components(struct topic_types *t)
{
    const struct contract *k = t->contract;
    struct asyncapi_listed listed;
    asyncapi_list_messages(k, &t->arena, &listed);
    t->place = asyncapi_schema_place(k, &listed, &t->arena);
    t->state = arena_zalloc(&t->arena, t->doc.n, sizeof *t->state);
    t->text_hash = hash_bytes(k->value.schema_text, 0);
    t->targets = (struct json_targets){.doc = &t->doc};
    t->index = (struct json_index){.doc = &t->doc, .arena = &t->arena};
    const char *name = json_name_from_type(k->type, &t->arena);
    if (listed.n == 1)
        put_component(t, 0, name[0] ? name : json_name_from_text(k->name, &t->arena));
    for (uint32_t i = 0; i < t->doc.n; i++) {
        uint32_t target = target_at(t, i);
        if (target != JSON_NONE && target > 0 && t->doc.node[target - 1].is_name)
            put_component(
                t, target,
                json_name_from_key(json_string(&t->doc, target - 1, &t->arena), &t->arena));
    }
    json_targets_free(&t->targets);
    json_free(&listed.doc);
}

void asyncapi_names_add(struct asyncapi_names *names, const struct view_topic *topic)
{
    static const struct json_limits limits = {.max_depth = ASYNCAPI_DEPTH_MAX};
    enum schema_format format = topic->contract->value.format;
    struct topic_types t = {.names = names};
    if (format != SCHEMA_JSON && format != SCHEMA_MSGPACK)
        return;
    arena_init(&t.arena, 0);
    t.contract = &view_topic_document(topic, &t.arena)->topic;
    if (json_parse(&t.doc, t.contract->value.schema_text, &limits, NULL) == 0 &&
        !is_rejected(&t, 0, false))
        put_components(&t);
    json_free(&t.doc);
    arena_free(&t.arena);
}

bool asyncapi_names_finish(struct asyncapi_names *names)
{
    for (struct map_iter i = {0}; map_next(&names->by_name, &i);)
        mem_free(i.value);
    map_free(&names->by_name);
    if (names->has_begun)
        json_end_object(names->w);
    return names->has_begun;
}
