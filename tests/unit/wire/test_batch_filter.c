#include "wire/batch_filter.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define TIME 1700000000000
enum { RECORDS = 6, BASE = 100, EPOCH = 7, MAX_BYTES = 1 << 20 };

struct choice {
    unsigned drop, replace, fail; /* a bit for each offset delta */
};

static int decide(void *ctx, const struct wire_batch *b, const struct wire_record *record,
                  struct wire_replacement *with)
{
    const struct choice *c = ctx;
    unsigned bit = 1U << (wire_record_offset(b, record) - BASE);
    if (c->fail & bit) {
        return ERR_LIMIT;
    }
    if (c->replace & bit) {
        with->value = SLICE_LIT("other");
        return WIRE_FILTER_REPLACE;
    }
    return c->drop & bit ? WIRE_FILTER_DROP : WIRE_FILTER_KEEP;
}

static struct wire_batch parsed(const struct bytes *bytes)
{
    struct wire_batch b;
    assert_int_equal(wire_batch_parse(bytes_slice(bytes), &b, NULL), 0);
    assert_int_equal(wire_batch_check(&b, NULL), 0);
    assert_int_equal(b.bytes.n, bytes->n);
    return b;
}

static struct bytes sample(int codec)
{
    struct wire_record_header header = {SLICE_LIT("name"), SLICE_LIT("text")};
    struct wire_batch_builder bb;
    struct bytes out = {0};
    wire_batch_builder_init(&bb, codec);
    bb.attributes = WIRE_BATCH_TRANSACTIONAL;
    bb.producer_id = 9;
    bb.producer_epoch = 2;
    bb.base_sequence = 40;
    for (int i = 0; i < RECORDS; i++) {
        wire_batch_builder_add(&bb, TIME + i, SLICE_LIT("key"), SLICE_LIT("value"), &header, 1);
    }
    assert_int_equal(wire_batch_builder_finish(&bb, &out, NULL), 0);
    wire_batch_builder_free(&bb);
    wire_batch_set_base_offset(out.p, BASE);
    wire_batch_set_leader_epoch(out.p, EPOCH);
    return out;
}

static struct bytes filtered(const struct bytes *in, struct choice c)
{
    struct wire_filter f = {.decide = decide, .ctx = &c, .max_bytes = MAX_BYTES};
    struct wire_batch b = parsed(in);
    struct bytes out = {0};
    assert_int_equal(wire_batch_filter(&f, &b, &out, NULL), c.fail ? ERR_LIMIT : 0);
    wire_filter_free(&f);
    return out;
}

static void assert_result(const struct bytes *out, struct choice c, int codec)
{
    struct wire_batch b = parsed(out);
    struct wire_record_iter it;
    struct wire_record r;
    struct bytes scratch = {0};
    int64_t newest = -1;
    assert_true(b.base_offset == BASE && wire_batch_offsets(&b) == RECORDS);
    assert_true(b.partition_leader_epoch == EPOCH && b.producer_id == 9);
    assert_true(b.producer_epoch == 2 && b.base_sequence == 40);
    assert_int_equal(b.attributes, WIRE_BATCH_TRANSACTIONAL | (b.records_count ? codec : 0));
    wire_record_iter_open(&it, &b, MAX_BYTES, NULL, &scratch, NULL);
    for (int i = 0; i < RECORDS; i++) {
        bool is_replaced = c.replace >> i & 1;
        if (!is_replaced && (c.drop >> i & 1)) {
            continue;
        }
        newest = TIME + i;
        assert_int_equal(wire_record_next(&it, &r, NULL), 1);
        assert_true(r.offset_delta == i && wire_record_timestamp(&b, &r) == newest);
        assert_true(slice_eq(r.key, SLICE_LIT("key")));
        assert_true(slice_eq(r.value, is_replaced ? SLICE_LIT("other") : SLICE_LIT("value")));
        assert_int_equal(r.headers_count, !is_replaced);
    }
    assert_int_equal(wire_record_next(&it, &r, NULL), 0);
    assert_int_equal(b.max_timestamp, newest);
    bytes_free(&scratch);
}

static void every_subset_in_one_step_or_two(void **state)
{
    (void)state;
    for (int codec = 0; codec < WIRE_CODECS_N; codec++) {
        struct bytes in = sample(codec);
        for (unsigned drop = 0; drop < 1U << RECORDS; drop++) {
            struct choice all = {.drop = drop}, mixed = {.drop = drop, .replace = 4};
            struct bytes once = filtered(&in, all), replaced = filtered(&in, mixed);
            struct bytes half = filtered(&in, (struct choice){.drop = drop & 0x15});
            struct bytes twice = filtered(&half, all);
            assert_result(&once, all, codec);
            assert_result(&replaced, mixed, codec);
            assert_true(slice_eq(bytes_slice(&once), bytes_slice(&twice)));
            bytes_free(&once);
            bytes_free(&replaced);
            bytes_free(&half);
            bytes_free(&twice);
        }
        bytes_free(&in);
    }
}

static void markers_stay_and_errors_add_nothing(void **state)
{
    (void)state;
    struct bytes in = sample(WIRE_CODEC_NONE);
    struct bytes out = filtered(&in, (struct choice){.drop = 1, .fail = 8});
    assert_int_equal(out.n, 0);
    bytes_free(&out);
    wire_batch_set_attributes(in.p, in.n, WIRE_BATCH_TRANSACTIONAL | WIRE_BATCH_CONTROL);
    out = filtered(&in, (struct choice){.drop = ~0U});
    assert_true(slice_eq(bytes_slice(&in), bytes_slice(&out)));
    bytes_free(&out);
    bytes_free(&in);
}

static int enlarge(void *ctx, const struct wire_batch *b, const struct wire_record *record,
                   struct wire_replacement *with)
{
    static const char value[200];
    const int64_t *from = ctx;
    with->value = slice_of(value, sizeof value);
    return wire_record_offset(b, record) < *from ? WIRE_FILTER_DROP : WIRE_FILTER_REPLACE;
}

/* Asserts that the result has all records from `from` to its end, which it returns. */
static int64_t filter_rest(const struct wire_batch *in, int64_t from, size_t max_bytes)
{
    struct wire_filter f = {.decide = enlarge, .ctx = &from, .max_bytes = max_bytes};
    struct bytes out = {0}, scratch = {0};
    struct wire_record_iter it;
    struct wire_record r;
    size_t size_bytes = 0;
    int64_t next = from;
    assert_int_equal(wire_batch_filter(&f, in, &out, NULL), 0);
    struct wire_batch b = parsed(&out);
    wire_record_iter_open(&it, &b, MAX_BYTES, NULL, &scratch, NULL);
    while (wire_record_next(&it, &r, NULL) == 1) {
        assert_int_equal(wire_record_offset(&b, &r), next++);
        size_bytes += r.bytes.n;
    }
    assert_true(next > from && (size_bytes <= max_bytes || next == from + 1));
    assert_int_equal(wire_batch_last_offset(&b), next - 1);
    assert_int_equal(b.max_timestamp, TIME + next - 1 - BASE);
    assert_int_equal(f.rest_delta, (next - BASE) % RECORDS);
    assert_true(!f.rest_delta || size_bytes + r.bytes.n > max_bytes);
    wire_filter_free(&f);
    bytes_free(&out);
    bytes_free(&scratch);
    return next;
}

static void large_replacements_come_in_parts(void **state)
{
    (void)state;
    for (int codec = 0; codec < WIRE_CODECS_N; codec++) {
        struct bytes in = sample(codec);
        struct wire_batch b = parsed(&in);
        for (size_t max_bytes = 200; max_bytes < 1400; max_bytes += 13) {
            for (int64_t from = BASE; from < BASE + RECORDS;) {
                from = filter_rest(&b, from, max_bytes);
            }
        }
        bytes_free(&in);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_subset_in_one_step_or_two),
        cmocka_unit_test(markers_stay_and_errors_add_nothing),
        cmocka_unit_test(large_replacements_come_in_parts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
