#include "protobuf/record_types.h"

#include "protobuf/internal.h"

bool proto_is_type_list(const struct proto_message *root)
{
    return root->schema->is_type_list;
}

const struct proto_message *proto_listed_type(const struct proto_message *root, size_t i)
{
    const struct proto_schema *s = root->schema;
    if (s->named)
        return i == 0 ? s->root : NULL;
    if (s->is_type_list)
        return i < s->root->n ? s->root->field[i].message : NULL;
    return i < s->top_n ? s->top[i] : NULL;
}

bool proto_has_other_types(const struct proto_message *root)
{
    return root->schema->lists_types &&
           (proto_is_type_list(root) || proto_listed_type(root, 1) != NULL);
}

struct slice proto_name_of_type(const struct proto_message *m)
{
    return m != NULL ? m->name : SLICE_NULL;
}

const struct proto_message *proto_named_type(const struct proto_message *root, struct slice name)
{
    return name.n > 0 ? proto_find_message(root->schema, name) : NULL;
}

bool proto_declares_type(const struct proto_message *writer, struct slice name)
{
    const struct proto_message *m = proto_named_type(writer, name);
    return m != NULL && !m->imported;
}

bool proto_type_fits(const struct proto_message *list, const struct proto_message *writer,
                     struct slice name, bool exactly)
{
    const struct proto_message *listed = proto_named_type(list, name);
    if (listed == NULL)
        return false;
    if (exactly)
        return proto_same_message(listed, proto_named_type(writer, name));
    /* A schema whose root is named is compared in that message alone. */
    struct proto_schema schema = *listed->schema;
    struct proto_message reader = *listed;
    schema.named = true;
    schema.root = &reader;
    reader.schema = &schema;
    return proto_reads(&reader, proto_named_type(writer, name), NULL);
}

static bool has_field_named(const struct proto_message *m, struct slice name)
{
    return proto_find_name(m->by_name, m->by_name_n, name) != UINT32_MAX;
}

bool proto_step_names_type(const struct proto_message *root, struct slice step)
{
    bool names_type = proto_is_type_list(root) && has_field_named(root, step);
    for (uint32_t i = 0; names_type && i < root->n; i++)
        names_type = !has_field_named(root->field[i].message, step);
    return names_type;
}
