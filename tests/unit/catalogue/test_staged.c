/* Changes that are too long for one entry: they travel in parts, and count as a whole or not at
 * all. And what each step of them costs the thread that has heartbeats to answer. */
#include "decide/decide.h"
#include "help.h"

#include "base/mem.h"
#include "catalogue/limits.h"

#include "../../lib/speed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

enum { PARTS_MAX = 64 };

struct parts {
    struct bytes entry[PARTS_MAX]; /* the last one is the end */
    size_t n;
};

/* Decides, and applies nothing yet. */
static struct parts cut(struct world *w, struct request *r, size_t part_bytes)
{
    struct parts p = {0};
    struct result out;
    struct decision *d = decision_begin(w->a, r, part_bytes, &out);
    while (decision_more(d, 1)) {
    }
    assert_int_equal(out.code, ERR_OK);
    while (decision_entry(d, &p.entry[p.n++]))
        assert_true(p.n < PARTS_MAX);
    decision_end(d);
    result_free(&out);
    return p;
}

static void free_parts(struct parts *p)
{
    for (size_t i = 0; i < p->n; i++)
        bytes_free(&p->entry[i]);
}

static struct result apply(struct world *w, struct catalogue *c, const struct bytes *entry)
{
    struct result out;
    (void)w;
    catalogue_apply(c, catalogue_applied_index(c) + 1, bytes_slice(entry), NULL, &out, NULL);
    catalogue_check_invariants(c);
    return out;
}

static void take_parts(struct world *w, struct catalogue *c, const struct parts *p, size_t from,
                       size_t to)
{
    for (size_t i = from; i < to; i++) {
        struct result out = apply(w, c, &p->entry[i]);
        assert_int_equal(out.code, ERR_OK);
        assert_false(out.changed);
        result_free(&out);
    }
}

#define SET                                                                                        \
    "[" TEAM("t") "," BYTES_TOPIC("a", "") "," BYTES_TOPIC("b", "") "," BYTES_TOPIC("c", "") "]"

/* An image that is taken between the parts has those that came. */
static void test_snapshot_between(void **state)
{
    (void)state;
    struct world w;
    struct catalogue *other;
    struct bytes image = {0};
    struct err err;
    uint8_t before[32], x[32], y[32];
    world_open(&w);
    struct request *r = world_documents(&w, SET);
    struct parts p = cut(&w, r, 300);
    assert_true(p.n > 3);
    catalogue_digest(w.a, before);
    uint64_t version = catalogue_version(w.a);
    take_parts(&w, w.a, &p, 0, 2);
    catalogue_snapshot(w.a, &image);
    take_parts(&w, w.a, &p, 2, p.n - 1);
    catalogue_digest(w.a, x);
    assert_memory_equal(x, before, sizeof x);
    assert_int_equal(catalogue_version(w.a), version);

    assert_int_equal(catalogue_open(&other, &err), 0);
    assert_int_equal(catalogue_restore(other, bytes_slice(&image), &err), 0);
    assert_true(catalogue_staged(other) != 0);
    take_parts(&w, other, &p, 2, p.n - 1);
    struct result a = apply(&w, w.a, &p.entry[p.n - 1]), b = apply(&w, other, &p.entry[p.n - 1]);
    assert_true(a.changed && b.changed);
    assert_int_equal(catalogue_version(w.a), version + 1);
    assert_int_equal(catalogue_staged(w.a), 0);
    catalogue_digest(w.a, x);
    catalogue_digest(other, y);
    assert_memory_equal(x, y, sizeof x);

    /* The tail of the image is checked like the rest of it. */
    for (size_t cut_n = 1; cut_n < 40; cut_n++)
        assert_int_not_equal(catalogue_restore(other, slice_of(image.p, image.n - cut_n), &err), 0);
    catalogue_digest(other, y);
    assert_memory_equal(x, y, sizeof x);
    result_free(&a);
    result_free(&b);
    catalogue_close(other);
    bytes_free(&image);
    free_parts(&p);
    request_free(r);
    world_close(&w);
}

static void expect_moved(struct world *w, const struct bytes *end)
{
    struct result out = apply(w, w->a, end);
    assert_string_equal(out.reason, "state.moved");
    assert_false(out.changed);
    assert_int_equal(catalogue_staged(w->a), 0);
    result_free(&out);
}

/* Parts whose end never comes leave nothing, and an end without all of its parts does nothing. */
static void test_given_up(void **state)
{
    (void)state;
    struct world w;
    struct bytes drop = {0}, image = {0}, image_before = {0};
    world_open(&w);
    struct request *r = world_documents(&w, SET), *other = world_documents(&w, SET);
    struct parts p = cut(&w, r, 300), q = cut(&w, other, 300);
    catalogue_snapshot(w.a, &image_before);
    take_parts(&w, w.a, &p, 0, p.n - 1);
    decide_drop_staged(catalogue_staged(w.a), &drop);
    take_parts(&w, w.a, &(struct parts){.entry = {drop}, .n = 1}, 0, 1);
    assert_int_equal(catalogue_staged(w.a), 0);
    catalogue_snapshot(w.a, &image);
    assert_int_equal(image.n, image_before.n);
    expect_moved(&w, &p.entry[p.n - 1]);

    take_parts(&w, w.a, &p, 0, p.n - 2);
    expect_moved(&w, &p.entry[p.n - 1]); /* one is missing */
    take_parts(&w, w.a, &p, 0, 2);
    take_parts(&w, w.a, &q, 0, q.n - 1); /* another change begins in its place */
    take_parts(&w, w.a, &p, 2, p.n - 1);
    struct result out = apply(&w, w.a, &q.entry[q.n - 1]);
    assert_true(out.changed);
    result_free(&out);
    expect_moved(&w, &p.entry[p.n - 1]);
    bytes_free(&drop);
    bytes_free(&image);
    bytes_free(&image_before);
    free_parts(&p);
    free_parts(&q);
    request_free(r);
    request_free(other);
    world_close(&w);
}

/* Between the parts a node is fenced: the topics would lie where nobody serves. */
static void test_nodes_move(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct request *r = world_documents(&w, SET);
    struct parts p = cut(&w, r, 300);
    take_parts(&w, w.a, &p, 0, p.n - 1);
    struct request *fence = world_request(&w, REQUEST_NODE_FENCE);
    struct result out;
    struct bytes facts = {0};
    fence->node.id = 1;
    decide_request(w.a, fence, &facts, &out);
    result_free(&out);
    out = apply(&w, w.a, &facts);
    assert_true(out.changed);
    result_free(&out);
    expect_moved(&w, &p.entry[p.n - 1]);
    request_free(fence);
    bytes_free(&facts);
    free_parts(&p);
    request_free(r);
    world_close(&w);
}

/* ---- The pause ---- */

#if defined(__OPTIMIZE__) && !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
enum { PAUSE_MS = 50 };
#else
enum { PAUSE_MS = 1000 };
#endif
enum { MANY = 20000, STEP = 16 };

static double cpu_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t); /* what others do meanwhile does not count */
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

struct watch {
    const char *what;
    double from, worst, sum;
};

static void lap(struct watch *x)
{
    double now = cpu_ms(), took = now - x->from;
    x->worst = took > x->worst ? took : x->worst;
    x->sum += took;
    x->from = cpu_ms();
}

static void tell(const struct watch *x)
{
    printf("%s: %.0f ms, the longest step %.1f ms\n", x->what, x->sum, x->worst);
}

static struct request *many(struct world *w)
{
    struct bytes text = {0};
    bytes_add_str(&text, "[" TEAM("t"));
    for (int i = 0; i < MANY; i++)
        bytes_printf(
            &text,
            ",{\"kind\":\"Topic\",\"name\":\"shop.topic-%05d\",\"team\":\"t\",\"value\":{"
            "\"format\":\"json\",\"schema\":{\"type\":\"object\",\"required\":[\"id\"],"
            "\"properties\":{\"id\":{\"type\":\"string\"},\"n%d\":{\"type\":\"integer\"}}}}}",
            i, i);
    bytes_add_str(&text, "]");
    struct request *r = world_documents(w, bytes_cstr(&text));
    bytes_free(&text);
    request_prepare(r);
    return r;
}

static void watch_apply(struct catalogue *c, const struct bytes *entry, struct watch *x)
{
    struct result out;
    struct bytes line = {0};
    x->from = cpu_ms();
    catalogue_apply_begin(c, catalogue_applied_index(c) + 1, bytes_slice(entry), NULL);
    lap(x);
    while (catalogue_apply_more(c, STEP, &out, &line))
        lap(x);
    lap(x);
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
    bytes_free(&line);
}

/* 20,000 contracts, decided and applied: no step holds the thread for long. */
static void test_pause(void **state)
{
    (void)state;
    struct world w;
    struct result out;
    struct bytes entry = {0};
    world_open(&w);
    struct request *r = many(&w);
    struct watch decide = {.what = "decided", .from = cpu_ms()}, cutting = {.what = "cut"},
                 applying = {.what = "applied"};
    struct decision *d = decision_begin(w.a, r, CATALOGUE_PART_BYTES, &out);
    lap(&decide);
    while (decision_more(d, STEP))
        lap(&decide);
    lap(&decide);
    assert_int_equal(out.code, ERR_OK);
    for (bool more = true; more;) {
        cutting.from = cpu_ms();
        more = decision_entry(d, &entry);
        lap(&cutting);
        assert_true(entry.n > 0 && entry.n < CATALOGUE_ENTRY_MAX_BYTES);
        watch_apply(w.a, &entry, &applying);
    }
    decision_end(d);
    const struct view *v = catalogue_view(w.a);
    assert_int_equal(v->topics_n, MANY);
    view_unref(v);
    tell(&decide);
    tell(&cutting);
    tell(&applying);
    printf("state: %zu bytes\n", catalogue_size_bytes(w.a));
    assert_speed(decide.worst < PAUSE_MS && cutting.worst < PAUSE_MS && applying.worst < PAUSE_MS);
    result_free(&out);
    bytes_free(&entry);
    request_free(r);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_snapshot_between),
        cmocka_unit_test(test_given_up),
        cmocka_unit_test(test_nodes_move),
        cmocka_unit_test(test_pause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
