/* A group of the new protocol with classic members beside, through the history that the input says:
 * unit/group/modern_world.h. */
#include "../../unit/group/modern_world.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct modern_counts counts = {0};
    if (size > 0)
        modern_world_run(1, slice_of(data, size), &counts);
    return 0;
}
