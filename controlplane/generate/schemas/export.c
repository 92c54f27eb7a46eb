#include "generate/schemas/internal.h"

#include "base/mem.h"

#include <stdlib.h>

static int compare_schemas(const void *a, const void *b)
{
    const struct exported_schema *x = a, *y = b;
    int order = slice_cmp(x->topic, y->topic);
    return order != 0 ? order : (int)x->is_key - (int)y->is_key;
}

void schema_export_make(struct schema_export *e, struct exported_schema *schema, size_t n)
{
    if (n > 0)
        qsort(schema, n, sizeof *schema, compare_schemas);
    for (size_t i = 1; i < n; i++)
        if (compare_schemas(&schema[i - 1], &schema[i]) == 0)
            export_fail(e, &schema[i], "two documents define this topic; remove one of them");
    export_json(e, schema, n);
    export_avro(e, schema, n);
    export_protobuf(e, schema, n);
}

void schema_export_free(struct schema_export *e)
{
    mem_free(e->file);
    map_free(&e->paths);
    bytes_free(&e->notes);
    arena_free(&e->arena);
}
