/* Bundles a JSON Schema that spans several files. Authors refer to neighboring files, but a node
 * never looks outside a schema. The files are therefore embedded under $defs, and references are
 * rewritten to point there or to the file's $id. Where a base URI is known, references are
 * resolved by RFC 3986 and the schema's own $id. */
#include "base/field_path.h"
#include "base/json.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/percent.h"
#include "base/uri.h"
#include "documents/bundle.h"
#include "documents/text.h"
#include "schema/newer.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

struct part {
    char *file, *real; /* name in messages; canonical path */
    struct slice key;  /* name under $defs; NULL for the root schema */
    struct bytes text;
    struct json_doc doc;
    struct slice uri; /* from its $id or from a reference; NULL: none */
    bool names_itself;
};

struct reference {
    size_t from, to;   /* part indexes; REF_STAYS: target is not a file */
    uint32_t node;     /* the text of $ref */
    struct slice base; /* base URI at the $ref; NULL: none */
    struct slice place, fragment;
    bool is_guess; /* `to` was found by follow_path, so the reference is always rewritten */
};

struct bundle {
    struct arena arena;
    struct part *part;
    size_t parts_n, parts_cap;
    struct reference *ref;
    size_t refs_n, refs_cap;
    struct map ids;      /* URIs of all resources in the parts */
    const char *id_word; /* "$id", or "id" of draft 4 */
    bool published;      /* the second attempt of bundle_json */
    bool has_moved_id;   /* embedding changes what the relative $id of a file means */
    struct nearby *nearby;
    struct err *err;
};

enum { PARTS_MAX = 2000, ANCESTORS_MAX = 8 };
static const struct json_limits limits = {.max_depth = 256};
#define REF_STAYS SIZE_MAX

/* ---- finding references ---- */

static bool has_dialect(const struct json_doc *doc, const char *part)
{
    uint32_t dialect = json_get(doc, 0, "$schema");
    struct slice uri = json_type(doc, dialect) == JSON_STRING ? json_raw(doc, dialect) : SLICE_NULL;
    return uri.n && memmem(uri.p, uri.n, part, strlen(part));
}

static bool is_draft_4(const struct json_doc *doc)
{
    return has_dialect(doc, "/draft-04");
}

static bool is_one_of(struct slice name, const char *const *list)
{
    for (; *list; list++)
        if (slice_eq_str(name, *list))
            return true;
    return false;
}

static void note_reference(struct bundle *b, size_t part, uint32_t node, struct slice base)
{
    struct reference r = {.from = part, .to = REF_STAYS, .node = node, .base = base};
    struct slice text = json_string(&b->part[part].doc, node, &b->arena);
    uri_split(text, &r.place, &r.fragment);
    MEM_ROOM(b->ref, b->refs_n, b->refs_cap, 16);
    b->ref[b->refs_n++] = r;
}

/* Collects IDs and references at schema positions. If `names` is set, the members are
 * user-defined names, not keywords. The parser's depth limit bounds the recursion. */
static void look_through(struct bundle *b, size_t part, uint32_t at, struct slice base, bool names)
{
    static const char *const maps[] = {"properties",  "patternProperties", "$defs",
                                       "definitions", "dependentSchemas",  "dependencies",
                                       NULL};
    static const char *const data[] = {"enum", "const", "default", "example", "examples", NULL};
    const struct json_doc *doc = &b->part[part].doc;
    bool object = json_type(doc, at) == JSON_OBJECT;
    if (!object && json_type(doc, at) != JSON_ARRAY)
        return;
    uint32_t id = object && !names ? json_get(doc, at, b->id_word) : JSON_NONE;
    if (json_type(doc, id) == JSON_STRING) {
        struct slice rest, text = json_string(doc, id, &b->arena);
        struct slice uri = uri_resolve(base, text, &b->arena);
        if (at == 0 && part > 0) { /* in the bundle, its base is the root's URI */
            struct slice embedded = uri_resolve(b->part[0].uri, text, &b->arena);
            b->has_moved_id |= !slice_eq(uri, embedded);
            uri = b->published ? embedded : uri;
        }
        uri_split(uri, &base, &rest);
        map_put(&b->ids, base, b);
        if (at == 0)
            b->part[part].uri = base;
        b->part[part].names_itself |= at == 0;
    }
    for (uint32_t i = json_first(doc, at); i != JSON_NONE; i = json_sibling(doc, at, i)) {
        struct slice name = SLICE_NULL;
        if (object) {
            name = json_string(doc, i, &b->arena);
            i = json_sibling(doc, at, i);
        }
        if (object && !names && slice_eq_str(name, "$ref") && json_type(doc, i) == JSON_STRING)
            note_reference(b, part, i, base);
        else if (names || !object || !is_one_of(name, data))
            look_through(b, part, i, base, object && !names && is_one_of(name, maps));
    }
}

/* ---- files ---- */

static struct slice key_of(struct bundle *b, struct slice path)
{
    while (slice_starts(path, SLICE_LIT("./")) || slice_starts(path, SLICE_LIT("../"))) {
        size_t up = path.p[1] == '/' ? 2 : 3;
        path = slice_of(path.p + up, path.n - up);
    }
    for (size_t i = 1; i < b->parts_n; i++)
        if (slice_eq(b->part[i].key, path)) /* same name in two directories */
            return slice_str(arena_printf(&b->arena, "%.*s-%zu", SLICE_FMT(path), b->parts_n));
    return path;
}

static int read_part(struct bundle *b, const char *name, struct part *p)
{
    int rc = bundle_read(name, BUNDLE_JSON_SCHEMA, &p->text, NULL, b->err);
    if (!rc && json_parse(&p->doc, bytes_slice(&p->text), &limits, NULL) != 0)
        rc = text_refuse_json(name, &p->doc, b->err);
    return rc;
}

/* Finds the part for this file, reading it if it is new. A path that is not a file is left for
 * the node to validate. */
static int part_of(struct bundle *b, const char *from, struct slice path, struct slice key,
                   size_t *out)
{
    struct bytes name = {0};
    int rc = 0;
    path_beside(from, path, &name);
    struct stat st;
    bool is_directory = stat(bytes_cstr(&name), &st) == 0 && S_ISDIR(st.st_mode);
    char *real = is_directory ? NULL : realpath(bytes_cstr(&name), NULL);
    *out = REF_STAYS;
    for (size_t i = 0; real && i < b->parts_n && *out == REF_STAYS; i++)
        if (strcmp(b->part[i].real, real) == 0)
            *out = i;
    if (real && *out == REF_STAYS) {
        if (b->parts_n == PARTS_MAX) {
            rc = err_set(b->err, ERR_LIMIT, "%s refers to more than %d files", from, PARTS_MAX);
        } else {
            key = key_of(b, key);
            MEM_ROOM(b->part, b->parts_n, b->parts_cap, 4);
            *out = b->parts_n++;
            b->part[*out] = (struct part){
                .file = mem_strdup(bytes_cstr(&name)), .real = mem_strdup(real), .key = key};
            rc = read_part(b, bytes_cstr(&name), &b->part[*out]);
        }
    }
    free(real);
    bytes_free(&name);
    return rc;
}

static bool has_id(const struct bundle *b, struct slice uri)
{
    return map_get(&b->ids, uri) != NULL;
}

/* Resolves a reference as a file path. */
static int follow(struct bundle *b, struct reference *r)
{
    struct slice path;
    if (!r->place.n) {
        r->to = r->base.n ? REF_STAYS : r->from;
        return 0;
    }
    if (r->place.p[0] == '/' || memchr(r->place.p, ':', r->place.n) ||
        !uri_decode(r->place, &b->arena, &path) || memchr(path.p, 0, path.n) ||
        has_id(b, uri_resolve(r->base, r->place, &b->arena)))
        return 0;
    int rc = part_of(b, b->part[r->from].file, path, path, &r->to);
    if (rc == 0 && r->to != REF_STAYS && r->base.n && !b->part[r->to].uri.n)
        b->part[r->to].uri = uri_resolve(r->base, r->place, &b->arena);
    return rc;
}

static void index_file(struct nearby *n, const char *path)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    struct err err = {0};
    if (bundle_read(path, BUNDLE_JSON, &text, NULL, &err) == 0 &&
        json_parse(&doc, bytes_slice(&text), &limits, NULL) == 0 &&
        json_type(&doc, 0) == JSON_OBJECT) {
        uint32_t id = json_get(&doc, 0, is_draft_4(&doc) ? "id" : "$id");
        struct slice uri, fragment;
        if (json_type(&doc, id) == JSON_STRING) {
            uri_split(json_string(&doc, id, &n->arena), &uri, &fragment);
            nearby_add(n, path, uri, bytes_slice(&text), false);
        }
    }
    json_free(&doc);
    bytes_free(&text);
}

struct nearby bundle_json_ids(const char *file)
{
    static const char *const endings[] = {".json", ".jsonschema", ".schema", ".yaml", ".yml", NULL};
    return (struct nearby){.file = file, .endings = endings, .index = index_file};
}

/* If no file has the $id, assumes that the files are laid out like their URIs. */
static int follow_layout(struct bundle *b, struct reference *r, struct slice uri)
{
    static const char *const endings[] = {"", ".json", ".yaml", ".yml"};
    size_t directory = r->base.n - path_last_name(r->base).n;
    int rc = 0;
    if (!slice_starts(uri, slice_of(r->base.p, directory)) || uri.n == directory)
        return 0;
    struct slice rest = slice_of(uri.p + directory, uri.n - directory);
    if (rest.p[0] == '/' || slice_find(rest, ':') || slice_find(rest, '\0'))
        return 0;
    for (size_t i = 0; i < sizeof endings / sizeof *endings && rc == 0 && r->to == REF_STAYS; i++) {
        struct slice path =
            slice_str(arena_printf(&b->arena, "%.*s%s", SLICE_FMT(rest), endings[i]));
        rc = part_of(b, b->part[r->from].file, path, path, &r->to);
    }
    if (rc == 0 && r->to != REF_STAYS && r->base.n && !b->part[r->to].uri.n)
        b->part[r->to].uri = uri;
    return rc;
}

/* Finds the file for a URI such as file://other.json, iglu:vendor/name/jsonschema/1-0-0 or
 * https://host/schemas/other.json, whose whole path begins in a directory above the referring file.
 * A URL that is only a host and a name is too likely to match an unrelated file. */
static int follow_path(struct bundle *b, struct reference *r)
{
    struct slice path = r->place;
    bool is_file = slice_take(&path, "file://") || slice_take(&path, "file:");
    if (slice_take(&path, "https://") || slice_take(&path, "http://")) {
        const uint8_t *slash = slice_find(path, '/');
        path = slice_from(path, slash ? (size_t)(slash - path.p) + 1 : path.n);
    } else if (!is_file && !slice_take(&path, "iglu:") && !slice_take(&path, "/")) {
        return 0;
    }
    if (path.n == 0 || path.p[0] == '/' || (!is_file && !slice_find(path, '/')) ||
        slice_find(path, '\0') || memmem(path.p, path.n, "..", 2))
        return 0;
    int rc = 0;
    struct slice up = path;
    for (int i = 0; i <= ANCESTORS_MAX && rc == 0 && r->to == REF_STAYS; i++) {
        rc = part_of(b, b->part[r->from].file, up, path, &r->to);
        up = slice_str(arena_printf(&b->arena, "../%.*s", SLICE_FMT(up)));
    }
    r->is_guess = r->to != REF_STAYS;
    if (r->is_guess && r->to > 0 && r->base.n && !b->part[r->to].uri.n)
        b->part[r->to].uri = uri_resolve(r->base, r->place, &b->arena);
    return rc;
}

static bool is_open(struct bundle *b, const struct reference *r)
{
    return r->to == REF_STAYS && r->place.n > 0 &&
           !memmem(r->place.p, r->place.n, "//json-schema.org/", 18) &&
           !has_id(b, uri_resolve(r->base, r->place, &b->arena));
}

/* Resolves a reference that is not a file path but may be the $id of a file. */
static int follow_id(struct bundle *b, struct reference *r)
{
    struct nearby_item item;
    struct slice uri = uri_resolve(r->base, r->place, &b->arena);
    int rc = nearby_find(b->nearby, uri, &item, b->err);
    if (rc == 0 && item.file == NULL) /* files may have relative IDs */
        rc = nearby_find(b->nearby, r->place, &item, b->err);
    if (rc != 0 || item.file == NULL)
        return rc != 0 ? rc : follow_layout(b, r, uri);
    struct slice path = arena_copy(&b->arena, slice_str(item.file));
    return part_of(b, "", path, path_last_name(path), &r->to);
}

/* IDs are searched for only after all paths have been followed, because a file reached by a path
 * may define the ID. */
static int gather(struct bundle *b)
{
    int rc = 0;
    size_t part = 0, by_path = 0, by_id = 0;
    while (rc == 0 && (part < b->parts_n || by_id < b->refs_n)) {
        if (by_path < b->refs_n) {
            rc = follow(b, &b->ref[by_path++]);
        } else if (part < b->parts_n) {
            look_through(b, part, 0, b->part[part].uri, false);
            part++;
        } else if (is_open(b, &b->ref[by_id++])) {
            rc = follow_id(b, &b->ref[by_id - 1]);
            if (rc == 0 && b->published && b->ref[by_id - 1].to == REF_STAYS)
                rc = follow_path(b, &b->ref[by_id - 1]);
        }
    }
    return rc;
}

/* In draft 4 the keyword is "id". This matters only if a reference is unresolved, or if another
 * file has an "id" and contains references. */
static int gather_in_dialect(struct bundle *b)
{
    int rc = gather(b);
    bool matters = false;
    for (size_t i = 0; i < b->refs_n && rc == 0 && is_draft_4(&b->part[0].doc); i++) {
        const struct json_doc *doc = &b->part[b->ref[i].from].doc;
        matters |=
            is_open(b, &b->ref[i]) || (b->ref[i].from > 0 && json_type(doc, 0) == JSON_OBJECT &&
                                       json_get(doc, 0, "id") != JSON_NONE);
    }
    if (!matters)
        return rc;
    b->id_word = "id";
    b->refs_n = 0;
    map_free(&b->ids);
    for (size_t i = 0; i < b->parts_n; i++) {
        b->part[i].uri = SLICE_NULL;
        b->part[i].names_itself = false;
    }
    return gather(b);
}

/* ---- writing the bundle ---- */

/* Escapes a key for use in a JSON Pointer in a URI fragment. */
static void put_key(struct bytes *out, struct slice key)
{
    for (size_t i = 0; i < key.n; i++) {
        uint8_t c = key.p[i];
        if (field_path_escape(c).p)
            bytes_add_slice(out, field_path_escape(c));
        else
            percent_encode(out, slice_of(&c, 1), "!$&'()*+,;=:@?[]");
    }
}

static void put_reference(const struct bundle *b, const struct reference *r, const char *defs,
                          struct bytes *out)
{
    const struct part *to = &b->part[r->to];
    if (to->uri.n)
        bytes_add_slice(out, to->uri);
    bytes_add_str(out, "#");
    if (!to->uri.n && r->to > 0 && (!r->fragment.n || r->fragment.p[0] == '/')) {
        bytes_printf(out, "/%s/", defs);
        put_key(out, to->key);
    }
    bytes_add_slice(out, r->fragment);
}

/* Writes one part, with its references rewritten for the bundle. */
static void put_part(struct bundle *b, size_t i, const char *defs, struct slice more,
                     struct bytes *out)
{
    const struct part *p = &b->part[i];
    struct splice *edit = mem_zalloc(b->refs_n + 2, sizeof *edit);
    size_t n = 0;
    for (size_t k = 0; k < b->refs_n; k++) {
        const struct reference *r = &b->ref[k];
        if (r->from != i || r->to == REF_STAYS ||
            (r->to == i && !r->is_guess && (i == 0 || p->uri.n)))
            continue;
        const struct part *to = &b->part[r->to];
        if (to->uri.n && slice_eq(uri_resolve(r->base, r->place, &b->arena), to->uri))
            continue;
        struct bytes text = {0};
        put_reference(b, r, defs, &text);
        const struct json_node *node = &p->doc.node[r->node];
        edit[n++] =
            (struct splice){node->start, node->length, arena_copy(&b->arena, bytes_slice(&text))};
        bytes_free(&text);
    }
    size_t begin = p->doc.node[0].start + 1;
    const char *comma = p->doc.node[0].count ? "," : "";
    if (i > 0 && p->uri.n && !p->names_itself)
        edit[n++] = (struct splice){begin, 0,
                                    slice_str(arena_printf(&b->arena, "\"%s\":\"%.*s\"%s",
                                                           b->id_word, SLICE_FMT(p->uri), comma))};
    if (more.n)
        edit[n++] = (struct splice){begin, 0, more};
    splice_apply(p->doc.text, edit, n, out);
    mem_free(edit);
}

/* All parts but the first, as members of $defs. */
static void put_others(struct bundle *b, const char *defs, struct bundles *made, struct bytes *out)
{
    for (size_t i = 1; i < b->parts_n; i++) {
        struct json_writer w;
        struct bytes key = {0}, pointer = {0};
        json_writer_init(&w, &key);
        json_put_string(&w, b->part[i].key);
        bytes_printf(out, "%s%s:", i > 1 ? "," : "", bytes_cstr(&key));
        put_part(b, i, defs, SLICE_NULL, out);
        bytes_printf(&pointer, "/%s/", defs);
        put_key(&pointer, b->part[i].key);
        bundles_add(made, bytes_cstr(&pointer), b->part[i].file);
        bytes_free(&key);
        bytes_free(&pointer);
    }
}

static void put_bundle(struct bundle *b, struct bundles *made, struct bytes *out)
{
    const struct json_doc *doc = &b->part[0].doc;
    const char *defs = has_dialect(doc, "/draft-0") ? "definitions" : "$defs";
    uint32_t has = json_get(doc, 0, defs);
    struct bytes others = {0}, more = {0};
    if (b->parts_n == 1) {
        put_part(b, 0, defs, SLICE_NULL, out);
        return;
    }
    put_others(b, defs, made, &others);
    if (json_type(doc, has) == JSON_OBJECT) { /* add to the existing definitions */
        struct bytes first = {0};
        struct splice in = {0};
        struct json_doc now = {0};
        if (doc->node[has].count)
            bytes_add_str(&others, ",");
        put_part(b, 0, defs, SLICE_NULL, &first);
        if (json_parse(&now, bytes_slice(&first), &limits, NULL) == 0)
            in.from = now.node[json_get(&now, 0, defs)].start + 1;
        in.with = bytes_slice(&others);
        splice_apply(bytes_slice(&first), &in, 1, out);
        json_free(&now);
        bytes_free(&first);
    } else {
        bytes_printf(&more, "\"%s\":{%s}%s", defs, bytes_cstr(&others),
                     doc->node[0].count ? "," : "");
        put_part(b, 0, defs, bytes_slice(&more), out);
    }
    bytes_free(&others);
    bytes_free(&more);
}

static void bundle_free(struct bundle *b)
{
    for (size_t i = 0; i < b->parts_n; i++) {
        mem_free(b->part[i].file);
        mem_free(b->part[i].real);
        bytes_free(&b->part[i].text);
        json_free(&b->part[i].doc);
    }
    mem_free(b->part);
    mem_free(b->ref);
    map_free(&b->ids);
    arena_free(&b->arena);
}

/* Writes nothing if the text needs no change. *is_doubtful: the result may not compile. */
static int bundle_attempt(struct bundle *b, const char *file, struct slice text,
                          struct bundles *made, struct bytes *out, bool *is_doubtful)
{
    char *real = realpath(file, NULL);
    bool has_guess = false;
    arena_init(&b->arena, 0);
    MEM_ROOM(b->part, b->parts_n, b->parts_cap, 4);
    b->part[b->parts_n++] =
        (struct part){.file = mem_strdup(file), .real = mem_strdup(real ? real : file)};
    free(real);
    int rc = 0;
    if (json_parse(&b->part[0].doc, text, &limits, NULL) == 0)
        rc = gather_in_dialect(b); /* invalid JSON is reported elsewhere */
    *is_doubtful = b->has_moved_id;
    for (size_t i = 0; rc == 0 && i < b->refs_n; i++) {
        *is_doubtful |= is_open(b, &b->ref[i]);
        has_guess |= b->ref[i].is_guess;
    }
    if (rc == 0 && (b->parts_n > 1 || has_guess))
        put_bundle(b, made, out);
    bundle_free(b);
    return rc;
}

static bool compiles_in_every_release(struct slice text)
{
    struct schema *s = NULL;
    bool compiles = schema_compile(SCHEMA_JSON, text, NULL, 0, NULL, &s, NULL, NULL) == 0 &&
                    !schema_is_newer(s);
    schema_unref(s);
    return compiles;
}

/* The first attempt gives the text that earlier releases give, so that a stored contract does not
 * seem to change. The second is made only if they would reject that text. */
int bundle_json(const char *file, bool has_references, struct bytes *text, struct bundles *made,
                struct err *err)
{
    struct nearby nearby = bundle_json_ids(file);
    struct bundles parts = {0};
    struct bytes out = {0};
    bool is_doubtful = false;
    struct bundle b = {.id_word = "$id", .nearby = &nearby, .err = err};
    int rc = bundle_attempt(&b, file, bytes_slice(text), &parts, &out, &is_doubtful);
    if (rc == 0 && is_doubtful && !has_references &&
        !compiles_in_every_release(bytes_slice(out.n > 0 ? &out : text))) {
        bundles_free(&parts);
        bytes_clear(&out);
        b = (struct bundle){.id_word = "$id", .published = true, .nearby = &nearby, .err = err};
        rc = bundle_attempt(&b, file, bytes_slice(text), &parts, &out, &is_doubtful);
    }
    if (out.n > 0) {
        bytes_clear(text);
        bytes_add_slice(text, bytes_slice(&out));
    }
    for (size_t i = 0; i < parts.n; i++)
        bundles_add(made, parts.item[i].pointer, parts.item[i].file);
    bundles_free(&parts);
    nearby_free(&nearby);
    bytes_free(&out);
    return rc;
}
