/* The response to a link's HTTP upgrade has the same result however it is split. */
#include "base/check.h"
#include "gateway/outbound.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct foreign_upgrade whole = {0}, split = {0};
    enum upgrade_result result = UPGRADE_INCOMPLETE;
    for (size_t i = 0; i < size && result == UPGRADE_INCOMPLETE; i++)
        result = foreign_upgrade_read(&split, slice_of(data + i, 1));
    ASSERT(size == 0 || foreign_upgrade_read(&whole, slice_of(data, size)) == result);
    return 0;
}
