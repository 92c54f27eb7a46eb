#include "base/mem.h"
#include "usage/account.h"
#include "usage/connections.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum { LIMIT = 400, AMPLE = 10000, OPENED_MAX = 4000 };

struct listener {
    struct account *account;
    struct connections *table;
    struct connection conn[OPENED_MAX];
    int64_t opened_n, open_n, descriptors;
};

static struct listener *listener_new(int64_t descriptors)
{
    struct listener *l = MEM_NEW(struct listener);
    l->account = account_new(1, NULL, NULL);
    l->table = connections_new(l->account, "table", LIMIT);
    l->descriptors = descriptors;
    return l;
}

static void listener_free(struct listener *l)
{
    for (int64_t i = 0; i < l->opened_n; i++)
        connections_remove(l->table, &l->conn[i]);
    connections_free(l->table);
    account_free(l->account);
    mem_free(l);
}

/* Each connection is one millisecond younger than the previous one. */
static struct connection *arrive(struct listener *l, const char *host)
{
    assert_true(l->opened_n < OPENED_MAX);
    struct connection *c = &l->conn[l->opened_n++];
    assert_true(++l->open_n <= l->descriptors && l->open_n <= connections_ceiling(LIMIT));
    connection_note(c, l->opened_n, false);
    l->open_n -= connections_arrive(l->table, c, slice_str(host), l->descriptors - l->open_n) != 0;
    return c;
}

/* Returns how many are admitted. The others stay until their places are needed. */
static int log_in(struct listener *l, const char *principal, int n, int64_t idle_before_ms)
{
    struct holder *h = account_holder(l->account, slice_str(principal));
    int admitted = 0;
    for (int i = 0; i < n; i++) {
        struct connection *c = arrive(l, "nat");
        struct connection_verdict v = connections_admit(l->table, c, h, idle_before_ms);
        admitted += v.is_admitted;
        l->open_n -= v.displaced != NULL;
        if (!v.is_admitted)
            connections_dismiss(l->table, c);
    }
    holder_unref(h);
    return admitted;
}

static int64_t held_by(struct listener *l, const char *principal)
{
    struct holder *h = account_holder(l->account, slice_str(principal));
    int64_t n = h->used[USAGE_CONNECTIONS];
    holder_unref(h);
    return n;
}

static void test_others_draw_on_the_reserve(void **state)
{
    (void)state;
    struct listener *l = listener_new(AMPLE);
    assert_int_equal(log_in(l, "ads", 1000, 0), LIMIT);
    for (int i = 0; i < 1000; i++)
        (void)arrive(l, "nat");
    assert_int_equal(log_in(l, "shop", 20, 0), 20);
    assert_int_equal(log_in(l, "ads", 1, 0), 0);
    assert_int_equal(held_by(l, "ads"), LIMIT);
    listener_free(l);
}

static void test_a_flood_displaces_only_its_own_address(void **state)
{
    (void)state;
    struct listener *l = listener_new(AMPLE);
    const struct connection *slow = arrive(l, "far");
    for (int i = 0; i < 2000; i++)
        (void)arrive(l, "flood");
    assert_int_equal(slow->state, CONNECTION_ARRIVED);
    listener_free(l);
}

static void test_without_descriptors_the_largest_is_displaced(void **state)
{
    (void)state;
    struct listener *l = listener_new(LIMIT);
    int most = log_in(l, "ads", 1000, 0);
    assert_int_equal(most, LIMIT - 32);
    assert_int_equal(log_in(l, "shop", 20, 0), 20);
    assert_int_equal(held_by(l, "ads"), most - 20);
    assert_int_equal(log_in(l, "shop", 1000, 0), most / 2 - 20);
    assert_int_equal(log_in(l, "ads", 10, 0), 0);
    listener_free(l);
}

static void test_equal_holders_do_not_displace_each_other(void **state)
{
    (void)state;
    struct listener *l = listener_new(LIMIT);
    int admitted = 0;
    for (int i = 0; i < 1000; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "app-%d", i);
        admitted += log_in(l, name, 1, 0);
    }
    assert_int_equal(admitted, LIMIT - 32);
    listener_free(l);
}

static void test_a_holder_replaces_only_its_idle_connections(void **state)
{
    (void)state;
    struct listener *l = listener_new(AMPLE);
    assert_int_equal(log_in(l, "ads", LIMIT, 0), LIMIT);
    for (int i = 1; i < LIMIT; i++)
        connection_note(&l->conn[i], 1, true);
    assert_int_equal(log_in(l, "ads", 100, LIMIT), 1);
    assert_int_equal(l->conn[0].state, CONNECTION_ABSENT);
    listener_free(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_others_draw_on_the_reserve),
        cmocka_unit_test(test_a_flood_displaces_only_its_own_address),
        cmocka_unit_test(test_without_descriptors_the_largest_is_displaced),
        cmocka_unit_test(test_equal_holders_do_not_displace_each_other),
        cmocka_unit_test(test_a_holder_replaces_only_its_idle_connections),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
