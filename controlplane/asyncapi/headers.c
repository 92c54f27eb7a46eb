/* Imports the headers of a channel's messages. A contract can only require that a header is
 * present, so all other constraints in their schemas are reported. */
#include "asyncapi/import.h"
#include "asyncapi/settings.h"

enum { SOURCES_MAX = 64 };

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

/* A headers schema and those that its allOf adds. */
struct sources {
    uint32_t node[SOURCES_MAX];
    size_t n;
    bool avro;
};

static void gather(struct taking *t, uint32_t node, struct sources *s)
{
    struct slice format = SLICE_NULL;
    node = taking_unwrap(t, node, &format);
    for (size_t i = 0; i < s->n; i++)
        if (s->node[i] == node)
            return;
    if (node == JSON_NONE)
        return;
    bool avro = s->n == 0 && json_get(t->doc, node, "fields") != JSON_NONE &&
                slice_eq_str(taking_text(t, node, "type"), "record");
    if (s->n == SOURCES_MAX || (!avro && !taking_is_json_format(format))) {
        taking_note(t, node, false, "this schema of headers is not enforced");
        return;
    }
    s->avro |= avro;
    s->node[s->n++] = node;
    uint32_t list = json_get(t->doc, node, "allOf");
    for (uint32_t i = json_first(t->doc, list); i != JSON_NONE; i = json_sibling(t->doc, list, i))
        gather(t, i, s);
}

/* Nodes of the names that a message requires. */
struct required {
    uint32_t *name; /* in the arena */
    size_t n;
};

static bool is_required(struct taking *t, const struct required *r, struct slice name)
{
    for (size_t i = 0; i < r->n; i++)
        if (json_string_is(t->doc, r->name[i], name))
            return true;
    return false;
}

/* The name of an Avro field that has neither a default nor null among its types. */
static uint32_t name_if_required(const struct json_doc *doc, uint32_t field)
{
    uint32_t type = json_get(doc, field, "type");
    for (uint32_t i = json_first(doc, type); i != JSON_NONE; i = json_sibling(doc, type, i))
        if (json_string_is(doc, i, SLICE_LIT("null")))
            return JSON_NONE;
    return json_get(doc, field, "default") == JSON_NONE ? json_get(doc, field, "name") : JSON_NONE;
}

/* Traits are merged list by list, so the first layer that has a list decides. */
static struct required required_by(struct taking *t, const struct taking_message *message)
{
    struct required r = {0};
    for (size_t layer = 0; layer < message->n && r.name == NULL; layer++) {
        struct sources s = {.n = 0};
        size_t most = 0;
        gather(t, json_get(t->doc, message->layer[layer], "headers"), &s);
        const char *word = s.avro ? "fields" : "required";
        for (size_t k = 0; k < s.n; k++) {
            uint32_t list = json_get(t->doc, s.node[k], word);
            most += json_type(t->doc, list) == JSON_ARRAY ? t->doc->node[list].count + 1 : 0;
        }
        r.name = most > 0 ? arena_alloc(&t->out->arena, most * sizeof *r.name) : NULL;
        for (size_t k = 0; k < s.n && r.name != NULL; k++) {
            uint32_t list = json_get(t->doc, s.node[k], word);
            list = json_type(t->doc, list) == JSON_ARRAY ? list : JSON_NONE;
            for (uint32_t i = json_first(t->doc, list); i != JSON_NONE;
                 i = json_sibling(t->doc, list, i)) {
                uint32_t name = s.avro ? name_if_required(t->doc, i) : i;
                if (json_type(t->doc, name) == JSON_STRING &&
                    !is_required(t, &r, json_string(t->doc, name, &t->out->arena)))
                    r.name[r.n++] = name;
            }
        }
    }
    return r;
}

/* Headers are text, so a number or a boolean is kept as it is written. */
static void put_constants(struct taking *t, uint32_t source, struct map *seen,
                          struct json_writer *w)
{
    uint32_t all = json_get(t->doc, source, "properties");
    all = json_type(t->doc, all) == JSON_OBJECT ? all : JSON_NONE;
    for (uint32_t i = json_first(t->doc, all); i != JSON_NONE;
         i = json_sibling(t->doc, all, i + 1)) {
        struct slice name = json_string(t->doc, i, &t->out->arena);
        uint32_t value = taking_constant(t, i + 1);
        enum json_type type = json_type(t->doc, value);
        if (type == JSON_NULL || type == JSON_ARRAY || type == JSON_OBJECT ||
            map_put(seen, name, t) != NULL)
            continue;
        json_name_slice(w, name);
        json_put_string(w, type == JSON_STRING ? taking_word(t, value) : json_raw(t->doc, value));
    }
}

struct slice taking_header_constants(struct taking *t, const struct taking_message *message)
{
    struct bytes text = {0};
    struct map seen = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    for (size_t layer = 0; layer < message->n; layer++) {
        struct sources s = {.n = 0};
        gather(t, json_get(t->doc, message->layer[layer], "headers"), &s);
        for (size_t k = 0; k < s.n; k++)
            put_constants(t, s.node[k], &seen, &w);
    }
    json_end_object(&w);
    struct slice found = arena_copy(&t->out->arena, bytes_slice(&text));
    map_free(&seen);
    bytes_free(&text);
    return found;
}

bool taking_is_plain(struct taking *t, uint32_t schema)
{
    static const char *const known[] = {"description", "title", "examples", "example"};
    if (json_type(t->doc, schema) != JSON_OBJECT)
        return json_type(t->doc, schema) == JSON_TRUE;
    for (uint32_t i = json_first(t->doc, schema); i != JSON_NONE;
         i = json_sibling(t->doc, schema, i + 1)) {
        struct slice name = json_string(t->doc, i, &t->out->arena);
        bool found =
            slice_eq_str(name, "type") && json_string_is(t->doc, i + 1, SLICE_LIT("string"));
        for (size_t k = 0; k < COUNT(known); k++)
            found |= slice_eq_str(name, known[k]);
        if (!found)
            return false;
    }
    return true;
}

static void note_source(struct taking *t, uint32_t source, const struct required *r)
{
    static const char *const known[] = {"type",
                                        "properties",
                                        "required",
                                        "allOf",
                                        "description",
                                        "title",
                                        "examples",
                                        "example",
                                        "$id",
                                        "$schema",
                                        "definitions",
                                        "$defs",
                                        "additionalProperties"};
    uint32_t all = json_get(t->doc, source, "properties"),
             more = json_get(t->doc, source, "additionalProperties");
    taking_note_others(t, source, known, COUNT(known));
    if (more != JSON_NONE && !taking_is_plain(t, more))
        taking_note(t, more, false,
                    "additionalProperties is not imported: a record may have any other headers");
    all = json_type(t->doc, all) == JSON_OBJECT ? all : JSON_NONE;
    for (uint32_t i = json_first(t->doc, all); i != JSON_NONE; i = json_sibling(t->doc, all, i + 1))
        if (!is_required(t, r, json_string(t->doc, i, &t->out->arena)) ||
            !taking_is_plain(t, taking_unwrap(t, i + 1, NULL)))
            taking_note(t, i, false,
                        "only whether a header is required is imported, not its schema");
}

static void note_rest(struct taking *t, const struct taking_message *message,
                      const struct required *r)
{
    for (size_t layer = 0; layer < message->n; layer++) {
        struct sources s = {.n = 0};
        gather(t, json_get(t->doc, message->layer[layer], "headers"), &s);
        if (s.avro)
            taking_note(t, s.node[0], false,
                        "only whether a header is required is imported, not its schema");
        for (size_t k = 0; k < s.n && !s.avro; k++)
            note_source(t, s.node[k], r);
    }
}

void taking_headers(struct taking *t, struct settings *s, const struct taking_message *message,
                    size_t n)
{
    struct required r[TAKING_MESSAGES_MAX];
    struct bytes text = {0};
    struct json_writer w;
    for (size_t i = 0; i < n; i++)
        r[i] = required_by(t, &message[i]);
    json_writer_init(&w, &text);
    json_begin_array(&w);
    for (size_t m = 0; m < n; m++) {
        for (size_t i = 0; i < r[m].n; i++) {
            struct slice name = json_string(t->doc, r[m].name[i], &t->out->arena);
            bool by_all = true;
            for (size_t k = 0; k < n; k++)
                by_all &= is_required(t, &r[k], name);
            if (!by_all)
                taking_note(t, r[m].name[i], false,
                            "the header %.*s is not enforced: another message of the channel does "
                            "not require it",
                            (int)(name.n > 100 ? 100 : name.n), (const char *)name.p);
            if (m == 0 && slice_eq_str(name, ASYNCAPI_SIGNATURE))
                settings_put_bool(s, "signing.required", by_all);
            else if (m == 0 && by_all)
                json_put_string(&w, name);
        }
        note_rest(t, &message[m], &r[m]);
    }
    json_end_array(&w);
    if (text.n > 2)
        settings_put(s, "headers.required", bytes_slice(&text));
    bytes_free(&text);
}
