/* Four nodes that come, go, forget each other and talk all the time, at random from a seed: every
 * call comes back once, nothing arrives from who was removed or out of order, and in the end all
 * are connected again. With ASan and TSan this is the test of lifetimes. */
#include "ring.h"

#include "base/check.h"

#include <stdio.h>
#include <stdlib.h>

enum { N = 4, CALLS = 20000 };

static struct ring ring;
static uint64_t random_state;
static bool known[N][N]; /* [a][b]: a has b as a peer */
static uint64_t numbers;
static struct ring_done done[CALLS];
static size_t calls;

static uint32_t random_below(uint32_t n)
{
    random_state = random_state * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(random_state >> 33) % n;
}

static void talk(size_t a, size_t b)
{
    size_t bytes = random_below(20) ? 8 + random_below(3000) : 8 + random_below(1 << 20);
    enum link_lane lane = random_below(3) ? LINK_FAST : LINK_BULK;
    if (random_below(4) == 0 && calls < CALLS)
        link_call(ring.node[a].link, (int32_t)b + 1, lane, LINK_REPORT, ring_number(0, bytes),
                  20 + random_below(500), ring_done, &done[calls++]);
    else
        (void)link_send(ring.node[a].link, (int32_t)b + 1, lane,
                        lane == LINK_FAST ? LINK_RAFT : LINK_RAFT_CHUNK,
                        ring_number(++numbers, bytes));
}

/* What a node has received is looked at and forgotten; numbers rise for each sender and kind. */
static void look(size_t a)
{
    static uint64_t last[N][N][2];
    struct ring_node *n = &ring.node[a];
    for (size_t i = 0; i < n->notes; i++) {
        const struct ring_note *note = &n->note[i];
        if (note->kind != LINK_RAFT && note->kind != LINK_RAFT_CHUNK)
            continue;
        uint64_t *at = &last[a][note->from - 1][note->kind == LINK_RAFT];
        ASSERT(note->number > *at);
        *at = note->number;
    }
    n->notes = 0;
}

static void forget(size_t a, size_t b)
{
    look(a);
    link_remove_peer(ring.node[a].link, (int32_t)b + 1);
    known[a][b] = false;
    ASSERT(!link_send(ring.node[a].link, (int32_t)b + 1, LINK_FAST, LINK_RAFT, SLICE_NULL));
}

static void introduce_all(void)
{
    for (size_t a = 0; a < N; a++)
        for (size_t b = 0; b < N; b++)
            if (a != b && ring.node[a].link && ring.node[b].link) {
                ring_introduce(&ring, a, b); /* also a new port */
                known[a][b] = true;
            }
}

static void restart(size_t a)
{
    ring_node_close(&ring, a);
    look(a);
    ring_node_open(&ring, a);
    for (size_t b = 0; b < N; b++)
        known[a][b] = false;
    introduce_all();
}

static bool all_connected(void)
{
    for (size_t a = 0; a < N; a++)
        for (size_t b = 0; b < N; b++)
            if (a != b && !link_connected(ring.node[a].link, (int32_t)b + 1))
                return false;
    return true;
}

static void connect_all(void)
{
    introduce_all();
    RING_UNTIL(&ring, 8000, all_connected());
}

static void one_step(void)
{
    size_t a = random_below(N), b = random_below(N);
    uint32_t what = random_below(400);
    if (what == 0)
        restart(a);
    else if (what < 4 && a != b)
        forget(a, b);
    else if (what < 8)
        introduce_all();
    else
        talk(a, b);
    if (random_below(3) == 0)
        ring_turn(&ring);
    for (size_t i = 0; i < N; i++)
        if (ring.node[i].notes > RING_LOG / 2)
            look(i);
}

static size_t count_answered(void)
{
    size_t answered = 0;
    for (size_t i = 0; i < calls; i++)
        answered += done[i].calls > 0 && done[i].code == ERR_OK;
    return answered;
}

static void churn(bool plain, uint64_t seed, uint64_t ms)
{
    random_state = seed;
    calls = 0;
    memset(done, 0, sizeof done);
    ring_open(&ring, N, plain);
    introduce_all();
    for (uint64_t end = ring_now() + ms; ring_now() < end;)
        one_step();
    /* On a busy machine, the steps can interrupt every handshake. */
    for (uint64_t end = ring_now() + 60000; !count_answered() && ring_now() < end;) {
        connect_all();
        one_step();
    }
    connect_all();
    for (size_t i = 0; i < N; i++)
        look(i);
    ring_close(&ring);
    size_t answered = count_answered();
    for (size_t i = 0; i < calls; i++)
        assert_int_equal(done[i].calls, 1);
    print_message("%s: %zu calls, %zu answered\n", plain ? "plain" : "tls", calls, answered);
    assert_true(answered > 0);
}

static void test_plain(void **state)
{
    (void)state;
    churn(true, 1, 1500);
}

static void test_tls(void **state)
{
    (void)state;
    const char *seed = getenv("LINK_SEED"), *ms = getenv("LINK_MS");
    churn(false, seed ? strtoull(seed, NULL, 10) : 2, ms ? strtoull(ms, NULL, 10) : 2000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_plain), cmocka_unit_test(test_tls)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
