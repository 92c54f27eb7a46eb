/* The limits on connections to brokers apply to all loops together. */
#include "events/client/pool.h"
#include "events/loop/state.h"
#include "usage/share.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

enum { LOOPS = 3, OWN_NODE = 1, OTHER_NODE = 2, ATTEMPTS_MAX = 2000 };

static int64_t mock_now_ms(const struct gateway *g)
{
    (void)g;
    return 1;
}

static void mock_random(struct gateway *g, void *out, size_t n)
{
    (void)g;
    memset(out, 1, n);
}

static struct upstream *mock_open(struct gateway *g, int32_t node, const struct caller *caller,
                                  const struct upstream_handler *handler, void *arg)
{
    (void)g, (void)node, (void)caller, (void)handler;
    return arg;
}

static void mock_send(struct upstream *u, struct slice bytes)
{
    (void)u, (void)bytes;
}

static void mock_close(struct upstream *u)
{
    (void)u;
}

static void mock_lock(const struct gateway *g)
{
    (void)g;
}

static const struct gateway_io io = {
    .now_ms = mock_now_ms,
    .random = mock_random,
    .loops = {.lock = mock_lock, .unlock = mock_lock},
    .upstream = {.open = mock_open, .send = mock_send, .close = mock_close}};

/* Each loop in turn starts as many long polls as it can. */
static void expect_polls(int32_t node, size_t of_first, size_t of_further)
{
    struct gateway g[LOOPS];
    struct pool *pool[LOOPS];
    struct attempt *sent[ATTEMPTS_MAX];
    size_t n = 0;
    gateway_init(g, &io, (struct gateway_settings){.node_id = OWN_NODE, .max_connections = 10000});
    for (int i = 0; i < LOOPS; i++) {
        if (i > 0)
            gateway_init_beside(&g[i], g);
        pool[i] = pool_new(&g[i]);
        size_t before = n;
        for (; n < ATTEMPTS_MAX; n++) {
            sent[n] =
                pool_send(pool[i], &g[i].own_caller, node, LANE_EXCLUSIVE, SLICE_NULL, NULL, g);
            if (!sent[n])
                break;
        }
        assert_int_equal(n - before, i == 0 ? of_first : of_further);
    }
    while (n > 0)
        pool_abandon(sent[--n]);
    for (int i = 0; i < LOOPS; i++)
        pool_free(pool[i]);
    assert_true(!share_used(g->shared->table[SHARED_CHANNELS]) &&
                !share_used(g->shared->table[SHARED_EXCLUSIVE]) && !g->shared->dials_n);
    for (int i = LOOPS; i-- > 0;)
        gateway_close(&g[i]);
}

static void test_further_loops_have_only_their_reserve(void **state)
{
    (void)state;
    expect_polls(OWN_NODE, GATEWAY_UPSTREAMS_MAX * 3 / 4, GATEWAY_LOOP_POLLS);
}

static void test_dials_are_counted_for_the_node(void **state)
{
    (void)state;
    expect_polls(OTHER_NODE, GATEWAY_DIALS_MAX, 0);
}

static void test_the_largest_holder_gives_way(void **state)
{
    (void)state;
    struct gateway g;
    struct attempt *sent[ATTEMPTS_MAX];
    struct caller ads = {0}, shop = {0};
    size_t n = 0;
    assert_true(caller_enter(&ads, CALLER_PLAIN, SLICE_LIT("ads")));
    assert_true(caller_enter(&shop, CALLER_PLAIN, SLICE_LIT("shop")));
    gateway_init(&g, &io, (struct gateway_settings){.node_id = OWN_NODE, .max_connections = 10000});
    struct pool *p = pool_new(&g);
    while ((sent[n] = pool_send(p, &ads, OWN_NODE, LANE_EXCLUSIVE, SLICE_NULL, NULL, &g)))
        assert_true(++n <= GATEWAY_UPSTREAMS_MAX / 2);
    sent[n] = pool_send(p, &shop, OWN_NODE, LANE_EXCLUSIVE, SLICE_NULL, NULL, &g);
    assert_non_null(sent[n++]);
    while (n > 0)
        pool_abandon(sent[--n]);
    pool_free(p);
    gateway_close(&g);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_further_loops_have_only_their_reserve),
        cmocka_unit_test(test_the_largest_holder_gives_way),
        cmocka_unit_test(test_dials_are_counted_for_the_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
