/* Import helpers: notes about a document, and resolution of the references within it. */
#include "asyncapi/import.h"

#include "base/json_value.h"
#include "base/mem.h"
#include "base/uri.h"

#include <stdarg.h>
#include <stdio.h>

enum { REFERENCES_MAX = 16 };

void taking_note(struct taking *t, uint32_t node, bool refused, const char *fmt, ...)
{
    struct asyncapi_reading *r = t->out;
    char text[480];
    if (node == JSON_NONE)
        node = 0;
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    char key[sizeof text + 16];
    (void)snprintf(key, sizeof key, "%u %s", node, text);
    if (map_put(&t->noted, slice_str(key), t) != NULL)
        return;
    MEM_ROOM(r->note, r->notes_n, r->notes_cap, 16);
    r->note[r->notes_n++] =
        (struct asyncapi_note){node, refused, arena_strdup(&r->arena, slice_str(text))};
}

struct slice taking_text(struct taking *t, uint32_t object, const char *name)
{
    return json_get_string(t->doc, object, name, &t->out->arena);
}

void taking_note_others(struct taking *t, uint32_t object, const char *const *known, size_t n)
{
    if (json_type(t->doc, object) != JSON_OBJECT)
        return;
    for (uint32_t i = json_first(t->doc, object); i != JSON_NONE;) {
        struct slice name = json_string(t->doc, i, &t->out->arena);
        bool found = slice_starts(name, SLICE_LIT("x-"));
        for (size_t k = 0; k < n && !found; k++)
            found = slice_eq_str(name, known[k]);
        if (!found)
            taking_note(t, i, false, "%.*s is not imported: contracts have no equivalent",
                        (int)(name.n > 100 ? 100 : name.n), (const char *)name.p);
        i = json_sibling(t->doc, object, json_sibling(t->doc, object, i));
    }
}

uint32_t taking_target(struct taking *t, uint32_t node)
{
    struct slice to = taking_text(t, node, "$ref"),
                 pointer = slice_of(to.n ? to.p + 1 : NULL, to.n ? to.n - 1 : 0);
    if (!to.n || to.p[0] != '#' ||
        (slice_find(pointer, '%') && !uri_decode(pointer, &t->out->arena, &pointer)))
        return JSON_NONE;
    return json_index_at(&t->index, 0, pointer);
}

void taking_note_unresolved(struct taking *t, uint32_t node)
{
    static const char files[] = "#/" ASYNCAPI_FILES "/";
    struct slice to = taking_text(t, node, "$ref");
    const char *why = to.n && to.p[0] == '#' ? "does not resolve"
                      : taking_has(to, "://")
                          ? "is not fetched; save that file next to the document"
                          : "is not a file that can be read";
    if (slice_starts(to, slice_str(files))) { /* show only the part from the file name on */
        const uint8_t *name =
            slice_find(slice_of(to.p + sizeof files - 1, to.n - (sizeof files - 1)), '/');
        to = name ? slice_of(name + 1, (size_t)(slice_end(to) - name) - 1) : to;
    }
    taking_note(t, json_get(t->doc, node, "$ref"), true, "\"%.*s\" %s",
                (int)(to.n > 200 ? 200 : to.n), (const char *)to.p, why);
}

uint32_t taking_follow(struct taking *t, uint32_t node)
{
    for (int i = 0; i < REFERENCES_MAX; i++) {
        if (!taking_text(t, node, "$ref").p)
            return node;
        uint32_t found = taking_target(t, node);
        if (found == JSON_NONE) {
            taking_note_unresolved(t, node);
            return JSON_NONE;
        }
        node = found;
    }
    taking_note(t, node, true, "circular references");
    return JSON_NONE;
}

uint32_t taking_peek(struct taking *t, uint32_t node)
{
    for (int i = 0; i < REFERENCES_MAX; i++) {
        if (!taking_text(t, node, "$ref").p)
            return node;
        node = taking_target(t, node);
    }
    return JSON_NONE;
}

uint32_t taking_member(struct taking *t, const struct taking_message *m, const char *const *path)
{
    uint32_t node = JSON_NONE;
    for (size_t i = 0; i < m->n && node == JSON_NONE; i++) {
        node = m->layer[i];
        for (size_t k = 0; path[k]; k++)
            node = json_get(t->doc, taking_follow(t, node), path[k]);
    }
    return node;
}

struct slice taking_word(struct taking *t, uint32_t node)
{
    if (json_type(t->doc, node) == JSON_NUMBER)
        return json_raw(t->doc, node);
    return json_string_or_null(t->doc, node, &t->out->arena);
}

struct slice taking_key(struct taking *t, uint32_t node)
{
    bool is_member = node != JSON_NONE && node > 0 && t->doc->node[node - 1].is_name;
    return is_member ? json_string(t->doc, node - 1, &t->out->arena) : SLICE_NULL;
}

struct slice taking_after(struct slice text, char separator)
{
    const uint8_t *last = text.n > 0 ? memrchr(text.p, separator, text.n) : NULL;
    return last ? slice_from(text, (size_t)(last - text.p) + 1) : text;
}

bool taking_is_exported(const struct taking_schema *schema, bool own)
{
    return own && taking_has(schema->format, "application/schema+json");
}

bool taking_is_binary(const struct taking_values *v)
{
    return strcmp(v->format, "avro") == 0 || strcmp(v->format, "protobuf") == 0;
}

uint32_t taking_file_of(const struct taking *t, uint32_t node)
{
    if (node == JSON_NONE || t->files == JSON_NONE || node <= t->files)
        return JSON_NONE;
    for (uint32_t i = json_first(t->doc, t->files); i != JSON_NONE;
         i = json_sibling(t->doc, t->files, i))
        if (node < t->doc->node[i].next)
            return node >= i + 2 ? i + 2 : JSON_NONE;
    return JSON_NONE;
}

uint32_t taking_wrapped(struct taking *t, uint32_t node)
{
    uint32_t inner = json_get(t->doc, node, "schema");
    bool alone = json_type(t->doc, inner) == JSON_OBJECT && t->doc->node[node].count == 1;
    return alone || taking_text(t, node, "schemaFormat").n ? inner : JSON_NONE;
}

uint32_t taking_unwrap(struct taking *t, uint32_t node, struct slice *format)
{
    for (int i = 0; i < REFERENCES_MAX; i++) {
        node = taking_follow(t, node);
        uint32_t inner = taking_wrapped(t, node);
        if (inner == JSON_NONE)
            return node;
        if (format && taking_text(t, node, "schemaFormat").n)
            *format = taking_text(t, node, "schemaFormat");
        node = inner;
    }
    taking_note(t, node, true, "circular references");
    return JSON_NONE;
}

bool taking_has(struct slice text, const char *word)
{
    return text.n && memmem(text.p, text.n, word, strlen(word)) != NULL;
}

bool taking_is_json_format(struct slice format)
{
    return !format.n || taking_has(format, "application/schema") ||
           taking_has(format, "aai.asyncapi") || taking_has(format, "oai.openapi");
}
