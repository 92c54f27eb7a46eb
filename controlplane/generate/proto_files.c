#include "generate/proto_files.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"

/* Field numbers of descriptor.proto. */
enum {
    SET_FILE = 1,
    ANY_NAME = 1,
    FILE_PACKAGE = 2,
    FILE_DEPENDENCY = 3,
    FILE_MESSAGE = 4,
    FILE_ENUM = 5,
    FILE_SERVICE = 6,
    FILE_EXTENSION = 7,
    FILE_OPTIONS = 8,
    FILE_SYNTAX = 12,
    MESSAGE_FIELD = 2,
    MESSAGE_NESTED = 3,
    MESSAGE_EXTENSION = 6,
    MESSAGE_ONEOF = 8,
    ENUM_VALUE = 2,
    FIELD_EXTENDEE = 2,
    FIELD_TYPE_NAME = 6,
    FIELD_ONEOF_INDEX = 9,
    SERVICE_METHOD = 2,
    METHOD_INPUT = 2,
    METHOD_OUTPUT = 3,
};
enum { ENCODED_VARINT = 0, ENCODED_BYTES = 2, VARINT_BYTES_MAX = 10 };

/* ---- Descriptors, as libprotobuf has written them ---- */

struct item {
    uint64_t number;
    struct slice content, whole;
};

static uint64_t take_varint(struct slice *rest)
{
    uint64_t value = 0;
    size_t n = varint_get(rest->p, slice_end(*rest), VARINT_BYTES_MAX, &value);
    ASSERT(n > 0);
    *rest = slice_from(*rest, n);
    return value;
}

/* Outside their options, descriptors have only varints and length-delimited fields. */
static bool next_item(struct slice *rest, struct item *out)
{
    struct slice start = *rest;
    if (rest->n == 0)
        return false;
    uint64_t tag = take_varint(rest), value = take_varint(rest);
    size_t n = (tag & 7) == ENCODED_BYTES ? (size_t)value : 0;
    ASSERT(((tag & 7) == ENCODED_BYTES || (tag & 7) == ENCODED_VARINT) && n <= rest->n);
    *out = (struct item){tag >> 3, slice_of(rest->p, n), slice_of(start.p, start.n - rest->n + n)};
    *rest = slice_from(*rest, n);
    return true;
}

static bool next_numbered(struct slice *rest, uint64_t number, struct slice *content)
{
    for (struct item item; next_item(rest, &item);) {
        if (item.number == number) {
            *content = item.content;
            return true;
        }
    }
    return false;
}

static struct slice first_numbered(struct slice descriptor, uint64_t number)
{
    struct slice content = SLICE_NULL;
    (void)next_numbered(&descriptor, number, &content);
    return content;
}

static size_t count_numbered(struct slice descriptor, uint64_t number)
{
    size_t n = 0;
    for (struct slice content; next_numbered(&descriptor, number, &content);)
        n++;
    return n;
}

static void put_item(struct bytes *out, uint64_t number, struct slice content)
{
    bytes_add_varint(out, number << 3 | ENCODED_BYTES);
    bytes_add_varint(out, content.n);
    bytes_add_slice(out, content);
}

/* ---- One schema ---- */

struct source_file {
    struct slice name, package, descriptor;
    struct slice content; /* what identifies it */
    struct slice module;  /* empty for Google's files */
    const char *prefix;   /* of its package, with the dot; usually empty */
    bool has_path;        /* it is in `paths`, or must not be */
};

/* A top-level message or enum. */
struct source_type {
    struct slice full_name, descriptor; /* the latter only of a message */
    struct source_file *file;
    const struct source_file *home; /* the file that declares it in the Python package */
    size_t position;                /* among the file's messages */
    uint64_t own;                   /* a hash of its name and descriptor */
    const struct source_type *reached_from;
};

struct source {
    struct proto_files *files;
    struct source_file *file; /* each after those that it imports */
    size_t n;
    struct map types;  /* by full name */
    struct slice name; /* for the module of the last file */
};

static bool is_googles(const struct source_file *f)
{
    return slice_starts(f->name, SLICE_LIT("google/"));
}

static struct slice qualified(const struct source *s, const struct source_file *f,
                              struct slice name)
{
    return slice_str(arena_printf(s->files->arena, "%.*s%s%.*s", SLICE_FMT(f->package),
                                  f->package.n ? "." : "", SLICE_FMT(name)));
}

static bool visit_name(const struct source *s, struct source_file *f, struct slice descriptor,
                       bool defines)
{
    struct slice name = qualified(s, f, first_numbered(descriptor, ANY_NAME));
    bool is_known = map_get(&s->files->by_name, name) != NULL;
    if (defines && !is_known)
        map_put(&s->files->by_name, name, f);
    return is_known;
}

/* Returns the top-level type that is or contains the named one. */
static struct source_type *type_named(const struct source *s, struct slice name)
{
    (void)slice_take(&name, ".");
    while (name.n > 0 && !map_get(&s->types, name)) {
        const uint8_t *dot = memrchr(name.p, '.', name.n);
        name.n = dot ? (size_t)(dot - name.p) : 0;
    }
    return name.n > 0 ? map_get(&s->types, name) : NULL;
}

/* Returns NULL unless the item of a file is a message or an enum. */
static struct source_type *type_in(const struct source *s, const struct source_file *f,
                                   const struct item *item)
{
    bool is_type = item->number == FILE_MESSAGE || item->number == FILE_ENUM;
    return is_type ? type_named(s, qualified(s, f, first_numbered(item->content, ANY_NAME))) : NULL;
}

static bool is_moved(const struct source *s, const struct source_file *f, const struct item *item)
{
    const struct source_type *type = type_in(s, f, item);
    return type && type->home != f;
}

/* Returns whether one of the file's top-level names is taken. With `defines`, takes them. */
static bool visit_names(const struct source *s, struct source_file *f, bool defines)
{
    bool is_taken = false;
    struct item item;
    for (struct slice rest = f->descriptor, value; next_item(&rest, &item);) {
        if (is_moved(s, f, &item))
            continue;
        if (item.number >= FILE_MESSAGE && item.number <= FILE_EXTENSION)
            is_taken |= visit_name(s, f, item.content, defines);
        while (item.number == FILE_ENUM && next_numbered(&item.content, ENUM_VALUE, &value))
            is_taken |= visit_name(s, f, value, defines);
    }
    return is_taken;
}

static void list_types(struct source *s, struct source_file *f)
{
    /* The options of a file with an edition include features. */
    struct slice syntax = first_numbered(f->descriptor, FILE_SYNTAX);
    uint64_t context = slice_eq_str(syntax, "editions")
                           ? hash_bytes(first_numbered(f->descriptor, FILE_OPTIONS), 0)
                           : hash_bytes(syntax, 0);
    for (uint64_t number = FILE_MESSAGE; number <= FILE_ENUM; number++) {
        size_t position = 0;
        for (struct slice rest = f->descriptor, type; next_numbered(&rest, number, &type);) {
            struct source_type *t = arena_zalloc(s->files->arena, 1, sizeof *t);
            t->full_name = qualified(s, f, first_numbered(type, ANY_NAME));
            t->descriptor = number == FILE_MESSAGE ? type : SLICE_NULL;
            t->own = hash_bytes(type, hash_bytes(t->full_name, context + number));
            t->position = position++;
            t->home = t->file = f;
            map_put(&s->types, t->full_name, t);
        }
    }
}

static void split_set(struct source *s, struct slice set)
{
    s->file = arena_zalloc(s->files->arena, count_numbered(set, SET_FILE), sizeof *s->file);
    for (struct slice descriptor; next_numbered(&set, SET_FILE, &descriptor);) {
        struct source_file *f = &s->file[s->n++];
        f->descriptor = f->content = descriptor;
        f->package = first_numbered(descriptor, FILE_PACKAGE);
        (void)next_numbered(&f->content, ANY_NAME, &f->name); /* the name comes first */
        if (is_googles(f))
            f->content = f->name;
        else
            list_types(s, f);
        f->prefix = "";
    }
}

/* ---- Equal types ---- */

struct type_list {
    struct type_use {
        struct source_type *type;
    } * item; /* owned */
    size_t n, cap;
};

static void list_named(const struct source *s, struct slice name, struct type_list *out)
{
    struct source_type *type = type_named(s, name);
    MEM_ROOM(out->item, out->n, out->cap, 16);
    if (type)
        out->item[out->n++].type = type;
}

static void list_used_by_field(const struct source *s, struct slice field, struct type_list *out)
{
    list_named(s, first_numbered(field, FIELD_TYPE_NAME), out);
    list_named(s, first_numbered(field, FIELD_EXTENDEE), out);
}

/* The parser has limited the depth of messages. */
static void list_used_by_message(const struct source *s, struct slice rest, struct type_list *out)
{
    for (struct item item; next_item(&rest, &item);) {
        if (item.number == MESSAGE_FIELD || item.number == MESSAGE_EXTENSION)
            list_used_by_field(s, item.content, out);
        else if (item.number == MESSAGE_NESTED)
            list_used_by_message(s, item.content, out);
    }
}

/* Returns a hash of the type and of all that it leads to. */
static uint64_t type_signature(const struct source *s, struct source_type *type)
{
    struct type_list pending = {0};
    uint64_t sum = 0;
    list_named(s, type->full_name, &pending);
    while (pending.n > 0) {
        struct source_type *next = pending.item[--pending.n].type;
        if (next->reached_from == type)
            continue;
        next->reached_from = type;
        sum += next->own;
        list_used_by_message(s, next->descriptor, &pending);
    }
    mem_free(pending.item);
    return hash_bytes(slice_of(&sum, sizeof sum), type->own);
}

/* Gives each type of the file the home of an equal one, or else makes it known. */
static void find_homes(const struct source *s, struct source_file *f)
{
    struct item item;
    for (struct slice rest = f->descriptor; next_item(&rest, &item);) {
        struct source_type *type = type_in(s, f, &item);
        if (!type)
            continue;
        uint64_t signature = type_signature(s, type);
        struct slice key = slice_of(&signature, sizeof signature);
        const struct source_file *home = map_get(&s->files->by_signature, key);
        if (home)
            type->home = home;
        else
            map_put(&s->files->by_signature, key, f);
        f->has_path |= home != NULL; /* it is no longer the file of that path */
    }
}

/* ---- Renaming ---- */

static struct slice file_name_of(const struct source *s, const struct source_file *f)
{
    return slice_str(arena_printf(s->files->arena, "%.*s/proto/%.*s.proto",
                                  SLICE_FMT(s->files->package), SLICE_FMT(f->module)));
}

static struct slice new_file_name(const struct source *s, struct slice name)
{
    for (size_t i = 0; i < s->n; i++)
        if (s->file[i].module.n && slice_eq(s->file[i].name, name))
            return file_name_of(s, &s->file[i]);
    return name;
}

static bool names_googles_type(struct slice name)
{
    return slice_starts(name, SLICE_LIT(".google."));
}

/* A custom option can be declared only once, so a schema with a prefix declares none. */
static void put_prefixed_field(const struct source *s, const struct source_file *f,
                               const struct item *field, struct bytes *out)
{
    struct bytes renamed = {0};
    struct item item;
    if (f->prefix[0] && names_googles_type(first_numbered(field->content, FIELD_EXTENDEE)))
        return;
    for (struct slice rest = field->content; next_item(&rest, &item);) {
        bool is_type = item.number == FIELD_EXTENDEE || item.number == FIELD_TYPE_NAME;
        const struct source_type *type = is_type ? type_named(s, item.content) : NULL;
        if (type)
            put_item(&renamed, item.number,
                     slice_str(arena_printf(s->files->arena, ".%s%.*s", type->home->prefix,
                                            SLICE_FMT(slice_from(item.content, 1)))));
        else
            bytes_add_slice(&renamed, item.whole);
    }
    put_item(out, field->number, bytes_slice(&renamed));
    bytes_free(&renamed);
}

/* The parser has limited the depth of messages. */
static void put_prefixed_message(const struct source *s, const struct source_file *f,
                                 const struct item *message, struct bytes *out)
{
    struct bytes renamed = {0};
    struct item item;
    for (struct slice rest = message->content; next_item(&rest, &item);) {
        if (item.number == MESSAGE_FIELD || item.number == MESSAGE_EXTENSION)
            put_prefixed_field(s, f, &item, &renamed);
        else if (item.number == MESSAGE_NESTED)
            put_prefixed_message(s, f, &item, &renamed);
        else
            bytes_add_slice(&renamed, item.whole);
    }
    put_item(out, message->number, bytes_slice(&renamed));
    bytes_free(&renamed);
}

/* Imports the homes of the types that the file uses. Returns whether one of them has a prefix. */
static bool put_home_imports(const struct source *s, const struct source_file *f, struct bytes *out)
{
    struct type_list used = {0};
    struct item item;
    bool has_prefix = false;
    for (struct slice rest = f->descriptor, method; next_item(&rest, &item);) {
        if (item.number == FILE_MESSAGE && !is_moved(s, f, &item))
            list_used_by_message(s, item.content, &used);
        else if (item.number == FILE_EXTENSION)
            list_used_by_field(s, item.content, &used);
        while (item.number == FILE_SERVICE &&
               next_numbered(&item.content, SERVICE_METHOD, &method)) {
            list_named(s, first_numbered(method, METHOD_INPUT), &used);
            list_named(s, first_numbered(method, METHOD_OUTPUT), &used);
        }
    }
    for (size_t i = 0; i < used.n; i++) {
        const struct source_file *home = used.item[i].type->home;
        struct slice name = file_name_of(s, home), imported;
        bool is_imported = false;
        has_prefix |= home->prefix[0] != '\0';
        for (size_t k = 0; k < s->n; k++) /* directly, or by `import public` */
            is_imported |=
                slice_eq(s->file[k].module, home->module) && used.item[i].type->file == &s->file[k];
        for (struct slice rest = bytes_slice(out);
             !is_imported && next_numbered(&rest, FILE_DEPENDENCY, &imported);)
            is_imported = slice_eq(imported, name);
        if (!is_imported)
            put_item(out, FILE_DEPENDENCY, name);
    }
    mem_free(used.item);
    return has_prefix;
}

static void put_file(const struct source *s, const struct source_file *f)
{
    struct bytes out = {0};
    struct item item;
    if (f->prefix[0]) {
        struct slice package =
            slice_str(arena_printf(s->files->arena, "%s%.*s", f->prefix, SLICE_FMT(f->package)));
        package.n -= f->package.n == 0; /* the prefix's dot */
        put_item(&out, FILE_PACKAGE, package);
    }
    for (struct slice rest = f->descriptor; next_item(&rest, &item);)
        if (item.number == ANY_NAME || item.number == FILE_DEPENDENCY)
            put_item(&out, item.number, new_file_name(s, item.content));
    bool has_services = !put_home_imports(s, f, &out) && !f->prefix[0];
    for (struct slice rest = f->descriptor; next_item(&rest, &item);) {
        if (item.number == ANY_NAME || item.number == FILE_DEPENDENCY || is_moved(s, f, &item))
            continue;
        if (item.number == FILE_MESSAGE)
            put_prefixed_message(s, f, &item, &out);
        else if (item.number == FILE_EXTENSION)
            put_prefixed_field(s, f, &item, &out);
        else if (item.number == FILE_SERVICE ? has_services
                                             : item.number != FILE_PACKAGE || !f->prefix[0])
            bytes_add_slice(&out, item.whole);
    }
    put_item(&s->files->set, SET_FILE, bytes_slice(&out));
    bytes_free(&out);
}

/* The file of a schema has a path only if another schema imports it. */
static void put_path(const struct source *s, const struct source_file *f, struct source_file *known)
{
    struct bytes *out = &s->files->paths;
    if (known->has_path || known->prefix[0] || is_googles(f) || f == &s->file[s->n - 1])
        return;
    known->has_path = true;
    bytes_add_str(out, "    ");
    python_string(file_name_of(s, known), out);
    bytes_add_str(out, ": ");
    python_string(f->name, out);
    bytes_add_str(out, ",\n");
}

static const char *prefix_of(const struct source *s)
{
    return arena_printf(s->files->arena, "writ_%.*s.", SLICE_FMT(s->name));
}

/* Files are the same only if they also import the same files. */
static void add_imports_to_content(const struct source *s, struct source_file *f)
{
    struct bytes content = {0};
    bytes_add_slice(&content, f->content);
    for (struct slice rest = f->descriptor, name; next_numbered(&rest, FILE_DEPENDENCY, &name);)
        put_item(&content, FILE_DEPENDENCY, new_file_name(s, name));
    f->content = arena_copy(s->files->arena, bytes_slice(&content));
    bytes_free(&content);
}

static void add_source_file(const struct source *s, struct source_file *f, struct slice hint)
{
    struct proto_files *p = s->files;
    if (!is_googles(f)) {
        add_imports_to_content(s, f);
        find_homes(s, f);
    }
    struct source_file *known = map_get(&p->by_content, f->content);
    if (known) {
        f->module = known->module;
        put_path(s, f, known);
        return;
    }
    if (!is_googles(f) && visit_names(s, f, false))
        f->prefix = prefix_of(s);
    if (is_googles(f))
        p->needs_google_apis |= !slice_starts(f->name, SLICE_LIT("google/protobuf/"));
    else
        f->module = name_choose(&p->modules, NAME_MODULE, hint, p->arena);
    map_put(&p->by_content, f->content, f);
    if (!f->prefix[0])
        (void)visit_names(s, f, true);
    put_path(s, f, f);
    put_file(s, f);
}

static void add_source_files(struct source *s)
{
    for (size_t i = 0; i < s->n; i++) {
        struct slice stem = s->file[i].name;
        stem.n -= stem.n > strlen(".proto") ? strlen(".proto") : 0;
        add_source_file(s, &s->file[i], i + 1 == s->n ? s->name : stem);
    }
}

/* ---- The messages of values ---- */

static bool has_message(struct slice parent, uint64_t number, struct slice path)
{
    for (;;) {
        const uint8_t *dot = slice_find(path, '.');
        struct slice name = dot ? slice_of(path.p, (size_t)(dot - path.p)) : path, child;
        bool is_found = false;
        while (!is_found && next_numbered(&parent, number, &child))
            is_found = slice_eq(first_numbered(child, ANY_NAME), name);
        if (!is_found || !dot)
            return is_found;
        parent = child;
        number = MESSAGE_NESTED;
        path = slice_from(path, name.n + 1);
    }
}

static struct proto_class class_named(const struct source *s, const struct source_file *f,
                                      struct slice path)
{
    struct slice name = qualified(s, f, path);
    const struct source_type *type = type_named(s, name);
    return (struct proto_class){type->home->module, path, name,
                                f != &s->file[s->n - 1] ? f->name : SLICE_NULL, type->position};
}

static bool find_by_full_name(const struct source *s, struct slice name, struct proto_class *out)
{
    (void)slice_take(&name, ".");
    for (size_t i = 0; i < s->n && name.n > 0; i++) {
        const struct source_file *f = &s->file[i];
        struct slice package = qualified(s, f, SLICE_LIT(""));
        if (is_googles(f) || !slice_starts(name, package) ||
            !has_message(f->descriptor, FILE_MESSAGE, slice_from(name, package.n)))
            continue;
        *out = class_named(s, f, slice_from(name, package.n));
        return true;
    }
    return false;
}

/* Finds the message as the contract's `type` selects it. */
static bool find_by_type(const struct source *s, struct slice type, struct proto_class *out)
{
    size_t from = type.n;
    while (from > 0 && type.p[from - 1] != '.')
        from--;
    return type.n > 0 &&
           (find_by_full_name(s, type, out) ||
            find_by_full_name(s, qualified(s, &s->file[s->n - 1], slice_from(type, from)), out));
}

/* Takes the alternatives if the message is only a oneof of messages. */
static bool take_alternatives(const struct source *s, struct slice message,
                              struct proto_classes *out)
{
    size_t n = 0, most = count_numbered(message, MESSAGE_FIELD);
    if (most == 0 || count_numbered(message, MESSAGE_ONEOF) != 1)
        return false;
    struct proto_class *found = arena_zalloc(s->files->arena, most, sizeof *found);
    for (struct slice field; next_numbered(&message, MESSAGE_FIELD, &field);)
        if (count_numbered(field, FIELD_ONEOF_INDEX) == 0 ||
            !find_by_full_name(s, first_numbered(field, FIELD_TYPE_NAME), &found[n++]))
            return false;
    out->value = found;
    out->values_n = n;
    return true;
}

static void find_classes(const struct source *s, const struct proto_request *r,
                         struct proto_classes *out)
{
    const struct source_file *own = &s->file[s->n - 1];
    size_t messages_n = count_numbered(own->descriptor, FILE_MESSAGE);
    size_t most = messages_n + count_numbered(own->descriptor, FILE_ENUM);
    out->declared = arena_zalloc(s->files->arena, most + 1, sizeof *out->declared);
    for (uint64_t number = FILE_MESSAGE; number <= FILE_ENUM; number++)
        for (struct slice rest = own->descriptor, type; next_numbered(&rest, number, &type);)
            out->declared[out->declared_n++] = class_named(s, own, first_numbered(type, ANY_NAME));
    out->value = out->declared;
    out->values_n = r->lists_types || messages_n == 0 ? messages_n : 1;
    if (find_by_type(s, r->type, &out->declared[most])) {
        out->value = &out->declared[most];
        out->values_n = 1;
    } else if (r->lists_types) {
        (void)take_alternatives(s, first_numbered(own->descriptor, FILE_MESSAGE), out);
    }
}

void proto_files_init(struct proto_files *p, struct slice package, struct arena *a)
{
    *p = (struct proto_files){.arena = a, .package = package};
    map_init(&p->by_content, 0);
    map_init(&p->by_name, 0);
}

bool proto_files_add(struct proto_files *p, const struct proto_request *r,
                     struct proto_classes *out, struct proto_text_error *error)
{
    struct bytes set = {0};
    struct source s = {.files = p, .name = r->name};
    *out = (struct proto_classes){0};
    if (proto_text_read(&(struct proto_text){.text = r->text}, PROTO_TEXT_SET, &set, error)) {
        split_set(&s, arena_copy(p->arena, bytes_slice(&set)));
        add_source_files(&s);
        find_classes(&s, r, out);
        *error = (struct proto_text_error){.message = "it has no message"};
    }
    bytes_free(&set);
    map_free(&s.types);
    return out->values_n > 0;
}

void proto_files_free(struct proto_files *p)
{
    names_free(&p->modules);
    map_free(&p->by_content);
    map_free(&p->by_name);
    map_free(&p->by_signature);
    bytes_free(&p->paths);
    bytes_free(&p->set);
}
