#include "schema/record_types.h"

#include "avro/record_types.h"
#include "protobuf/record_types.h"
#include "schema/compiled.h"
#include "schema/proto_splice.h"
#include "json/record_types.h"

struct slice schema_listed_type(const struct schema *list, size_t i)
{
    const void *compiled = schema_compiled(list);
    switch (schema_format_of(list)) {
    case SCHEMA_AVRO:
        return avro_listed_type(compiled, i);
    case SCHEMA_PROTOBUF:
        return proto_name_of_type(proto_listed_type(compiled, i));
    case SCHEMA_JSON:
        return json_listed_type(compiled, i);
    default:
        return SLICE_NULL;
    }
}

bool schema_lists_type(const struct schema *list, struct slice name)
{
    struct slice listed;
    for (size_t i = 0; (listed = schema_listed_type(list, i)).p != NULL; i++)
        if (slice_eq(listed, name))
            return true;
    return false;
}

struct slice schema_value_type(const struct schema *writer, struct slice index)
{
    const void *compiled = schema_compiled(writer);
    switch (schema_format_of(writer)) {
    case SCHEMA_AVRO:
        return avro_own_type(compiled);
    case SCHEMA_PROTOBUF:
        return proto_name_of_type(proto_indexed(compiled, &index, NULL));
    case SCHEMA_JSON:
        return json_own_type(compiled);
    default:
        return SLICE_NULL;
    }
}

bool schema_writes_type(const struct schema *writer, struct slice name)
{
    if (schema_format_of(writer) == SCHEMA_PROTOBUF)
        return proto_declares_type(schema_compiled(writer), name);
    return name.n > 0 && slice_eq(schema_value_type(writer, SLICE_NULL), name);
}

bool schema_type_relates(const struct schema *list, const struct schema *writer, struct slice name,
                         enum type_relation relation)
{
    const void *listed = schema_compiled(list), *written = schema_compiled(writer);
    enum schema_format format = schema_format_of(list);
    if (format != schema_format_of(writer) || !schema_writes_type(writer, name))
        return false;
    if (relation == TYPE_RESOLVES)
        return format == SCHEMA_AVRO && avro_type_fits(listed, written, avro_resolves);
    bool exactly = relation == TYPE_IS_SAME;
    if (format == SCHEMA_AVRO)
        return avro_type_fits(listed, written, exactly ? avro_type_is_same : avro_type_is_read);
    return format == SCHEMA_PROTOBUF ? proto_type_fits(listed, written, name, exactly)
                                     : json_type_fits(listed, written, exactly);
}

bool schema_step_names_type(const struct schema *list, struct slice step)
{
    if (schema_format_of(list) == SCHEMA_PROTOBUF)
        return proto_step_names_type(schema_compiled(list), step);
    return schema_format_of(list) == SCHEMA_AVRO && !avro_own_type(schema_compiled(list)).p &&
           schema_lists_type(list, step);
}

/* Splices only where the contract has types that the newer file lacks, or lists them in a oneof. */
static bool replace_messages(const struct schema *list, struct slice text,
                             const struct schema *writer, struct slice newer, struct bytes *out)
{
    const struct proto_message *root = schema_compiled(list);
    size_t declared = 0, n = 0;
    for (struct slice name; (name = schema_listed_type(list, n)).p != NULL; n++)
        declared += schema_writes_type(writer, name);
    bool is_whole = proto_is_type_list(root) ? schema_writes_type(writer, proto_name_of_type(root))
                                             : declared == n;
    return declared > 0 && !is_whole && proto_splice_definitions(text, newer, out);
}

bool schema_replace_types(const struct schema *list, struct slice text, struct slice newer,
                          struct bytes *out)
{
    enum schema_format format = schema_format_of(list);
    struct schema *writer = NULL;
    bool replaced = false;
    if (schema_compile(format, newer, NULL, 0, &(struct schema_options){0}, &writer, NULL, NULL))
        return false;
    if (format == SCHEMA_PROTOBUF)
        replaced = replace_messages(list, text, writer, newer, out);
    else if (!schema_lists_type(list, schema_value_type(writer, SLICE_NULL)))
        replaced = false;
    else if (format == SCHEMA_AVRO)
        replaced = avro_inline_replacing(schema_compiled(list), schema_compiled(writer), out);
    else
        replaced = json_replace_type(schema_compiled(list), schema_compiled(writer), out);
    schema_unref(writer);
    return replaced;
}
