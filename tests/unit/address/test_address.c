/* Names with several addresses: listening at all of them, and look-ups that nobody waits for. */
#include "address/address.h"
#include "resolver.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static struct resolver_name names[] = {
    {.name = "two.test", .address = {"127.0.0.1", "127.0.0.2", "127.0.0.1"}},
    {.name = "half.test", .address = {"192.0.2.1", "127.0.0.1"}},
    {.name = "elsewhere.test", .address = {"192.0.2.1"}},
    {.name = "slow.test", .address = {"127.0.0.1"}, .delay_ms = 300},
    {.name = "dead.test"},
    {0},
};

static struct address_doors open_at(const char *host, int port, int want)
{
    struct addresses at;
    struct address_doors doors = {0};
    struct err err = {0};
    int rc = address_find(host, port, &at, &err);
    if (!rc)
        rc = address_listen(&at, 5, &doors, &err);
    if (rc != want)
        fail_msg("%s: %d, %s", host, rc, err.msg);
    return doors;
}

static bool reaches(const char *host, int port)
{
    struct addresses at;
    assert_true(address_number(host, port, &at));
    int fd = socket(at.v[0].at.ss_family, SOCK_STREAM, 0);
    bool ok = connect(fd, (struct sockaddr *)&at.v[0].at, at.v[0].size) == 0;
    close(fd);
    return ok;
}

static void test_listens_at_all_addresses(void **state)
{
    (void)state;
    struct address_doors doors = open_at("two.test", 0, 0);
    assert_int_equal(doors.n, 2); /* what is said twice counts once */
    assert_true(reaches("127.0.0.1", doors.port) && reaches("127.0.0.2", doors.port));
    assert_false(reaches("127.0.0.3", doors.port));
    open_at("two.test", doors.port, ERR_UNAVAILABLE); /* in use: may pass */
    address_close(&doors);

    doors = open_at("half.test", 0, 0); /* one of them is not of this machine */
    assert_int_equal(doors.n, 1);
    address_close(&doors);
    open_at("elsewhere.test", 0, ERR_UNAVAILABLE);
    open_at("dead.test", 0, ERR_UNAVAILABLE);

    doors = open_at("*", 0, 0);
    assert_true(reaches("127.0.0.1", doors.port) && reaches("127.0.0.3", doors.port));
    address_close(&doors);
}

static void test_taken_apart_and_put_together(void **state)
{
    (void)state;
    char host[256], text[300];
    int port;
    assert_true(address_split("a.b:0", host, &port));
    assert_int_equal(port, 0);
    assert_true(address_split("[fe80::1]:9092", host, &port));
    assert_string_equal(host, "fe80::1");
    address_join(host, port, text, sizeof text);
    assert_string_equal(text, "[fe80::1]:9092");
    address_join("a.b", 0, text, sizeof text);
    assert_string_equal(text, "a.b:0");
    static const char *const bad[] = {"",      ":",     ":1",      "a:",   "a:b",
                                      "a:1b",  "a:-1",  "[]:1",    "[a:1", "a:123456",
                                      "::1:1", "a b:1", "h/../x:1"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_false(address_split(bad[i], host, &port));
}

static void test_texts(void **state)
{
    (void)state;
    struct addresses at;
    char text[ADDRESS_TEXT_BYTES];
    assert_false(address_number("two.test", 1, &at));
    assert_true(address_number("::1", 9092, &at));
    address_text(&at.v[0], text);
    assert_string_equal(text, "[::1]:9092");
    assert_true(address_is_loopback(&at.v[0]));
    assert_true(address_number("10.0.0.1", 1, &at));
    address_set_port(&at.v[0], 65535);
    address_text(&at.v[0], text);
    assert_string_equal(text, "10.0.0.1:65535");
    assert_false(address_is_loopback(&at.v[0]));
}

static void on_wake(void *arg)
{
    atomic_fetch_add((_Atomic int *)arg, 1);
}

static void test_nobody_waits_for_a_resolver(void **state)
{
    (void)state;
    _Atomic int woken = 0, never = 0;
    struct addresses at = {0};
    struct err err = {0};
    struct address_search *slow = address_search_start("slow.test", 7, on_wake, &woken);
    struct address_search *dead = address_search_start("dead.test", 7, on_wake, &woken);
    struct address_search *dropped = address_search_start("slow.test", 7, on_wake, &never);
    assert_non_null(slow);
    address_search_drop(dropped); /* and its thread ends when it ends */
    for (int i = 0; i < 60000 && atomic_load(&woken) < 2; i++)
        usleep(1000);
    assert_true(address_search_ended(slow) && address_search_ended(dead));
    assert_int_equal(address_search_take(slow, &at, &err), 0);
    assert_int_equal(at.n, 1);
    assert_int_equal(address_port(&at.v[0]), 7);
    assert_int_equal(address_search_take(dead, &at, &err), ERR_UNAVAILABLE);
    assert_int_equal(at.n, 1); /* the last answer stays */
    usleep(400000);
    assert_int_equal(atomic_load(&never), 0);
    dropped = address_search_start("dead.test", 7, on_wake, &woken);
    for (int i = 0; i < 5000 && !address_search_ended(dropped); i++)
        usleep(1000);
    address_search_drop(dropped);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_listens_at_all_addresses),
        cmocka_unit_test(test_taken_apart_and_put_together),
        cmocka_unit_test(test_texts),
        cmocka_unit_test(test_nobody_waits_for_a_resolver),
    };
    resolver_names = names;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
