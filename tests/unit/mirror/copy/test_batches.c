/* The conversion of a source's batches, and the lag. */
#include "mirror/copy/batches.h"
#include "mirror/copy/lag.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct bytes input, output, text;

/* Each letter is a record, and each '.' an offset without one. A record's time is its offset. */
static void add(int64_t base, const char *records, int32_t epoch, int codec)
{
    struct wire_batch_builder b;
    size_t at = input.n;
    wire_batch_builder_init(&b, codec);
    b.producer_id = 7;
    b.producer_epoch = 0;
    b.base_sequence = 0;
    for (int i = 0; records[i]; i++) {
        if (records[i] == '.')
            wire_batch_builder_skip(&b);
        else
            wire_batch_builder_add(&b, base + i, SLICE_NULL, slice_of(records + i, 1), NULL, 0);
    }
    assert_int_equal(wire_batch_builder_finish(&b, &input, NULL), 0);
    wire_batch_set_base_offset(input.p + at, base);
    wire_batch_set_leader_epoch(input.p + at, epoch);
    wire_batch_builder_free(&b);
}

/* `wanted` lists the records with their offsets, and then the end. */
static void expect(struct batches b, enum batches_result result, const char *wanted)
{
    struct wire_batch batch;
    struct wire_record_iter it;
    struct wire_record r;
    struct bytes scratch = {0};
    int64_t next = b.next;
    b.input = bytes_slice(&input);
    assert_int_equal(batches_convert(&b, &output), result);
    for (struct slice s = bytes_slice(&output); s.n > 0; s = slice_from(s, batch.bytes.n)) {
        assert_int_equal(wire_batch_parse(s, &batch, NULL) || wire_batch_check(&batch, NULL), 0);
        assert_true(batch.base_offset == next && batch.producer_id == -1);
        next = wire_batch_last_offset(&batch) + 1;
        wire_record_iter_open(&it, &batch, 1000, NULL, &scratch, NULL);
        while (wire_record_next(&it, &r, NULL) == 1) {
            assert_int_equal(wire_record_timestamp(&batch, &r), wire_record_offset(&batch, &r));
            bytes_printf(&text, "%c%lld ", *r.value.p, (long long)wire_record_offset(&batch, &r));
        }
    }
    assert_int_equal(b.next, next);
    bytes_printf(&text, "%lld", (long long)next);
    assert_string_equal(bytes_cstr(&text), wanted);
    bytes_free(&scratch);
    bytes_free(&output);
    bytes_free(&text);
}

static void test_a_start_within_a_batch(void **state)
{
    (void)state;
    for (int codec = 0; codec < WIRE_CODECS_N; codec++) {
        add(10, "ab.c.", 0, codec);
        expect((struct batches){.first = 11}, BATCHES_END, "b11 c13 15");
        expect((struct batches){.next = 12}, BATCHES_END, "c13 15");
        expect((struct batches){.next = 14}, BATCHES_END, "15");
        bytes_free(&input);
    }
}

static void test_what_ends_a_conversion(void **state)
{
    (void)state;
    add(0, "a", 1, 0);
    size_t second = input.n;
    add(9000000000, "b", 2, 0);
    assert_int_equal(batches_last_epoch(bytes_slice(&input)), 2);
    expect((struct batches){.max_epoch = 2}, BATCHES_END, "a0 b9000000000 9000000001");
    expect((struct batches){.max_epoch = 1}, BATCHES_NEW_EPOCH, "a0 1");
    expect((struct batches){.max_epoch = 2, .forbids_gaps = true}, BATCHES_COMPACTED, "a0 1");
    input.p[input.n - 2] ^= 1;
    expect((struct batches){.max_epoch = 2}, BATCHES_INVALID, "a0 1");
    input.p[second + 16] = 1;
    expect((struct batches){.max_epoch = 2}, BATCHES_OLD_FORMAT, "a0 1");
    while (--input.n >= second)
        expect((struct batches){.max_epoch = 2}, BATCHES_END, "a0 1");
    bytes_free(&input);
}

static void test_other_records_at_copied_offsets(void **state)
{
    (void)state;
    add(10, "abb", 0, 0);
    add(13, "c", 0, 0);
    expect((struct batches){.next = 13, .last = {10, 13, 12, true}, .forbids_gaps = true},
           BATCHES_END, "c13 14");
    expect((struct batches){.next = 13, .last = {10, 13, 99, false}}, BATCHES_END, "c13 14");
    expect((struct batches){.next = 13, .last = {5, 13, -1, false}}, BATCHES_END, "c13 14");
    expect((struct batches){.next = 13, .last = {10, 13, 99, true}}, BATCHES_DIVERGED, "13");
    expect((struct batches){.next = 13, .last = {11, 13, 12, true}}, BATCHES_DIVERGED, "13");
    expect((struct batches){.next = 12}, BATCHES_DIVERGED, "12");
    bytes_free(&input);
}

static void test_lag_is_never_understated(void **state)
{
    struct lag l;
    (void)state;
    lag_init(&l, 0);
    for (int64_t ms = 0; ms <= 60000; ms += 10) { /* the copy is 10 s behind */
        lag_observe(&l, ms, ms);
        lag_advance(&l, ms - 10000);
        if (ms >= 10000)
            assert_in_range(lag_age_ms(&l, ms), 10000, 12000);
    }
    lag_advance(&l, 60000);
    assert_int_equal(lag_age_ms(&l, 60100), 0);
    assert_int_equal(lag_age_ms(&l, 65000), 5000); /* the source is silent */
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_start_within_a_batch),
                                       cmocka_unit_test(test_what_ends_a_conversion),
                                       cmocka_unit_test(test_other_records_at_copied_offsets),
                                       cmocka_unit_test(test_lag_is_never_understated)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
