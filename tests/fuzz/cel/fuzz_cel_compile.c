/* A byte of modes, then any text as an expression. */
#include "properties.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size > 0)
        check_expression(data[0], slice_of(data + 1, size - 1), SLICE_LIT("o-1"));
    return 0;
}
