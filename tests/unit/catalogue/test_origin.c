/* The marks of objects that come from release 0.3.0 or earlier, in random histories. */
#include "history.h"

#include "catalogue/editions/origin.h"
#include "catalogue/facts.h"
#include "catalogue/kinds.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { STEPS = 100, SEEDS = 4 };

static void attempt(struct world *w, struct request *r)
{
    struct result out = world_do(w, r);
    result_free(&out);
}

static void raise_to(struct world *w, enum view_level level)
{
    catalogue_allow_levels_to(w->a, level, NULL, 0);
    attempt(w, world_request(w, REQUEST_LEVEL));
}

/* Writes the cluster's row as releases before 0.5.0 did. */
static void make_earlier(struct world *w)
{
    struct row id = meta_row(META_KEY_CLUSTER_ID, 0, SLICE_LIT("AAAAAAAAAAAAAAAAAAAAAA"));
    struct facts facts = {0};
    facts_put_any(&facts, &id);
    world_commit(w, &facts);
    facts_free(&facts);
}

/* Exactly the topics that `old` had come from an earlier release, and no other mark is left. */
static size_t expect_marks(struct world *w, const struct view *old)
{
    const struct view *v = catalogue_view(w->b);
    size_t marked = 0;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        bool is_old = old && !t->internal && view_topic_by_id(old, &t->id) != NULL;
        assert_int_equal(view_topic_comes_from_earlier(v, t), is_old);
        marked += is_old;
    }
    assert_int_equal(view_origin_marks(v, ORIGIN_TOPIC)->n, marked);
    view_unref(v);
    return marked;
}

/* Returns the number of topics that the upgrade has marked. */
static size_t run_upgrade(uint64_t seed, bool is_earlier, enum view_level from)
{
    struct world w;
    struct bytes image = {0};
    bool is_direct = is_earlier && from < VIEW_LEVEL_FOURTH;
    world_open(&w);
    w.random = seed;
    if (is_earlier)
        make_earlier(&w);
    if (from > VIEW_LEVEL_FIRST)
        raise_to(&w, from);
    for (int i = 0; i < STEPS; i++)
        attempt(&w, random_request(&w));
    const struct view *old = catalogue_view(w.b);
    assert_int_equal(view_is_earlier(old), is_direct);
    w.part_bytes = seed % 2;
    raise_to(&w, VIEW_LEVEL_LAST);
    catalogue_snapshot(w.a, &image);
    assert_int_equal(catalogue_restore(w.b, bytes_slice(&image), NULL), 0);
    size_t marked = expect_marks(&w, is_direct ? old : NULL);
    for (int i = 0; i < STEPS; i++) {
        attempt(&w, any_request(&w));
        (void)expect_marks(&w, is_direct ? old : NULL);
    }
    view_unref(old);
    bytes_free(&image);
    world_close(&w);
    return marked;
}

static void test_a_direct_upgrade_marks_what_exists(void **state)
{
    (void)state;
    size_t marked = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        marked += run_upgrade(seed, true, (enum view_level)(seed % VIEW_LEVEL_FOURTH));
    assert_true(marked >= SEEDS);
}

static void test_other_clusters_have_no_marks(void **state)
{
    (void)state;
    (void)run_upgrade(1, true, VIEW_LEVEL_FOURTH);
    (void)run_upgrade(2, false, VIEW_LEVEL_FIRST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_direct_upgrade_marks_what_exists),
        cmocka_unit_test(test_other_clusters_have_no_marks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
