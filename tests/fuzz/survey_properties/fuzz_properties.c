/* A client's properties file, and each of its values as a JAAS entry. All results must be UTF-8. */
#include "base/check.h"
#include "base/codec.h"
#include "commands/survey/properties.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct property *last = NULL, *options = NULL;
    struct arena arena;
    arena_init(&arena, 0);
    (void)properties_parse(slice_of(data, size), &arena, &last, NULL);
    for (const struct property *p = last; p != NULL; p = p->earlier) {
        ASSERT(utf8_valid(slice_str(p->name)) && utf8_valid(slice_str(p->value)));
        (void)properties_parse_jaas(p->value, &arena, &options, NULL);
        for (const struct property *o = options; o != NULL; o = o->earlier)
            ASSERT(utf8_valid(slice_str(o->name)) && utf8_valid(slice_str(o->value)));
    }
    arena_free(&arena);
    return 0;
}
