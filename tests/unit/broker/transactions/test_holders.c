/* One client fills the coordinators' memory, and another goes on. */
#include "../queue_client.h"
#include "../transactional.h"

#include "broker/coordinators/coordinators.h"
#include "broker/coordinators/queue_shard.h"
#include "broker/sessions/share_session.h"

enum { TOTAL_BYTES = 96 << 10, FULL = WIRE_E_COORDINATOR_NOT_AVAILABLE };

static struct world *small_world(uint64_t seed)
{
    struct world *w = world_new(&(struct world_options){
        .seed = seed, .governance_off = true, .groups_partitions = 1, .unchecked = true});
    client_create_topic(w, world_connect(w), T, 3);
    producer(w, "creates the coordinator");
    return w;
}

static struct app app_of(struct world *w, const char *principal, const char *id)
{
    struct broker_visitor visitor = {.principal = slice_str(principal)};
    return (struct app){.w = w, .conn = world_connect_as(w, visitor), .id = id};
}

static int64_t used(struct world *w, const char *name, enum usage_kind kind)
{
    struct holder *h = account_holder(world_broker(w)->account, slice_str(name));
    int64_t n = h->used[kind];
    holder_unref(h);
    return n;
}

static int16_t commit_as(const struct app *p, const char *group, int32_t partition)
{
    struct wire_offset_commit_request_partition part = {.partition_index = partition};
    struct wire_offset_commit_request_topic t = {
        .name = SLICE_LIT(T), .partitions = &part, .partitions_n = 1};
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    req.group_id = slice_str(group);
    req.generation_id_or_member_epoch = -1;
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_offset_commit_response *r =
        world_call(p->w, p->conn, WIRE_OFFSET_COMMIT, 8, &req);
    return r->topics[0].partitions[0].error_code;
}

/* Creates groups or transactional IDs, and returns how many were accepted. */
static int leave_behind(struct app p, bool groups, int most)
{
    char name[32];
    int n = 0;
    for (p.id = name; n < most; n++, world_forget(p.w)) {
        (void)snprintf(name, sizeof name, "run-%d", n);
        int16_t error = groups ? commit_as(&p, name, 0) : init(&p, 60000, false);
        if (error) {
            assert_int_equal(error, FULL);
            break;
        }
    }
    return n;
}

static void transact(struct app *p, int32_t partition)
{
    write_to(p, partition, "x");
    assert_int_equal(commit_offset(p, 1, -1, true), 0);
    assert_int_equal(end(p, true), 0);
    world_run_ms(p->w, 500);
}

static void crash(struct world *w)
{
    world_crash(w);
    world_start(w, NULL);
    world_run_ms(w, 200);
}

static void rewrite(struct world *w)
{
    struct coordinator *c = world_broker(w)->coordinators.first;
    int64_t end_offset = plog_end_offset(c->partition->log);
    group_shard_rewrite(c->shard);
    coordinator_mark(world_broker(w), c);
    world_run_ms(w, 5000);
    assert_true(plog_start_offset(c->partition->log) >= end_offset);
}

static void test_the_largest_holder_gives_way(void **state)
{
    (void)state;
    for (int groups = 0; groups < 2; groups++) {
        struct world *w = small_world(1);
        struct app shop = app_of(w, "shop", "payments"), late = app_of(w, "shop", "late");
        assert_int_equal(init(&shop, 60000, false), 0);
        transact(&shop, 0);
        struct share *total = world_broker(w)->memory;
        share_set_limit(total, share_used(total) + TOTAL_BYTES);
        assert_in_range(leave_behind(app_of(w, "ads", NULL), groups, 9000), 20, 8999);
        assert_true(slice_eq_str(share_largest(total)->name, "ads"));
        transact(&shop, 1);
        assert_int_equal(init(&late, 60000, false), 0);
        assert_int_equal(commit_as(&late, "new", 0), 0);

        /* Far more is stored than the node may hold now. */
        crash(w);
        share_set_limit(world_broker(w)->memory, 1);
        shop.conn = app_of(w, "shop", NULL).conn;
        transact(&shop, 1);
        assert_int_equal(commit_as(&shop, "new", 1), 0);
        assert_int_equal(commit_as(&shop, "newer", 0), FULL);
        world_free(w);
    }
}

static void test_existing_groups_do_not_take_the_reserves(void **state)
{
    (void)state;
    struct world *w = world_new(&(struct world_options){
        .seed = 1, .governance_off = true, .groups_partitions = 1, .unchecked = true});
    world_broker(w)->config.groups.memory_max_bytes = TOTAL_BYTES;
    client_create_topic(w, world_connect(w), T, 3);
    producer(w, "creates the coordinator");
    struct app ads = app_of(w, "ads", NULL), shop = app_of(w, "shop", NULL);
    int groups = leave_behind(ads, true, 9000);
    for (int i = 0; i < 2 * groups; i++, world_forget(w)) {
        char name[32];
        (void)snprintf(name, sizeof name, "run-%d", i / 2);
        (void)commit_as(&ads, name, 1 + i % 2);
    }
    assert_int_equal(commit_as(&ads, "run-0", 0), 0);
    assert_int_equal(commit_as(&shop, "new", 0), 0);
    world_free(w);
}

static struct worker open_queue(struct world *w, const char *group, const char *client)
{
    struct worker k = worker_of(w, "worker");
    k.topic = T;
    k.group = group;
    k.settings.client = slice_str(client);
    take(&k, 1);
    assert_int_equal(k.part.error, 0);
    return k;
}

static bool opens_session(const struct app *p, const char *member)
{
    struct broker *b = world_broker(p->w);
    struct conn *c = idmap_get(&b->sessions.conns, p->conn);
    return share_session_open(b, c, SLICE_LIT("g"), slice_str(member)) != NULL;
}

static void test_open_queues_and_share_sessions_are_shared(void **state)
{
    static const char *const names[] = {"a", "b", "c", "d"};
    struct world *w = small_world(4);
    struct app ads = app_of(w, "ads", NULL), shop = app_of(w, "shop", NULL);
    struct worker k;
    (void)state;
    share_set_limit(world_broker(w)->queues.open, 4);
    share_set_limit(world_broker(w)->sessions.share_sessions, 4);
    for (size_t i = 0; i < 4; i++) {
        k = open_queue(w, names[i], "ads");
        assert_true(opens_session(&ads, names[i]));
    }
    k.group = "e";
    take_begin(&k, 1);
    worker_wait(&k);
    assert_int_equal(k.part.error, FULL);
    assert_false(opens_session(&ads, "e"));
    open_queue(w, "mail", "shop");
    assert_true(opens_session(&shop, "mail"));
    world_free(w);
}

static int16_t join_as(const struct app *p)
{
    struct slice topic = SLICE_LIT(T);
    struct wire_consumer_group_heartbeat_request req =
        wire_consumer_group_heartbeat_request_default;
    req.group_id = SLICE_LIT("readers");
    req.member_id = slice_str(p->id);
    req.rebalance_timeout_ms = 30000;
    req.subscribed_topic_names = &topic;
    req.subscribed_topic_names_n = 1;
    req.topic_partitions_n = 0;
    const struct wire_consumer_group_heartbeat_response *r =
        world_call(p->w, p->conn, WIRE_CONSUMER_GROUP_HEARTBEAT, 1, &req);
    return r->error_code;
}

static void test_the_first_member_becomes_the_holder(void **state)
{
    struct world *w = small_world(5);
    struct app admin = app_of(w, "operator", "a"), shop = app_of(w, "shop", "s");
    (void)state;
    assert_int_equal(commit_as(&admin, "readers", 0), 0);
    assert_int_equal(used(w, "operator", USAGE_GROUPS), 1);
    assert_int_equal(join_as(&shop), 0);
    assert_int_equal(join_as(&admin), 0);
    crash(w);
    assert_int_equal(used(w, "shop", USAGE_GROUPS), 1);
    assert_int_equal(used(w, "operator", USAGE_GROUPS), 0);
    world_free(w);
}

static void test_holders_are_stored(void **state)
{
    struct world *w = small_world(2);
    struct app open = app_of(w, "shop", "open"), done = app_of(w, "shop", "done");
    (void)state;
    assert_int_equal(leave_behind(app_of(w, "ads", NULL), false, 100), 100);
    assert_int_equal(leave_behind(app_of(w, "ads", NULL), true, 10), 10);
    open_queue(w, "mail", "ads");
    open_queue(w, "old", "");
    assert_int_equal(init(&done, 60000, false), 0);
    transact(&done, 0);
    assert_int_equal(init(&open, 60000, false), 0);
    write_to(&open, 1, "y");
    for (int round = 0; round < 3; round++) {
        assert_int_equal(used(w, "ads", USAGE_TRANSACTIONAL_IDS), 100);
        assert_int_equal(used(w, "ads", USAGE_GROUPS), 11);
        assert_int_equal(used(w, "shop", USAGE_TRANSACTIONAL_IDS), 2);
        assert_int_equal(used(w, "shop", USAGE_GROUPS), 1);
        assert_int_equal(used(w, "", USAGE_GROUPS), 1);
        if (round > 0)
            rewrite(w);
        crash(w);
    }
    open.conn = done.conn = app_of(w, "shop", NULL).conn;
    assert_int_equal(end(&done, true), 0);
    assert_int_equal(end(&open, true), 0);
    assert_string_equal(seen(w, T, 1), "y");

    open_queue(w, "old", "shop");
    struct app heir = app_of(w, "shop", "run-7");
    assert_int_equal(init(&heir, 60000, false), 0);
    crash(w);
    assert_int_equal(used(w, "shop", USAGE_GROUPS), 2);
    assert_int_equal(used(w, "shop", USAGE_TRANSACTIONAL_IDS), 3);
    world_free(w);
}

static void expect_unused(struct world *w, const char *who, bool deletes, int groups, int ids)
{
    struct broker_unused *u = MEM_NEW(struct broker_unused);
    *u = (struct broker_unused){.for_ms = 60000, .deletes = deletes};
    bytes_add_str(&u->who, who);
    unused_scan_begin(world_broker(w), 1, u);
    world_run_ms(w, 500);
    assert_null(world_broker(w)->coordinators.scans);
    assert_true(u->coordinators == 1 && !u->has_more);
    assert_int_equal(u->groups.n, groups);
    assert_int_equal(u->ids.n, ids);
    broker_unused_free(u);
}

static void test_only_what_is_unused_is_deleted(void **state)
{
    struct world *w = small_world(3);
    struct app open = app_of(w, "ads", "open"), shop = app_of(w, "shop", "other");
    (void)state;
    assert_int_equal(leave_behind(open, false, 50), 50);
    assert_int_equal(leave_behind(open, true, 300), 300);
    open_queue(w, "idle", "ads");
    assert_int_equal(commit_as(&open, "g", 0), 0);
    assert_int_equal(init(&shop, 60000, false), 0);
    assert_int_equal(commit_as(&shop, "other", 0), 0);
    assert_int_equal(init(&open, 900000, false), 0);
    assert_int_equal(commit_offset(&open, 5, -1, true), 0);
    expect_unused(w, "ads", true, 0, 0);

    world_run_ms(w, 70000);
    assert_int_equal(leave_behind(open, false, 1), 1);
    assert_int_equal(leave_behind(open, true, 2), 2);
    open_queue(w, "busy", "ads");
    expect_unused(w, "team:", true, 0, 0);
    expect_unused(w, "anonymous", false, 0, 1);
    expect_unused(w, "ads", false, 299, 49);
    expect_unused(w, "ads", true, 299, 49);
    assert_int_equal(end(&open, true), 0);
    crash(w);
    assert_int_equal(offset(w, true), 5);
    assert_int_equal(used(w, "ads", USAGE_GROUPS), 4);
    assert_int_equal(used(w, "ads", USAGE_TRANSACTIONAL_IDS), 2);
    assert_int_equal(queue_store_count(world_broker(w)->coordinators.first->queues), 1);
    expect_unused(w, "shop", false, 1, 1);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_largest_holder_gives_way),
        cmocka_unit_test(test_existing_groups_do_not_take_the_reserves),
        cmocka_unit_test(test_open_queues_and_share_sessions_are_shared),
        cmocka_unit_test(test_the_first_member_becomes_the_holder),
        cmocka_unit_test(test_holders_are_stored),
        cmocka_unit_test(test_only_what_is_unused_is_deleted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
