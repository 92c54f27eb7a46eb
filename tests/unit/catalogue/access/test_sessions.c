/* The bounded list of sessions that have ended. */
#include "catalogue/access/sessions.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define START_MS INT64_C(1790000000000)

struct list {
    uint64_t floor;
    struct bytes ids;
};

static bool has_ended(const struct list *l, uint64_t id)
{
    return sessions_have_ended((struct sessions_ended){l->floor, bytes_slice(&l->ids)}, id);
}

static void end(struct list *l, uint64_t id, int64_t now_ms)
{
    struct bytes ids = {0};
    l->floor =
        sessions_end((struct sessions_ended){l->floor, bytes_slice(&l->ids)}, id, now_ms, &ids);
    bytes_free(&l->ids);
    l->ids = ids;
}

static void test_only_the_named_sessions_end(void **state)
{
    struct list l = {0};
    (void)state;
    for (uint32_t i = 0; i < 50; i++)
        end(&l, session_id(START_MS, i * 7 % 50 * 4), START_MS);
    for (uint32_t i = 0; i < 100; i++)
        assert_int_equal(has_ended(&l, session_id(START_MS, 2 * i)), i % 2 == 0);
    assert_false(has_ended(&l, session_id(START_MS - 1000, 0)));
    bytes_free(&l.ids);
}

static void test_expired_sessions_are_dropped(void **state)
{
    struct list l = {0};
    int64_t later_ms = START_MS + SESSION_LIFETIME_MAX_MS + 3000;
    (void)state;
    end(&l, session_id(START_MS, 8), START_MS);
    end(&l, session_id(later_ms, 8), later_ms);
    assert_int_equal(l.ids.n, 8);
    assert_true(has_ended(&l, session_id(START_MS, 8)));
    assert_false(has_ended(&l, session_id(later_ms - SESSION_LIFETIME_MAX_MS, 0)));
    bytes_free(&l.ids);
}

static void test_a_full_list_revives_no_session(void **state)
{
    enum { N = SESSIONS_ENDED_MAX + 100 };
    struct list l = {0};
    (void)state;
    for (int64_t i = 0; i < N; i++)
        end(&l, session_id(START_MS + 1000 * i, 8), START_MS + 1000 * i);
    assert_int_equal(l.ids.n, 8 * SESSIONS_ENDED_MAX);
    for (int64_t i = 0; i < N; i++) {
        assert_true(has_ended(&l, session_id(START_MS + 1000 * i, 8)));
        assert_int_equal(has_ended(&l, session_id(START_MS + 1000 * i, 2)), i < 100);
    }
    bytes_free(&l.ids);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_the_named_sessions_end),
                                       cmocka_unit_test(test_expired_sessions_are_dropped),
                                       cmocka_unit_test(test_a_full_list_revives_no_session)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
