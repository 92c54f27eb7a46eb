/* Which transactions and offsets a cut has, from logs of __consumer_offsets read in its phases. */
#include "commands/backup/cut_log.h"

#include "group/kinds.h"
#include "txn/marker.h"
#include "wire/message.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { GROUPS = 0, COORDINATOR = 1 }; /* partitions */

static void take(struct cut_log *c, int32_t partition, struct bytes *batch)
{
    struct wire_batch b;
    assert_int_equal(wire_batch_parse(bytes_slice(batch), &b, NULL), 0);
    cut_log_take(c, partition, &b);
    bytes_free(batch);
}

/* Takes the key. `message` NULL: a tombstone. */
static void record(struct cut_log *c, int32_t partition, struct bytes *key, enum wire_data kind,
                   const void *message)
{
    struct wire_batch_builder bb;
    struct bytes value = {0}, batch = {0};
    bytes_add_be16(&value, 0);
    if (message != NULL)
        assert_int_equal(wire_encode_data(kind, 0, message, &value), 0);
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    wire_batch_builder_add(&bb, 1, bytes_slice(key),
                           message != NULL ? bytes_slice(&value) : SLICE_NULL, NULL, 0);
    assert_int_equal(wire_batch_builder_finish(&bb, &batch, NULL), 0);
    take(c, partition, &batch);
    wire_batch_builder_free(&bb);
    bytes_free(&value);
    bytes_free(key);
}

static void commit_offset(struct cut_log *c, int64_t offset)
{
    struct wire_offset_commit_key k = {SLICE_LIT("g"), SLICE_LIT("t"), 0};
    struct wire_offset_commit_value v = wire_offset_commit_value_default;
    struct bytes key = {0};
    v.offset = offset;
    bytes_add_be16(&key, RECORD_OFFSET);
    assert_int_equal(wire_encode_data(WIRE_DATA_offset_commit_key, 1, &k, &key), 0);
    record(c, GROUPS, &key, WIRE_DATA_offset_commit_value, offset >= 0 ? &v : NULL);
}

/* The producer's transactions below `next` are decided. */
static void decide(struct cut_log *c, int64_t producer, int64_t next)
{
    struct wire_txn_state_value v = {.producer_id = producer, .number = next};
    struct bytes key = {0};
    bytes_add_be16(&key, RECORD_TRANSACTION);
    record(c, COORDINATOR, &key, WIRE_DATA_txn_state_value, &v);
}

static void send_offset(struct cut_log *c, int64_t producer, int64_t number, int64_t offset)
{
    struct wire_txn_offsets_value_item item = {.group = SLICE_LIT("g"),
                                               .topic = SLICE_LIT("t"),
                                               .offset = offset,
                                               .metadata = SLICE_LIT("")};
    struct wire_txn_offsets_value v = {.number = number, .items = &item, .items_n = 1};
    struct bytes key = {0};
    bytes_add_be16(&key, RECORD_TRANSACTION_OFFSETS);
    bytes_add_be64(&key, (uint64_t)producer);
    record(c, GROUPS, &key, WIRE_DATA_txn_offsets_value, &v);
}

static void mark(struct cut_log *c, int64_t producer, int64_t number, bool commit)
{
    struct bytes batch = {0};
    txn_marker_build(
        &(struct txn_marker){.producer_id = producer, .number = number, .commit = commit}, 1,
        &batch);
    take(c, GROUPS, &batch);
}

static int64_t finish(struct cut_log *c)
{
    cut_log_finish(c);
    const struct offset *o = offsets_get(&c->offsets, SLICE_LIT("g"), SLICE_LIT("t"), 0);
    int64_t offset = o != NULL ? o->offset : -1;
    cut_log_free(c);
    return offset;
}

static void offsets_are_those_of_the_first_phase(void **state)
{
    struct cut_log c;
    (void)state;
    cut_log_init(&c);
    commit_offset(&c, 3);
    c.phase = CUT_DECISIONS;
    commit_offset(&c, 4);
    assert_int_equal(finish(&c), 3);
    cut_log_init(&c);
    commit_offset(&c, 3);
    commit_offset(&c, -1);
    assert_int_equal(finish(&c), -1);
}

static void late_offsets_follow_their_transaction(void **state)
{
    (void)state;
    for (int commit = 0; commit < 2; commit++) {
        struct cut_log c;
        cut_log_init(&c);
        commit_offset(&c, 1);
        c.phase = CUT_DECISIONS;
        decide(&c, 7, 5);
        c.phase = CUT_REST;
        send_offset(&c, 7, 4, 10);
        assert_true(cut_log_waits(&c, GROUPS));
        mark(&c, 7, 3, true); /* of the transaction before, sent again */
        assert_true(cut_log_waits(&c, GROUPS));
        mark(&c, 7, 4, commit);
        send_offset(&c, 7, 5, 20); /* the next one is outside the cut */
        assert_false(cut_log_waits(&c, GROUPS));
        decide(&c, 7, 6);
        mark(&c, 7, 5, true);
        commit_offset(&c, 20);
        assert_true(cut_log_has(&c, 7, 4));
        assert_false(cut_log_has(&c, 7, 5));
        assert_true(cut_log_has_decision(&c, 7, 5));
        assert_false(cut_log_has_decision(&c, 7, 6));
        assert_int_equal(finish(&c), commit ? 10 : 1);
    }
}

/* The marker is in the log before the offsets that it commits. */
static void a_marker_is_enough(void **state)
{
    struct cut_log c;
    (void)state;
    cut_log_init(&c);
    send_offset(&c, 7, 0, 10);
    mark(&c, 7, 0, true);
    c.phase = CUT_DECISIONS;
    decide(&c, 7, 1);
    assert_int_equal(finish(&c), 10);
}

static void new_producers_are_outside_and_forgotten_ones_inside(void **state)
{
    struct cut_log c;
    (void)state;
    cut_log_init(&c);
    c.phase = CUT_REST;
    send_offset(&c, 8, 0, 10);
    decide(&c, 8, 1);
    mark(&c, 8, 0, true);
    assert_false(cut_log_has(&c, 8, 0));
    assert_true(cut_log_has(&c, 9, 1000));
    assert_int_equal(finish(&c), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(offsets_are_those_of_the_first_phase),
        cmocka_unit_test(late_offsets_follow_their_transaction),
        cmocka_unit_test(a_marker_is_enough),
        cmocka_unit_test(new_producers_are_outside_and_forgotten_ones_inside),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
