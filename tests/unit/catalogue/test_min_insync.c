/* The default of min.insync.replicas in topics without a contract. */
#include "cluster.h"

#include "catalogue/internal.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static int32_t in_force(struct world *w, const char *topic)
{
    const struct view *a = catalogue_view(w->a), *b = catalogue_view(w->b);
    int32_t value = view_topic_by_name(a, slice_str(topic))->min_insync_replicas;
    assert_int_equal(view_topic_by_name(b, slice_str(topic))->min_insync_replicas, value);
    view_unref(a);
    view_unref(b);
    return value;
}

static void lower_level(struct world *w)
{
    struct row level = meta_row(META_KEY_LEVEL, VIEW_LEVEL_SEVENTH, SLICE_LIT(""));
    struct facts facts = {0};
    facts_put_any(&facts, &level);
    world_commit(w, &facts);
    facts_free(&facts);
}

static void upgrade(struct world *w)
{
    catalogue_allow_level(w->a, NULL, 0);
    catalogue_allow_level(w->b, NULL, 0);
    cluster_do(w, world_request(w, REQUEST_LEVEL), true);
}

/* A NULL value removes the setting. */
static void set_min_insync(struct world *w, const char *topic, const char *value)
{
    struct request *r = world_request(w, REQUEST_CONFIG_SET);
    struct view_config *c = arena_zalloc(&r->arena, 1, sizeof *c);
    *c = (struct view_config){SLICE_LIT("min.insync.replicas"),
                              value ? request_text(r, value) : SLICE_NULL};
    r->name = request_text(r, topic);
    r->topic.config = c;
    r->topic.config_n = 1;
    cluster_do(w, r, true);
}

static void test_existing_topics_get_it_with_the_level(void **state)
{
    struct world w;
    (void)state;
    cluster_open(&w, 3);
    lower_level(&w);
    cluster_topic(&w, "old", 2, 3, 0);
    cluster_topic(&w, "stated", 2, 3, 1);
    cluster_topic(&w, "small", 2, 2, 0);
    assert_int_equal(in_force(&w, "old"), 1); /* an older leader would not obey it */
    upgrade(&w);
    cluster_topic(&w, "new", 2, 3, 0);
    assert_int_equal(in_force(&w, "old"), 2);
    assert_int_equal(in_force(&w, "new"), 2);
    assert_int_equal(in_force(&w, "stated"), 1);
    assert_int_equal(in_force(&w, "small"), 1);
    set_min_insync(&w, "stated", NULL);
    assert_int_equal(in_force(&w, "stated"), 2);
    world_close(&w);
}

static void test_it_follows_the_replicas(void **state)
{
    struct world w;
    (void)state;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 1, 1, 0);
    cluster_place(&w, "t", "1");
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, "1,2,3"), ERR_OK, "");
    assert_int_equal(in_force(&w, "t"), 1); /* writes go on during the copy */
    cluster_outcome(&w, cluster_alter(&w, "t", "1,2,3"), ERR_OK, "");
    assert_int_equal(in_force(&w, "t"), 2);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, "1"), ERR_OK, "");
    assert_int_equal(in_force(&w, "t"), 1);
    world_close(&w);
}

/* Otherwise node 1 would acknowledge alone, while nodes 2 and 3 may be elected without that. */
static void test_it_does_not_fall_beside_eligible_replicas(void **state)
{
    struct world w;
    (void)state;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 2, 3, 0);
    cluster_place(&w, "t", "1,2,3");
    cluster_outcome(&w, cluster_alter(&w, "t", "1"), ERR_OK, "");
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 1, "1,2"), ERR_OK, "");
    cluster_is(&w, "t", "leader 1 isr 1 elr 2,3 replicas 1,2,3");
    assert_int_equal(in_force(&w, "t"), 2);
    set_min_insync(&w, "t", "1");
    cluster_is(&w, "t", "leader 1 isr 1 replicas 1,2,3");
    assert_int_equal(in_force(&w, "t"), 1);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_existing_topics_get_it_with_the_level),
        cmocka_unit_test(test_it_follows_the_replicas),
        cmocka_unit_test(test_it_does_not_fall_beside_eligible_replicas),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
