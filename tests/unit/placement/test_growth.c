/* Topics that leave their replicas to the cluster, with the real controller and catalogue. */
#include "catalogue/view_defaults.h"
#include "placement/moves.h"
#include "placement/usage.h"
#include "stage.h"

#define FILE_OF(more)                                                                              \
    "[" TEAM("t") "," BYTES_TOPIC("a", ",\"partitions\":2,\"mode\":\"quarantine\","                \
                                       "\"retry\":[\"1m\"]" more) "]"

static void expect_counts(struct stage *s, const char *name, int32_t replicas, int32_t min_insync)
{
    const struct view_topic *t = view_topic_by_name(view_of(s), slice_str(name));
    assert_non_null(t);
    for (int32_t k = 0; k < t->partitions_n; k++)
        assert_int_equal(t->partition[k].replicas_n, replicas);
    assert_int_equal(t->min_insync_replicas, min_insync);
}

static void expect_family(struct stage *s, int32_t replicas, int32_t min_insync)
{
    static const char *const names[] = {"a", "a.quarantine", "a.retry-1.g", "a.dead.g"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        expect_counts(s, names[i], replicas, min_insync);
}

static void create_unstated(struct stage *s, const char *name)
{
    struct request *r = world_request(&s->w, REQUEST_TOPIC_CREATE);
    r->name = request_text(r, name);
    r->topic = (struct request_topic){.partitions = 2, .replicas = 1, .leaves_replicas = true};
    cluster_do(&s->w, r, true);
}

static void open_with(struct stage *s, const char *file)
{
    open_stage(s, 1, 0);
    world_must(&s->w, file, true);
    create_unstated(s, "a.retry-1.g");
}

static void grow_to_three(struct stage *s)
{
    join(s, 2);
    join(s, 3);
    run_for(s, 20000);
}

static void test_a_contract_grows_with_its_derived_topics(void **state)
{
    struct stage s;
    struct bytes export = {0};
    (void)state;
    open_with(&s, FILE_OF(""));
    join(&s, 2);
    run_for(&s, 20000);
    expect_family(&s, 2, 1);
    world_must(&s.w, FILE_OF(""), false);

    /* The minimum waits for the copies. */
    s.held = true;
    join(&s, 3);
    run_for(&s, 5000);
    assert_true(under_way(&s) > 0);
    assert_int_equal(view_topic_by_name(view_of(&s), SLICE_LIT("a"))->min_insync_replicas, 1);
    world_must(&s.w, FILE_OF(""), false);
    world_must(&s.w, FILE_OF(",\"description\":\"edited\""), true);

    s.held = false;
    run_for(&s, 20000);
    expect_family(&s, 3, 2);
    world_must(&s.w, FILE_OF(",\"description\":\"edited\""), false);
    const struct view_topic *t = view_topic_by_name(view_of(&s), SLICE_LIT("a"));
    assert_int_equal(t->contract->replicas, 3);
    view_topic_export(view_of(&s), t, &export);
    assert_null(strstr(bytes_cstr(&export), "replicas"));
    bytes_free(&export);
    close_stage(&s);
}

#define POLICY_WITH(defaults)                                                                      \
    "[{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"\",\"defaults\":{" defaults "}}]"

static void test_chosen_numbers_stay(void **state)
{
    static const struct {
        const char *policy, *file;
        int32_t replicas;
    } cases[] = {
        {NULL, FILE_OF(",\"replicas\":1"), 1},
        {NULL, FILE_OF(",\"min_insync_replicas\":1"), 3},
        {POLICY_WITH("\"replicas\":1"), FILE_OF(""), 1},
        {POLICY_WITH("\"min_insync_replicas\":1"), FILE_OF(""), 3},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct stage s;
        open_stage(&s, 1, 0);
        if (cases[i].policy)
            world_must(&s.w, cases[i].policy, true);
        world_must(&s.w, cases[i].file, true);
        create_unstated(&s, "a.retry-1.g");
        grow_to_three(&s);
        expect_family(&s, cases[i].replicas, 1);
        world_must(&s.w, cases[i].file, false);
        close_stage(&s);
    }
}

static void test_a_topic_without_a_contract_grows_until_an_operator_objects(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 1, 0);
    create_unstated(&s, "open");
    cluster_topic(&s.w, "stated", 2, 1, 0);
    grow_to_three(&s);
    expect_counts(&s, "open", 3, 2);
    expect_counts(&s, "stated", 1, 1);
    for (int32_t k = 0; k < 2; k++)
        cluster_outcome(&s.w, cluster_ask(&s.w, REQUEST_REASSIGN, "open", k, "1"), ERR_OK, "");
    run_for(&s, 20000);
    expect_counts(&s, "open", 1, 1);
    close_stage(&s);
}

static void report_disk(struct stage *s, int32_t node, int64_t disk_megabytes)
{
    const int64_t megabyte = 1 << 20;
    struct usage_replica x = {
        .topic = cluster_topic_id(&s->w, "open"), .leads = true, .bytes = 90 * megabyte};
    struct usage_report r = {.disk_bytes = disk_megabytes * megabyte, .replica = &x};
    struct bytes b = {0};
    if (node == 1) {
        r.replicas_n = 1;
        r.held_bytes = x.bytes;
    }
    usage_encode(&r, &b);
    controller_take_usage(s->c, node, bytes_slice(&b), s->now_ms);
    bytes_free(&b);
}

static void test_a_replica_waits_for_room(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 1, REBALANCE);
    create_unstated(&s, "open");
    run_for(&s, 50);
    report_disk(&s, 1, 1000);
    grow_to_three(&s);
    assert_int_equal(s.moves, 0); /* the new disks are not known */
    report_disk(&s, 2, 1000);
    report_disk(&s, 3, 100);
    run_for(&s, 20000);
    assert_int_equal(cluster_partition(&s.w, "open", 0)->replicas_n, 2);
    report_disk(&s, 3, 1000);
    run_for(&s, 20000);
    expect_counts(&s, "open", 3, 2);
    close_stage(&s);
}

static void test_a_single_node_can_be_replaced(void **state)
{
    struct stage s;
    (void)state;
    open_with(&s, FILE_OF(""));
    join(&s, 2);
    run_for(&s, 20000);
    set_drained(&s, 1, true);
    run_for(&s, 20000);
    assert_int_equal(count(&s, 1, false), 0);
    expect_family(&s, 1, 1);
    world_must(&s.w, FILE_OF(""), false);
    close_stage(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_contract_grows_with_its_derived_topics),
        cmocka_unit_test(test_chosen_numbers_stay),
        cmocka_unit_test(test_a_topic_without_a_contract_grows_until_an_operator_objects),
        cmocka_unit_test(test_a_replica_waits_for_room),
        cmocka_unit_test(test_a_single_node_can_be_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
