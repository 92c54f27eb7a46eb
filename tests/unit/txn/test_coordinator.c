/* The coordinator alone, for what a broker's tests cannot bring about: stale leaders, a log that
 * stores nothing, epochs that run out. */
#include "txn/coordinator.h"
#include "txn/limits.h"

#include "usage/share.h"
#include "wire/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

struct play {
    struct txn_coordinator *c;
    struct account *account;
    struct share *memory;
    struct txn_out out;
    struct txn_call call;
    uint64_t written;
    int32_t leader_epoch;
    int64_t next_id;
    bool gone;
    struct bytes record; /* the last one */
};

static const struct txn_partition place = {.partition = 3};

static uint64_t put(void *arg, struct slice id, struct slice value, struct holder *holder)
{
    struct play *p = arg;
    (void)holder;
    bytes_clear(&p->record);
    bytes_add_slice(&p->record, value);
    p->gone = id.n && !value.p;
    return ++p->written;
}

static bool has_room(void *arg, struct holder *holder, size_t bytes)
{
    (void)arg, (void)holder, (void)bytes;
    return true;
}

static int32_t leader_epoch(void *arg, const uint8_t topic[16], int32_t partition)
{
    (void)topic, (void)partition;
    return ((struct play *)arg)->leader_epoch;
}

static void store(struct play *p)
{
    txn_coordinator_stored(p->c, p->written, p->call.now);
    txn_coordinator_check_invariants(p->c);
}

static void init(struct play *p)
{
    struct txn_init init = {.timeout_ms = 1000, .unused_id = -1};
    int16_t error = TXN_WAIT;
    for (int i = 0; i < 5 && error; i++, store(p))
        if ((error = txn_init(p->c, &p->call, &init)) == TXN_NEEDS_ID)
            init.unused_id = p->next_id++;
    assert_int_equal(error, 0);
    p->call.producer_id = init.producer_id;
    p->call.epoch = init.epoch;
    txn_out_clear(&p->out);
}

static void coordinate(struct play *p, uint64_t last_connection)
{
    p->c = txn_coordinator_new(&(struct txn_coordinator_config){.timeout_max_ms = 1000,
                                                                .last_connection = last_connection,
                                                                .out = &p->out,
                                                                .account = p->account,
                                                                .memory = p->memory,
                                                                .arg = p,
                                                                .put = put,
                                                                .has_room = has_room,
                                                                .leader_epoch = leader_epoch});
}

static void begin(struct play *p)
{
    *p = (struct play){.call = {.id = SLICE_LIT("a"), .producer_id = -1, .epoch = -1}};
    p->account = account_new(1, NULL, NULL);
    p->memory = share_new(p->account, "memory", INT64_MAX);
    coordinate(p, 0);
    init(p);
}

static void finish(struct play *p)
{
    txn_coordinator_free(p->c);
    assert_int_equal(share_used(p->memory), 0);
    share_free(p->memory);
    account_free(p->account);
    txn_out_free(&p->out);
    bytes_free(&p->record);
}

static int16_t add(struct play *p)
{
    return txn_add(p->c, &p->call, &place, 1);
}

static void commit_one(struct play *p)
{
    assert_int_equal(add(p), TXN_WAIT);
    store(p);
    assert_int_equal(add(p), 0);
    assert_int_equal(txn_end(p->c, &p->call, true), TXN_WAIT);
    assert_int_equal(p->out.post[p->out.posts_n - 1].kind, TXN_PERMIT); /* no marker yet */
    store(p);
    assert_int_equal(p->out.post[p->out.posts_n - 1].kind, TXN_COMMIT);
    assert_int_equal(txn_end(p->c, &p->call, true), 0);
}

static void test_the_next_begins_when_the_marker_is_appended(void **state)
{
    struct play p;
    (void)state;
    begin(&p);
    p.leader_epoch = 5;
    commit_one(&p);
    struct wire_txn_post heard = p.out.post[p.out.posts_n - 1];
    uint64_t written = p.written;
    assert_int_equal(add(&p), TXN_WAIT);
    heard.kind = TXN_APPENDED;
    heard.leader_epoch = 4; /* not the one that has the permit */
    txn_hear(p.c, &heard, p.call.now);
    assert_int_equal(add(&p), TXN_WAIT);
    heard.leader_epoch = 5;
    txn_hear(p.c, &heard, p.call.now);
    assert_int_equal(add(&p), 0);
    assert_int_equal(p.out.post[p.out.posts_n - 1].after, heard.number);
    assert_int_equal(p.written, written); /* the partition was still listed */
    assert_int_equal(txn_end(p.c, &p.call, true), TXN_WAIT);
    assert_int_equal(p.written, written); /* one ending at a time */
    finish(&p);
}

static void test_a_partition_that_is_away_holds_up_no_other(void **state)
{
    static const struct txn_partition other = {.partition = 4};
    struct play p;
    (void)state;
    begin(&p);
    commit_one(&p); /* its marker is never confirmed */
    assert_int_equal(txn_add(p.c, &p.call, &other, 1), TXN_WAIT);
    store(&p);
    assert_int_equal(txn_add(p.c, &p.call, &other, 1), 0);
    size_t aborts = 0;
    for (; p.call.now.now_ms < 3000; p.call.now.now_ms += 50, store(&p))
        txn_coordinator_tick(p.c, p.call.now);
    for (size_t i = 0; i < p.out.posts_n; i++) {
        aborts += p.out.post[i].kind == TXN_ABORT;
        assert_true(p.out.post[i].kind != TXN_ABORT || p.out.post[i].partition == other.partition);
    }
    assert_true(aborts > 0);
    txn_end(p.c, &p.call, true);
    store(&p);
    assert_int_equal(txn_end(p.c, &p.call, true), WIRE_E_PRODUCER_FENCED);
    finish(&p);
}

static void test_a_replaced_one_fences_nobody(void **state)
{
    struct play p;
    (void)state;
    begin(&p);
    p.call.epoch++; /* from its successor */
    assert_int_equal(add(&p), TXN_WAIT);
    struct wire_txn_post ask = {.kind = TXN_ASK, .transactional_id = SLICE_LIT("b"), .number = -1};
    txn_hear(p.c, &ask, p.call.now);
    assert_int_equal(p.out.post[0].error_code, WIRE_E_CONCURRENT_TRANSACTIONS);
    store(&p); /* it does lead */
    assert_int_equal(p.out.woken_n, 1);
    assert_int_equal(add(&p), WIRE_E_PRODUCER_FENCED);
    finish(&p);
}

static void test_a_replaced_one_fences_nobody_at_init_or_end(void **state)
{
    struct play p;
    struct txn_init again = {.timeout_ms = 1000, .unused_id = -1};
    (void)state;
    begin(&p);
    p.call.epoch++;
    for (int round = 0; round < 2; round++, p.call.now.now_ms += TXN_CONFIRMED_MS) {
        assert_int_equal(txn_init(p.c, &p.call, &again), TXN_WAIT);
        assert_int_equal(txn_end(p.c, &p.call, true), TXN_WAIT);
        store(&p);
        assert_int_equal(txn_init(p.c, &p.call, &again), WIRE_E_PRODUCER_FENCED);
        assert_int_equal(txn_end(p.c, &p.call, true), WIRE_E_PRODUCER_FENCED);
    }
    finish(&p);
}

static void test_requests_in_doubt_are_bounded_and_woken_on_resignation(void **state)
{
    struct play p;
    (void)state;
    begin(&p);
    p.call.epoch++;
    for (p.call.request = 1; p.call.request <= TXN_DOUBTERS_MAX; p.call.request++)
        assert_int_equal(add(&p), TXN_WAIT);
    assert_int_equal(add(&p), WIRE_E_COORDINATOR_NOT_AVAILABLE);
    txn_coordinator_free(p.c);
    p.c = NULL;
    assert_int_equal(p.out.woken_n, TXN_DOUBTERS_MAX);
    finish(&p);
}

static void test_epochs_run_out(void **state)
{
    struct play p;
    (void)state;
    begin(&p);
    struct txn_call before = p.call;
    for (int i = 0; i < INT16_MAX && p.call.producer_id == 0; i++) {
        before = p.call;
        init(&p);
    }
    assert_true(p.call.producer_id == 1 && p.call.epoch == 0);
    p.call = before; /* the answer was lost */
    init(&p);
    assert_true(p.call.producer_id == 1 && p.call.epoch == 0);
    finish(&p);
}

static void test_a_deleted_topic_holds_nothing_up_and_ids_expire(void **state)
{
    struct play p;
    struct txn_stats stats;
    (void)state;
    begin(&p);
    commit_one(&p);
    p.leader_epoch = -1;
    for (int i = 0; i < 9 && !p.gone; i++) {
        p.call.now.now_ms = txn_coordinator_deadline_ms(p.c);
        txn_coordinator_tick(p.c, p.call.now);
        store(&p);
    }
    txn_coordinator_stats(p.c, &stats);
    assert_true(p.gone && stats.ids == 0 && p.call.now.now_ms >= TXN_EXPIRY_DEFAULT_MS);
    finish(&p);
}

/* Lets the ID shrink. */
static void rest(struct play *p)
{
    for (int i = 0; i < 4; i++, store(p)) {
        p->call.now.now_ms += TXN_TIDY_MS;
        txn_coordinator_tick(p->c, p->call.now);
    }
    assert_in_range(share_used(p->memory), 1, 64);
}

static void test_a_finished_id_still_fences_and_repeats_its_commit(void **state)
{
    struct play p;
    (void)state;
    begin(&p);
    p.call.connection = 9;
    commit_one(&p);
    struct wire_txn_post heard = p.out.post[p.out.posts_n - 1];
    heard.kind = TXN_STORED;
    txn_hear(p.c, &heard, p.call.now);
    rest(&p);
    uint64_t written = p.written;
    assert_int_equal(txn_end(p.c, &p.call, true), 0);
    assert_int_equal(p.written, written);
    rest(&p);
    p.call.connection = 8; /* one that the client has abandoned */
    assert_int_equal(add(&p), TXN_LATE);
    p.call.connection = 9;
    rest(&p);
    struct txn_call zombie = p.call;
    p.call.producer_id = p.call.epoch = -1;
    init(&p);
    assert_true(p.call.producer_id == zombie.producer_id && p.call.epoch == zombie.epoch + 1);
    rest(&p);
    zombie.now = p.call.now;
    assert_int_equal(txn_end(p.c, &zombie, true), TXN_WAIT);
    store(&p);
    assert_int_equal(txn_end(p.c, &zombie, true), WIRE_E_PRODUCER_FENCED);
    finish(&p);
}

static void test_a_new_coordinator_ignores_an_end_on_an_older_connection(void **state)
{
    struct play p;
    (void)state;
    begin(&p);
    txn_coordinator_free(p.c);
    coordinate(&p, 9);
    assert_true(
        txn_coordinator_load(p.c, p.call.id, bytes_slice(&p.record), SLICE_LIT(""), p.call.now));
    txn_coordinator_loaded(p.c, p.call.now);
    p.call.connection = 8;
    assert_int_equal(add(&p), TXN_WAIT);
    store(&p);
    for (p.call.connection = 7; p.call.connection <= 9; p.call.connection += 2)
        assert_int_equal(txn_end(p.c, &p.call, false), TXN_LATE);
    p.call.connection = 8; /* the producer evidently still uses it */
    assert_int_equal(txn_end(p.c, &p.call, true), TXN_WAIT);
    store(&p);
    assert_int_equal(txn_end(p.c, &p.call, true), 0);
    finish(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_next_begins_when_the_marker_is_appended),
        cmocka_unit_test(test_a_partition_that_is_away_holds_up_no_other),
        cmocka_unit_test(test_a_replaced_one_fences_nobody),
        cmocka_unit_test(test_a_replaced_one_fences_nobody_at_init_or_end),
        cmocka_unit_test(test_requests_in_doubt_are_bounded_and_woken_on_resignation),
        cmocka_unit_test(test_a_new_coordinator_ignores_an_end_on_an_older_connection),
        cmocka_unit_test(test_epochs_run_out),
        cmocka_unit_test(test_a_finished_id_still_fences_and_repeats_its_commit),
        cmocka_unit_test(test_a_deleted_topic_holds_nothing_up_and_ids_expire),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
