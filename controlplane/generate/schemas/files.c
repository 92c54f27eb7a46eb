/* Names and collects the exported files. */
#include "generate/schemas/internal.h"

#include "base/check.h"
#include "base/mem.h"

static const struct json_limits limits = {.max_depth = EXPORT_DEPTH_MAX};

static bool is_letter(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static bool is_portable(uint8_t c)
{
    return is_letter(c) || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
}

bool export_path_is_safe(struct slice path)
{
    size_t name_bytes = 0;
    for (size_t i = 0; i < path.n; i++) {
        uint8_t c = path.p[i];
        if (name_bytes == 0 && (c == '/' || c == '.' || c == '-'))
            return false;
        name_bytes = c == '/' ? 0 : name_bytes + 1;
        if ((c != '/' && !is_portable(c)) || name_bytes > EXPORT_NAME_MAX_BYTES)
            return false;
    }
    return name_bytes > 0 && path.n <= EXPORT_PATH_MAX_BYTES;
}

const char *export_stem(struct schema_export *e, struct slice name)
{
    struct slice kept =
        slice_of(name.p, name.n < EXPORT_STEM_MAX_BYTES ? name.n : EXPORT_STEM_MAX_BYTES);
    char *stem = arena_strdup(&e->arena, kept);
    for (size_t i = 0; i < kept.n; i++)
        if (!is_portable(kept.p[i]))
            stem[i] = '_';
    if (kept.n < name.n)
        stem = arena_printf(&e->arena, "%s-%08x", stem, (uint32_t)hash_bytes(name, 0));
    return is_letter((uint8_t)stem[0]) ? stem : arena_printf(&e->arena, "schema-%s", stem);
}

bool export_reserve(struct schema_export *e, const char *path)
{
    char *lower = mem_strdup(path);
    for (char *c = lower; *c != '\0'; c++)
        if (*c >= 'A' && *c <= 'Z')
            *c = (char)(*c - 'A' + 'a');
    bool is_free = map_put(&e->paths, slice_str(lower), e) == NULL;
    mem_free(lower);
    return is_free;
}

void export_place(struct schema_export *e, struct exported_schema *s, const char *directory,
                  const char *suffix)
{
    const char *stem = arena_printf(&e->arena, "%s/%s%s", directory, export_stem(e, s->topic),
                                    s->is_key ? "-key" : "");
    s->path = arena_printf(&e->arena, "%s%s", stem, suffix);
    for (size_t i = 2; !export_reserve(e, s->path); i++)
        s->path = arena_printf(&e->arena, "%s-%zu%s", stem, i, suffix);
}

const char *export_directory(struct schema_export *e, const char *format, size_t index)
{
    return index == 0 ? format : arena_printf(&e->arena, "%s-%zu", format, index + 1);
}

void export_note_conflict(struct schema_export *e, const struct exported_schema *s,
                          const struct exported_schema *other, struct slice name)
{
    bytes_printf(&e->notes,
                 "note: %.*s and %.*s define %.*s differently, so generate %s into a separate "
                 "package\n",
                 SLICE_FMT(other->topic), SLICE_FMT(s->topic), SLICE_FMT(name), s->path);
}

void export_add(struct schema_export *e, const char *path, struct slice text)
{
    ASSERT(export_path_is_safe(slice_str(path)));
    MEM_ROOM(e->file, e->files_n, e->files_cap, 16);
    e->file[e->files_n++] = (struct exported_file){path, arena_copy(&e->arena, text)};
}

void export_add_json(struct schema_export *e, const char *path, struct slice json)
{
    struct bytes compact = {0}, out = {0};
    bool is_quoted = false;
    int depth = 0;
    json_squeeze(json, &compact);
    for (const char *c = bytes_cstr(&compact); *c != '\0'; c++) {
        bool opens = !is_quoted && (*c == '{' || *c == '[');
        if (!is_quoted && (*c == '}' || *c == ']'))
            bytes_printf(&out, "\n%*s", 2 * --depth, "");
        is_quoted ^= *c == '"';
        bytes_add_u8(&out, (uint8_t)*c);
        if (*c == '\\' || (opens && (c[1] == '}' || c[1] == ']')))
            bytes_add_u8(&out, (uint8_t) * ++c);
        else if (opens || (!is_quoted && *c == ','))
            bytes_printf(&out, "\n%*s", 2 * (depth += opens), "");
        else if (!is_quoted && *c == ':')
            bytes_add_u8(&out, ' ');
    }
    bytes_add_u8(&out, '\n');
    export_add(e, path, bytes_slice(&out));
    bytes_free(&compact);
    bytes_free(&out);
}

void export_fail(struct schema_export *e, const struct exported_schema *s, const char *reason)
{
    if (!e->error)
        e->error = arena_printf(&e->arena, "%.*s: %s.schema: %s", SLICE_FMT(s->topic),
                                s->is_key ? "key" : "value", reason);
}

bool export_parse(struct schema_export *e, const struct exported_schema *s, struct slice text,
                  struct json_doc *doc)
{
    bool is_json = json_parse(doc, text, &limits, NULL) == 0;
    if (!is_json)
        export_fail(e, s, doc->error);
    return is_json;
}

uint64_t export_hash_json(struct slice json)
{
    struct bytes canonical = {0};
    json_text_canonical(json, &limits, &canonical);
    uint64_t hash = hash_bytes(bytes_slice(&canonical), 0);
    bytes_free(&canonical);
    return hash;
}
