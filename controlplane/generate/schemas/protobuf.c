/* Writes Protobuf schemas so that one run of protoc can read a directory. Imported files keep
 * their paths. A file that equals another one only imports that one publicly. */
#include "generate/schemas/internal.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "protobuf/standard.h"
#include "protobuf/text.h"
#include "schema/bundle.h"
#include "schema/files.h"

#define SUFFIX ".proto"

/* Field numbers of descriptor.proto. */
enum { FILE_PACKAGE = 2, FILE_MESSAGE = 4, FILE_ENUM = 5, FILE_EXTENSION = 7 };
enum { ENUM_VALUE = 2, ENCODED_BYTES = 2, VARINT_BYTES_MAX = 10 };

struct file {
    const struct exported_schema *schema;
    const char *path; /* as imported; NULL for a schema's own file until it has a place */
    struct slice text;
    struct slice content; /* its descriptor without the name, which identifies it */
    struct slice *name;   /* what it takes in a directory: its path and its top-level names */
    size_t names_n, names_cap;
};

struct source {
    struct exported_schema *schema;
    struct file *file; /* its own file is last */
    size_t n, cap;
    size_t directory;
};

struct directory {
    struct map by_name, by_content; /* struct file */
};

/* Returns the number of a descriptor's next field, or 0 at its end. Outside their options,
 * descriptors have only varints and length-delimited fields. */
static uint64_t next_field(struct slice *rest, struct slice *content)
{
    uint64_t word[2] = {0};
    for (size_t i = 0; i < 2 && rest->n > 0; i++)
        *rest =
            slice_from(*rest, varint_get(rest->p, slice_end(*rest), VARINT_BYTES_MAX, &word[i]));
    *content = slice_of(rest->p, (word[0] & 7) == ENCODED_BYTES ? (size_t)word[1] : 0);
    ASSERT(content->n <= rest->n);
    *rest = slice_from(*rest, content->n);
    return word[0] >> 3;
}

static void add_name(struct file *f, struct slice name)
{
    MEM_ROOM(f->name, f->names_n, f->names_cap, 8);
    f->name[f->names_n++] = name;
}

static void add_symbol(struct file *f, struct slice package, struct slice descriptor,
                       struct arena *a)
{
    struct slice name;
    (void)next_field(&descriptor, &name); /* the name comes first */
    add_name(f, slice_str(arena_printf(a, "%.*s%s%.*s", SLICE_FMT(package), package.n ? "." : "",
                                       SLICE_FMT(name))));
}

/* The values of an enum are in the scope around it. */
static void find_symbols(struct file *f, struct arena *a)
{
    struct slice rest = f->content, package = SLICE_LIT(""), item, value;
    for (uint64_t number; (number = next_field(&rest, &item)) != 0;) {
        if (number == FILE_PACKAGE)
            package = item;
        if (number >= FILE_MESSAGE && number <= FILE_EXTENSION)
            add_symbol(f, package, item, a);
        for (uint64_t inner; number == FILE_ENUM && (inner = next_field(&item, &value)) != 0;)
            if (inner == ENUM_VALUE)
                add_symbol(f, package, value, a);
    }
}

static bool comes_with_protoc(struct slice name)
{
    return slice_starts(name, SLICE_LIT("google/protobuf/"));
}

/* Only a file's name ends with the suffix, so no path is both a file and a directory. */
static const char *import_path(struct schema_export *e, struct slice name)
{
    const char *path = arena_strdup(&e->arena, name), *suffix = strstr(path, SUFFIX);
    bool is_kept = export_path_is_safe(name) && name.n < EXPORT_PATH_MAX_BYTES / 2 && suffix &&
                   !strstr(path, SUFFIX "/") && strcmp(strrchr(path, '.'), SUFFIX) == 0;
    return is_kept ? path
                   : arena_printf(&e->arena, "%s-%08x" SUFFIX, export_stem(e, name),
                                  (uint32_t)hash_bytes(name, 0));
}

static void add_file(struct schema_export *e, struct source *s, struct slice descriptor,
                     const struct map *embedded, bool is_own)
{
    struct file f = {.schema = s->schema, .content = descriptor};
    struct slice name;
    (void)next_field(&f.content, &name);
    if (!is_own && comes_with_protoc(name))
        return;
    const struct schema_file *found = map_get(embedded, is_own ? SLICE_LIT("") : name);
    f.text = found ? found->text : proto_standard_file(name);
    schema_make_readable(SCHEMA_PROTOBUF, &f.text, NULL, 0, &e->arena);
    if (!is_own) {
        f.path = import_path(e, name);
        add_name(&f, slice_str(f.path));
    }
    find_symbols(&f, &e->arena);
    MEM_ROOM(s->file, s->n, s->cap, 4);
    s->file[s->n++] = f;
}

/* The descriptors are those of the files that the schema needs, with its own last. */
static bool read_source(struct schema_export *e, struct source *s)
{
    struct slice text = s->schema->text, descriptor;
    struct proto_text_error error;
    struct bytes set = {0};
    struct map embedded = {0};
    size_t n = schema_files(text, NULL, 0);
    struct schema_file *file = arena_zalloc(&e->arena, n, sizeof *file);
    (void)schema_files(text, file, n);
    while (n-- > 0)
        map_put(&embedded, n == 0 ? SLICE_LIT("") : file[n].name, &file[n]);
    bool is_read =
        proto_text_read(&(struct proto_text){.text = text}, PROTO_TEXT_SET, &set, &error);
    if (!is_read)
        export_fail(e, s->schema, error.message);
    struct slice rest = arena_copy(&e->arena, bytes_slice(&set));
    while (is_read && next_field(&rest, &descriptor) != 0)
        add_file(e, s, descriptor, &embedded, rest.n == 0);
    ASSERT(!is_read || s->file != NULL);
    map_free(&embedded);
    bytes_free(&set);
    return is_read;
}

/* Returns the file of the directory that defines one of the schema's names differently, or NULL. */
static const struct file *find_conflict(const struct source *s, const struct directory *in,
                                        struct slice *name)
{
    for (const struct file *f = s->file; f < s->file + s->n; f++) {
        for (size_t i = 0; i < f->names_n; i++) {
            const struct file *known = map_get(&in->by_name, f->name[i]);
            *name = f->name[i];
            if (known && !slice_eq(known->content, f->content))
                return known;
        }
    }
    return NULL;
}

/* Appends the text with the paths under which its imports are written. */
static void put_text(struct schema_export *e, struct slice text, struct bytes *out)
{
    struct schema_imports imports = {.rest = text};
    struct splice *edit = NULL;
    size_t n = 0, cap = 0;
    for (struct slice name; schema_import_next(&imports, &name);) {
        if (comes_with_protoc(name))
            continue;
        MEM_ROOM(edit, n, cap, 8);
        edit[n++] =
            (struct splice){(size_t)(name.p - text.p), name.n, slice_str(import_path(e, name))};
    }
    splice_apply(text, edit, n, out);
    bytes_add_u8(out, '\n');
    mem_free(edit);
}

static void write_file(struct schema_export *e, struct directory *in, struct file *f,
                       const char *path)
{
    const struct file *same = map_get(&in->by_content, f->content);
    struct bytes text = {0};
    if (same) {
        bytes_printf(&text, "syntax = \"proto3\";\n\nimport public \"%s\";\n", same->path);
    } else {
        map_put(&in->by_content, f->content, f);
        put_text(e, f->text, &text);
    }
    export_add(e, path, bytes_slice(&text));
    bytes_free(&text);
}

/* Takes the first directory without a conflict, and writes the imported files that it lacks. One
 * directory is still empty. */
static void place_imports(struct schema_export *e, struct source *s, struct directory *all)
{
    struct slice name;
    while (find_conflict(s, &all[s->directory], &name))
        s->directory++;
    struct directory *in = &all[s->directory];
    for (struct file *f = s->file; f < s->file + s->n; f++) {
        if (f->path && !map_get(&in->by_name, slice_str(f->path))) {
            const char *path = arena_printf(&e->arena, "%s/%s",
                                            export_directory(e, "proto", s->directory), f->path);
            (void)export_reserve(e, path);
            write_file(e, in, f, path);
        }
        for (size_t i = 0; i < f->names_n; i++)
            if (!map_get(&in->by_name, f->name[i]))
                map_put(&in->by_name, f->name[i], f);
    }
}

static void write_own_file(struct schema_export *e, struct source *s, struct directory *all)
{
    struct file *own = &s->file[s->n - 1];
    struct slice name;
    export_place(e, s->schema, export_directory(e, "proto", s->directory), SUFFIX);
    own->path = strchr(s->schema->path, '/') + 1;
    write_file(e, &all[s->directory], own, s->schema->path);
    const struct file *other = s->directory > 0 ? find_conflict(s, all, &name) : NULL;
    if (other)
        export_note_conflict(e, s->schema, other->schema, name);
}

void export_protobuf(struct schema_export *e, struct exported_schema *schema, size_t n)
{
    struct source *all = arena_zalloc(&e->arena, n + 1, sizeof *all), *end = all;
    struct directory *directory = arena_zalloc(&e->arena, n + 1, sizeof *directory);
    for (size_t i = 0; i < n; i++) {
        *end = (struct source){.schema = &schema[i]};
        if (schema[i].format == SCHEMA_PROTOBUF && read_source(e, end))
            place_imports(e, end++, directory);
    }
    for (struct source *s = all; s < end; s++) /* imported files have the first choice of paths */
        write_own_file(e, s, directory);
    for (struct source *s = all; s < end; s++) {
        for (size_t i = 0; i < s->n; i++)
            mem_free(s->file[i].name);
        mem_free(s->file);
    }
    for (size_t i = 0; i < n; i++) {
        map_free(&directory[i].by_name);
        map_free(&directory[i].by_content);
    }
}
