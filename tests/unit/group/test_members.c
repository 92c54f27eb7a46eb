/* Bounds, ids, what is known of topics: what transcripts cannot show well. */
#include "base/mem.h"
#include "group/group.h"
#include "wire/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

struct fixture {
    struct group_config config;
    struct group_shard *s;
    struct group_out out;
    struct arena a;
    int64_t now_ms, log_end;
};

static void start(struct fixture *f)
{
    *f = (struct fixture){.config = group_config_default(), .now_ms = 1000};
    f->config.initial_rebalance_delay_ms = 0;
    arena_init(&f->a, 0);
}

static void begin(struct fixture *f)
{
    f->s = group_shard_new(&f->config, 0, f->now_ms);
    group_shard_loaded(f->s, f->now_ms);
}

static void stop(struct fixture *f)
{
    group_shard_check_invariants(f->s);
    group_shard_free(f->s);
    group_out_free(&f->out);
    arena_free(&f->a);
}

static void commit_log(struct fixture *f)
{
    int32_t n;
    int64_t timestamp;
    struct bytes batch = {0};
    while (group_shard_take(f->s, f->now_ms, &batch, &n, &timestamp)) {
        group_shard_appended(f->s, f->log_end);
        f->log_end += n;
        group_shard_committed(f->s, f->log_end, f->now_ms, &f->out);
    }
    bytes_free(&batch);
}

static struct wire_join_group_request a_join(struct wire_join_group_request_protocol *p, int32_t n)
{
    struct wire_join_group_request req = wire_join_group_request_default;
    req.group_id = SLICE_LIT("g");
    req.session_timeout_ms = 60000;
    req.rebalance_timeout_ms = 60000;
    req.protocol_type = SLICE_LIT("consumer");
    req.protocols = p;
    req.protocols_n = n;
    return req;
}

/* The answer, if it has come. */
static const struct wire_join_group_response *join(struct fixture *f,
                                                   const struct wire_join_group_request *req,
                                                   int16_t version, struct slice client_id)
{
    struct group_call call = {.version = version, .client_id = client_id};
    group_out_clear(&f->out);
    group_join(f->s, &call, req, f->now_ms, &f->out);
    return f->out.n ? f->out.reply[f->out.n - 1].response : NULL;
}

static int16_t join_error(struct fixture *f, const struct wire_join_group_request *req)
{
    const struct wire_join_group_response *r = join(f, req, 0, SLICE_LIT("c"));
    return r ? r->error_code : 0;
}

static void tick(struct fixture *f, int64_t ms)
{
    f->now_ms += ms;
    group_shard_tick(f->s, f->now_ms, &f->out);
    commit_log(f);
}

static struct group_stats stats_of(const struct fixture *f)
{
    struct group_stats st;
    group_shard_stats(f->s, &st);
    return st;
}

/* ---- ids ---- */

static void test_ids(void **state)
{
    (void)state;
    struct fixture f;
    struct wire_join_group_request_protocol p = {SLICE_LIT("range"), SLICE_LIT("m")};
    struct wire_join_group_request req = a_join(&p, 1);
    start(&f);
    begin(&f);
    const struct wire_join_group_response *r = join(&f, &req, 4, SLICE_LIT("app"));
    assert_int_equal(r->error_code, WIRE_E_MEMBER_ID_REQUIRED);
    assert_int_equal(r->member_id.n, 3 + 1 + 36);
    assert_memory_equal(r->member_id.p, "app-", 4);
    for (size_t i = 0; i < 36; i++) {
        uint8_t c = r->member_id.p[4 + i];
        if (i == 8 || i == 13 || i == 18 || i == 23)
            assert_int_equal(c, '-');
        else
            assert_non_null(strchr("0123456789abcdef", c));
    }
    assert_int_equal(r->member_id.p[4 + 14], '4');           /* version */
    assert_non_null(strchr("89ab", r->member_id.p[4 + 19])); /* variant */

    /* Cut between characters, and as long as an id may be. */
    char longest[1201];
    for (size_t i = 0; i < 1200; i += 2)
        memcpy(longest + i, "\u00e4", 3);
    r = join(&f, &req, 4, slice_str(longest));
    assert_int_equal(r->error_code, WIRE_E_MEMBER_ID_REQUIRED);
    assert_int_equal(r->member_id.n, 474 + 37);
    assert_memory_equal(r->member_id.p, longest, 474);

    /* Without a client id. */
    r = join(&f, &req, 4, SLICE_NULL);
    assert_int_equal(r->member_id.n, 37);

    /* Static members are called after their instance. */
    req.group_instance_id = SLICE_LIT("node-7");
    assert_null(join(&f, &req, 5, SLICE_LIT("app")));
    tick(&f, 1);
    r = f.out.reply[0].response;
    assert_memory_equal(r->member_id.p, "node-7-", 7);
    stop(&f);
}

/* ---- bounds ---- */

static void test_request_bounds(void **state)
{
    (void)state;
    struct fixture f;
    static uint8_t megabyte[1 << 20];
    struct wire_join_group_request_protocol p[GROUP_PROTOCOLS_MAX + 1];
    char names[GROUP_PROTOCOLS_MAX + 1][16];
    for (int i = 0; i <= GROUP_PROTOCOLS_MAX; i++) {
        snprintf(names[i], sizeof names[i], "p%d", i);
        p[i] = (struct wire_join_group_request_protocol){slice_str(names[i]), SLICE_LIT("m")};
    }
    start(&f);
    f.config.memory_max_bytes = (uint64_t)GROUP_MEMORY_SHARE * GROUP_RECORD_MAX_BYTES;
    begin(&f);
    struct wire_join_group_request req = a_join(p, GROUP_PROTOCOLS_MAX + 1);
    assert_int_equal(join_error(&f, &req), WIRE_E_INCONSISTENT_GROUP_PROTOCOL);
    req.protocols_n = GROUP_PROTOCOLS_MAX;
    assert_int_equal(join_error(&f, &req), 0);
    p[0].metadata = slice_of(megabyte, sizeof megabyte);
    assert_int_equal(join_error(&f, &req), WIRE_E_GROUP_MAX_SIZE_REACHED);
    p[0].metadata = SLICE_LIT("m");
    req.group_instance_id = slice_of("iiiiiiiiii", 0);
    assert_int_equal(join_error(&f, &req), WIRE_E_INVALID_REQUEST);
    req.group_instance_id = slice_of(megabyte, 250);
    assert_int_equal(join_error(&f, &req), WIRE_E_INVALID_REQUEST);
    req.group_id = slice_of(megabyte, GROUP_ID_MAX_BYTES + 1);
    assert_int_equal(join_error(&f, &req), WIRE_E_INVALID_GROUP_ID);
    stop(&f);
}

/* The record of the group must fit. */
static void test_record_bound(void **state)
{
    (void)state;
    struct fixture f;
    static uint8_t large[(1 << 20) - 100];
    struct wire_join_group_request_protocol p = {SLICE_LIT("range"), slice_of(large, 300000)};
    struct wire_join_group_request req = a_join(&p, 1);
    start(&f);
    f.config.memory_max_bytes = (uint64_t)GROUP_MEMORY_SHARE * GROUP_RECORD_MAX_BYTES;
    begin(&f);
    for (int i = 0; i < 3; i++)
        assert_int_equal(join_error(&f, &req), 0);
    assert_int_equal(join_error(&f, &req), WIRE_E_GROUP_MAX_SIZE_REACHED);
    p.metadata.n = 100000;
    assert_int_equal(join_error(&f, &req), 0);
    assert_int_equal(stats_of(&f).members, 4);
    tick(&f, 1);
    const struct wire_join_group_response *r = f.out.reply[0].response;
    assert_int_equal(r->members_n, 4);

    struct wire_sync_group_request_assignment a = {r->member_id, slice_of(large, sizeof large)};
    struct wire_sync_group_request sync = wire_sync_group_request_default;
    sync.group_id = SLICE_LIT("g");
    sync.generation_id = 1;
    sync.member_id = arena_copy(&f.a, r->member_id);
    sync.assignments = &a;
    sync.assignments_n = 1;
    a.member_id = sync.member_id;
    struct group_call call = {.version = 3};
    group_out_clear(&f.out);
    group_sync(f.s, &call, &sync, f.now_ms, &f.out);
    assert_int_equal(f.out.n, 1);
    assert_int_equal(f.out.reply[0].error, WIRE_E_INVALID_COMMIT_OFFSET_SIZE);
    stop(&f);
}

static void test_memory_bound(void **state)
{
    (void)state;
    struct fixture f;
    static uint8_t metadata[5000];
    struct wire_join_group_request_protocol p = {SLICE_LIT("range"),
                                                 slice_of(metadata, sizeof metadata)};
    struct wire_join_group_request req = a_join(&p, 1);
    char name[16];
    int16_t error = 0;
    int n = 0;
    start(&f);
    f.config.memory_max_bytes = 1 << 20;
    begin(&f);
    for (; error == 0; n++) {
        snprintf(name, sizeof name, "g%d", n);
        req.group_id = slice_str(name);
        error = join_error(&f, &req);
        group_shard_check_invariants(f.s);
    }
    assert_int_equal(error, WIRE_E_COORDINATOR_NOT_AVAILABLE);
    assert_true(n > 150 && n < 250);
    struct group_stats st = stats_of(&f);
    /* The member of the last group that fitted may draw on the reserve. */
    assert_true(st.memory_bytes <= f.config.memory_max_bytes + st.memory_bytes / st.members);
    assert_int_equal(st.members, n - 1);
    assert_int_equal(st.groups, n - 1); /* the last one left nothing behind */

    /* They stop joining; when all are gone, so is the memory. */
    tick(&f, 1);
    group_out_clear(&f.out);
    for (int i = 0; i < 8; i++)
        tick(&f, 60000);
    st = stats_of(&f);
    assert_int_equal(st.members, 0);
    assert_true(st.memory_bytes < 1 << 18); /* empty groups, which stand in the log */
    stop(&f);
}

static void test_pending_bound(void **state)
{
    (void)state;
    struct fixture f;
    struct wire_join_group_request_protocol p = {SLICE_LIT("range"), SLICE_LIT("m")};
    struct wire_join_group_request req = a_join(&p, 1);
    start(&f);
    begin(&f);
    for (int i = 0; i < GROUP_PENDING_MEMBERS_MAX; i++)
        assert_int_equal(join(&f, &req, 9, SLICE_LIT("c"))->error_code, WIRE_E_MEMBER_ID_REQUIRED);
    assert_int_equal(join(&f, &req, 9, SLICE_LIT("c"))->error_code,
                     WIRE_E_COORDINATOR_NOT_AVAILABLE);
    tick(&f, 60000);
    assert_int_equal(stats_of(&f).groups, 0);
    assert_int_equal(stats_of(&f).memory_bytes, 0);
    stop(&f);
}

/* ---- many ---- */

enum { MANY = 3000 };

/* What a group of many costs: the leader hears of all, everyone else of nobody; one round of all
 * costs about the same for each. */
static void test_many_members(void **state)
{
    (void)state;
    struct fixture f;
    struct wire_join_group_request_protocol p = {SLICE_LIT("range"), SLICE_LIT("metadata")};
    struct wire_join_group_request req = a_join(&p, 1);
    struct slice *ids = mem_zalloc(MANY, sizeof *ids);
    start(&f);
    begin(&f);
    for (int i = 0; i < MANY; i++)
        assert_null(join(&f, &req, 2, SLICE_LIT("c")));
    tick(&f, 1);
    assert_int_equal(f.out.n, MANY);
    for (int i = 0; i < MANY; i++) {
        const struct wire_join_group_response *r = f.out.reply[i].response;
        assert_int_equal(r->error_code, 0);
        assert_int_equal(r->members_n, i == 0 ? MANY : 0);
        ids[i] = arena_copy(&f.a, r->member_id);
    }
    assert_true(f.out.arena.used_bytes < (size_t)MANY * 1000);
    struct wire_sync_group_request sync = wire_sync_group_request_default;
    struct wire_heartbeat_request hb = wire_heartbeat_request_default;
    struct group_call call = {.version = 3};
    sync.group_id = hb.group_id = SLICE_LIT("g");
    sync.generation_id = hb.generation_id = 1;
    group_out_clear(&f.out);
    for (int i = MANY - 1; i >= 0; i--) {
        sync.member_id = ids[i];
        group_sync(f.s, &call, &sync, f.now_ms, &f.out);
    }
    assert_int_equal(f.out.n, 0);
    commit_log(&f);
    assert_int_equal(f.out.n, MANY);
    for (int i = 0; i < MANY; i++) {
        hb.member_id = ids[i];
        assert_int_equal(group_heartbeat(f.s, &hb, f.now_ms), 0);
    }
    /* All go at once. */
    struct wire_leave_group_request leave = wire_leave_group_request_default;
    struct wire_leave_group_response resp;
    leave.group_id = SLICE_LIT("g");
    leave.members = arena_zalloc(&f.a, MANY, sizeof *leave.members);
    leave.members_n = MANY;
    for (int i = 0; i < MANY; i++)
        leave.members[i].member_id = ids[i];
    group_leave(f.s, &call, &leave, f.now_ms, &f.a, &resp, &f.out);
    commit_log(&f);
    struct group_stats st = stats_of(&f);
    assert_int_equal(st.members, 0);
    assert_int_equal(st.rebalances, 2);
    stop(&f);
    mem_free(ids);
}

/* ---- topics ---- */

static struct bytes subscription(int16_t version, struct slice topic)
{
    struct wire_consumer_protocol_subscription sub = wire_consumer_protocol_subscription_default;
    struct bytes out = {0};
    sub.topics = &topic;
    sub.topics_n = 1;
    bytes_add_be16(&out, (uint16_t)version);
    int known = version > 3 ? 3 : version;
    assert_int_equal(
        wire_encode_data(WIRE_DATA_consumer_protocol_subscription, (int16_t)known, &sub, &out), 0);
    if (version > known)
        bytes_add_str(&out, "what later versions add");
    return out;
}

static struct bytes assignment(struct slice topic, int32_t *partition, int32_t n)
{
    struct wire_consumer_protocol_assignment_topic t = {topic, partition, n};
    struct wire_consumer_protocol_assignment v = {.assigned_partitions = &t,
                                                  .assigned_partitions_n = 1};
    struct bytes out = {0};
    bytes_add_be16(&out, 0);
    assert_int_equal(wire_encode_data(WIRE_DATA_consumer_protocol_assignment, 0, &v, &out), 0);
    return out;
}

static int16_t delete_error(struct fixture *f, struct slice topic)
{
    struct group_commit_item item = {.topic = topic};
    struct group_call call = {0};
    group_offset_delete(f->s, &call, SLICE_LIT("g"), &item, 1, f->now_ms, &f->out);
    commit_log(f);
    return item.error;
}

static void keep_member(void *arg, const struct group_offset_fact *o)
{
    *(struct slice *)arg = o->member_id;
}

static void commit_offset(struct fixture *f, struct slice member_id)
{
    struct group_commit_item item = {
        .topic = SLICE_LIT("wanted"), .partition = 4, .offset = 9, .leader_epoch = -1};
    struct group_commit c = {.group_id = SLICE_LIT("g"),
                             .member_id = member_id,
                             .generation = 1,
                             .item = &item,
                             .items_n = 1};
    struct group_call call = {.version = 8};
    group_out_clear(&f->out);
    group_offset_commit(f->s, &call, &c, f->now_ms, &f->out);
    commit_log(f);
    assert_int_equal(f->out.n, 1);
    assert_int_equal(f->out.reply[0].error, 0);
}

/* The only member of a group, stable: its id. */
static struct slice one_member(struct fixture *f, struct slice type, struct slice metadata,
                               struct slice mine)
{
    struct wire_join_group_request_protocol p = {SLICE_LIT("range"), metadata};
    struct wire_join_group_request req = a_join(&p, 1);
    req.protocol_type = type;
    begin(f);
    assert_null(join(f, &req, 2, SLICE_LIT("c")));
    tick(f, 1);
    const struct wire_join_group_response *r = f->out.reply[0].response;
    struct slice id = arena_copy(&f->a, r->member_id);
    struct wire_sync_group_request_assignment a = {id, mine};
    struct wire_sync_group_request sync = wire_sync_group_request_default;
    sync.group_id = SLICE_LIT("g");
    sync.generation_id = 1;
    sync.member_id = id;
    sync.assignments = &a;
    sync.assignments_n = 1;
    struct group_call call = {.version = 3};
    group_sync(f->s, &call, &sync, f->now_ms, &f->out);
    commit_log(f);
    return id;
}

/* One member of a consumer group that offers `metadata`; what the store may ask about topics. */
static void check_topics(struct slice type, struct slice metadata, bool known)
{
    struct fixture f;
    struct bytes mine = assignment(SLICE_LIT("wanted"), (int32_t[]){4}, 1);
    start(&f);
    struct slice id = one_member(&f, type, metadata, bytes_slice(&mine));
    commit_offset(&f, id);
    struct slice owner = SLICE_NULL;
    group_each_offset(f.s, SLICE_LIT("g"), keep_member, &owner);
    if (known)
        assert_true(slice_eq(owner, id));
    else
        assert_null(owner.p);
    if (slice_eq_str(type, "consumer")) {
        assert_int_equal(delete_error(&f, SLICE_LIT("wanted")), WIRE_E_GROUP_SUBSCRIBED_TO_TOPIC);
        assert_int_equal(delete_error(&f, SLICE_LIT("other")),
                         known ? 0 : WIRE_E_GROUP_SUBSCRIBED_TO_TOPIC);
    }
    bytes_free(&mine);
    stop(&f);
}

static void test_topics(void **state)
{
    (void)state;
    const int16_t versions[] = {0, 1, 2, 3, 7};
    for (size_t i = 0; i < sizeof versions / sizeof *versions; i++) {
        struct bytes b = subscription(versions[i], SLICE_LIT("wanted"));
        check_topics(SLICE_LIT("consumer"), bytes_slice(&b), true);
        check_topics(SLICE_LIT("connect"), bytes_slice(&b), false);
        b.n = 9; /* in the middle of the topic */
        check_topics(SLICE_LIT("consumer"), bytes_slice(&b), false);
        bytes_free(&b);
    }
    check_topics(SLICE_LIT("consumer"), SLICE_LIT(""), false);
    check_topics(SLICE_LIT("consumer"), SLICE_LIT("\xff\xff\0\0\0\0"), false);
}

struct told {
    char text[200];
};

static void tell(void *arg, const struct group_offset_fact *o)
{
    struct told *t = arg;
    size_t n = strlen(t->text);
    (void)snprintf(t->text + n, sizeof t->text - n, "%d=%d ", o->partition, (int)o->offset);
}

static void tell_no_group(void *arg, const struct group_fact *g)
{
    (void)arg;
    (void)g;
}

/* A member that has committed nothing is seen where it stands: each partition once, whatever the
 * leader has assigned. */
static void test_uncommitted(void **state)
{
    (void)state;
    struct fixture f;
    struct bytes wants = subscription(0, SLICE_LIT("wanted"));
    struct bytes mine = assignment(SLICE_LIT("wanted"), (int32_t[]){7, 4, 7, 4, 5, 7}, 6);
    start(&f);
    struct slice id =
        one_member(&f, SLICE_LIT("consumer"), bytes_slice(&wants), bytes_slice(&mine));
    struct told t = {0}, all = {0}, steps = {0};
    group_each_uncommitted(f.s, SLICE_LIT("g"), tell, &t);
    assert_string_equal(t.text, "4=-1 5=-1 7=-1 ");
    commit_offset(&f, id);
    assert_false(group_walk(f.s, true, 100, tell_no_group, tell, &all));
    assert_string_equal(all.text, "4=9 5=-1 7=-1 ");
    for (bool first = true; group_walk(f.s, first, 1, tell_no_group, tell, &steps);)
        first = false;
    assert_string_equal(steps.text, all.text);

    /* The assignment goes while a walk stands in it. */
    struct told part = {0};
    assert_true(group_walk(f.s, true, 4, tell_no_group, tell, &part));
    assert_string_equal(part.text, "4=9 5=-1 ");
    tick(&f, 60000);
    assert_false(group_walk(f.s, false, 100, tell_no_group, tell, &part));
    assert_string_equal(part.text, "4=9 5=-1 ");
    bytes_free(&wants);
    bytes_free(&mine);
    stop(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ids),           cmocka_unit_test(test_request_bounds),
        cmocka_unit_test(test_record_bound),  cmocka_unit_test(test_memory_bound),
        cmocka_unit_test(test_pending_bound), cmocka_unit_test(test_many_members),
        cmocka_unit_test(test_topics),        cmocka_unit_test(test_uncommitted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
