#include "avro/record_types.h"

#include "avro/internal.h"

static const struct avro_type *listed_record(const struct avro_schema *list, size_t i)
{
    const struct avro_type *root = list->root;
    if (root->kind != AVRO_UNION)
        return i == 0 && root->kind == AVRO_RECORD ? root : NULL;
    for (uint32_t k = 0; i == 0 && k < root->n; k++)
        if (root->part[k]->kind != AVRO_RECORD)
            return NULL;
    return i < root->n ? root->part[i] : NULL;
}

struct slice avro_listed_type(const struct avro_schema *list, size_t i)
{
    const struct avro_type *t = listed_record(list, i);
    return t != NULL ? t->name : SLICE_NULL;
}

struct slice avro_own_type(const struct avro_schema *s)
{
    return s->root->kind == AVRO_RECORD ? s->root->name : SLICE_NULL;
}

bool avro_type_is_same(const struct avro_schema *reader, const struct avro_schema *writer)
{
    const struct avro_schema *a = reader, *b = writer;
    return avro_likeness(a, b) != SCHEMA_DIFFERENT && avro_likeness(b, a) != SCHEMA_DIFFERENT;
}

bool avro_type_is_read(const struct avro_schema *reader, const struct avro_schema *writer)
{
    return avro_preserves(reader, writer, NULL);
}

bool avro_type_fits(const struct avro_schema *list, const struct avro_schema *writer,
                    avro_comparison *fits)
{
    struct avro_schema part = *list; /* borrows everything */
    for (size_t i = 0; (part.root = listed_record(list, i)) != NULL; i++)
        if (slice_eq(part.root->name, writer->root->name))
            return fits(&part, writer);
    return false;
}
