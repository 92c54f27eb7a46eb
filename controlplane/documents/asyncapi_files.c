#include "documents/asyncapi_files.h"

#include "asyncapi/read.h"
#include "base/json.h"
#include "base/json_value.h"
#include "base/mem.h"
#include "base/uri.h"
#include "documents/bundle.h"
#include "documents/nearby.h"
#include "documents/text.h"

#include <stdlib.h>
#include <sys/stat.h>

enum { FILES_MAX = 2000 };
#define NO_FILE SIZE_MAX

static const struct json_limits limits = {.max_depth = 256};

struct asyncapi_file {
    const char *path, *name, *real;
    const char *key; /* its name in the result */
    struct json_doc doc;
    const uint32_t *line;
    uint32_t first; /* its root in the result */
    bool unreadable;
};

/* A name that needs no escape in JSON, in a pointer or in a URI. */
static const char *key_of(struct asyncapi_files *f, const char *path)
{
    char *key = arena_strdup(&f->arena, path_last_name(slice_str(path)));
    for (char *p = key; *p != '\0'; p++)
        if (!((*p | 0x20) >= 'a' && (*p | 0x20) <= 'z') && !strchr("0123456789.-", *p))
            *p = '_';
    return key;
}

/* A .proto file becomes a string. Avro and Protobuf files are bundled with their dependencies. */
static int read_as_json(struct asyncapi_files *f, const char *path, struct bytes *text,
                        uint32_t **line, struct err *err)
{
    if (path_ends_with(path, ".proto")) {
        struct bytes proto = {0};
        struct json_writer w;
        int rc = bundle_read(path, BUNDLE_TEXT, &proto, NULL, err);
        if (rc == 0)
            rc = bundle_protobuf(path, &proto, err);
        json_writer_init(&w, text);
        json_put_string(&w, bytes_slice(&proto));
        bytes_free(&proto);
        return rc;
    }
    if (!path_ends_with(path, ".avsc") && !path_ends_with(path, ".avdl"))
        return bundle_read(path, BUNDLE_JSON, text, line, err);
    int rc = bundle_read(path, BUNDLE_AVRO, text, NULL, err);
    return rc != 0 ? rc : bundle_avro(path, (struct bundle_contract){0}, text, &f->used, err);
}

static void read_file(struct asyncapi_files *f, struct asyncapi_file *file)
{
    struct bytes text = {0};
    struct err err = {0};
    uint32_t *line = NULL;
    int rc = read_as_json(f, file->path, &text, &line, &err);
    if (rc == 0 && json_parse(&file->doc, arena_copy(&f->arena, bytes_slice(&text)), &limits, &err))
        rc = err_wrap(&err, "%s", file->path);
    if (rc != 0) {
        bytes_printf(&f->trouble, "%s\n", err.msg);
        file->unreadable = true;
        (void)json_parse(&file->doc, SLICE_LIT("null"), NULL, NULL);
    }
    if (line == NULL || rc != 0) {
        mem_free(line);
        line = text_lines_of(&file->doc, 1);
    }
    uint32_t *kept = arena_alloc(&f->arena, file->doc.n * sizeof *kept);
    memcpy(kept, line, file->doc.n * sizeof *kept);
    file->line = kept;
    bundles_add(&f->used, "", file->path);
    mem_free(line);
    bytes_free(&text);
}

static const char *real_path(struct asyncapi_files *f, const char *path)
{
    struct stat st;
    char *real = stat(path, &st) == 0 && S_ISREG(st.st_mode) ? realpath(path, NULL) : NULL;
    const char *kept = real != NULL ? arena_strdup(&f->arena, slice_str(real)) : NULL;
    free(real);
    return kept;
}

/* Reads each file once. */
static size_t file_at(struct asyncapi_files *f, const char *path)
{
    const char *real = real_path(f, path);
    size_t i = 0;
    if (real == NULL)
        return NO_FILE;
    while (i < f->n && (f->file[i].real == NULL || strcmp(f->file[i].real, real) != 0))
        i++;
    if (i == FILES_MAX) {
        bytes_printf(&f->trouble, "%s: a document may refer to at most %d files\n", path,
                     FILES_MAX);
        return NO_FILE;
    }
    if (i == f->n) {
        const char *kept = arena_strdup(&f->arena, slice_str(path));
        MEM_ROOM(f->file, f->n, f->cap, 8);
        f->file[f->n++] = (struct asyncapi_file){
            .path = kept, .name = kept, .real = real, .key = key_of(f, path)};
        read_file(f, &f->file[i]);
    }
    return f->file[i].unreadable ? NO_FILE : i;
}

static size_t file_beside(struct asyncapi_files *f, size_t from, struct slice place)
{
    struct bytes path = {0};
    struct slice decoded;
    if (!uri_decode(place, &f->arena, &decoded) || decoded.n == 0 || slice_find(decoded, '\0'))
        return NO_FILE;
    path_beside(f->file[from].path, decoded, &path);
    size_t found = file_at(f, bytes_cstr(&path));
    bytes_free(&path);
    return found;
}

static struct slice text_at(struct asyncapi_files *f, const struct json_doc *doc, uint32_t object,
                            const char *name)
{
    uint32_t i = json_type(doc, object) == JSON_OBJECT ? json_get(doc, object, name) : JSON_NONE;
    return json_string_or_null(doc, i, &f->arena);
}

/* The schema with this $id: in the referring file, or at the top of one nearby. */
static size_t file_with_id(struct asyncapi_files *f, size_t from, struct slice place,
                           struct bytes *pointer)
{
    const struct json_doc *doc = &f->file[from].doc;
    struct slice id = uri_resolve(text_at(f, doc, 0, "$id"), place, &f->arena);
    for (uint32_t i = 0; i < doc->n; i++) {
        struct slice own = text_at(f, doc, i, "$id");
        if (own.n > 0 && (slice_eq(own, place) || slice_eq(own, id))) {
            json_pointer(doc, i, pointer);
            return from;
        }
    }
    struct nearby ids = bundle_json_ids(f->file[from].path);
    struct nearby_item item;
    struct err err = {0};
    size_t found = NO_FILE;
    if (nearby_find(&ids, id, &item, &err) != 0)
        bytes_printf(&f->trouble, "%s\n", err.msg);
    else if (item.file != NULL)
        found = file_at(f, item.file);
    nearby_free(&ids);
    return found;
}

/* URLs are never fetched; a copy next to the referring file is used instead. */
static size_t file_of(struct asyncapi_files *f, size_t from, struct slice place,
                      struct bytes *pointer)
{
    if (place.n == 0)
        return from;
    if (slice_starts(place, SLICE_LIT("file://")))
        place = slice_of(place.p + 7, place.n - 7);
    bool url = slice_find(place, ':') != NULL;
    size_t troubles = f->trouble.n, found = url ? NO_FILE : file_beside(f, from, place);
    if (found == NO_FILE && f->trouble.n == troubles)
        found = file_with_id(f, from, place, pointer);
    if (found == NO_FILE && url && (found = file_beside(f, from, path_last_name(place))) != NO_FILE)
        bytes_printf(&f->notes, "%s: %s is used in place of %.*s\n", f->file[from].name,
                     f->file[found].name, SLICE_FMT(place));
    return found;
}

/* AsyncAPI's own examples write user-create.avsc#/UserCreate for the file's type. */
static bool names_the_type(struct asyncapi_files *f, size_t file, struct slice fragment)
{
    const struct json_doc *doc = &f->file[file].doc;
    return fragment.n > 1 && json_at(doc, 0, fragment) == JSON_NONE &&
           slice_eq(text_at(f, doc, 0, "name"), slice_of(fragment.p + 1, fragment.n - 1));
}

/* Returns the rewritten reference as a JSON string, or a null slice to leave it unchanged. */
static struct slice redirect(struct asyncapi_files *f, size_t from, uint32_t node)
{
    struct slice place, fragment, made = SLICE_NULL;
    struct bytes pointer = {0}, target = {0}, quoted = {0};
    uri_split(json_string(&f->file[from].doc, node, &f->arena), &place, &fragment);
    size_t to = from == 0 && place.n == 0 ? NO_FILE : file_of(f, from, place, &pointer);
    if (to != NO_FILE && (fragment.n == 0 || fragment.p[0] == '/')) {
        struct json_writer w;
        bytes_add_u8(&target, '#');
        if (to > 0)
            bytes_printf(&target, "/" ASYNCAPI_FILES "/%zu/%s", to - 1, f->file[to].key);
        asyncapi_add_fragment(&target, bytes_slice(&pointer));
        if (fragment.n > 1 && !names_the_type(f, to, fragment))
            bytes_add_slice(&target, fragment);
        json_writer_init(&w, &quoted);
        json_put_string(&w, bytes_slice(&target));
        made = arena_copy(&f->arena, bytes_slice(&quoted));
    }
    bytes_free(&pointer);
    bytes_free(&target);
    bytes_free(&quoted);
    return made;
}

/* Appends a file's text with its references redirected. Each node stays one node. */
static void put_file(struct asyncapi_files *f, size_t i)
{
    const struct json_doc doc = f->file[i].doc; /* a copy: f->file may be reallocated */
    struct splice *edit = NULL;
    size_t n = 0, cap = 0;
    for (uint32_t k = 0; k + 1 < doc.n; k++) {
        if (!doc.node[k].is_name || !json_string_is(&doc, k, SLICE_LIT("$ref")) ||
            json_type(&doc, k + 1) != JSON_STRING)
            continue;
        struct slice with = redirect(f, i, k + 1);
        MEM_ROOM(edit, n, cap, 16);
        if (with.p != NULL)
            edit[n++] =
                (struct splice){doc.node[k + 1].start - 1, doc.node[k + 1].length + 2, with};
    }
    splice_apply(doc.text, edit, n, &f->text);
    mem_free(edit);
}

int asyncapi_files_merge(struct asyncapi_files *f, const char *path, const char *name,
                         const struct json_doc *doc, const uint32_t *line, struct err *err)
{
    static const struct json_limits whole = {.max_depth = 512};
    *f = (struct asyncapi_files){0};
    arena_init(&f->arena, 0);
    MEM_ROOM(f->file, f->n, f->cap, 8);
    f->file[f->n++] = (struct asyncapi_file){
        .path = path, .name = name, .real = real_path(f, path), .doc = *doc, .line = line};
    put_file(f, 0);
    uint32_t nodes = doc->n + 2; /* the new member's name and its list */
    if (f->n > 1) {
        f->text.n--; /* the closing brace */
        bytes_add_str(&f->text, ",\"" ASYNCAPI_FILES "\":[");
    }
    for (size_t i = 1; i < f->n; i++) {
        bytes_printf(&f->text, "%s{\"%s\":", i > 1 ? "," : "", f->file[i].key);
        put_file(f, i);
        bytes_add_str(&f->text, i + 1 < f->n ? "}" : "}]}");
        f->file[i].first = nodes + 2;
        nodes += 2 + f->file[i].doc.n;
    }
    return json_parse(&f->doc, bytes_slice(&f->text), &whole, err) != 0 ? err_wrap(err, "%s", name)
                                                                        : 0;
}

const char *asyncapi_files_place(const struct asyncapi_files *f, uint32_t node, uint32_t *line)
{
    const struct asyncapi_file *file = &f->file[f->n - 1];
    while (file->first > node)
        file--;
    *line = node - file->first < file->doc.n ? file->line[node - file->first] : 1;
    return file->name;
}

void asyncapi_files_free(struct asyncapi_files *f)
{
    for (size_t i = 1; i < f->n; i++)
        json_free(&f->file[i].doc);
    mem_free(f->file);
    json_free(&f->doc);
    bundles_free(&f->used);
    bytes_free(&f->trouble);
    bytes_free(&f->notes);
    bytes_free(&f->text);
    arena_free(&f->arena);
}
