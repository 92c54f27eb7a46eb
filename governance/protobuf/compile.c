/* Compiles a schema text into tables, and determines which of its messages a value is. */
#include "protobuf/internal.h"
#include "protobuf/text.h"
#include "protobuf/wire.h"

#include "base/mem.h"

#include <stdio.h>

static int refuse(const struct proto_text_error *why, struct schema_problem *problem,
                  struct err *err)
{
    enum err_code code = why->limit ? ERR_LIMIT : ERR_INVALID;
    char at[200] = "its root";
    if (why->line > 0)
        snprintf(at, sizeof at, "%s%sline %d, column %d", why->file, why->file[0] ? " " : "",
                 why->line, why->column);
    else if (why->file[0])
        snprintf(at, sizeof at, "%s", why->file);
    if (problem) {
        *problem = (struct schema_problem){0};
        snprintf(problem->path, sizeof problem->path, "%s", at);
        snprintf(problem->rule, sizeof problem->rule, "%s", why->limit ? "limit" : "proto");
        memcpy(problem->message, why->message, sizeof problem->message);
    }
    return err_set(err, code, "schema at %s: %s", at, why->message);
}

static struct slice last_part(struct slice name)
{
    size_t from = name.n;
    while (from > 0 && name.p[from - 1] != '.')
        from--;
    return slice_of(name.p + from, name.n - from);
}

static const struct proto_message *message_of(const struct proto_schema *s, struct slice type)
{
    const struct proto_message *full = proto_find_message(s, type);
    for (uint32_t i = 0; i < s->top_n && !full; i++)
        if (slice_eq(last_part(s->top[i]->name), last_part(type)))
            full = s->top[i];
    return full;
}

const struct proto_message *proto_typed(const struct proto_message *root, struct slice type)
{
    return message_of(root->schema, type);
}

/* A placeholder root for a file that has only enums. Such a file is only imported, and no value
 * is validated against it. */
static const struct proto_message *no_message(struct proto_schema *s)
{
    struct proto_message *m = arena_zalloc(&s->arena, 1, sizeof *m);
    m->schema = s;
    m->name = SLICE_LIT("");
    return m;
}

/* A type can also name the event, as com.example.order.placed does. Messages are capitalized. */
static bool is_capitalized(struct slice type)
{
    const struct slice name = last_part(type);
    return name.n > 0 && name.p[0] >= 'A' && name.p[0] <= 'Z';
}

static void choose_root(struct proto_schema *s, struct slice type)
{
    s->root = s->top_n ? s->top[0] : no_message(s);
    if (type.n == 0)
        return;
    const struct proto_message *full = message_of(s, type);
    s->named = full != NULL;
    if (full)
        s->root = full;
    else if (s->top_n > 1 || (s->top_n == 1 && is_capitalized(type)))
        s->warning = slice_str(arena_printf(&s->arena,
                                            "has no message %.*s, which is the contract's type: "
                                            "values are validated as %.*s, the first message",
                                            SLICE_FMT(last_part(type)), SLICE_FMT(s->root->name)));
}

static bool is_oneof_of_messages(const struct proto_message *m)
{
    for (uint32_t i = 0; i < m->n; i++)
        if (m->field[i].oneof != 1 || !m->field[i].message)
            return false;
    return m->n > 0;
}

int proto_compile(struct slice text, const struct schema_reference *refs, size_t refs_n,
                  const struct schema_options *options, struct proto_message **out,
                  struct schema_problem *problem, struct err *err)
{
    const struct proto_text t = {
        .text = text, .refs = refs, .refs_n = refs_n, .bounded = options && options->bounded};
    struct proto_text_error why;
    struct bytes set = {0};
    bool ok = proto_text_read(&t, PROTO_TEXT_SET, &set, &why);
    struct proto_schema *s = ok ? proto_tables(bytes_slice(&set)) : NULL;
    bytes_free(&set);
    if (s && s->top_n == 0 && !(options && options->no_values)) {
        why = (struct proto_text_error){.message = "has no message"};
        arena_free(&s->arena);
        mem_free(s);
        s = NULL;
    }
    if (!s)
        return refuse(&why, problem, err);
    s->unknown = options && options->unknown_fields;
    choose_root(s, options ? options->type : SLICE_NULL);
    s->lists_types = options && options->lists_types;
    s->is_type_list = !s->named && is_oneof_of_messages(s->root);
    *out = (struct proto_message *)(uintptr_t)s->root;
    return 0;
}

void proto_free(struct proto_message *root)
{
    struct proto_schema *s = root ? root->schema : NULL;
    if (!s)
        return;
    arena_free(&s->arena);
    mem_free(s);
}

/* The format is a count followed by that many indexes, all as zigzag varints. A single zero
 * means the first message. */
const struct proto_message *proto_indexed(const struct proto_message *root, struct slice *index,
                                          struct schema_problem *problem)
{
    const struct proto_schema *s = root->schema;
    struct wire w = wire_of(*index);
    uint64_t n, i = 0;
    const struct proto_message *m = NULL;
    bool ok = wire_varint(&w, &n);
    n = (uint64_t)zigzag_decode(n);
    if (ok && n == 0)
        m = s->top[0];
    for (uint64_t k = 0; ok && k < n && (m || k == 0); k++) {
        struct proto_message *const *in = m ? m->inner : s->top;
        uint32_t in_n = m ? m->inner_n : s->top_n;
        ok = wire_varint(&w, &i);
        i = (uint64_t)zigzag_decode(i);
        m = ok && i < in_n ? in[i] : NULL;
    }
    if (m && (!s->named || m == root)) {
        *index = slice_of(w.p, (size_t)(w.end - w.p));
        return m;
    }
    if (problem) {
        *problem = (struct schema_problem){.rule = "message"};
        if (m)
            snprintf(problem->message, sizeof problem->message, "is a %.*s, but must be a %.*s",
                     SLICE_FMT(m->name), SLICE_FMT(root->name));
        else
            snprintf(
                problem->message, sizeof problem->message,
                "has a message index after the schema id that matches no message of the schema");
    }
    return NULL;
}

static bool find_path(struct proto_message *const *in, uint32_t n, const struct proto_message *m,
                      uint32_t *path, uint32_t *depth)
{
    uint32_t at = (*depth)++;
    for (path[at] = 0; path[at] < n; path[at]++) {
        const struct proto_message *one = in[path[at]];
        if (one == m || find_path(one->inner, one->inner_n, m, path, depth))
            return true;
    }
    *depth = at;
    return false;
}

void proto_put_index(const struct proto_message *root, struct bytes *out)
{
    const struct proto_schema *s = root->schema;
    uint32_t path[PROTO_SCHEMA_DEPTH_MAX + 16], depth = 0;
    uint8_t text[10];
    if (root == s->top[0] || !find_path(s->top, s->top_n, root, path, &depth)) {
        bytes_add_u8(out, 0);
        return;
    }
    bytes_add(out, text, varint_put(text, zigzag_encode(depth)));
    for (uint32_t i = 0; i < depth; i++)
        bytes_add(out, text, varint_put(text, zigzag_encode(path[i])));
}
