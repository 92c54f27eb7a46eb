#include "schema/cursor.h"

#include "avro/cursor.h"
#include "base/mem.h"
#include "msgpack/cursor.h"
#include "protobuf/cursor.h"
#include "protobuf/record_types.h"
#include "schema/compiled.h"

struct schema_types {
    struct arena arena;
    struct schema *schema;
    const struct cel_type *root;
    struct avro_types avro;
    const struct proto_types *protobuf;
    const struct proto_message *message; /* the one that `root` describes */
    bool is_any_message; /* a value is any of the listed types instead, and `root` is dynamic */
    const struct json_shape *shape;
};

struct schema_cursor {
    struct arena arena;
    const struct schema_types *types;
    struct schema *writer;
    const struct avro_binding *binding;
    const struct proto_message *message; /* the writer's version of the contract's message */
    const struct json_syntax *syntax;
};

/* `like` may be NULL. Otherwise, it selects the Protobuf message by its name. */
static struct schema_types *build_types(struct schema *s, const struct proto_message *like,
                                        bool standard)
{
    struct schema_types *t = MEM_NEW(struct schema_types);
    const void *compiled = schema_compiled(s);
    arena_init(&t->arena, 0);
    t->schema = schema_ref(s);
    switch (schema_format_of(s)) {
    case SCHEMA_BYTES:
        t->root = CEL_T(BYTES);
        break;
    case SCHEMA_AVRO:
        avro_types_init(&t->avro, compiled, standard, &t->arena);
        t->root = t->avro.root;
        break;
    case SCHEMA_PROTOBUF:
        t->message = like ? proto_counterpart(like, compiled) : compiled;
        t->protobuf = proto_types_new(t->message, standard, &t->arena);
        t->is_any_message = proto_has_other_types(like ? like : t->message);
        t->root = t->is_any_message ? CEL_T(DYN) : proto_value_type(t->protobuf, t->message);
        break;
    case SCHEMA_JSON:
    case SCHEMA_MSGPACK:
        t->shape = json_shape_new(compiled, standard, &t->arena);
        t->root = t->shape->type;
        break;
    }
    return t;
}

struct schema_types *schema_types_new(struct schema *s, bool standard)
{
    return build_types(s, NULL, standard);
}

struct schema_types *schema_types_of_version(const struct schema_types *current,
                                             struct schema *version, bool standard)
{
    return build_types(version, current->message, standard);
}

void schema_types_free(struct schema_types *t)
{
    if (!t)
        return;
    avro_types_free(&t->avro);
    arena_free(&t->arena);
    schema_unref(t->schema);
    mem_free(t);
}

const struct cel_type *schema_types_root(const struct schema_types *t)
{
    return t->root;
}

static bool same_type(const struct cel_type *was, const struct cel_type *now)
{
    for (; was->kind == now->kind && was->element; was = was->element)
        now = now->element;
    struct map symbols = {0};
    bool same = was->kind == now->kind;
    for (uint32_t i = 0; i < now->n_symbols; i++)
        map_put(&symbols, now->symbol(now->host, i), &symbols);
    for (uint32_t i = 0; same && i < was->n_symbols; i++)
        same = map_get(&symbols, was->symbol(was->host, i)) != NULL;
    map_free(&symbols);
    return same;
}

bool schema_types_same_root(const struct schema_types *was, const struct schema_types *now)
{
    if (was->protobuf && now->protobuf && was->root->name && now->root->name &&
        strcmp(was->root->name, now->root->name) != 0)
        return false;
    return same_type(was->root, now->root);
}

bool schema_types_same_field(const struct schema_types *was, struct cel_read a,
                             const struct schema_types *now, struct cel_read b)
{
    if (schema_format_of(was->schema) != schema_format_of(now->schema) ||
        a.field->optional != b.field->optional || !same_type(a.field->type, b.field->type))
        return false;
    if (was->protobuf)
        return proto_same_field(a.field, b.field);
    if (was->avro.schema)
        return avro_same_field(&was->avro, a.message, (size_t)(a.field - a.message->fields),
                               &now->avro, b.message, (size_t)(b.field - b.message->fields));
    const struct json_shape_field *x = a.field->host, *y = b.field->host;
    return slice_eq(x->fallback, y->fallback);
}

struct schema_cursor *schema_cursor_new(const struct schema_types *t, struct schema *writer)
{
    struct schema_cursor *c = MEM_NEW(struct schema_cursor);
    enum schema_format format = schema_format_of(writer);
    arena_init(&c->arena, 0);
    c->types = t;
    c->writer = schema_ref(writer);
    if (format == SCHEMA_AVRO && t->avro.schema)
        c->binding = avro_bind(&t->avro, schema_compiled(writer), &c->arena);
    else if (format == SCHEMA_PROTOBUF && t->protobuf)
        c->message = proto_counterpart(t->message, schema_compiled(writer));
    else if ((format == SCHEMA_JSON || format == SCHEMA_MSGPACK) && t->shape)
        c->syntax = format == SCHEMA_JSON ? &json_text_syntax : &msgpack_syntax;
    return c;
}

void schema_cursor_free(struct schema_cursor *c)
{
    if (!c)
        return;
    arena_free(&c->arena);
    schema_unref(c->writer);
    mem_free(c);
}

/* Reads the value as the contract's message of the name that the writer has given it. */
static void open_listed_message(const struct schema_cursor *c, struct slice *index,
                                struct slice *payload, struct cel_run *run, struct cel_value *out)
{
    const struct proto_message *written = proto_indexed(schema_compiled(c->writer), index, NULL);
    const struct proto_message *m =
        proto_named_type(c->types->message, proto_name_of_type(written));
    if (m)
        proto_cursor_read(proto_value_type(c->types->protobuf, m), *payload, run, out);
    else
        *out = cel_error("the value is not a type that the contract lists");
}

void schema_cursor_open(const struct schema_cursor *c, struct slice *index, struct slice *payload,
                        struct cel_run *run, struct cel_value *out)
{
    if (c->binding) {
        bool unencoded =
            index && avro_record_format.unencoded(schema_compiled(c->writer), *payload, NULL);
        avro_cursor_open(c->binding, *payload, unencoded, run, out);
    } else if (c->syntax) {
        c->syntax->value(run, c->types->shape, *payload, out);
    } else if (!c->message) {
        *out = schema_compiled(c->types->schema) ? cel_unreadable() : cel_bytes(*payload);
    } else if (index && c->types->is_any_message) {
        open_listed_message(c, index, payload, run, out);
    } else if (c->types->is_any_message) {
        proto_cursor_read(proto_value_type(c->types->protobuf, c->types->message), *payload, run,
                          out);
    } else if (index && proto_indexed(schema_compiled(c->writer), index, NULL) != c->message) {
        *out = cel_error("the value is not the message that the contract's rules describe");
    } else {
        proto_cursor_read(c->types->root, *payload, run, out);
    }
}

bool schema_keys_to_strings(const struct schema *s, struct slice *payload, struct arena *a)
{
    return schema_format_of(s) != SCHEMA_MSGPACK || msgpack_keys_to_strings(payload, a);
}
