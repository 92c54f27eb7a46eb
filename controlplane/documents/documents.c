#include "documents/documents.h"

#include "asyncapi/read.h"
#include "base/codec.h"
#include "base/json.h"
#include "base/json_value.h"
#include "base/map.h"
#include "base/mem.h"
#include "documents/asyncapi_files.h"
#include "documents/limits.h"
#include "documents/text.h"
#include "documents/yaml_read.h"
#include "os/files.h"
#include "policy/limits.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

struct loading {
    struct documents *d;
    const char *file; /* as messages name it */
    const char *path;
    const uint32_t *line; /* of each node of the tape at hand */
    bool json_values;     /* of the part at hand: schema and examples are JSON */
    bool avro;            /* of the part at hand */
    bool protobuf;        /* of the part at hand */
    bool
        repairs_inline; /* of the part at hand: pydantic's schema is repaired in the document too */
    struct bundle_contract contract;
    struct bundles bundled; /* into schemas of the document at hand */
    struct grown {
        uint32_t node, was_n, now_n;
    } grown[2]; /* schemas in place that have other nodes now */
    size_t grown_n;
    struct map used;  /* real paths of the files that documents refer to */
    bool may_put_off; /* the file at hand was found in a directory and has given no document yet */
    struct bytes put_off; /* such files without documents, each path ending with a NUL */
};

static const struct json_limits schema_limits = {.max_depth = 256};

/* A file that a document refers to is no document, even if it is in a directory of them. */
static void note_used(struct loading *l, const char *path)
{
    char *real = realpath(path, NULL);
    if (real != NULL)
        map_put(&l->used, slice_str(real), l);
    free(real);
}

static void note_bundled(struct loading *l, const struct bundles *b)
{
    for (size_t i = 0; i < b->n; i++)
        note_used(l, b->item[i].file);
}

/* What a schema refers to in files beside its own comes along. */
static int bundle(struct loading *l, const char *file, struct bytes *schema, struct err *err)
{
    if (l->protobuf)
        return bundle_protobuf(file, schema, err);
    if (!l->json_values)
        return 0;
    if (!l->avro)
        return bundle_json(file, l->contract.references != JSON_NONE, schema, &l->bundled, err);
    return bundle_avro(file, l->contract, schema, &l->bundled, err);
}

/* The file that a document names -> a JSON string. */
static int put_file(struct loading *l, size_t line, struct slice path, bool is_schema,
                    struct json_writer *w, struct err *err)
{
    struct bytes name = {0}, text = {0};
    enum bundle_syntax syntax = !l->json_values ? BUNDLE_TEXT
                                : !is_schema    ? BUNDLE_JSON
                                : l->avro       ? BUNDLE_AVRO
                                                : BUNDLE_JSON_SCHEMA;
    const char *slash = strrchr(l->path, '/');
    if (path.p[0] != '/' && slash != NULL)
        bytes_add(&name, l->path, (size_t)(slash - l->path) + 1);
    bytes_add_slice(&name,
                    slice_starts(path, SLICE_LIT("./")) ? slice_of(path.p + 2, path.n - 2) : path);
    int rc = 0;
    if (memchr(path.p, 0, path.n) != NULL)
        rc = err_set(err, ERR_INVALID, "the path contains a NUL character");
    else if (l->json_values || is_schema)
        rc = bundle_read(bytes_cstr(&name), syntax, &text, NULL, err);
    else
        rc = file_read_text(bytes_cstr(&name), DOCUMENTS_FILE_MAX_BYTES, &text, err);
    note_used(l, bytes_cstr(&name));
    if (rc == 0 && syntax == BUNDLE_JSON_SCHEMA)
        bundle_repair_pydantic(bytes_cstr(&name), &text, &l->d->notes);
    if (rc == 0 && is_schema)
        rc = bundle(l, bytes_cstr(&name), &text, err);
    if (rc == 0 && is_schema && l->json_values && text.n > POLICY_SMALL_SCHEMA_MAX_BYTES) {
        struct bytes indented = text;
        text = (struct bytes){0};
        json_squeeze(bytes_slice(&indented), &text);
        bytes_free(&indented);
    }
    if (rc == 0)
        json_put_string(w, bytes_slice(&text));
    else
        rc = err_wrap(err, "%s:%zu", l->file, line);
    bytes_free(&name);
    bytes_free(&text);
    return rc;
}

/* A file's name where JSON is wanted: somebody forgot the ./ */
static bool is_bare_name(struct loading *l, struct slice s)
{
    static const char *const ends[] = {".json", ".yaml", ".yml", ".avsc", ".avdl", ".jsonschema"};
    bool named = false;
    if (!l->json_values || s.n == 0 || s.n > 250 || memchr("{[\"\n ", s.p[0], 5) != NULL ||
        memchr(s.p, '\n', s.n) != NULL || memchr(s.p, 0, s.n) != NULL)
        return false;
    char name[256];
    (void)snprintf(name, sizeof name, "%.*s", SLICE_FMT(s));
    for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++)
        named |= path_ends_with(name, ends[i]);
    return named;
}

static int refuse_bare_name(struct loading *l, size_t line, struct slice s, struct err *err)
{
    size_t skip = slice_starts(s, SLICE_LIT(".\\")) ? 2 : 0;
    struct bytes path = {0};
    bytes_add(&path, s.p + skip, s.n - skip);
    for (size_t i = 0; i < path.n; i++)
        path.p[i] = path.p[i] == '\\' ? '/' : path.p[i];
    int rc =
        err_set(err, ERR_INVALID,
                "%s:%zu: %.*s is treated as inline JSON; a file path must begin with ./ (./%s)",
                l->file, line, SLICE_FMT(s), bytes_cstr(&path));
    bytes_free(&path);
    return rc;
}

/* A schema that stands in the document refers to files beside that. */
static int put_schema_in_place(struct loading *l, const struct json_doc *doc, uint32_t i,
                               struct json_writer *w, struct err *err)
{
    struct bytes text = {0};
    bytes_add_slice(&text, json_raw(doc, i));
    struct json_doc now = {0};
    if (l->repairs_inline)
        bundle_repair_pydantic(l->file, &text, &l->d->notes);
    int rc = bundle(l, l->path, &text, err);
    if (rc != 0)
        rc = err_wrap(err, "%s:%u", l->file, l->line[i]);
    else if (!slice_eq(bytes_slice(&text), json_raw(doc, i)) && l->grown_n < 2 &&
             json_parse(&now, bytes_slice(&text), &schema_limits, NULL) == 0)
        l->grown[l->grown_n++] = (struct grown){i, doc->node[i].next - i, now.n};
    if (rc == 0)
        json_put_raw(w, bytes_slice(&text));
    json_free(&now);
    bytes_free(&text);
    return rc;
}

static int put_source(struct loading *l, const struct json_doc *doc, uint32_t i, bool is_schema,
                      struct arena *a, struct json_writer *w, struct err *err)
{
    struct slice text = json_string_or_null(doc, i, a);
    if (text.p != NULL && path_is_meant(text))
        return put_file(l, l->line[i], text, is_schema, w, err);
    if (text.p != NULL && is_bare_name(l, text))
        return refuse_bare_name(l, l->line[i], text, err);
    if (is_schema && (json_type(doc, i) == JSON_OBJECT || json_type(doc, i) == JSON_ARRAY))
        return put_schema_in_place(l, doc, i, w, err);
    if (is_schema && l->avro && slice_find(text, '/')) {
        char *plain = arena_strdup(a, text);
        avro_blank_comments((uint8_t *)plain, text.n);
        json_put_string(w, slice_of(plain, text.n));
    } else if (is_schema && l->repairs_inline && text.p != NULL) {
        struct bytes schema = {0};
        bytes_add_slice(&schema, text);
        bundle_repair_pydantic(l->file, &schema, &l->d->notes);
        json_put_string(w, bytes_slice(&schema));
        bytes_free(&schema);
    } else {
        json_put_raw(w, json_verbatim(doc, i));
    }
    return 0;
}

static int put_sources(struct loading *l, const struct json_doc *doc, uint32_t list,
                       struct arena *a, struct json_writer *w, struct err *err)
{
    if (json_type(doc, list) != JSON_ARRAY) {
        json_put_raw(w, json_verbatim(doc, list));
        return 0;
    }
    json_begin_array(w);
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        int rc = put_source(l, doc, i, false, a, w, err);
        if (rc != 0)
            return rc;
    }
    json_end_array(w);
    return 0;
}

/* Are the schema and examples of this part of a contract, value or key, JSON? */
static bool has_json(const struct json_doc *doc, uint32_t part)
{
    uint32_t format = json_get(doc, part, "format");
    return json_string_is(doc, format, SLICE_LIT("json")) ||
           json_string_is(doc, format, SLICE_LIT("msgpack")) ||
           json_string_is(doc, format, SLICE_LIT("avro"));
}

/* writ survey and writ adopt print a registered schema, which must stay the one that the records'
 * IDs name. It is a key's, or has `formats: annotate`. */
static bool may_repair_inline(const struct json_doc *doc, uint32_t part, struct slice name)
{
    uint32_t format = json_get(doc, part, "format");
    return slice_eq_str(name, "value") && has_json(doc, part) &&
           !json_string_is(doc, format, SLICE_LIT("avro")) &&
           !json_string_is(doc, json_get(doc, part, "formats"), SLICE_LIT("annotate"));
}

enum object_place { AT_TOP, AT_VALUE_OR_KEY, AT_SOURCE, AT_TLS };

static bool is_pem_field(enum object_place at, struct slice name)
{
    return at == AT_TLS ? slice_eq_str(name, "ca") || slice_eq_str(name, "certificate")
                        : at == AT_TOP && slice_eq_str(name, "registry_ca");
}

/* The object with files in the place of paths, each node for one node. */
static int put_object(struct loading *l, const struct json_doc *doc, uint32_t object,
                      enum object_place at, struct arena *a, struct json_writer *w, struct err *err)
{
    int rc = 0;
    bool inner = at == AT_VALUE_OR_KEY;
    l->avro = inner && json_string_is(doc, json_get(doc, object, "format"), SLICE_LIT("avro"));
    l->protobuf =
        inner && json_string_is(doc, json_get(doc, object, "format"), SLICE_LIT("protobuf"));
    l->json_values = inner && has_json(doc, object);
    uint32_t personal = json_get(doc, object, "personal");
    if (at == AT_TOP)
        l->contract.uses_tags =
            json_type(doc, personal) == JSON_OBJECT && json_get(doc, personal, "tags") != JSON_NONE;
    l->contract.doc = doc;
    l->contract.references = json_get(doc, object, "references");
    json_begin_object(w);
    for (uint32_t i = json_first(doc, object); i != JSON_NONE;) {
        uint32_t value = json_sibling(doc, object, i);
        struct slice name = json_string(doc, i, a);
        bool is_map = json_type(doc, value) == JSON_OBJECT;
        json_name_slice(w, name);
        if (at == AT_TOP)
            l->repairs_inline = is_map && may_repair_inline(doc, value, name);
        if (inner && slice_eq_str(name, "schema"))
            rc = put_source(l, doc, value, true, a, w, err);
        else if (inner && slice_eq_str(name, "examples"))
            rc = put_sources(l, doc, value, a, w, err);
        else if (at == AT_TOP && is_map &&
                 (slice_eq_str(name, "value") || slice_eq_str(name, "key")))
            rc = put_object(l, doc, value, AT_VALUE_OR_KEY, a, w, err);
        else if (at == AT_TOP && is_map && slice_eq_str(name, "source"))
            rc = put_object(l, doc, value, AT_SOURCE, a, w, err);
        else if (at == AT_SOURCE && is_map && slice_eq_str(name, "tls"))
            rc = put_object(l, doc, value, AT_TLS, a, w, err);
        else if (is_pem_field(at, name))
            rc = put_source(l, doc, value, false, a, w, err);
        else
            json_put_raw(w, json_verbatim(doc, value));
        if (rc != 0)
            return rc; /* the output is thrown away */
        i = json_sibling(doc, object, value);
    }
    json_end_object(w);
    return 0;
}

static int make_room(struct documents *d, struct err *err)
{
    if (d->n == DOCUMENTS_MAX)
        return err_set(err, ERR_LIMIT, "more than %d documents", DOCUMENTS_MAX);
    if ((d->n & (d->n - 1)) == 0)
        d->place = mem_realloc(d->place, (d->n == 0 ? 1 : 2 * d->n) * sizeof *d->place);
    if (d->n > 0)
        bytes_add_u8(&d->json, ',');
    return 0;
}

/* The line of each node of the document as it is sent. */
static uint32_t *lines_of(const struct loading *l, const struct json_doc *doc, uint32_t node)
{
    uint32_t end = doc->node[node].next, from = node;
    size_t n = end - node, at = 0;
    for (size_t i = 0; i < l->grown_n; i++)
        n += (size_t)l->grown[i].now_n - l->grown[i].was_n;
    uint32_t *lines = mem_alloc(n * sizeof *lines);
    for (size_t i = 0; i <= l->grown_n; i++) {
        const struct grown *g = i < l->grown_n ? &l->grown[i] : NULL;
        for (uint32_t to = g ? g->node : end; from < to; from++)
            lines[at++] = l->line[from];
        for (uint32_t k = 0; g != NULL && k < g->now_n; k++)
            lines[at++] = l->line[g->node];
        from += g != NULL ? g->was_n : 0;
    }
    return lines;
}

static void keep_place(struct loading *l, const struct json_doc *doc, uint32_t node, size_t from)
{
    struct documents *d = l->d;
    struct document_place *place = &d->place[d->n++];
    *place = (struct document_place){.file = mem_strdup(l->file), .line = l->line[node]};
    place->from = from;
    place->n = d->json.n - from;
    place->node_lines = lines_of(l, doc, node);
    note_bundled(l, &l->bundled);
    place->bundled = l->bundled;
    l->bundled = (struct bundles){0};
}

/* A topic that an AsyncAPI document has at `line`: all that is said about it is said there. */
static int add_taken(struct loading *l, struct slice json, uint32_t line, struct err *err)
{
    struct json_doc doc = {0};
    const uint32_t *lines = l->line;
    int rc = json_parse(&doc, json, NULL, err);
    if (rc == 0)
        rc = make_room(l->d, err);
    if (rc == 0) {
        size_t from = l->d->json.n;
        uint32_t *all = mem_alloc(doc.n * sizeof *all);
        for (uint32_t i = 0; i < doc.n; i++)
            all[i] = line;
        bytes_add_slice(&l->d->json, json);
        l->line = all;
        keep_place(l, &doc, 0, from);
        l->line = lines;
        mem_free(all);
    }
    json_free(&doc);
    return rc;
}

static int add_channels(struct loading *l, const struct asyncapi_files *f, struct err *err)
{
    struct asyncapi_options options = l->d->asyncapi;
    options.team = l->d->team;
    options.parameter = l->d->parameter;
    options.parameters_n = l->d->parameters_n;
    struct asyncapi_reading r;
    const char *file = l->file;
    bool refused = false;
    uint32_t line;
    int rc = 0;
    asyncapi_read_with(&f->doc, &options, &r);
    for (size_t i = 0; i < r.notes_n; i++) {
        const char *name = asyncapi_files_place(f, r.note[i].node, &line);
        bytes_printf(&l->d->notes, "%s:%u: %s\n", name, line, r.note[i].text);
        refused |= r.note[i].refused;
    }
    if (refused && f->trouble.n > 0)
        bytes_add_slice(&l->d->notes, bytes_slice(&f->trouble));
    if (refused)
        rc = err_set(err, ERR_INVALID, "%s: its channels cannot be converted to topics", l->file);
    for (size_t i = 0; i < r.topics_n + r.producers_n && rc == 0; i++) {
        const struct asyncapi_topic *d = i < r.topics_n ? &r.topic[i] : &r.producer[i - r.topics_n];
        l->file = asyncapi_files_place(f, d->node, &line);
        rc = add_taken(l, d->json, line, err);
    }
    l->file = file;
    asyncapi_reading_free(&r);
    return rc;
}

static int add_asyncapi(struct loading *l, const struct json_doc *doc, struct err *err)
{
    struct asyncapi_files f;
    int rc = asyncapi_files_merge(&f, l->path, l->file, doc, l->line, err);
    bytes_add_slice(&l->d->notes, bytes_slice(&f.notes));
    if (rc == 0)
        rc = add_channels(l, &f, err);
    note_bundled(l, &f.used);
    asyncapi_files_free(&f);
    return rc;
}

static bool is_json_schema(const struct json_doc *doc, uint32_t node)
{
    uint32_t dialect = json_get(doc, node, "$schema");
    struct slice uri = json_type(doc, dialect) == JSON_STRING ? json_raw(doc, dialect) : SLICE_NULL;
    return uri.n > 0 && memmem(uri.p, uri.n, "//json-schema.org/", 18) != NULL;
}

static int add_document(struct loading *l, const struct json_doc *doc, uint32_t node,
                        struct err *err)
{
    struct documents *d = l->d;
    struct json_writer w;
    struct arena a;
    bool is_document = json_type(doc, node) == JSON_OBJECT &&
                       (json_get(doc, node, "kind") != JSON_NONE || asyncapi_is(doc, node));
    if (l->may_put_off && !is_document) /* a schema is skipped; see add_put_off for the rest */
        return is_json_schema(doc, node)
                   ? 0
                   : err_set(err, ERR_INVALID, "%s has no documents", l->file);
    l->may_put_off = false;
    l->grown_n = 0;
    if (json_type(doc, node) != JSON_OBJECT)
        return err_set(err, ERR_INVALID, "%s:%u: a document must be a map with kind and name",
                       l->file, l->line[node]);
    if (node == 0 && asyncapi_is(doc, node))
        return add_asyncapi(l, doc, err);
    int rc = make_room(d, err);
    if (rc != 0)
        return rc;
    json_writer_init(&w, &d->json);
    arena_init(&a, 0);
    size_t from = d->json.n;
    rc = put_object(l, doc, node, AT_TOP, &a, &w, err);
    if (rc == 0)
        keep_place(l, doc, node, from);
    bundles_free(&l->bundled);
    arena_free(&a);
    return rc;
}

static int on_yaml(void *arg, struct slice json, const uint32_t *line, struct err *err)
{
    struct loading *l = arg;
    struct json_doc doc = {0};
    l->line = line;
    int rc = json_parse(&doc, json, NULL, err);
    rc = rc != 0 ? err_wrap(err, "%s:%u", l->file, line[0]) : add_document(l, &doc, 0, err);
    json_free(&doc);
    return rc;
}

/* One document, a list, or an export. first_line: of doc's text. */
static int add_json(struct loading *l, const struct json_doc *doc, size_t first_line,
                    struct err *err)
{
    uint32_t *line = text_lines_of(doc, first_line);
    l->line = line;
    uint32_t list = json_type(doc, 0) == JSON_OBJECT ? json_get(doc, 0, "documents") : 0;
    int rc = 0;
    if (json_type(doc, list) == JSON_ARRAY) {
        for (uint32_t i = json_first(doc, list); i != JSON_NONE && rc == 0;
             i = json_sibling(doc, list, i))
            rc = add_document(l, doc, i, err);
    } else {
        rc = add_document(l, doc, 0, err);
    }
    mem_free(line);
    return rc;
}

static struct slice skip_space(struct slice s)
{
    while (s.n > 0 && memchr(" \t\r\n", s.p[0], 4) != NULL)
        s = slice_of(s.p + 1, s.n - 1);
    return s;
}

/* JSON, and not YAML that begins like it: with "{" alone every YAML flow map does. */
static bool is_json(struct slice text)
{
    text = skip_space(text);
    if (text.n == 0 || (text.p[0] != '{' && text.p[0] != '['))
        return false;
    struct slice inner = skip_space(slice_of(text.p + 1, text.n - 1));
    return inner.n > 0 && memchr("\"{[", inner.p[0], 3) != NULL;
}

/* The first of several values after one another, as jq prints them: where it ends, or 0. */
static size_t first_value(struct json_doc *doc, struct slice text)
{
    size_t end = doc->error_offset;
    return end > 0 && is_json(slice_of(text.p + end, text.n - end)) &&
                   json_parse(doc, slice_of(text.p, end), NULL, NULL) == 0
               ? end
               : 0;
}

/* *taken: false when the text is not JSON, and nothing was added. */
static int read_json(struct loading *l, struct slice text, bool *taken, struct err *err)
{
    struct json_doc doc = {0};
    size_t line = 1;
    int rc = 0;
    for (size_t at = 0, n; rc == 0 && at < text.n; at += n, *taken = true) {
        struct slice rest = slice_of(text.p + at, text.n - at);
        n = rest.n;
        if (json_parse(&doc, rest, NULL, NULL) != 0 && (n = first_value(&doc, rest)) == 0) {
            (void)json_parse(&doc, rest, NULL, NULL);
            doc.text = text;
            doc.error_offset += (uint32_t)at;
            rc = text_refuse_json(l->file, &doc, err);
            break;
        }
        rc = add_json(l, &doc, line, err);
        line += text_line(rest, n) - 1;
    }
    json_free(&doc);
    return rc;
}

static int read_text(struct loading *l, struct slice text, struct err *err)
{
    struct err json_err = {0};
    bool named = path_ends_with(l->path, ".json"), taken = false;
    if (named || is_json(text)) {
        int rc = read_json(l, text, &taken, &json_err);
        if (rc == 0 || taken || named) {
            *err = json_err;
            return rc;
        }
    }
    /* YAML takes what JSON does not: comments, a comma at the end. */
    int rc = yaml_read(l->file, text, on_yaml, l, err);
    if (rc != 0 && json_err.code != 0)
        *err = json_err;
    return rc;
}

static int add_file(struct loading *l, const char *path, bool found, struct err *err)
{
    struct bytes text = {0};
    if (l->d->files_n == DOCUMENTS_FILES_MAX)
        return err_set(err, ERR_LIMIT, "more than %d files", DOCUMENTS_FILES_MAX);
    l->path = path;
    l->file = strcmp(path, "-") == 0 ? "standard input" : path;
    l->may_put_off = found;
    l->d->files_n++;
    if (l->d->on_file != NULL)
        l->d->on_file(l->d->arg, l->d->files_n);
    int rc = file_read_text(path, DOCUMENTS_FILE_MAX_BYTES, &text, err);
    if (rc == 0)
        rc = read_text(l, bytes_slice(&text), err);
    bytes_free(&text);
    if (rc == 0 || !l->may_put_off)
        return rc;
    bytes_add(&l->put_off, path, strlen(path) + 1);
    return 0;
}

/* Files without documents are mistakes, unless a document has turned out to refer to them. */
static int add_put_off(struct loading *l, struct err *err)
{
    int rc = 0;
    for (size_t at = 0; at < l->put_off.n && rc == 0;) {
        const char *path = (const char *)l->put_off.p + at;
        char *real = realpath(path, NULL);
        if (real == NULL || map_get(&l->used, slice_str(real)) == NULL) {
            l->d->files_n--;
            rc = add_file(l, path, false, err);
        }
        free(real);
        at += strlen(path) + 1;
    }
    return rc;
}

static int add_path(struct loading *l, const char *path, unsigned depth, struct err *err);

static int wanted(const struct dirent *e)
{
    return e->d_name[0] != '.';
}

static int add_folder(struct loading *l, const char *folder, unsigned depth, struct err *err)
{
    struct dirent **entry;
    if (depth == DOCUMENTS_FOLDER_DEPTH_MAX)
        return err_set(err, ERR_LIMIT, "%s: directories are nested too deeply", folder);
    int n = scandir(folder, &entry, wanted, alphasort);
    if (n < 0)
        return err_set(err, ERR_IO, "%s: %s", folder, strerror(errno));
    int rc = 0;
    for (int i = 0; i < n; i++) {
        struct bytes path = {0};
        struct stat st;
        bytes_printf(&path, "%s%s%s", folder, path_ends_with(folder, "/") ? "" : "/",
                     entry[i]->d_name);
        bool yaml =
            path_ends_with(entry[i]->d_name, ".yaml") || path_ends_with(entry[i]->d_name, ".yml");
        bool is_folder = stat(bytes_cstr(&path), &st) == 0 && S_ISDIR(st.st_mode);
        if (rc == 0 && (yaml || is_folder))
            rc = add_path(l, bytes_cstr(&path), depth + 1, err);
        bytes_free(&path);
        free(entry[i]);
    }
    free(entry);
    return rc;
}

static int add_path(struct loading *l, const char *path, unsigned depth, struct err *err)
{
    struct stat st;
    if (strcmp(path, "-") == 0)
        return add_file(l, path, false, err);
    if (stat(path, &st) != 0)
        return err_set(err, ERR_IO, "%s: %s", path, strerror(errno));
    return S_ISDIR(st.st_mode) ? add_folder(l, path, depth, err)
                               : add_file(l, path, depth > 0, err);
}

int documents_add(struct documents *d, const char *path, struct err *err)
{
    struct loading l = {.d = d};
    size_t before = d->n, files_before = d->files_n;
    int rc = add_path(&l, path, 0, err);
    if (rc == 0)
        rc = add_put_off(&l, err);
    map_free(&l.used);
    bytes_free(&l.put_off);
    d->found_none = rc == 0 && d->n == before;
    if (d->found_none)
        return err_set(err, ERR_NOT_FOUND, "%s contains no documents%s",
                       strcmp(path, "-") == 0 ? "standard input" : path,
                       d->files_n > files_before ? "" : " (files named *.yaml)");
    return rc;
}

/* The line of what a pointer names; of something that is missing, the line of what lacks it. */
static size_t line_at(const struct documents *d, const struct document_place *place,
                      struct slice pointer)
{
    struct json_doc doc = {0};
    size_t line = place->line;
    if (json_parse(&doc, slice_of(d->json.p + place->from, place->n), NULL, NULL) == 0) {
        uint32_t i = json_at(&doc, 0, pointer);
        while (i == JSON_NONE && pointer.n > 0) {
            while (pointer.n > 0 && pointer.p[--pointer.n] != '/')
                continue;
            i = json_at(&doc, 0, pointer);
        }
        if (i != JSON_NONE && i > 0)
            line = place->node_lines[doc.node[i - 1].is_name ? i - 1 : i];
    }
    json_free(&doc);
    return line;
}

/* The document of "/documents/3/value"; *end is behind its number. NULL: none. */
static const struct document_place *place_of(const struct documents *d, const char *pointer,
                                             char **end)
{
    unsigned long i = d->n;
    *end = NULL;
    if (strncmp(pointer, "/documents/", 11) == 0)
        i = strtoul(pointer + 11, end, 10);
    return *end == NULL || *end == pointer + 11 || i >= d->n ? NULL : &d->place[i];
}

void documents_put_detail(const struct documents *d, const char *pointer, const char *detail,
                          struct bytes *out)
{
    char *end;
    const struct document_place *place = place_of(d, pointer, &end);
    if (place == NULL)
        bytes_add_str(out, detail);
    else
        bundles_put_message(&place->bundled, detail, out);
}

void documents_put_place(const struct documents *d, const char *pointer, struct bytes *out)
{
    char *end;
    const struct document_place *place = place_of(d, pointer, &end);
    if (place == NULL) {
        bytes_add_str(out, pointer);
        return;
    }
    bytes_printf(out, "%s:%zu%s%s", place->file, line_at(d, place, slice_str(end)),
                 *end != '\0' ? " " : "", end);
}

void documents_free(struct documents *d)
{
    for (size_t i = 0; i < d->n; i++) {
        mem_free(d->place[i].file);
        mem_free(d->place[i].node_lines);
        bundles_free(&d->place[i].bundled);
    }
    mem_free(d->place);
    bytes_free(&d->json);
    bytes_free(&d->notes);
    *d = (struct documents){0};
}
