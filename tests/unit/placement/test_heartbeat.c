/* Heartbeats as bytes: back as they were, and nothing that is damaged. */
#include "catalogue/features.h"
#include "placement/heartbeat.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct heartbeat example(void)
{
    struct heartbeat h = {.node_id = 3,
                          .incarnation = 0xfedcba9876543210u,
                          .raft_id = 0x8000000000000001u,
                          .broker_epoch = 7,
                          .sent_boot_ms = 1234567890123,
                          .applied_version = 1000,
                          .enforced_version = 999,
                          .data_age_ms = 4,
                          .disk_age_ms = 0xffffffffu,
                          .ready = true,
                          .leaderships = 42};
    for (size_t i = 0; i < sizeof h.digest; i++)
        h.digest[i] = (uint8_t)(200 + i);
    return h;
}

static void check(const struct heartbeat *h)
{
    struct bytes b = {0};
    struct heartbeat back;
    heartbeat_encode(h, &b);
    assert_true(heartbeat_decode(bytes_slice(&b), &back));
    assert_int_equal(back.node_id, h->node_id);
    assert_true(back.incarnation == h->incarnation && back.raft_id == h->raft_id);
    assert_true(back.broker_epoch == h->broker_epoch && back.sent_boot_ms == h->sent_boot_ms);
    assert_true(back.applied_version == h->applied_version);
    assert_true(back.enforced_version == h->enforced_version);
    assert_memory_equal(back.digest, h->digest, sizeof h->digest);
    assert_int_equal(back.data_age_ms, h->data_age_ms);
    assert_int_equal(back.disk_age_ms, h->disk_age_ms);
    assert_int_equal(back.ready, h->ready);
    assert_int_equal(back.stopping, h->stopping);
    assert_int_equal(back.full, h->full);
    assert_int_equal(back.leaderships, h->leaderships);
    assert_int_equal(back.level, h->level);
    for (size_t n = 0; n < b.n; n++)
        assert_false(heartbeat_decode(slice_of(b.p, n), &back));
    b.p[0]++;
    assert_false(heartbeat_decode(bytes_slice(&b), &back));
    bytes_free(&b);
}

static void test_heartbeat(void **state)
{
    (void)state;
    struct heartbeat h = example();
    check(&h);
    h.ready = false;
    h.stopping = h.full = true;
    for (h.level = 0; h.level <= 16; h.level++)
        check(&h);
}

/* Peers are rejected by it, also those whose form of heartbeat is no longer read. */
static void test_the_level_of_any_release(void **state)
{
    (void)state;
    struct heartbeat h = example(), heard;
    h.has_vitals = true;
    for (h.level = 0; h.level <= VIEW_LEVEL_LAST; h.level++) {
        struct bytes b = {0};
        heartbeat_encode(&h, &b);
        b.p[0] = 2; /* the version that release 0.5.0 sent */
        assert_false(heartbeat_decode(bytes_slice(&b), &heard));
        assert_int_equal(heartbeat_level(bytes_slice(&b)), h.level);
        assert_int_equal(heartbeat_level(slice_of(b.p, 20)), 0);
        bytes_free(&b);
    }
}

static void test_answer(void **state)
{
    (void)state;
    for (int flags = 0; flags < 4; flags++) {
        struct heartbeat_answer a = {.controller = 2,
                                     .term = 1ull << 40,
                                     .version = 77,
                                     .sent_boot_ms = -5,
                                     .granted = flags & 1,
                                     .fenced = (flags & 2) != 0},
                                back;
        struct bytes b = {0};
        heartbeat_answer_encode(&a, &b);
        assert_true(heartbeat_answer_decode(bytes_slice(&b), &back));
        assert_int_equal(back.controller, 2);
        assert_true(back.term == a.term && back.version == 77 && back.sent_boot_ms == -5);
        assert_int_equal(back.granted, a.granted);
        assert_int_equal(back.fenced, a.fenced);
        for (size_t n = 0; n < b.n; n++)
            assert_false(heartbeat_answer_decode(slice_of(b.p, n), &back));
        bytes_free(&b);
    }
}

static void test_vitals_and_diagnoses(void **state)
{
    (void)state;
    struct heartbeat h = example(), heard;
    struct heartbeat_answer a = {.has_diagnoses = true,
                                 .diagnoses = {.wants_probes = true, .n = 1}},
                            told;
    struct bytes b = {0};
    h.has_vitals = true;
    h.vitals = (struct vitals_report){1, 2, 3, {2, {{4, 5, 6}, {7, 8, 9}}}, 10};
    check(&h);
    heartbeat_encode(&h, &b);
    assert_true(heartbeat_decode(bytes_slice(&b), &heard) && heard.has_vitals);
    assert_true(heard.vitals.sync_us == 1 && heard.vitals.paused_s == 2);
    assert_true(heard.vitals.unanswered_ms == 3 && heard.vitals.links.n == 2);
    assert_int_equal(heard.vitals.starved_ms, 10);
    assert_memory_equal(heard.vitals.links.item, h.vitals.links.item, sizeof h.vitals.links.item);
    bytes_clear(&b);
    a.diagnoses.item[0] =
        (struct diagnosis){3, FITNESS_ILL, {SYMPTOM_DISK_SLOW, 4, 5, 6, false}, 7, 8};
    heartbeat_answer_encode(&a, &b);
    assert_true(heartbeat_answer_decode(bytes_slice(&b), &told) && told.has_diagnoses);
    const struct diagnosis *d = told.diagnoses.item;
    assert_true(told.diagnoses.wants_probes && told.diagnoses.n == 1);
    assert_true(d->node == 3 && d->rank == FITNESS_ILL && d->ban_ms == 7 && d->left_ms == 8);
    assert_true(d->evidence.kind == SYMPTOM_DISK_SLOW && d->evidence.value == 4);
    assert_true(d->evidence.usual == 5 && d->evidence.peer == 6);
    for (size_t n = 0; n < b.n; n++)
        assert_false(heartbeat_answer_decode(slice_of(b.p, n), &told));
    b.p[b.n - 21] = SYMPTOM_KINDS;
    assert_false(heartbeat_answer_decode(bytes_slice(&b), &told));
    bytes_free(&b);
}

static void test_clock(void **state)
{
    (void)state;
    struct heartbeat_answer a = {.sent_boot_ms = 50, .wall_ms = 1000};
    int64_t ahead_ms = 0;
    heartbeat_clock_ahead(&a, 60, 21000, &ahead_ms);
    assert_int_equal(ahead_ms, 20000);
    heartbeat_clock_ahead(&a, 1050, 99000, &ahead_ms); /* old */
    a.wall_ms = 0;                                     /* of a leader that is not ready */
    heartbeat_clock_ahead(&a, 60, 21000, &ahead_ms);
    assert_int_equal(ahead_ms, 20000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_heartbeat),
                                       cmocka_unit_test(test_the_level_of_any_release),
                                       cmocka_unit_test(test_vitals_and_diagnoses),
                                       cmocka_unit_test(test_answer), cmocka_unit_test(test_clock)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
