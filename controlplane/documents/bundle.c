#include "documents/bundle.h"

#include "base/json.h"
#include "base/map.h"
#include "base/mem.h"
#include "documents/limits.h"
#include "documents/text.h"
#include "documents/yaml_read.h"
#include "os/files.h"
#include "schema/pydantic.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

bool path_ends_with(const char *name, const char *end)
{
    size_t n = strlen(name), e = strlen(end);
    return n > e && strcasecmp(name + n - e, end) == 0; /* some systems write ORDERS.YML */
}

struct slice path_last_name(struct slice path)
{
    const uint8_t *slash = path.n > 0 ? memrchr(path.p, '/', path.n) : NULL;
    return slash ? slice_of(slash + 1, (size_t)(slice_end(path) - slash) - 1) : path;
}

/* A schema of several lines may begin with a comment. */
bool path_is_meant(struct slice s)
{
    bool begins = slice_starts(s, SLICE_LIT("./")) || slice_starts(s, SLICE_LIT("../")) ||
                  slice_starts(s, SLICE_LIT("/"));
    return begins && memchr(s.p, '\n', s.n) == NULL;
}

void path_beside(const char *file, struct slice relative, struct bytes *out)
{
    const char *slash = strrchr(file, '/');
    if (relative.p[0] != '/' && slash != NULL)
        bytes_add(out, file, (size_t)(slash - file) + 1);
    bytes_add_slice(out, slice_starts(relative, SLICE_LIT("./"))
                             ? slice_of(relative.p + 2, relative.n - 2)
                             : relative);
}

struct converted {
    const char *file;
    struct bytes json;
    uint32_t *line;
};

static int on_yaml(void *arg, struct slice json, const uint32_t *line, struct err *err)
{
    struct converted *c = arg;
    struct json_doc doc = {0};
    if (c->line != NULL)
        return err_set(err, ERR_INVALID,
                       "%s:%u: a second YAML document; this file may have only one", c->file,
                       line[0]);
    int rc = json_parse(&doc, json, NULL, err) != 0 ? err_wrap(err, "%s", c->file) : 0;
    if (rc == 0) {
        bytes_add_slice(&c->json, json);
        c->line = mem_alloc(doc.n * sizeof *line);
        memcpy(c->line, line, doc.n * sizeof *line);
    }
    json_free(&doc);
    return rc;
}

static int convert_yaml(const char *file, struct bytes *text, uint32_t **line, struct err *err)
{
    struct converted c = {.file = file};
    int rc = yaml_read_schema(file, bytes_slice(text), on_yaml, &c, err);
    if (rc == 0 && c.line == NULL)
        rc = err_set(err, ERR_INVALID, "%s is empty", file);
    bytes_free(text);
    *text = c.json;
    if (line != NULL)
        *line = c.line;
    else
        mem_free(c.line);
    return rc;
}

/* Overwrites a member and its comma with spaces. Lines keep their numbers. */
static void blank_member(struct bytes *text, const struct json_doc *doc, uint32_t name)
{
    uint32_t next_name = doc->node[name + 1].next;
    for (size_t i = doc->node[name].start - 1; i < doc->node[next_name].start - 1; i++)
        text->p[i] = text->p[i] == '\n' ? '\n' : ' ';
}

/* The usual JSON parsers keep the last of the members that have one name. */
static void drop_repeated_members(const char *file, struct bytes *text)
{
    static const struct json_limits limits = {.max_depth = 256, .allow_duplicates = true};
    struct json_doc doc = {0};
    struct bytes original = {0};
    bytes_add_slice(&original, bytes_slice(text));
    bool is_json = json_parse(&doc, bytes_slice(&original), &limits, NULL) == 0;
    for (uint32_t object = 0; is_json && object < doc.n; object++) {
        struct map seen = {0};
        uint32_t i = json_type(&doc, object) == JSON_OBJECT ? json_first(&doc, object) : JSON_NONE;
        for (; i != JSON_NONE; i = json_sibling(&doc, object, i + 1)) {
            const struct json_node *earlier = map_put(&seen, json_raw(&doc, i), &doc.node[i]);
            if (earlier == NULL)
                continue;
            blank_member(text, &doc, (uint32_t)(earlier - doc.node));
            (void)fprintf(stderr,
                          "writ: warning: %s:%zu: the member \"%.*s\" is ignored, because line %zu "
                          "has the same name\n",
                          file, text_line(doc.text, earlier->start), SLICE_FMT(json_raw(&doc, i)),
                          text_line(doc.text, doc.node[i].start));
        }
        map_free(&seen);
    }
    json_free(&doc);
    bytes_free(&original);
}

int bundle_read(const char *file, enum bundle_syntax syntax, struct bytes *text, uint32_t **line,
                struct err *err)
{
    static const struct json_limits limits = {.max_depth = 256};
    struct json_doc doc = {0};
    int rc = file_read_text(file, DOCUMENTS_FILE_MAX_BYTES, text, err);
    if (rc != 0 || syntax == BUNDLE_TEXT)
        return rc;
    bool yaml = path_ends_with(file, ".yaml") || path_ends_with(file, ".yml");
    if (syntax == BUNDLE_AVRO && !yaml)
        avro_blank_comments(text->p, text->n);
    rc = json_parse(&doc, bytes_slice(text), &limits, NULL);
    if (rc == ERR_INVALID && syntax == BUNDLE_JSON_SCHEMA && !yaml) {
        drop_repeated_members(file, text);
        rc = json_parse(&doc, bytes_slice(text), &limits, NULL);
    }
    if (rc != ERR_INVALID)
        rc = 0; /* the node reports exceeded limits */
    else if (path_ends_with(file, ".avdl"))
        rc =
            err_set(err, ERR_INVALID,
                    "%s is Avro IDL. Convert it with `avro-tools idl2schemata %s .` and use one of "
                    "the resulting .avsc files",
                    file, file);
    else
        rc = yaml ? convert_yaml(file, text, line, err) : text_refuse_json(file, &doc, err);
    json_free(&doc);
    return rc;
}

void bundles_add(struct bundles *b, const char *pointer, const char *file)
{
    MEM_ROOM(b->item, b->n, b->cap, 4);
    b->item[b->n++] = (struct bundled){mem_strdup(pointer), mem_strdup(file)};
}

/* Finds where the message mentions this pointer, or a location below it. */
static const char *place_in(const char *message, const char *pointer)
{
    const char *at = strstr(message, pointer);
    return at != NULL && strchr("/: ),", at[strlen(pointer)]) != NULL ? at : NULL;
}

void bundles_put_message(const struct bundles *b, const char *message, struct bytes *out)
{
    const struct bundled *best = NULL;
    for (size_t i = 0; i < b->n; i++)
        if (place_in(message, b->item[i].pointer) != NULL &&
            (best == NULL || strlen(best->pointer) < strlen(b->item[i].pointer)))
            best = &b->item[i];
    const char *at = best != NULL ? place_in(message, best->pointer) : message;
    bytes_add(out, message, (size_t)(at - message));
    if (best != NULL) {
        at += strlen(best->pointer);
        bytes_printf(out, "%s%s", best->file, *at == '/' ? " " : "");
    }
    bytes_add_str(out, at);
}

void bundles_free(struct bundles *b)
{
    for (size_t i = 0; i < b->n; i++) {
        mem_free(b->item[i].pointer);
        mem_free(b->item[i].file);
    }
    mem_free(b->item);
    *b = (struct bundles){0};
}

void bundle_repair_pydantic(const char *file, struct bytes *text, struct bytes *notes)
{
    struct pydantic_repair repair;
    pydantic_repair(bytes_slice(text), PYDANTIC_IF_RECOGNIZED, &repair);
    if (repair.text.n > 0) {
        bytes_clear(text);
        bytes_add_slice(text, bytes_slice(&repair.text));
    }
    for (size_t i = 0; i < PYDANTIC_TODOS; i++)
        if (repair.todo[i].n > 0)
            bytes_printf(notes, "%s: TODO: %s\n", file, bytes_cstr(&repair.todo[i]));
    pydantic_repair_free(&repair);
}
