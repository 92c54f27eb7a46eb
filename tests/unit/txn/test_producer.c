#include "txn/producer.h"
#include "txn/resend.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

/* With the reserve for new producers, and with all reserves. */
enum { ADMITTED = TXN_PRODUCERS_MAX / 4 * 5, CEILING = TXN_PRODUCERS_MAX / 2 * 3 };

static struct txn_producers *table(size_t most)
{
    struct txn_config c = {.producers_max = most, .expiry_ms = 10000, .seed = 7};
    return txn_producers_new(&c);
}

/* ---- golden transcripts: each line is a request and what a broker must say ----
 *   check  PID EPOCH SEQ N  ANSWER [BASE]     asks only
 *   write  PID EPOCH SEQ N  ANSWER [BASE]     asks, and stores when next, at the next offset
 *   time   MS    forget    restart            (restart: encode, decode, go on) */

struct play {
    struct txn_producers *t;
    size_t most; /* producers */
    int64_t now_ms, offset;
};

static const char *const answers[] = {"next", "dup", "45", "47", "unknown", "full"};

static void restart(struct play *pl)
{
    struct bytes note = {0};
    txn_encode(pl->t, &note);
    txn_producers_free(pl->t);
    pl->t = table(pl->most);
    struct err err;
    if (txn_decode(pl->t, bytes_slice(&note), pl->now_ms, &err)) {
        fail_msg("%s", err.msg);
    }
    bytes_free(&note);
}

static void play_batch(struct play *pl, const char *line, const char *verb)
{
    long long pid, epoch, seq, n, base = -1;
    char answer[16];
    int got = sscanf(line, "%*s %lld %lld %lld %lld %15s", &pid, &epoch, &seq, &n, answer);
    assert_int_equal(got, 5);
    sscanf(line, "%*s %*d %*d %*d %*d %*s %lld", &base);
    struct txn_batch b = {pid, (int16_t)epoch, (int32_t)seq, (int32_t)n};
    struct txn_stored stored = {.base_offset = -1};
    enum txn_answer a = txn_check(pl->t, &b, pl->now_ms, &stored);
    if (strcmp(answers[a], answer) != 0) {
        fail_msg("'%s' was answered %s", line, answers[a]);
    }
    if (a == TXN_DUPLICATE) {
        assert_int_equal(stored.base_offset, base);
        assert_int_equal(stored.last_offset, base + n - 1);
        assert_int_equal(stored.append_time_ms, 77);
    } else if (a == TXN_NEXT && strcmp(verb, "write") == 0) {
        assert_int_equal(pl->offset, base);
        txn_record(pl->t, &b, pl->offset, 77, pl->now_ms);
        pl->offset += n;
    }
}

static void play(const char *const *script)
{
    struct play pl = {.t = table(3), .most = 3, .now_ms = 100};
    for (; *script; script++) {
        char verb[16];
        assert_int_equal(sscanf(*script, "%15s", verb), 1);
        if (strcmp(verb, "time") == 0) {
            pl.now_ms += atoll(*script + 5);
        } else if (strcmp(verb, "forget") == 0) {
            txn_expire(pl.t, pl.now_ms);
        } else if (strcmp(verb, "restart") == 0) {
            restart(&pl);
        } else {
            play_batch(&pl, *script, verb);
        }
        txn_check_invariants(pl.t);
    }
    txn_producers_free(pl.t);
}

#define PLAY(...) play((const char *const[]){__VA_ARGS__, NULL})

static void test_in_order(void **state)
{
    (void)state;
    PLAY("write 1 0 0 10 next 0", "write 1 0 10 5 next 10", "write 1 0 15 1 next 15",
         "write 1 0 17 1 45", /* a gap */
         "write 1 0 0 10 dup 0", "write 1 0 10 5 dup 10", "write 1 0 15 1 dup 15",
         "write 1 0 10 4 45", /* the same begin, another length: not a retry */
         "write 2 0 5 1 unknown", "write 2 0 0 1 next 16");
}

static void test_five_are_remembered(void **state)
{
    (void)state;
    PLAY("write 1 0 0 1 next 0", "write 1 0 1 1 next 1", "write 1 0 2 1 next 2",
         "write 1 0 3 1 next 3", "write 1 0 4 1 next 4", "write 1 0 0 1 dup 0",
         "write 1 0 5 1 next 5", "write 1 0 0 1 45", "write 1 0 1 1 dup 1", "write 1 0 5 1 dup 5",
         "restart", "write 1 0 0 1 45", "write 1 0 1 1 dup 1", "write 1 0 5 1 dup 5",
         "write 1 0 6 1 next 6");
}

static void test_epochs(void **state)
{
    (void)state;
    PLAY("write 1 3 0 2 next 0", "write 1 2 2 1 47",
         "write 1 4 2 1 45",     /* raised, but not from 0 */
         "write 1 4 0 2 next 2", /* raised locally */
         "write 1 3 0 2 47", "write 1 4 0 2 dup 2", "write 1 4 2 1 next 4", "restart",
         "write 1 3 2 1 47", "write 1 4 2 1 dup 4", "write 1 9 0 1 next 5");
}

static void test_sequence_wraps(void **state)
{
    (void)state;
    PLAY("write 1 0 0 2147483640 next 0", "write 1 0 2147483640 5 next 2147483640",
         "write 1 0 2147483645 6 next 2147483645", /* over the edge */
         "write 1 0 2147483645 6 dup 2147483645", "write 1 0 4 1 45",
         "write 1 0 3 2 next 2147483651", "restart", "write 1 0 5 1 next 2147483653");
    PLAY("write 1 0 0 2147483647 next 0", "write 1 0 2147483647 1 next 2147483647",
         "write 1 0 0 1 next 2147483648");
}

static void test_a_refused_batch_leaves_no_trace(void **state)
{
    (void)state;
    PLAY("write 1 0 0 3 next 0", "check 1 0 3 2 next", /* refused */
         "write 1 0 5 2 45",                           /* pipelined behind it */
         "write 1 0 3 2 next 3",                       /* repaired and sent again */
         "write 1 0 5 2 next 5", "write 1 0 0 3 dup 0");
    /* an epoch that was only ever refused fences nobody */
    PLAY("write 1 0 0 1 next 0", "check 1 1 0 1 next", "write 1 0 1 1 next 1");
}

static void test_expiry_and_bound(void **state)
{
    (void)state;
    PLAY("write 1 0 0 1 next 0", "time 5000", "write 2 0 0 1 next 1", "write 3 0 0 1 next 2",
         "write 4 0 0 1 full", "write 1 0 1 1 next 3", /* the known ones go on */
         "time 9000", "write 4 0 0 1 full", "time 2000", "write 2 0 1 1 unknown", /* expired */
         "write 4 0 0 1 next 4", "write 4 0 0 1 dup 4");
    PLAY("write 1 0 0 1 next 0", "time 10001", "forget", "write 1 0 1 1 unknown");
    /* those that never got anything stored make room */
    struct txn_producers *t = table(3);
    for (int64_t pid = 1; pid <= 3; pid++) {
        txn_ahead_since(t, &(struct txn_batch){pid, 0, 7, 1}, 0, 50);
    }
    assert_int_equal(txn_check(t, &(struct txn_batch){4, 0, 0, 1}, 0, NULL), TXN_NEXT);
    assert_int_equal(txn_producers_count(t), 2);
    txn_producers_free(t);
}

static enum txn_answer come_once(struct txn_producers *t, int64_t pid, int64_t now_ms)
{
    struct txn_batch b = {pid, 0, 0, 1};
    enum txn_answer answer = txn_check(t, &b, now_ms, NULL);
    if (answer == TXN_NEXT) {
        txn_record(t, &b, pid, -1, now_ms);
    }
    return answer;
}

/* Jobs that start a producer, send something and end, for as long as anybody likes. */
static void test_producers_that_come_once(void **state)
{
    (void)state;
    struct txn_producers *t = txn_producers_new(&(struct txn_config){.seed = 7});
    struct bytes note = {0};
    int64_t pid = 0, now_ms = 0;
    for (; pid < 3 * TXN_PRODUCERS_MAX; pid++, now_ms += 50) {
        assert_int_equal(come_once(t, pid, now_ms), TXN_NEXT);
    }
    assert_true(txn_producers_count(t) < TXN_PRODUCERS_MAX);
    /* All at once there is a bound, and room again when they were silent. */
    while (come_once(t, pid, now_ms) == TXN_NEXT) {
        pid++;
    }
    assert_int_equal(txn_producers_count(t), CEILING);
    assert_int_equal(come_once(t, pid, now_ms + TXN_RETRY_MS + 1), TXN_NEXT);
    assert_int_equal(txn_producers_count(t), TXN_PRODUCERS_KEPT);
    /* The log's word counts also when there is no room; a note has all that may retry. */
    while (txn_producers_count(t) < CEILING) {
        assert_int_equal(come_once(t, ++pid, now_ms + TXN_RETRY_MS + 1), TXN_NEXT);
    }
    pid++;
    txn_record(t, &(struct txn_batch){pid, 0, 0, 1}, pid, -1, now_ms);
    assert_int_equal(txn_producers_count(t), CEILING);
    txn_encode(t, &note);
    txn_producers_free(t);
    t = txn_producers_new(&(struct txn_config){.seed = 8});
    assert_int_equal(txn_decode(t, bytes_slice(&note), now_ms, NULL), 0);
    assert_int_equal(txn_producers_count(t), CEILING);
    assert_int_equal(come_once(t, pid, now_ms), TXN_DUPLICATE);
    bytes_free(&note);
    txn_producers_free(t);
    /* A log with many of them was read at once, by one who leads next. */
    t = txn_producers_new(&(struct txn_config){.seed = 9});
    for (pid = 0; pid < CEILING; pid++) {
        txn_record(t, &(struct txn_batch){pid, 0, 0, 1}, pid, -1, now_ms);
    }
    assert_int_equal(come_once(t, pid, now_ms), TXN_FULL);
    txn_lead(t);
    while (come_once(t, pid, now_ms) == TXN_NEXT) {
        pid++;
    }
    assert_int_equal(pid, 2 * CEILING - ADMITTED);
    assert_int_equal(come_once(t, CEILING - ADMITTED, now_ms), TXN_DUPLICATE);
    txn_producers_free(t);
}

static bool is_third(void *arg, int64_t id)
{
    (void)arg;
    return id == 3;
}

static void test_a_note_keeps_who_is_asked_for(void **state)
{
    (void)state;
    struct txn_producers *t = table(0);
    struct bytes note = {0};
    for (int64_t pid = 0; pid < TXN_PRODUCERS_KEPT + 10; pid++) {
        txn_record(t, &(struct txn_batch){pid, 0, 0, 1}, pid, -1, 0);
    }
    int64_t last = TXN_PRODUCERS_KEPT + 9; /* it writes again when no other can retry any more */
    txn_record(t, &(struct txn_batch){last, 0, 1, 1}, last + 1, -1, TXN_RETRY_MS + 1);
    txn_encode_keeping(t, is_third, NULL, SIZE_MAX, &note);
    txn_producers_free(t);
    t = table(0);
    assert_int_equal(txn_decode(t, bytes_slice(&note), 0, NULL), 0);
    assert_int_equal(txn_producers_count(t), TXN_PRODUCERS_KEPT + 1);
    assert_int_equal(txn_check(t, &(struct txn_batch){3, 0, 0, 1}, 0, NULL), TXN_DUPLICATE);
    txn_producers_free(t);
    bytes_free(&note);
}

/* First the older producers lose all but their last batch, then the oldest are left out. */
static void test_a_note_keeps_to_its_budget(void **state)
{
    (void)state;
    static const struct {
        size_t bytes, producers;
    } budgets[] = {{6000, 100}, {2300, 52}};
    struct txn_producers *t = table(0);
    for (int32_t i = 0; i < 500; i++) {
        txn_record(t, &(struct txn_batch){i / 5, 0, i % 5, 1}, i, -1, 0);
    }
    for (size_t i = 0; i < 2; i++) {
        struct bytes note = {0};
        struct txn_producers *loaded = table(0);
        txn_encode_keeping(t, NULL, NULL, budgets[i].bytes, &note);
        assert_in_range(note.n, 1, budgets[i].bytes);
        assert_int_equal(txn_decode(loaded, bytes_slice(&note), 0, NULL), 0);
        assert_int_equal(txn_producers_count(loaded), budgets[i].producers);
        for (int64_t pid = 100 - (int64_t)budgets[i].producers; pid < 100; pid++) {
            assert_int_equal(txn_check(loaded, &(struct txn_batch){pid, 0, 4, 1}, 0, NULL),
                             TXN_DUPLICATE);
        }
        if (i == 0) {
            assert_int_equal(txn_check(loaded, &(struct txn_batch){99, 0, 0, 1}, 0, NULL),
                             TXN_DUPLICATE);
        }
        txn_producers_free(loaded);
        bytes_free(&note);
    }
    txn_producers_free(t);
}

static void test_malformed_note(void **state)
{
    (void)state;
    struct txn_producers *t = table(0);
    struct bytes note = {0};
    for (int64_t pid = 0; pid < 20; pid++) {
        for (int32_t i = 0; i < 7; i++) {
            struct txn_batch b = {pid, 1, i * 3, 3};
            txn_record(t, &b, pid * 100 + i * 3, -1, 50 + pid);
        }
    }
    txn_encode(t, &note);
    txn_producers_free(t);
    assert_int_equal(note.n, 8 + 20 * (20 + 5 * 24));
    struct err err;
    for (size_t n = 0; n < note.n; n++) {
        t = table(0);
        assert_int_equal(txn_decode(t, slice_of(note.p, n), 0, &err), ERR_CORRUPT);
        txn_producers_free(t);
    }
    note.p[3] = 2;
    t = table(0);
    assert_int_equal(txn_decode(t, bytes_slice(&note), 0, &err), ERR_UNSUPPORTED);
    txn_producers_free(t);
    bytes_free(&note);
}

/* ---- against a model that keeps every batch ever stored ---- */

enum { PIDS = 4, HISTORY = 4000 };

struct model_batch {
    int16_t epoch;
    int32_t seq, n;
    int64_t offset;
};

struct model {
    struct model_batch all[PIDS][HISTORY];
    int count[PIDS];
};

static uint32_t rnd_state;
static uint32_t rnd(uint32_t n)
{
    rnd_state = rnd_state * 1664525u + 1013904223u;
    return (rnd_state >> 8) % n;
}

static enum txn_answer model_answer(const struct model *m, int64_t pid, const struct txn_batch *b,
                                    int64_t *offset)
{
    int count = m->count[pid];
    if (!count) {
        return b->base_sequence ? TXN_UNKNOWN_PRODUCER : TXN_NEXT;
    }
    const struct model_batch *last = &m->all[pid][count - 1];
    if (b->epoch < last->epoch) {
        return TXN_INVALID_EPOCH;
    }
    if (b->epoch > last->epoch) {
        return b->base_sequence ? TXN_OUT_OF_ORDER : TXN_NEXT;
    }
    for (int i = count - 1; i >= 0 && i >= count - 5 && m->all[pid][i].epoch == b->epoch; i--) {
        if (m->all[pid][i].seq == b->base_sequence && m->all[pid][i].n == b->records_n) {
            *offset = m->all[pid][i].offset;
            return TXN_DUPLICATE;
        }
    }
    return b->base_sequence == last->seq + last->n ? TXN_NEXT : TXN_OUT_OF_ORDER;
}

static void test_random_against_model(void **state)
{
    (void)state;
    static struct model m;
    for (uint32_t seed = 1; seed <= 30; seed++) {
        rnd_state = seed;
        memset(&m, 0, sizeof m);
        struct play pl = {.t = table(8), .most = 8};
        for (int i = 0; i < 2000; i++) {
            int64_t pid = rnd(PIDS);
            int count = m.count[pid];
            const struct model_batch *last = count ? &m.all[pid][count - 1] : NULL;
            struct txn_batch b = {pid, last ? last->epoch : 0, last ? last->seq + last->n : 0,
                                  (int32_t)(1 + rnd(3))};
            uint32_t kind = rnd(10);
            if (kind < 3 && last) { /* a retry, near or far */
                const struct model_batch *old =
                    &m.all[pid][count - 1 - (int)rnd(count < 8 ? (uint32_t)count : 8)];
                b = (struct txn_batch){pid, old->epoch, old->seq, old->n};
            } else if (kind == 3) {
                b.base_sequence += (int32_t)rnd(3);
            } else if (kind == 4) {
                b.epoch = (int16_t)(b.epoch + (int)rnd(3) - 1);
                b.base_sequence = rnd(2) ? 0 : b.base_sequence;
                b.epoch = b.epoch < 0 ? 0 : b.epoch;
            } else if (kind == 5 && rnd(20) == 0) {
                restart(&pl);
            }
            int64_t offset = -1;
            enum txn_answer expect = model_answer(&m, pid, &b, &offset);
            struct txn_stored stored = {.base_offset = -1};
            assert_int_equal(txn_check(pl.t, &b, i, &stored), expect);
            assert_int_equal(stored.base_offset, offset);
            if (expect == TXN_NEXT) {
                m.all[pid][m.count[pid]++] =
                    (struct model_batch){b.epoch, b.base_sequence, b.records_n, pl.offset};
                txn_record(pl.t, &b, pl.offset, 77, i);
                pl.offset += b.records_n;
            }
            txn_check_invariants(pl.t);
        }
        txn_producers_free(pl.t);
    }
}

/* Truncation leaves what a memory would be that had never seen the batches that went; or says that
 * it cannot know. */
static void test_truncation(void **state)
{
    (void)state;
    unsigned known = 0, unknown = 0;
    for (int round = 0; round < 2000; round++) {
        enum { N = 40 };
        struct txn_batch b[N];
        int64_t at[N + 1] = {0};
        struct txn_producers *t = table(8), *expect = table(8);
        int16_t epoch[PIDS] = {0};
        int32_t next[PIDS] = {0};
        int n = 1 + (int)rnd(N - 1), keep = (int)rnd((uint32_t)n + 1);
        for (int i = 0; i < n; i++) {
            int64_t pid = rnd(PIDS);
            if (rnd(20) == 0 && next[pid]) {
                epoch[pid]++;
                next[pid] = 0;
            }
            b[i] = (struct txn_batch){pid, epoch[pid], next[pid], (int32_t)(1 + rnd(3))};
            next[pid] += b[i].records_n;
            at[i + 1] = at[i] + b[i].records_n;
            txn_record(t, &b[i], at[i], -1, i);
            if (i < keep)
                txn_record(expect, &b[i], at[i], -1, i);
        }
        if (!txn_truncate(t, at[keep])) {
            unknown++;
        } else {
            known++;
            txn_check_invariants(t);
            assert_int_equal(txn_producers_count(t), txn_producers_count(expect));
            for (int64_t pid = 0; pid < PIDS; pid++) {
                /* The same is next, and what it may send again is known. */
                int last = keep - 1;
                while (last >= 0 && b[last].producer_id != pid)
                    last--;
                struct txn_batch q = {pid, 0, 0, 1};
                if (last >= 0) {
                    q = b[last];
                    assert_int_equal(txn_check(t, &q, n, NULL), TXN_DUPLICATE);
                    q.base_sequence += q.records_n;
                }
                assert_int_equal(txn_check(t, &q, n, NULL), TXN_NEXT);
                q.base_sequence++;
                assert_int_equal(txn_check(t, &q, n, NULL), txn_check(expect, &q, n, NULL));
            }
        }
        txn_producers_free(t);
        txn_producers_free(expect);
    }
    assert_true(known > 500 && unknown > 50);
}

/* Which batches that are out of order have something before them that may still come. */
static void test_ahead_and_behind(void **state)
{
    (void)state;
    struct txn_producers *t = table(3);
    struct txn_batch b = {1, 0, 0, 10};
    static const struct {
        int16_t epoch;
        int32_t sequence;
        bool ahead;
    } known[] = {
        {0, 11, true},         {0, 10, false}, {0, 9, false}, {0, 10 + INT32_MAX / 3, true},
        {0, INT32_MAX, false}, {1, 0, false},  {1, 4, true},  {0, -1, false}};
    txn_record(t, &b, 0, -1, 0);
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        b.epoch = known[i].epoch;
        b.base_sequence = known[i].sequence;
        assert_int_equal(txn_is_ahead(t, &b), known[i].ahead);
    }
    /* Numbers go round: after 2^31 - 1 comes 0. */
    b = (struct txn_batch){2, 3, INT32_MAX - 1, 2};
    txn_record(t, &b, 10, -1, 0);
    b.base_sequence = 1;
    assert_true(txn_is_ahead(t, &b));
    b.base_sequence = INT32_MAX;
    assert_false(txn_is_ahead(t, &b));
    b.epoch = 2;
    b.base_sequence = 7;
    assert_false(txn_is_ahead(t, &b)); /* an old epoch */
    txn_refused(t, 2, 2); /* a late batch of an old epoch says nothing about the current one */
    assert_true(txn_is_ahead(t, &(struct txn_batch){2, 3, 1, 1}));
    /* What follows a batch that was refused for good. */
    txn_refused(t, 1, 0);
    b = (struct txn_batch){1, 0, 12, 1};
    assert_false(txn_is_ahead(t, &b));
    txn_put_off(t, 1); /* it was sent once more, and is to come again */
    assert_true(txn_is_ahead(t, &b));
    txn_refused(t, 1, 0);
    b = (struct txn_batch){1, 0, 10, 1};
    txn_record(t, &b, 20, -1, 1150);
    b.base_sequence = 12;
    assert_true(txn_is_ahead(t, &b));
    txn_producers_free(t);
}

/* Since when a batch comes again that is ahead of its turn: also of a producer of whom nothing is
 * known, and then only that one may begin, not those behind it. */
static void test_ahead_since(void **state)
{
    (void)state;
    struct txn_producers *t = table(3);
    struct txn_batch b = {9, 0, 500, 10}, behind = {9, 0, 510, 10}, before = {9, 0, 490, 10};
    assert_int_equal(txn_check(t, &b, 1000, NULL), TXN_UNKNOWN_PRODUCER);
    assert_int_equal(txn_ahead_since(t, &b, 1000, 50), 1000);
    assert_int_equal(txn_ahead_since(t, &behind, 1001, 50), 1001);
    assert_int_equal(txn_check(t, &b, 1049, NULL), TXN_UNKNOWN_PRODUCER);
    assert_int_equal(txn_ahead_since(t, &b, 1049, 50), 1000);
    assert_int_equal(txn_ahead_since(t, &behind, 1090, 50), 1090);
    assert_int_equal(txn_ahead_since(t, &b, 1098, 50), 1000);
    assert_int_equal(txn_ahead_since(t, &b, 1148, 50), 1148); /* after a pause */
    assert_int_equal(txn_ahead_since(t, &before, 1150, 50), 1150);
    assert_int_equal(txn_ahead_since(t, &b, 1160, 50), 1160);
    /* It comes behind one that was refused, or put off. */
    assert_int_equal(txn_ahead_since(t, &before, 1170, 50), 1150);
    txn_refused(t, 9, 0);
    assert_int_equal(txn_ahead_since(t, &before, 1180, 50), 1180);
    txn_put_off(t, 9);
    assert_int_equal(txn_ahead_since(t, &before, 1190, 50), 1190);
    /* Nothing is stored, so there is nothing that a truncation could forget. */
    assert_true(txn_truncate(t, 0));
    assert_int_equal(txn_producers_count(t), 0);
    txn_record(t, &b, 0, -1, 1200);
    assert_int_equal(txn_check(t, &before, 1200, NULL), TXN_OUT_OF_ORDER);
    assert_int_equal(txn_check(t, &behind, 1200, NULL), TXN_NEXT);
    assert_false(txn_truncate(t, 0)); /* there may have been more before it */
    txn_producers_free(t);
}

static void test_a_new_leader_expects_copies_only_from_the_high_watermark_on(void **state)
{
    (void)state;
    struct txn_producers *t = table(10);
    struct txn_originals originals;
    struct txn_batch b = {.producer_id = 1, .records_n = 1};
    for (; b.base_sequence < 3; b.base_sequence++)
        txn_record(t, &b, b.base_sequence, -1, 0);
    b = (struct txn_batch){.producer_id = 1, .epoch = 1, .records_n = 1};
    for (int64_t high_watermark = 0; high_watermark <= 3; high_watermark++) {
        txn_resend_note_high_watermark(t, high_watermark);
        txn_lead(t);
        assert_int_equal(txn_resend_find(t, &b, 7, &originals), high_watermark);
        assert_int_equal(originals.n, 3);
    }
    txn_resend_note_high_watermark(t, 0);
    txn_lead(t);
    txn_lead(t); /* it has not followed since it last led */
    uint8_t first = txn_resend_find(t, &b, 7, &originals);
    assert_int_equal(first, originals.n);
    txn_producers_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_in_order),
        cmocka_unit_test(test_five_are_remembered),
        cmocka_unit_test(test_epochs),
        cmocka_unit_test(test_sequence_wraps),
        cmocka_unit_test(test_a_refused_batch_leaves_no_trace),
        cmocka_unit_test(test_expiry_and_bound),
        cmocka_unit_test(test_producers_that_come_once),
        cmocka_unit_test(test_a_note_keeps_who_is_asked_for),
        cmocka_unit_test(test_a_note_keeps_to_its_budget),
        cmocka_unit_test(test_malformed_note),
        cmocka_unit_test(test_random_against_model),
        cmocka_unit_test(test_truncation),
        cmocka_unit_test(test_ahead_and_behind),
        cmocka_unit_test(test_ahead_since),
        cmocka_unit_test(test_a_new_leader_expects_copies_only_from_the_high_watermark_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
