/* The input is the body of an encoded table, and gets a valid header. Whatever is read from it
 * stays within the bounds, and can be encoded and read again. */
#include "base/check.h"
#include "base/crc32c.h"
#include "flows/encoding.h"

enum { ROWS = 8 };
#define NOW_MS INT64_C(1800000000000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct flows *f = flows_new(1, ROWS, NOW_MS), *copy = flows_new(2, ROWS, NOW_MS);
    struct telemetry *t = telemetry_new(1, ROWS);
    const struct telemetry_client *client[ROWS];
    struct bytes text = {0};
    (void)flows_generation(slice_of(data, size));
    bytes_add_str(&text, "WRITflo1");
    bytes_add_be32(&text, (uint32_t)size);
    bytes_add_be32(&text, crc32c(0, data, size));
    bytes_add(&text, data, size);
    (void)flows_decode(bytes_slice(&text), f, t);
    ASSERT(flows_size(f) <= ROWS && telemetry_size(t) <= ROWS);
    flows_sort(f);
    for (size_t i = 0; i < flows_size(f); i++) {
        ASSERT(flows_find(f, &flows_at(f, i)->id) == flows_at(f, i));
        ASSERT(flow_rates(flows_at(f, i), NOW_MS).records >= 0);
        (void)telemetry_of(t, &flows_at(f, i)->id, client, ROWS);
    }
    bytes_clear(&text);
    flows_encode(
        f, &(struct flows_selection){.minutes = FLOW_MINUTES, .telemetry = t, .generation = 1},
        &text);
    bool valid = flows_decode(bytes_slice(&text), copy, t);
    ASSERT(valid && flows_size(copy) == flows_size(f));
    flows_expire(f, NOW_MS);
    bytes_free(&text);
    telemetry_free(t);
    flows_free(copy);
    flows_free(f);
    return 0;
}
