#include "generate/python_async.h"

#include "base/json_value.h"
#include "generate/async_topic.h"
#include "generate/runtime_files.h"

enum { OTHER_FILES = 3 }; /* py.typed, pyproject.toml and proto/__init__.py */

static const struct {
    const char *file, *dependency;
} format_needs[ASYNC_FORMATS] = {
    [ASYNC_AVRO] = {"_format_avro.py", NULL},
    [ASYNC_MSGPACK] = {"_format_msgpack.py", "msgpack>=1.0"},
    [ASYNC_PROTOBUF] = {"_format_protobuf.py", "protobuf>=" GENERATED_PROTOBUF_VERSION_MIN},
};

/* Adds a file that has the mark and then `text`. */
static void add_marked_file(struct generated *g, const char *path, struct slice text)
{
    struct bytes whole = {0};
    bytes_add_str(&whole, GENERATED_ASYNC_MARK);
    bytes_add_slice(&whole, text);
    g->file[g->files_n++] =
        (struct generated_file){.path = path, .text = arena_copy(&g->arena, bytes_slice(&whole))};
    bytes_free(&whole);
}

static const char *path_in(struct generated *g, struct slice package, const char *name)
{
    return arena_printf(&g->arena, "%.*s/%s", SLICE_FMT(package), name);
}

static void add_runtime(struct generated *g, struct slice package, const struct async_topics *all)
{
    for (size_t i = 0; i < runtime_files_n; i++) {
        const struct runtime_file *f = &runtime_files[i];
        struct bytes text = {0};
        bool is_needed = f->packages & RUNTIME_ASYNC;
        for (size_t k = 0; k < ASYNC_FORMATS; k++)
            if (format_needs[k].file && strcmp(f->name, format_needs[k].file) == 0)
                is_needed = all->uses[k];
        if (strcmp(f->name, "_proto_pool.py") == 0)
            is_needed = all->uses[ASYNC_PROTOBUF];
        runtime_file_write(f, &text);
        if (is_needed)
            add_marked_file(g, path_in(g, package, f->name), bytes_slice(&text));
        bytes_free(&text);
    }
    g->file[g->files_n++] =
        (struct generated_file){.path = path_in(g, package, "py.typed"), .text = SLICE_LIT("")};
}

static void add_project(struct generated *g, struct slice package, const struct async_topics *all)
{
    struct bytes text = {0};
    bytes_printf(&text,
                 "[build-system]\n"
                 "requires = [\"setuptools>=61\"]\n"
                 "build-backend = \"setuptools.build_meta\"\n\n"
                 "[project]\n"
                 "name = \"%.*s\"\n"
                 "version = \"0.1.0\"\n"
                 "description = \"Typed events for asyncio\"\n"
                 "requires-python = \">=3.11\"\n"
                 "dependencies = [\n"
                 "    \"aiokafka[lz4,snappy,zstd]>=0.14,<0.16\",\n"
                 "    " RUNTIME_DEPENDENCIES ",\n"
                 "    \"jsonschema>=4.18\",\n"
                 "    \"pydantic>=2.12,<3\",\n",
                 SLICE_FMT(package));
    for (size_t i = 0; i < ASYNC_FORMATS; i++)
        if (all->uses[i] && format_needs[i].dependency)
            bytes_printf(&text, "    \"%s\",\n", format_needs[i].dependency);
    if (all->protos.needs_google_apis)
        bytes_add_str(&text, "    \"googleapis-common-protos\",\n");
    bytes_printf(&text,
                 "]\n\n"
                 "[project.optional-dependencies]\n"
                 "faststream = [\"faststream[kafka]>=0.7\"]\n"
                 "sqlalchemy = [\"sqlalchemy[asyncio]>=2\", \"jsonschema[format-nongpl]\"]\n\n"
                 "[tool.setuptools.packages.find]\n"
                 "include = [\"%.*s\", \"%.*s.proto\"]\n\n"
                 "[tool.setuptools.package-data]\n"
                 "\"*\" = [\"py.typed\", \"*.pyi\"]\n\n"
                 "[tool.ruff.lint]\n"
                 "ignore = [\"PYI030\"] # unions come as the schemas have them\n",
                 SLICE_FMT(package), SLICE_FMT(package));
    add_marked_file(g, "pyproject.toml", bytes_slice(&text));
    bytes_free(&text);
}

static void add_protos(struct generated_async *out, struct slice package,
                       const struct proto_files *protos)
{
    struct generated *g = &out->package;
    out->protos_n = protos->modules.n;
    if (out->protos_n == 0)
        return;
    out->descriptors = arena_copy(&g->arena, bytes_slice(&protos->set));
    out->proto = (const char **)arena_zalloc(&g->arena, out->protos_n, sizeof *out->proto);
    for (size_t i = 0; i < out->protos_n; i++)
        out->proto[i] = arena_printf(&g->arena, "%.*s/proto/%.*s", SLICE_FMT(package),
                                     SLICE_FMT(protos->modules.item[i]));
    struct bytes text = {0};
    bytes_printf(
        &text,
        "\"\"\"The modules that protoc has generated, and the paths by which schemas import "
        "their files.\"\"\"\nPATHS: dict[str, str] = {\n%.*s}\n",
        SLICE_FMT(bytes_slice(&protos->paths)));
    add_marked_file(g, path_in(g, package, "proto/__init__.py"), bytes_slice(&text));
    bytes_free(&text);
}

void generate_python_async(const struct json_doc *documents, struct slice package,
                           struct generated_async *out)
{
    struct generated *g = &out->package;
    struct map shared = {0};
    struct async_topics all = {.arena = &g->arena, .shared = &shared};
    struct names packages = {0}, modules = {0};
    size_t most = (size_t)documents->node[0].count + runtime_files_n + OTHER_FILES;
    *out = (struct generated_async){0};
    arena_init(&g->arena, 0);
    g->file = arena_zalloc(&g->arena, most, sizeof *g->file);
    package = name_choose(&packages, NAME_MODULE, package, &g->arena);
    proto_files_init(&all.protos, package, &g->arena);
    (void)name_choose(&modules, NAME_MODULE, SLICE_LIT("faststream"), &g->arena);
    (void)name_choose(&modules, NAME_MODULE, SLICE_LIT("proto"), &g->arena);
    for (uint32_t i = json_first(documents, 0); i != JSON_NONE && !out->error;
         i = json_sibling(documents, 0, i)) {
        if (!slice_eq_str(json_get_text(documents, i, "kind", &g->arena), "Topic"))
            continue;
        struct bytes text = {0};
        struct slice topic = json_get_text(documents, i, "name", &g->arena);
        struct slice name = name_choose(&modules, NAME_MODULE, topic, &g->arena);
        const char *error = async_topic_write(&all, documents, i, name, &text);
        generated_note(g, topic, all.notes);
        generated_note_partitioner(g, documents, i);
        if (error)
            out->error = arena_printf(&g->arena, "%.*s: %s", SLICE_FMT(topic), error);
        add_marked_file(g, path_in(g, package, arena_printf(&g->arena, "%.*s.py", SLICE_FMT(name))),
                        bytes_slice(&text));
        g->topics_n++;
        bytes_free(&text);
    }
    add_runtime(g, package, &all);
    add_protos(out, package, &all.protos);
    add_project(g, package, &all);
    proto_files_free(&all.protos);
    map_free(&shared);
    names_free(&packages);
    names_free(&modules);
}
