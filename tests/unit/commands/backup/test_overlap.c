/* Which differences between a log and its saved batches show another history. */
#include "commands/backup/overlap.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Each character of `values` is one offset: a record with that value, or none for '-'. */
static void add_batch(struct bytes *out, int64_t first, int32_t epoch, const char *values)
{
    struct wire_batch_builder bb;
    size_t at = out->n;
    wire_batch_builder_init(&bb, WIRE_CODEC_GZIP);
    bb.times_given = true;
    bb.base_timestamp = bb.max_timestamp = 1;
    for (const char *v = values; *v != '\0'; v++)
        if (*v == '-')
            wire_batch_builder_skip(&bb);
        else
            wire_batch_builder_add(&bb, 1, SLICE_NULL, slice_of(v, 1), NULL, 0);
    assert_int_equal(wire_batch_builder_finish(&bb, out, NULL), 0);
    wire_batch_set_base_offset(out->p + at, first);
    wire_batch_set_leader_epoch(out->p + at, epoch);
    wire_batch_builder_free(&bb);
}

static void test_findings(void **state)
{
    enum { SAVED_EPOCH = 3, LATER_EPOCH = 4 };
    static const struct {
        int64_t first;
        const char *values;
        int32_t epoch;
        bool conflict, matched, rewritten;
    } cases[] = {
        {10, "ab-", SAVED_EPOCH, false, true, false},
        {10, "-b---", SAVED_EPOCH, false, true, false}, /* compacted since */
        {12, "c", SAVED_EPOCH, false, false, false},    /* a replica that has compacted less */
        {13, "dex", LATER_EPOCH, false, true, true},    /* restored, and continued */
        {13, "dx", SAVED_EPOCH, true, true, false}, /* an older disk that used the epoch again */
        {12, "c", LATER_EPOCH, true, false, false}, /* a new record where none was saved */
        {10, "x", LATER_EPOCH, true, false, false},
        {13, "--", LATER_EPOCH, false, false, false},
        {5, "xxxxx", LATER_EPOCH, false, false, false},  /* before the file */
        {15, "xxxxx", LATER_EPOCH, false, false, false}, /* after it */
    };
    struct bytes saved = {0};
    (void)state;
    add_batch(&saved, 10, SAVED_EPOCH, "ab-");
    add_batch(&saved, 13, SAVED_EPOCH, "de");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct overlap o = {0};
        struct bytes live = {0};
        struct wire_batch b;
        add_batch(&live, cases[i].first, cases[i].epoch, cases[i].values);
        assert_int_equal(wire_batch_parse(bytes_slice(&live), &b, NULL), 0);
        overlap_begin(&o, bytes_slice(&saved));
        overlap_take(&o, &b);
        assert_int_equal(o.conflict, cases[i].conflict);
        assert_int_equal(o.matched, cases[i].matched);
        assert_int_equal(o.rewritten, cases[i].rewritten);
        assert_int_equal(o.other_epoch, cases[i].epoch != SAVED_EPOCH && cases[i].first >= 10 &&
                                            cases[i].first < 15);
        overlap_free(&o);
        bytes_free(&live);
    }
    bytes_free(&saved);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_findings)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
