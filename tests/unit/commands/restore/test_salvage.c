/* Whatever is damaged in a file, the result covers its offsets, and no batch moves or changes. */
#include "commands/restore/salvage.h"

#include "wire/batch.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { BATCHES = 4, OFFSETS = 3, FIRST = 100, END = FIRST + BATCHES * OFFSETS, EPOCH = 7 };

static void fill(uint8_t file[BATCHES][WIRE_BATCH_HEADER_BYTES])
{
    memset(file, 0, (size_t)BATCHES * WIRE_BATCH_HEADER_BYTES);
    for (int64_t i = 0; i < BATCHES; i++)
        wire_batch_put_empty(file[i], FIRST + i * OFFSETS, FIRST + (i + 1) * OFFSETS - 1, EPOCH);
}

/* The number of offsets that are lost. The file's own batches have an epoch other than 0. */
static int64_t salvaged(struct slice file, int64_t end)
{
    struct salvage s = {0};
    struct bytes out = {0};
    struct wire_batch b;
    int64_t next = FIRST, kept = 0;
    salvage_batches(file, SLICE_NULL, FIRST, end, &out, &s);
    for (size_t at = 0; at < out.n; at += b.bytes.n) {
        assert_int_equal(wire_batch_parse(slice_of(out.p + at, out.n - at), &b, NULL), 0);
        assert_int_equal(wire_batch_check(&b, NULL), 0);
        assert_int_equal(b.base_offset, next);
        next = wire_batch_last_offset(&b) + 1;
        if (b.partition_leader_epoch != 0) {
            assert_int_equal((b.base_offset - FIRST) % OFFSETS, 0);
            kept += next - b.base_offset;
        }
    }
    assert_int_equal(next, end);
    assert_int_equal(s.lost, end - FIRST - kept);
    bytes_free(&out);
    return s.lost;
}

static void a_flipped_bit_costs_one_batch(void **state)
{
    enum { LENGTH_AT = 8, EPOCH_AT = 12, MAGIC_AT = 16 };
    uint8_t file[BATCHES][WIRE_BATCH_HEADER_BYTES];
    (void)state;
    for (size_t i = 0; i < BATCHES; i++)
        for (size_t bit = 0; bit < (size_t)8 * WIRE_BATCH_HEADER_BYTES; bit++) {
            size_t at = bit / 8;
            bool framing = (at >= LENGTH_AT && at < EPOCH_AT) || at == MAGIC_AT;
            fill(file);
            file[i][at] ^= (uint8_t)(1 << bit % 8);
            int64_t lost = salvaged(slice_of(file, sizeof file), END);
            assert_true(lost <= (int64_t)(framing ? BATCHES - i : 1) * OFFSETS);
        }
}

static void a_short_file_keeps_its_whole_batches(void **state)
{
    uint8_t file[BATCHES][WIRE_BATCH_HEADER_BYTES];
    (void)state;
    fill(file);
    for (size_t n = 0; n <= sizeof file; n++)
        assert_int_equal(salvaged(slice_of(file, n), END),
                         (BATCHES - n / WIRE_BATCH_HEADER_BYTES) * OFFSETS);
    assert_int_equal(salvaged(SLICE_NULL, INT64_C(5) << 31), (INT64_C(5) << 31) - FIRST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_flipped_bit_costs_one_batch),
        cmocka_unit_test(a_short_file_keeps_its_whole_batches),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
