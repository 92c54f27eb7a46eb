/* Long histories with crashes, power cuts, cut networks and elections. What was acknowledged with
 * acks=all stands at its offset, once; no sequence is stored twice; in the end all replicas are
 * equal. The catalogue is honest: it elects members of the ISR only, and takes nodes that are away
 * out of it where others stay. Usage: test_broker_replicas_random [seeds [first]] */
#include "trio.h"

#include "base/random.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NODES = 3, PARTS = 2, RECORDS_MAX = 4000, STEPS = 400 };

struct sender {
    int64_t pid;
    int32_t next;                /* sequence */
    bool waiting;                /* for the answer to `next` */
    uint64_t conn;               /* 0: none */
    int32_t to;                  /* node of conn */
    bool stale;                  /* to one that did not lead when it was sent */
    int64_t since_ms;            /* sent */
    int64_t offset[RECORDS_MAX]; /* as acknowledged */
};

struct history {
    struct trio *t;
    uint64_t rng;
    struct sender sender[PARTS];
    bool away[NODES + 1]; /* cut off */
    int64_t away_ms[NODES + 1];
    uint64_t acked, crashes, cuts, elections;
};

static uint64_t roll(struct history *h, uint64_t n)
{
    return random_below(&h->rng, n);
}

/* ---- the controller ---- */

static bool serves(const struct history *h, int32_t node)
{
    return h->t->node[node].broker && !h->away[node];
}

static void fence(struct history *h, int32_t node)
{
    struct trio *t = h->t;
    for (int i = 0; i < PARTS; i++) {
        struct trio_part *p = &t->part[i];
        if (p->isr.n > 1 && trio_in_isr(t, i, node)) {
            int32_t n = 0;
            for (int32_t k = 0; k < p->isr.n; k++)
                if (p->isr.node[k] != node)
                    p->isr.node[n++] = p->isr.node[k];
            p->isr.n = n;
            p->partition_epoch++;
        }
        if (p->leader == node) {
            p->leader = -1;
            p->leader_epoch++;
            p->partition_epoch++;
        }
    }
}

static void elect_all(struct history *h)
{
    struct trio *t = h->t;
    for (int i = 0; i < PARTS; i++) {
        struct trio_part *p = &t->part[i];
        if (p->leader >= 0)
            continue;
        for (int32_t k = 0; k < p->isr.n; k++)
            if (serves(h, p->isr.node[k])) {
                p->leader = p->isr.node[k];
                p->leader_epoch++;
                p->partition_epoch++;
                h->elections++;
                break;
            }
    }
    trio_publish(t);
}

static void control(struct history *h)
{
    bool any = false;
    for (int32_t n = 1; n <= NODES; n++)
        if (h->away[n] && trio_now_ms(h->t) - h->away_ms[n] > 500) {
            h->away_ms[n] = INT64_MAX; /* once */
            fence(h, n);
            any = true;
        }
    if (any)
        elect_all(h);
}

/* ---- faults ---- */

static void fault(struct history *h)
{
    struct trio *t = h->t;
    int32_t node = 1 + (int32_t)roll(h, NODES);
    switch (roll(h, 6)) {
    case 0:
        if (!t->node[node].broker)
            break;
        trio_crash(t, node, roll(h, 2));
        h->crashes++;
        fence(h, node);
        elect_all(h);
        break;
    case 1:
    case 2:
        if (t->node[node].broker)
            break;
        fence(h, node); /* a registration */
        trio_start(t, node);
        elect_all(h);
        break;
    case 3:
        if (h->away[node] || !t->node[node].broker)
            break;
        h->away[node] = true;
        h->away_ms[node] = trio_now_ms(t);
        h->cuts++;
        trio_cut(t, node, true);
        t->node[node].hears_views = false;
        break;
    case 4:
        if (!h->away[node])
            break;
        h->away[node] = false;
        trio_cut(t, node, false);
        t->node[node].hears_views = true;
        elect_all(h);
        break;
    case 5: { /* a planned move of a leadership */
        struct trio_part *p = &t->part[roll(h, PARTS)];
        if (p->leader >= 0 && serves(h, p->leader) && trio_in_isr(t, (int)(p - t->part), node) &&
            serves(h, node))
            trio_elect(t, (int)(p - t->part), node);
        break;
    }
    }
}

/* ---- clients ---- */

static void produce(struct history *h, int part)
{
    struct trio *t = h->t;
    struct sender *p = &h->sender[part];
    char value[64];
    if (p->next == RECORDS_MAX)
        return;
    struct wire_produce_response_partition *r = p->conn ? trio_produced(t, p->conn) : NULL;
    if (r && p->waiting) {
        p->waiting = false;
        if (r->error_code == 0) {
            p->offset[p->next++] = r->base_offset;
            h->acked++;
        } else if (r->error_code == WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER &&
                   (p->stale || t->garbled)) {
            p->conn = 0; /* a leader that was and does not know it: it lacks what came before */
        } else if (r->error_code != WIRE_E_NOT_LEADER_OR_FOLLOWER &&
                   r->error_code != WIRE_E_NOT_ENOUGH_REPLICAS &&
                   r->error_code != WIRE_E_REQUEST_TIMED_OUT) {
            fail_msg("error %d for sequence %d of partition %d: %.*s", r->error_code, p->next, part,
                     SLICE_FMT(r->error_message));
        } else {
            p->conn = 0;
        }
    }
    if (p->conn && (!t->conn[p->conn - 1].open || trio_now_ms(t) - p->since_ms > 4000)) {
        p->conn = 0; /* gone, or too slow: whatever comes of it, it is sent again */
        p->waiting = false;
    }
    if (p->waiting)
        return;
    if (!p->conn) {
        p->to = roll(h, 4) ? t->part[part].leader : 1 + (int32_t)roll(h, NODES);
        if (p->to < 0 || !t->node[p->to].broker || t->conns_n + 64 > TRIO_CONNS)
            return;
        p->conn = trio_connect(t, p->to, PEER_CLIENT);
    }
    snprintf(value, sizeof value, "%d.%d", part, p->next);
    trio_produce(t, p->conn, part, -1, 2000, p->pid, p->next, value);
    p->waiting = true;
    p->stale = h->away[p->to] || t->part[part].leader != p->to;
    p->since_ms = trio_now_ms(t);
}

/* ---- the end ---- */

static bool has_broken_connection(const struct trio *t)
{
    for (size_t i = 0; i < t->conns_n; i++)
        if (t->conn[i].open && t->conn[i].broken)
            return true;
    return false;
}

static void heal(struct history *h)
{
    struct trio *t = h->t;
    for (int32_t n = 1; n <= NODES; n++) {
        h->away[n] = false;
        t->node[n].hears_views = true;
        trio_cut(t, n, false);
        if (!t->node[n].broker) {
            fence(h, n);
            trio_start(t, n);
        }
    }
    elect_all(h);
    int64_t until = trio_now_ms(t) + 20000;
    while (has_broken_connection(t) && trio_now_ms(t) < until) /* timeouts double, up to 12 s */
        trio_run_ms(t, 100);
    for (int part = 0; part < PARTS; part++)
        while (t->part[part].isr.n < NODES) {
            if (trio_now_ms(t) > until)
                fail_msg("partition %d is not whole again: %d in sync, led by %d", part,
                         t->part[part].isr.n, t->part[part].leader);
            trio_run_ms(t, 10);
        }
    trio_run_ms(t, 4000);
}

static void check_partition_log(struct history *h, int part)
{
    struct trio *t = h->t;
    const struct sender *p = &h->sender[part];
    int32_t leader = t->part[part].leader;
    int64_t end = plog_stable_offset(trio_part(t, leader, part)->log);
    struct slice log = trio_log(t, leader, part, end), rest = log;
    for (int32_t n = 1; n <= NODES; n++) {
        assert_int_equal(plog_end_offset(trio_part(t, n, part)->log), end);
        if (t->garbled)
            continue; /* epochs, watermarks and log starts have no CRC: between nodes TLS guards
                         them, and a session tells them once */
        assert_int_equal(trio_part(t, n, part)->high_watermark, end);
        assert_true(slice_eq(trio_log(t, n, part, end), log));
        assert_int_equal(t->node[n].broker->metrics.truncated_committed, 0);
    }
    if (t->garbled)
        return;
    static int64_t at[RECORDS_MAX + 1];
    int32_t epoch = 0;
    for (int32_t i = 0; i <= p->next; i++)
        at[i] = -1;
    while (rest.n) {
        struct wire_batch b;
        assert_int_equal(wire_batch_parse(rest, &b, NULL), 0);
        assert_true(wire_batch_crc_ok(&b));
        assert_true(b.partition_leader_epoch >= epoch);
        epoch = b.partition_leader_epoch;
        assert_in_range(b.base_sequence, 0, p->next);
        assert_int_equal(at[b.base_sequence], -1); /* once */
        assert_true(b.base_sequence == 0 || at[b.base_sequence - 1] >= 0);
        at[b.base_sequence] = b.base_offset;
        rest = slice_of(rest.p + b.bytes.n, rest.n - b.bytes.n);
    }
    for (int32_t i = 0; i < p->next; i++)
        assert_int_equal(at[i], p->offset[i]);
}

static uint64_t acked_in_all;

static uint64_t play(uint64_t seed, bool loud, uint64_t garble)
{
    struct history *h = MEM_NEW(struct history);
    if (getenv("TRIO_SEEDS"))
        print_message("seed %llu\n", (unsigned long long)seed);
    h->rng = seed ^ 0x5bd1e995;
    h->t = trio_new(seed, NODES, PARTS, 2);
    h->t->garble = garble;
    for (int i = 0; i < PARTS; i++)
        h->sender[i].pid = 1000 + i;
    for (int step = 0; step < STEPS; step++) {
        for (int i = 0; i < PARTS; i++)
            produce(h, i);
        if (roll(h, 12) == 0)
            fault(h);
        trio_run_ms(h->t, (int64_t)roll(h, 40));
        control(h);
    }
    h->t->garble = 0;
    heal(h);
    for (int i = 0; i < PARTS; i++)
        check_partition_log(h, i);
    uint64_t hash = h->t->hash;
    if (loud)
        print_message("seed %llu: acked %llu crashes %llu cuts %llu elections %llu alters %llu\n",
                      (unsigned long long)seed, (unsigned long long)h->acked,
                      (unsigned long long)h->crashes, (unsigned long long)h->cuts,
                      (unsigned long long)h->elections, (unsigned long long)h->t->alters);
    acked_in_all += h->acked;
    trio_free(h->t);
    mem_free(h);
    return hash;
}

static uint64_t seeds = 40, first = 1;

static void test_histories(void **state)
{
    (void)state;
    for (uint64_t seed = first; seed < first + seeds; seed++)
        play(seed, seeds == 1, 0);
    assert_true(acked_in_all > seeds * 50); /* something happened */
}

static void test_same_seed_same_history(void **state)
{
    (void)state;
    assert_int_equal(play(first, false, 0), play(first, false, 0));
}

/* Answers that make no sense end no process and hold up nothing for ever. */
static void test_damaged_answers(void **state)
{
    (void)state;
    for (uint64_t seed = first; seed < first + (seeds + 1) / 2; seed++)
        play(seed + 1000000, false, 20);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_histories),
        cmocka_unit_test(test_damaged_answers),
        cmocka_unit_test(test_same_seed_same_history),
    };
    if (argc > 1)
        seeds = strtoull(argv[1], NULL, 10);
    if (argc > 2)
        first = strtoull(argv[2], NULL, 10);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
