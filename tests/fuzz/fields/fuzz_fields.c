/* Any text, as a schema of each format, gives a tree within the limits. */
#include "base/check.h"
#include "fields/tree.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const formats[] = {"json", "avro", "protobuf"};
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        struct arena a;
        arena_init(&a, 0);
        struct body_schema_fields tree =
            fields_make_tree(formats[i], slice_of(data, size), SLICE_LIT("Order"), &a);
        ASSERT(tree.fields.n <= TREE_FIELDS_MAX);
        BODY_EACH (field, tree.fields)
            ASSERT(field->depth <= TREE_DEPTH_MAX);
        arena_free(&a);
    }
    return 0;
}
