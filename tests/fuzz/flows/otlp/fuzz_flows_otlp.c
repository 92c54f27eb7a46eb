/* A client's push: only finite values are reported, and the group lies within the input. */
#include "base/check.h"
#include "flows/telemetry.h"

#include <math.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct telemetry_client c = {0};
    (void)telemetry_parse(slice_of(data, size), &c);
    ASSERT(c.reported >> TELEMETRY_METRICS == 0);
    ASSERT(c.group.n == 0 || (c.group.p >= data && slice_end(c.group) <= data + size));
    for (size_t i = 0; i < TELEMETRY_METRICS; i++)
        ASSERT(isfinite(c.value[i]));
    return 0;
}
