/* Writes Avro schemas so that one parser can read a directory's files in the order of their names.
 * Java's parser rejects a second definition even if it is equal, so the types that several schemas
 * share move to one file, which sorts first. */
#include "generate/schemas/internal.h"

#include "base/json_read.h"
#include "base/json_value.h"
#include "base/mem.h"
#include "schema/bundle.h"
#include "schema/messages.h"

#define SHARED_FILE "0-shared.avsc" /* all other names begin with a letter */

/* A named type of a directory. */
struct named {
    const struct exported_schema *first;
    uint64_t hash;
    bool is_shared, is_written;
};

struct definition {
    uint32_t node;
    struct slice name;
    uint64_t hash; /* of its text, with only the names of other types */
    struct named *named;
};

struct source {
    struct exported_schema *schema;
    struct json_doc doc;
    struct definition *definition; /* in the order of the text */
    size_t n, cap;
    size_t directory;
};

struct directory {
    struct map by_name;
    struct bytes shared; /* the members of a union */
};

/* The text has explicit namespaces. The parser has limited the depth. */
static void find_definitions(struct source *s, uint32_t node, struct arena *a)
{
    const struct json_doc *doc = &s->doc;
    JSON_EACH (branch, doc, node)
        find_definitions(s, branch, a);
    if (json_type(doc, node) != JSON_OBJECT)
        return;
    if (!avro_defines_type(doc, node)) {
        uint32_t type = json_get(doc, node, "type");
        const char *inner = json_string_is(doc, type, SLICE_LIT("array")) ? "items"
                            : json_string_is(doc, type, SLICE_LIT("map")) ? "values"
                                                                          : "type";
        find_definitions(s, json_get(doc, node, inner), a);
        return;
    }
    struct slice name = json_get_text(doc, node, "name", a);
    struct slice space = json_get_text(doc, node, "namespace", a);
    if (space.n && !slice_find(name, '.'))
        name = slice_str(arena_printf(a, "%.*s.%.*s", SLICE_FMT(space), SLICE_FMT(name)));
    MEM_ROOM(s->definition, s->n, s->cap, 8);
    s->definition[s->n++] = (struct definition){.node = node, .name = name};
    JSON_EACH (field, doc, json_get(doc, node, "fields"))
        if (json_type(doc, field) == JSON_OBJECT)
            find_definitions(s, json_get(doc, field, "type"), a);
}

/* Appends a node, in which the definitions from index `from` on become names if they are written
 * already. Before the types have a directory, all of them become names. */
static void put_node(const struct source *s, uint32_t node, size_t from, struct bytes *out)
{
    struct slice rest = json_verbatim(&s->doc, node);
    for (size_t i = from; i < s->n && s->definition[i].node < s->doc.node[node].next; i++) {
        const struct definition *d = &s->definition[i];
        struct slice text = json_raw(&s->doc, d->node);
        struct json_writer w;
        if (text.p < rest.p)
            continue;
        if (d->named && !d->named->is_written) {
            d->named->is_written = true;
            continue;
        }
        bytes_add(out, rest.p, (size_t)(text.p - rest.p));
        json_writer_init(&w, out);
        json_put_string(&w, d->name);
        rest = slice_from(rest, (size_t)(slice_end(text) - rest.p));
    }
    bytes_add_slice(out, rest);
}

/* The name is compared separately, because it has several spellings. */
static uint64_t hash_definition(const struct source *s, size_t index)
{
    const struct json_doc *doc = &s->doc;
    uint32_t node = s->definition[index].node;
    struct bytes text = {0};
    uint64_t sum = 0;
    for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i + 1)) {
        struct slice member = json_raw(doc, i);
        if (slice_eq_str(member, "name") || slice_eq_str(member, "namespace") ||
            slice_eq_str(member, SCHEMA_MESSAGES))
            continue;
        bytes_clear(&text);
        put_node(s, i + 1, slice_eq_str(member, "fields") ? index + 1 : s->n, &text);
        sum += hash_bytes(member, export_hash_json(bytes_slice(&text)));
    }
    bytes_free(&text);
    return sum;
}

static bool read_source(struct schema_export *e, struct source *s)
{
    struct bytes text = {0};
    avro_spell_out(s->schema->text, &text);
    bool is_read = export_parse(e, s->schema, arena_copy(&e->arena, bytes_slice(&text)), &s->doc);
    bytes_free(&text);
    if (is_read)
        find_definitions(s, 0, &e->arena);
    for (size_t i = 0; i < s->n; i++)
        s->definition[i].hash = hash_definition(s, i);
    return is_read;
}

static const struct definition *find_conflict(const struct source *s, const struct directory *in)
{
    for (size_t i = 0; i < s->n; i++) {
        const struct named *known = map_get(&in->by_name, s->definition[i].name);
        if (known && known->hash != s->definition[i].hash)
            return &s->definition[i];
    }
    return NULL;
}

/* Takes the first directory without a conflict. One of them is still empty. */
static void place_source(struct schema_export *e, struct source *s, struct directory *all)
{
    const struct definition *conflict = find_conflict(s, all);
    while (find_conflict(s, &all[s->directory]))
        s->directory++;
    export_place(e, s->schema, export_directory(e, "avro", s->directory), ".avsc");
    if (conflict) {
        const struct named *known = map_get(&all->by_name, conflict->name);
        export_note_conflict(e, s->schema, known->first, conflict->name);
    }
    for (size_t i = 0; i < s->n; i++) {
        struct definition *d = &s->definition[i];
        d->named = map_get(&all[s->directory].by_name, d->name);
        if (d->named) {
            d->named->is_shared = true;
            continue;
        }
        d->named = arena_alloc(&e->arena, sizeof *d->named);
        *d->named = (struct named){.first = s->schema, .hash = d->hash};
        map_put(&all[s->directory].by_name, d->name, d->named);
    }
}

/* A shared type uses only shared types, so the order of the text defines each before its use. */
static void write_source(struct schema_export *e, const struct source *s, struct bytes *shared)
{
    struct bytes text = {0};
    for (size_t i = 0; i < s->n; i++) {
        const struct definition *d = &s->definition[i];
        if (!d->named->is_shared || d->named->is_written)
            continue;
        bytes_add_u8(shared, shared->n > 0 ? ',' : '[');
        put_node(s, d->node, i, shared);
    }
    put_node(s, 0, 0, &text);
    export_add_json(e, s->schema->path, bytes_slice(&text));
    bytes_free(&text);
}

void export_avro(struct schema_export *e, struct exported_schema *schema, size_t n)
{
    struct source *all = arena_zalloc(&e->arena, n + 1, sizeof *all), *end = all;
    struct directory *directory = arena_zalloc(&e->arena, n + 1, sizeof *directory);
    for (size_t i = 0; i < n; i++) {
        if (schema[i].format != SCHEMA_AVRO)
            continue;
        *end = (struct source){.schema = &schema[i]};
        if (read_source(e, end))
            place_source(e, end++, directory);
        else
            json_free(&end->doc);
    }
    for (struct source *s = all; s < end; s++) {
        write_source(e, s, &directory[s->directory].shared);
        json_free(&s->doc);
        mem_free(s->definition);
    }
    for (size_t i = 0; i < n; i++) {
        struct bytes *shared = &directory[i].shared;
        if (shared->n > 0) {
            bytes_add_u8(shared, ']');
            export_add_json(
                e, arena_printf(&e->arena, "%s/" SHARED_FILE, export_directory(e, "avro", i)),
                bytes_slice(shared));
        }
        bytes_free(shared);
        map_free(&directory[i].by_name);
    }
}
