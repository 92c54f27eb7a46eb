/* What the broker tells of groups and their lag, and groups that an operator deletes. */
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct world *open_world(uint64_t seed, uint64_t *c)
{
    struct world *w = world_new(
        &(struct world_options){.seed = seed, .governance_off = true, .auto_create = true});
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    *c = world_connect(w);
    client_create_topic(w, *c, "t", 2);
    req.key = SLICE_LIT("g");
    struct wire_find_coordinator_response *r = world_call(w, *c, WIRE_FIND_COORDINATOR, 3, &req);
    assert_int_equal(r->error_code, 0);
    world_run_ms(w, 100);
    return w;
}

static void commit(struct world *w, uint64_t c, const char *group, int32_t partition,
                   int64_t offset)
{
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    struct wire_offset_commit_request_topic t = wire_offset_commit_request_topic_default;
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    req.group_id = slice_str(group);
    req.generation_id_or_member_epoch = -1;
    req.topics = &t;
    req.topics_n = 1;
    t.name = SLICE_LIT("t");
    t.partitions = &p;
    t.partitions_n = 1;
    p.partition_index = partition;
    p.committed_offset = offset;
    struct wire_offset_commit_response *r = world_call(w, c, WIRE_OFFSET_COMMIT, 8, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, 0);
}

struct told {
    char text[2000];
    size_t groups, offsets;
};

static void tell_group(void *arg, const struct group_fact *g)
{
    struct told *t = arg;
    size_t n = strlen(t->text);
    snprintf(t->text + n, sizeof t->text - n, "%.*s(%zu) ", SLICE_FMT(g->id), g->offsets_n);
    t->groups++;
}

static void tell_offset(void *arg, const struct group_offset_fact *o)
{
    struct told *t = arg;
    size_t n = strlen(t->text);
    snprintf(t->text + n, sizeof t->text - n, "%.*s/%.*s/%d=%lld ", SLICE_FMT(o->group),
             SLICE_FMT(o->topic), o->partition, (long long)o->offset);
    t->offsets++;
}

static size_t walk(struct world *w, size_t rows, struct told *t)
{
    struct broker_walk place = {0};
    size_t steps = 0;
    memset(t, 0, sizeof *t);
    while (broker_groups_walk(world_broker(w), &place, rows, tell_group, tell_offset, t)) {
        assert_true(t->groups + t->offsets <= ++steps * rows);
        assert_true(steps < 1000);
    }
    return steps;
}

static void test_walk(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_world(1, &c);
    struct told all, one;
    char name[8];
    for (int i = 0; i < 20; i++) {
        snprintf(name, sizeof name, "g%d", i);
        commit(w, c, name, 0, i);
        commit(w, c, name, 1, 100 + i);
    }
    walk(w, 1000, &all);
    assert_int_equal(all.groups, 20);
    assert_int_equal(all.offsets, 40);
    assert_non_null(strstr(all.text, "g7(2) g7/t/0=7 g7/t/1=107 "));
    assert_true(walk(w, 1, &one) >= 60); /* in the same order, however small the steps */
    assert_string_equal(one.text, all.text);
    /* A group that goes while the walk stands at it. */
    struct broker_walk place = {0};
    memset(&one, 0, sizeof one);
    while (!one.groups)
        broker_groups_walk(world_broker(w), &place, 1, tell_group, tell_offset, &one);
    snprintf(name, sizeof name, "%.*s", (int)strcspn(one.text, "("), one.text);
    assert_int_equal(world_delete_group(w, name), 0);
    while (broker_groups_walk(world_broker(w), &place, 1, tell_group, tell_offset, &one))
        ;
    assert_int_equal(one.groups, 20);
    assert_int_equal(one.offsets, 38);
    world_free(w);
}

static void test_look(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_world(2, &c);
    struct broker_lag at;
    uint8_t id[16];
    int32_t leader;
    struct broker *b = world_broker(w);
    assert_true(broker_lag_place(b, SLICE_LIT("t"), 1, id, &leader));
    assert_int_equal(leader, 1);
    assert_false(broker_lag_place(b, SLICE_LIT("t"), 2, id, &leader));
    assert_false(broker_lag_place(b, SLICE_LIT("u"), 0, id, &leader));
    assert_true(broker_lag_place(b, SLICE_LIT("t"), 0, id, &leader));
    assert_false(broker_lag_look(b, id, 0, 0, -1, true, &at)); /* empty: nothing to look up */
    assert_true(at.known && at.end == 0);
    int64_t began_ms[3];
    for (int i = 0; i < 3; i++) {
        struct client_record r[2] = {{.value = SLICE_LIT("a")}, {.value = SLICE_LIT("b")}};
        world_sleep_ms(w, 1000);
        began_ms[i] = world_now_ms(w);
        struct client_producer none = CLIENT_PRODUCER_NONE;
        assert_int_equal(client_produce(w, c, "t", 0, &none, r, 2).error, 0);
    }
    for (int i = 0; i < 6; i++) {
        assert_true(broker_lag_look(b, id, 0, i, -1, true, &at));
        assert_true(at.known && at.start == 0 && at.end == 6 && at.first == i);
        assert_int_equal(at.time_ms, began_ms[i / 2]);
    }
    assert_false(broker_lag_look(b, id, 0, 6, -1, true, &at));
    assert_int_equal(at.time_ms, -1);
    assert_false(broker_lag_look(b, id, 0, 4, 4, true, &at));   /* known to who asks */
    assert_false(broker_lag_look(b, id, 0, 4, -1, false, &at)); /* no time left for the disk */
    assert_true(at.known && at.end == 6 && at.time_ms == -1);
    assert_false(broker_lag_look(b, id, 0, -1, -1, true, &at)); /* nothing is committed */
    assert_true(at.known && at.end == 6 && at.time_ms == -1);
    assert_false(broker_lag_look(b, id, 7, 0, -1, true, &at));
    assert_false(at.known);
    id[0] ^= 1;
    assert_false(broker_lag_look(b, id, 0, 0, -1, true, &at));
    assert_false(at.known);
    world_free(w);
}

static void test_delete(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_world(3, &c);
    struct told t;
    commit(w, c, "g", 0, 5);
    commit(w, c, "h", 0, 5);
    assert_int_equal(world_delete_group(w, "nobody"), WIRE_E_GROUP_ID_NOT_FOUND);
    assert_int_equal(world_delete_group(w, "g"), 0);
    assert_int_equal(world_delete_group(w, "g"), WIRE_E_GROUP_ID_NOT_FOUND);
    walk(w, 100, &t);
    assert_string_equal(t.text, "h(1) h/t/0=5 ");
    /* Ones that have a member; of "new" nothing is in the log yet. */
    struct wire_join_group_request req = wire_join_group_request_default;
    struct wire_join_group_request_protocol p = wire_join_group_request_protocol_default;
    req.group_id = SLICE_LIT("h");
    req.session_timeout_ms = 10000;
    req.rebalance_timeout_ms = 30000;
    req.protocol_type = SLICE_LIT("consumer");
    req.protocols = &p;
    req.protocols_n = 1;
    p.name = SLICE_LIT("range");
    world_send(w, c, WIRE_JOIN_GROUP, 3, &req);
    world_run_ms(w, 10);
    assert_int_equal(world_delete_group(w, "h"), WIRE_E_NON_EMPTY_GROUP);
    req.group_id = SLICE_LIT("new");
    world_send(w, c, WIRE_JOIN_GROUP, 3, &req);
    world_run_ms(w, 10);
    assert_int_equal(world_delete_group(w, "new"), WIRE_E_NON_EMPTY_GROUP);
    world_free(w);
}

/* Before the topic of groups is there nobody coordinates. */
static void test_nobody_coordinates(void **state)
{
    (void)state;
    struct world *w = world_new(&(struct world_options){.seed = 4, .governance_off = true});
    struct told t;
    assert_int_equal(world_delete_group(w, "g"), WIRE_E_NOT_COORDINATOR);
    assert_int_equal(walk(w, 10, &t), 0);
    world_free(w);
}

static bool tell_name(void *arg, const struct group_fact *g)
{
    bytes_printf(arg, "%.*s ", SLICE_FMT(g->id));
    return true;
}

static void test_groups_in_order(void **state)
{
    (void)state;
    enum { GROUPS = 500 };
    uint64_t c;
    struct world *w = open_world(4, &c);
    struct bytes told = {0}, wanted = {0};
    char name[16];
    for (int i = 0; i < GROUPS; i++) {
        snprintf(name, sizeof name, "g%03d", i * 173 % GROUPS);
        commit(w, c, name, 0, i);
    }
    for (int i = 0; i < GROUPS; i++) {
        snprintf(name, sizeof name, "g%03d", i);
        if (i % 3 == 0)
            assert_int_equal(world_delete_group(w, name), 0);
        else if (i >= 100)
            bytes_printf(&wanted, "%s ", name);
    }
    broker_groups_in_order(world_broker(w), SLICE_LIT("g100"), true, tell_name, &told);
    assert_string_equal(bytes_cstr(&told), bytes_cstr(&wanted));
    bytes_clear(&told);
    broker_groups_in_order(world_broker(w), SLICE_LIT("g100"), false, tell_name, &told);
    assert_string_equal(bytes_cstr(&told), bytes_cstr(&wanted) + strlen("g100 "));
    bytes_free(&told);
    bytes_free(&wanted);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_walk),
        cmocka_unit_test(test_look),
        cmocka_unit_test(test_delete),
        cmocka_unit_test(test_groups_in_order),
        cmocka_unit_test(test_nobody_coordinates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
