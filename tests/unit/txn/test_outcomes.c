/* A partition's memory of transactions against a model that is only the log: random histories of
 * batches, markers, watermarks, truncations, and restarts from the note. */
#include "txn/limits.h"
#include "txn/outcomes.h"

#include "base/random.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { PRODUCERS = 5, STEPS = 4000, SEEDS = 6 };
enum kind { BATCH, COMMIT, ABORT };

struct model {
    struct {
        enum kind kind;
        int64_t producer;
        struct bytes list;
    } at[STEPS];
    int64_t end, watermark;
    struct txn_outcomes *o;
    uint64_t rng;
    size_t lists_read;
};

static int64_t below(struct model *m, int64_t n)
{
    return (int64_t)(random_next(&m->rng) % (uint64_t)n);
}

/* Of the batch's transaction; m->end: it has none. */
static int64_t marker_of(const struct model *m, int64_t offset)
{
    int64_t i = offset;
    while (i < m->end && (m->at[i].kind == BATCH || m->at[i].producer != m->at[offset].producer))
        i++;
    return i;
}

static bool is_aborted(const struct model *m, int64_t offset)
{
    int64_t marker = marker_of(m, offset);
    return marker < m->end && m->at[marker].kind == ABORT;
}

static void append(struct model *m)
{
    int64_t offset = m->end++, producer = below(m, PRODUCERS), choice = below(m, 10);
    m->at[offset].kind = choice < 5 ? BATCH : choice < 6 ? COMMIT : ABORT;
    m->at[offset].producer = producer;
    bytes_clear(&m->at[offset].list);
    if (m->at[offset].kind == BATCH) {
        txn_outcomes_batch(m->o, producer, offset, offset, 0);
        return;
    }
    struct bytes bytes = {0};
    struct wire_batch batch;
    struct txn_marker read;
    txn_aborted_due(txn_outcomes_aborted(m->o), &m->at[offset].list);
    txn_marker_build(&(struct txn_marker){.producer_id = producer,
                                          .commit = m->at[offset].kind == COMMIT,
                                          .number = offset,
                                          .index = bytes_slice(&m->at[offset].list)},
                     0, &bytes);
    assert_int_equal(wire_batch_parse(bytes_slice(&bytes), &batch, NULL), 0);
    assert_int_equal(wire_batch_check(&batch, NULL), 0);
    assert_true(txn_marker_read(&batch, &read));
    txn_outcomes_marker(m->o, &read, offset, 0);
    bytes_free(&bytes);
}

static struct slice list_at(void *arg, int64_t offset)
{
    struct model *m = arg;
    m->lists_read++;
    return bytes_slice(&m->at[offset].list);
}

static void restart(struct model *m)
{
    struct bytes note = {0};
    txn_outcomes_encode(m->o, &note);
    assert_true(note.n < 2 * 32 * TXN_INDEX_EVERY); /* however many were aborted */
    txn_outcomes_free(m->o);
    m->o = txn_outcomes_new(1);
    assert_true(txn_outcomes_decode(m->o, bytes_slice(&note), list_at, m, 0));
    bytes_free(&note);
}

struct told {
    int64_t offset, producer, last_first;
    bool covers;
};

static void tell(void *arg, int64_t producer, int64_t first, int64_t marker)
{
    struct told *t = arg;
    assert_true(first > t->last_first);
    t->last_first = first;
    t->covers |= producer == t->producer && first <= t->offset && t->offset < marker;
}

static void compare(struct model *m)
{
    int64_t first_open = INT64_MAX, from = m->end > 200 ? m->end - 200 : 0;
    for (int64_t i = m->end - 1; i >= from; i--)
        if (m->at[i].kind == BATCH && marker_of(m, i) >= m->watermark)
            first_open = i;
    assert_int_equal(txn_outcomes_first_open(m->o, NULL), first_open);
    for (int64_t producer = 0; producer < PRODUCERS; producer++) {
        int64_t last = m->end - 1, open = -1;
        for (; last >= 0 && (m->at[last].producer != producer || m->at[last].kind == BATCH); last--)
            open = m->at[last].producer == producer ? last : open;
        assert_int_equal(txn_outcomes_writer(m->o, producer).last.number, last);
        assert_int_equal(txn_outcomes_writer(m->o, producer).open_offset, open);
    }
    int64_t offset = m->end ? below(m, m->end) : 0;
    if (!m->end || m->at[offset].kind != BATCH)
        return;
    if (offset < first_open)
        assert_in_range(txn_outcomes_markers_end(m->o, offset + 1), marker_of(m, offset) + 1,
                        m->end);
    struct told t = {offset, m->at[offset].producer, -1, false};
    txn_aborted_each(txn_outcomes_aborted(m->o), offset - below(m, 9), offset + 1 + below(m, 9),
                     tell, &t);
    assert_int_equal(t.covers, is_aborted(m, offset));
    assert_int_equal(txn_aborted_has(txn_outcomes_aborted(m->o), t.producer, offset), t.covers);
}

static void step(struct model *m)
{
    int64_t choice = below(m, 100), between = m->watermark + below(m, m->end - m->watermark + 1);
    if (choice < 83) {
        append(m);
    } else if (choice < 95) {
        txn_outcomes_settle(m->o, m->watermark = between);
    } else if (choice < 97) {
        assert_true(txn_outcomes_truncate(m->o, m->end = between));
    } else {
        restart(m);
    }
    txn_outcomes_check_invariants(m->o);
    compare(m);
}

static void test_histories(void **state)
{
    static struct model m;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        m = (struct model){.o = txn_outcomes_new(seed), .rng = seed};
        for (int i = 0; i < STEPS; i++)
            step(&m);
        assert_true(m.lists_read > 0);
        assert_false(txn_outcomes_truncate(m.o, 0)); /* what has settled is not taken back */
        txn_outcomes_free(m.o);
        for (int i = 0; i < STEPS; i++)
            bytes_free(&m.at[i].list);
    }
}

/* However many come and go, one whose transaction is open is never forgotten (KAFKA-9144). */
static void test_crowds(void **state)
{
    struct txn_outcomes *o = txn_outcomes_new(1);
    struct bytes note = {0};
    (void)state;
    txn_outcomes_marker(o, &(struct txn_marker){.commit = true, .number = 7}, 0, 0);
    txn_outcomes_batch(o, 0, 1, 1, 0);
    for (int64_t id = 1; id < 100000; id++) {
        txn_outcomes_marker(o, &(struct txn_marker){.producer_id = id, .commit = true}, id + 1, 0);
        txn_outcomes_settle(o, id + 2);
    }
    txn_outcomes_encode(o, &note);
    assert_true(note.n < 32 * TXN_PRODUCERS_MAX);
    txn_outcomes_expire(o, 2 * (int64_t)TXN_WRITER_EXPIRY_MS);
    assert_int_equal(txn_outcomes_writer(o, 0).open_offset, 1);
    assert_int_equal(txn_outcomes_writer(o, 0).last.number, 7);
    assert_int_equal(txn_outcomes_writer(o, 99999).last.number, -1);
    bytes_free(&note);
    txn_outcomes_free(o);
}

static void test_old_records_do_not_depend_on_new_markers(void **state)
{
    struct txn_outcomes *o = txn_outcomes_new(1);
    struct bytes list = {0};
    (void)state;
    for (int64_t offset = 0; offset < 100; offset += 10) {
        txn_outcomes_batch(o, 0, offset, offset, 0);
        txn_outcomes_marker(o, &(struct txn_marker){.commit = true}, offset + 5, 0);
    }
    txn_outcomes_settle(o, 100);
    assert_int_equal(txn_outcomes_markers_end(o, 11), 16);
    txn_aborted_put_revoked(&list, 0, 10, 15);
    txn_outcomes_marker(o, &(struct txn_marker){.index = bytes_slice(&list)}, 100, 0);
    assert_int_equal(txn_outcomes_markers_end(o, 11), 101);
    bytes_free(&list);
    txn_outcomes_free(o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_histories), cmocka_unit_test(test_crowds),
        cmocka_unit_test(test_old_records_do_not_depend_on_new_markers)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
