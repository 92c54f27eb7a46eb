#include "base/codec.h"
#include "base/mem.h"
#include "store_log.h"
#include "wire/batch.h"
#include "wire/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define T0  INT64_C(1700000000123)
#define DAY INT64_C(86400000)

struct fixture {
    struct group_config config;
    struct group_shard *s;
    struct test_log log;
    struct group_out out;
    struct arena arena;
    int64_t now;
    uint64_t request;
};

static void open_fixture(struct fixture *f)
{
    *f = (struct fixture){.config = group_config_default(), .now = T0};
    f->config.initial_rebalance_delay_ms = 0;
    f->s = group_shard_new(&f->config, 0, f->now);
    group_shard_loaded(f->s, f->now);
}

static void close_fixture(struct fixture *f)
{
    group_shard_check_invariants(f->s);
    group_shard_free(f->s);
    log_free(&f->log);
    group_out_free(&f->out);
    arena_free(&f->arena);
}

/* ---- asking ---- */

static int16_t item_error;         /* of the last commit's item */
static int16_t commit_version = 8; /* of OffsetCommit */

static uint64_t commit_of(struct fixture *f, struct group_commit *c, const char *topic,
                          int32_t partition, int64_t offset, struct slice metadata)
{
    struct group_commit_item item = {.topic = slice_str(topic),
                                     .partition = partition,
                                     .offset = offset,
                                     .leader_epoch = 9,
                                     .metadata = metadata};
    c->item = &item;
    c->items_n = 1;
    struct group_call call = {.request = ++f->request, .version = commit_version};
    group_offset_commit(f->s, &call, c, f->now, &f->out);
    item_error = item.error;
    group_shard_check_invariants(f->s);
    return f->request;
}

static uint64_t commit(struct fixture *f, const char *group, const char *topic, int32_t partition,
                       int64_t offset)
{
    struct group_commit c = {.group_id = slice_str(group), .generation = -1};
    return commit_of(f, &c, topic, partition, offset, SLICE_NULL);
}

/* The error of the answer, or -99. */
static int16_t answer(struct fixture *f, uint64_t request)
{
    for (size_t i = 0; i < f->out.n; i++)
        if (f->out.reply[i].request == request)
            return f->out.reply[i].error;
    return -99;
}

static int64_t shown(struct fixture *f, const char *group, const char *topic, int32_t partition)
{
    struct wire_offset_fetch_request_group_topic t = {
        .name = slice_str(topic), .partition_indexes = &partition, .partition_indexes_n = 1};
    struct wire_offset_fetch_request_group req = {
        .group_id = slice_str(group), .topics = &t, .topics_n = 1};
    struct wire_offset_fetch_response_group resp;
    group_offset_fetch(f->s, &req, &f->arena, &resp);
    assert_int_equal(resp.topics_n, 1);
    assert_int_equal(resp.topics[0].partitions_n, 1);
    assert_int_equal(resp.topics[0].partitions[0].error_code, 0);
    return resp.topics[0].partitions[0].committed_offset;
}

static void settle(struct fixture *f)
{
    log_settle(&f->log, f->s, f->now, &f->out);
    group_shard_check_invariants(f->s);
}

static uint64_t delete_group(struct fixture *f, const char *group)
{
    struct group_call call = {.request = ++f->request};
    group_delete(f->s, &call, slice_str(group), f->now, &f->out);
    group_shard_check_invariants(f->s);
    return f->request;
}

struct joined {
    char id[GROUP_MEMBER_ID_MAX_BYTES + 1];
    int32_t generation;
};

/* One member, alone, stable; it subscribes to "orders". */
static struct joined join(struct fixture *f, const char *group, const char *type)
{
    struct wire_join_group_request_protocol p = {.name = SLICE_LIT("range"),
                                                 .metadata = SLICE_LIT("\0\0\0\0\0\1\0\6orders"
                                                                       "\xff\xff\xff\xff")};
    struct wire_join_group_request req = wire_join_group_request_default;
    req.group_id = slice_str(group);
    req.session_timeout_ms = 10000;
    req.rebalance_timeout_ms = 60000;
    req.protocol_type = slice_str(type);
    req.protocols = &p;
    req.protocols_n = 1;
    struct group_call call = {.request = ++f->request,
                              .version = 3,
                              .client_id = SLICE_LIT("c"),
                              .client_host = SLICE_LIT("/h")};
    group_join(f->s, &call, &req, f->now, &f->out);
    group_shard_tick(f->s, f->now, &f->out);
    struct joined j = {0};
    for (size_t i = 0; i < f->out.n; i++) {
        if (f->out.reply[i].request != f->request)
            continue;
        const struct wire_join_group_response *r = f->out.reply[i].response;
        assert_int_equal(r->error_code, 0);
        memcpy(j.id, r->member_id.p, r->member_id.n);
        j.generation = r->generation_id;
    }
    assert_true(j.generation > 0);
    struct wire_sync_group_request_assignment a = {.member_id = slice_str(j.id),
                                                   .assignment = SLICE_LIT("\4\5")};
    struct wire_sync_group_request sync = wire_sync_group_request_default;
    sync.group_id = slice_str(group);
    sync.generation_id = j.generation;
    sync.member_id = slice_str(j.id);
    sync.assignments = &a;
    sync.assignments_n = 1;
    call.request = ++f->request;
    group_sync(f->s, &call, &sync, f->now, &f->out);
    settle(f);
    assert_int_equal(answer(f, f->request), 0);
    return j;
}

static void leave(struct fixture *f, const char *group, const struct joined *j)
{
    struct wire_leave_group_request req = wire_leave_group_request_default;
    struct wire_leave_group_response resp;
    req.group_id = slice_str(group);
    req.member_id = slice_str(j->id);
    struct group_call call = {.request = ++f->request, .version = 2};
    group_leave(f->s, &call, &req, f->now, &f->arena, &resp, &f->out);
    assert_int_equal(resp.error_code, 0);
    group_shard_tick(f->s, f->now, &f->out);
    settle(f);
}

/* ---- bytes ---- */

struct picked {
    struct bytes key, value;
    bool tombstone;
};
static void pick_last(void *arg, const struct log_record *r)
{
    struct picked *p = arg;
    bytes_clear(&p->key);
    bytes_clear(&p->value);
    bytes_add_slice(&p->key, r->key);
    bytes_add_slice(&p->value, r->value);
    p->tombstone = r->value.p == NULL;
}

static void last_record_is(struct fixture *f, const char *key, const char *value)
{
    struct picked p = {0};
    struct bytes want = {0};
    log_each(&f->log.batch[f->log.n - 1], pick_last, &p);
    bytes_from_hex(&want, key);
    assert_int_equal(p.key.n, want.n);
    assert_memory_equal(p.key.p, want.p, want.n);
    assert_int_equal(p.tombstone, value == NULL);
    if (value) {
        bytes_from_hex(&want, value);
        assert_int_equal(p.value.n, want.n);
        assert_memory_equal(p.value.p, want.p, want.n);
    }
    bytes_free(&want);
    bytes_free(&p.key);
    bytes_free(&p.value);
}

#define OFFSET_KEY "00010002673100066f726465727300000007" /* g1, orders, 7 */
#define GROUP_KEY  "000200026731"
#define GROUP_VALUE                                                                                \
    "00030008636f6e73756d657200000004000572616e676500036d2d310000018bcfe569c80000000200036d2d31"   \
    "0002693100016300022f680000ea60000027100000000301020300000002040500036d2d32ffff000000000000"   \
    "0001000000020000000000000000"

/* All bytes that stand here in hex are what the generated classes of Kafka 4.3.1
 * (kafka-group-coordinator: OffsetCommitKey, OffsetCommitValue, GroupMetadataKey,
 * GroupMetadataValue) write for the values in question. */
static void test_bytes_of_offsets(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    struct group_commit c = {.group_id = SLICE_LIT("g1"), .generation = -1};
    commit_of(&f, &c, "orders", 7, 0x1122334455667788, SLICE_LIT("m\xc3\xa9"));
    settle(&f);
    last_record_is(&f, OFFSET_KEY, "000311223344556677880000000900036dc3a90000018bcfe5687b");
    f.now = 1000;
    c.retention_ms = 60000; /* then version 1, the only one that can tell */
    commit_of(&f, &c, "orders", 7, 5, SLICE_LIT(""));
    settle(&f);
    last_record_is(&f, OFFSET_KEY, "00010000000000000005000000000000000003e8000000000000ee48");
    delete_group(&f, "g1");
    settle(&f);
    last_record_is(&f, OFFSET_KEY, NULL);
    close_fixture(&f);
}

static void test_bytes_of_groups(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    struct joined j = join(&f, "g1", "consumer");
    struct bytes want = {0}, id = {0};
    hex_add(&id, slice_str(j.id));
    bytes_printf(&want, "00030008636f6e73756d6572%08x000572616e6765%04zx%s%016llx00000001",
                 (unsigned)j.generation, strlen(j.id), bytes_cstr(&id), (long long)f.now);
    /* member: id, no instance, client "c", host "/h", 60000, 10000, subscription, assignment */
    bytes_printf(&want, "%04zx%sffff00016300022f680000ea6000002710", strlen(j.id), bytes_cstr(&id));
    bytes_add_str(&want, "00000012000000000001"
                         "00066f7264657273ffffffff000000020405");
    last_record_is(&f, GROUP_KEY, bytes_cstr(&want));
    f.now += 77;
    leave(&f, "g1", &j);
    bytes_clear(&want);
    bytes_printf(&want, "00030008636f6e73756d6572%08xffffffff%016llx00000000",
                 (unsigned)j.generation + 1, (long long)f.now);
    last_record_is(&f, GROUP_KEY, bytes_cstr(&want));
    delete_group(&f, "g1");
    settle(&f);
    last_record_is(&f, GROUP_KEY, NULL);
    bytes_free(&want);
    bytes_free(&id);
    close_fixture(&f);
}

static void load_hex(struct fixture *f, const char *key, const char *value)
{
    struct wire_batch_builder bb;
    struct bytes k = {0}, v = {0}, batch = {0};
    bytes_from_hex(&k, key);
    if (value)
        bytes_from_hex(&v, value);
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    wire_batch_builder_add(&bb, T0, bytes_slice(&k), value ? bytes_slice(&v) : SLICE_NULL, NULL, 0);
    struct err err;
    assert_int_equal(wire_batch_builder_finish(&bb, &batch, &err), 0);
    log_append(&f->log, &batch, 1);
    assert_int_equal(group_shard_load(f->s, bytes_slice(&f->log.batch[f->log.n - 1].bytes), &err),
                     0);
    wire_batch_builder_free(&bb);
    bytes_free(&k);
    bytes_free(&v);
}

static void reopen_unloaded(struct fixture *f)
{
    group_shard_free(f->s);
    f->now = 1700000060000; /* later than all that is read */
    f->s = group_shard_new(&f->config, 0, f->now);
}

static void dump_is(struct fixture *f, const char *want)
{
    struct bytes got = {0};
    shard_dump(f->s, &got);
    assert_string_equal(bytes_cstr(&got), want);
    bytes_free(&got);
}

static void test_all_versions_are_read(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    reopen_unloaded(&f);
    load_hex(&f, "00010002673100066f726465727300000000",
             "000000000000000000050001780000018bcfe56493");
    load_hex(&f, "00000002673100066f726465727300000001", /* key of kind 0 */
             "0001000000000000000500000000018bcfe564930000018bcfe64ef3");
    load_hex(&f, "00010002673100066f726465727300000002",
             "000200000000000000050001780000018bcfe56493");
    load_hex(&f, OFFSET_KEY, "000311223344556677880000000900036dc3a90000018bcfe5687b");
    load_hex(&f, "00010002673100066f726465727300000004",
             "000400000000000000050000000202780000018bcfe56493010010000000000000000100000000000000"
             "02");
    load_hex(
        &f, GROUP_KEY,
        "00030008636f6e73756d657200000004000572616e676500036d2d310000018bcfe569c80000000200036d"
        "2d310002693100016300022f680000ea60000027100000000301020300000002040500036d2d32ffff0000"
        "000000000001000000020000000000000000");
    load_hex(&f, "000300026731", "0000");         /* a kind of record that is not known */
    load_hex(&f, "0002000267ff", "0063deadbeef"); /* a version that is not known */
    group_shard_loaded(f.s, T0);
    struct group_stats st;
    group_shard_stats(f.s, &st);
    assert_int_equal(st.records_skipped, 2);
    assert_int_equal(st.offsets, 5);
    dump_is(&f,
            "group g1 Stable gen 4 type 'consumer' protocol 'range' n 5 record " GROUP_VALUE "\n"
            "member g1 m-1 0405\n"
            "member g1 m-2 \n"
            "offset g1 orders 0: 5 epoch -1 at 1699999999123 expires -1 'x'\n"
            "offset g1 orders 1: 5 epoch -1 at 1699999999123 expires 1700000059123 ''\n"
            "offset g1 orders 2: 5 epoch -1 at 1699999999123 expires -1 'x'\n"
            "offset g1 orders 4: 5 epoch 2 at 1699999999123 expires -1 'x'\n"
            "offset g1 orders 7: 1234605616436508552 epoch 9 at 1700000000123 expires -1 "
            "'m\xc3\xa9'\n");
    /* A rewrite keeps them, in the versions that can say what they say. */
    struct bytes before = {0};
    int64_t end = f.log.end;
    shard_dump(f.s, &before);
    group_shard_rewrite(f.s);
    settle(&f);
    assert_int_equal(group_shard_rewritten(f.s), end);
    group_shard_free(f.s);
    f.s = log_load(&f.log, &f.config, end, f.log.end, f.now);
    dump_is(&f, bytes_cstr(&before));
    bytes_free(&before);
    close_fixture(&f);
}

static void test_tombstones_are_read(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    reopen_unloaded(&f);
    const char *empty = "00030008636f6e73756d657200000005ffffffff000000000000004d00000000";
    load_hex(&f, OFFSET_KEY, NULL); /* of what was never there */
    load_hex(&f, GROUP_KEY, NULL);
    load_hex(&f, GROUP_KEY, empty);
    load_hex(&f, OFFSET_KEY, "000000000000000000050001780000018bcfe56493");
    load_hex(&f, GROUP_KEY, NULL); /* the offset stays */
    group_shard_check_invariants(f.s);
    dump_is(&f, "group g1 Empty gen 0 type '' protocol '' n 1 record \n"
                "offset g1 orders 7: 5 epoch -1 at 1699999999123 expires -1 'x'\n");
    load_hex(&f, OFFSET_KEY, NULL);
    group_shard_check_invariants(f.s);
    struct group_stats st;
    group_shard_stats(f.s, &st);
    assert_int_equal(st.groups, 0);
    assert_int_equal(st.memory_bytes, 0);
    assert_int_equal(st.live_bytes, 0);
    close_fixture(&f);
}

static void test_damaged_batches(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    commit(&f, "g1", "orders", 1, 5);
    settle(&f);
    struct bytes *b = &f.log.batch[0].bytes;
    struct err err;
    reopen_unloaded(&f);
    for (size_t i = 0; i < b->n; i++) {
        bool covered = i >= 17 || i == 16 || (i >= 8 && i < 12);
        b->p[i] ^= 0x20;
        int rv = group_shard_load(f.s, bytes_slice(b), &err);
        assert_true(rv == ERR_INVALID || !covered);
        b->p[i] ^= 0x20;
    }
    for (size_t n = 0; n < b->n; n++)
        assert_int_equal(group_shard_load(f.s, slice_of(b->p, n), &err), ERR_INVALID);
    close_fixture(&f);
}

static void test_broken_records_stand_alone(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    reopen_unloaded(&f);
    struct wire_batch_builder bb;
    struct bytes key = {0}, batch = {0};
    struct err err;
    bytes_from_hex(&key, "00010002673100066f726465727300000007");
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    wire_batch_builder_add(&bb, T0, bytes_slice(&key), SLICE_LIT("\0\3cut off"), NULL, 0);
    wire_batch_builder_add(&bb, T0, bytes_slice(&key),
                           SLICE_LIT("\0\2\0\0\0\0\0\0\0\5\0\1x\0\0\0\0\0\0\3\xe8"), NULL, 0);
    assert_int_equal(wire_batch_builder_finish(&bb, &batch, &err), 0);
    assert_int_equal(group_shard_load(f.s, bytes_slice(&batch), &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, "offset 0"));
    group_shard_loaded(f.s, f.now);
    assert_int_equal(shown(&f, "g1", "orders", 7), 5);
    wire_batch_builder_free(&bb);
    bytes_free(&key);
    bytes_free(&batch);
    close_fixture(&f);
}

/* The broker goes on after it, and a rewrite repeats the record before: that must be the group. */
static void test_a_broken_group_changes_nothing(void **state)
{
    (void)state;
    struct fixture f;
    struct bytes key = {0}, value = {0}, batch = {0}, before = {0};
    struct wire_batch_builder bb;
    struct err err;
    open_fixture(&f);
    reopen_unloaded(&f);
    load_hex(&f, GROUP_KEY, GROUP_VALUE);
    shard_dump(f.s, &before);
    bytes_from_hex(&key, GROUP_KEY);
    bytes_from_hex(&value, /* generation 5, with the member "m" twice */
                   "00030008636f6e73756d657200000005000572616e676500016d0000018bcfe569c800000002"
                   "00016dffff0000000000000001000000020000000000000000"
                   "00016dffff0000000000000001000000020000000000000000");
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    wire_batch_builder_add(&bb, T0, bytes_slice(&key), bytes_slice(&value), NULL, 0);
    assert_int_equal(wire_batch_builder_finish(&bb, &batch, &err), 0);
    assert_int_equal(group_shard_load(f.s, bytes_slice(&batch), &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, "a duplicate member"));
    dump_is(&f, bytes_cstr(&before));
    wire_batch_builder_free(&bb);
    bytes_free(&key);
    bytes_free(&value);
    bytes_free(&batch);
    bytes_free(&before);
    close_fixture(&f);
}

/* ---- which partition ---- */

static void test_shard_of(void **state)
{
    (void)state;
    /* Java 17: Utils.abs(s.hashCode()) % 50; the last one's hash is the smallest number. */
    static const struct {
        const char *id;
        int32_t shard;
    } t[] = {{"", 0},
             {"g1", 42},
             {"connect-sink", 22},
             {"gr\xc3\xbcn", 49},
             {"\xe6\x97\xa5\xe6\x9c\xac", 47},
             {"\xf0\x9f\x98\x80x", 39},
             {"polygenelubricants", 0}};
    for (size_t i = 0; i < sizeof t / sizeof t[0]; i++)
        assert_int_equal(group_shard_of(slice_str(t[i].id), 50), t[i].shard);
    assert_int_equal(group_shard_of(SLICE_LIT("\xff\x80"), 1), 0);
}

/* ---- commit and fetch ---- */

static void test_only_what_is_committed_is_shown(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    assert_int_equal(shown(&f, "none", "orders", 1), -1); /* unknown group: no error */
    uint64_t a = commit(&f, "g", "orders", 1, 10);
    assert_int_equal(shown(&f, "g", "orders", 1), -1);
    assert_true(log_pull(&f.log, f.s, f.now));
    uint64_t b = commit(&f, "g", "orders", 1, 20);
    assert_true(log_pull(&f.log, f.s, f.now));
    uint64_t c = commit(&f, "g", "orders", 1, 30);
    assert_false(log_pull(&f.log, f.s, f.now)); /* two are under way */
    assert_int_equal(f.out.n, 0);
    group_shard_committed(f.s, 0, f.now, &f.out);
    assert_int_equal(f.out.n, 0);
    group_shard_committed(f.s, 1, f.now, &f.out);
    assert_int_equal(f.out.n, 1);
    assert_int_equal(answer(&f, a), 0);
    assert_int_equal(shown(&f, "g", "orders", 1), 10); /* not an older one, not a newer one */
    group_shard_committed(f.s, 2, f.now, &f.out);
    assert_int_equal(answer(&f, b), 0);
    assert_int_equal(shown(&f, "g", "orders", 1), 20);
    settle(&f);
    assert_int_equal(answer(&f, c), 0);
    assert_int_equal(shown(&f, "g", "orders", 1), 30);
    assert_int_equal(f.log.n, 3);
    close_fixture(&f);
}

static void test_commits_share_a_batch(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    commit(&f, "g", "t", 0, 1);
    log_pull(&f.log, f.s, f.now);
    commit(&f, "g", "t", 0, 2);
    log_pull(&f.log, f.s, f.now);
    for (int i = 0; i < 100; i++)
        commit(&f, "g", "t", i % 7, 10 + i);
    group_shard_committed(f.s, 2, f.now, &f.out);
    assert_int_equal(f.out.n, 2);
    assert_true(log_pull(&f.log, f.s, f.now));
    assert_false(log_pull(&f.log, f.s, f.now));
    assert_int_equal(f.log.end, 102);
    group_shard_committed(f.s, 102, f.now, &f.out);
    assert_int_equal(f.out.n, 102);
    for (size_t i = 0; i < f.out.n; i++) /* in the order of the requests */
        assert_int_equal(f.out.reply[i].request, i + 1);
    close_fixture(&f);
}

static void test_refusals_of_commits(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    struct group_commit c = {
        .group_id = SLICE_LIT("g"), .generation = 3, .member_id = SLICE_LIT("m")};
    assert_int_equal(answer(&f, commit_of(&f, &c, "t", 0, 1, SLICE_NULL)),
                     WIRE_E_ILLEGAL_GENERATION);
    commit_version = 9;
    assert_int_equal(answer(&f, commit_of(&f, &c, "t", 0, 1, SLICE_NULL)),
                     WIRE_E_GROUP_ID_NOT_FOUND);
    commit_version = 8;
    static char long_text[GROUP_METADATA_MAX_BYTES + 1];
    memset(long_text, 'x', sizeof long_text);
    c = (struct group_commit){.group_id = SLICE_LIT("g"), .generation = -1};
    assert_int_equal(
        answer(&f, commit_of(&f, &c, "t", 0, 1, slice_of(long_text, sizeof long_text))), 0);
    assert_int_equal(item_error, WIRE_E_OFFSET_METADATA_TOO_LARGE);
    c.group_id = slice_of(long_text, GROUP_ID_MAX_BYTES + 1);
    assert_int_equal(answer(&f, commit_of(&f, &c, "t", 0, 1, SLICE_NULL)), WIRE_E_INVALID_GROUP_ID);
    struct group_stats st;
    group_shard_stats(f.s, &st);
    assert_int_equal(st.groups, 0); /* refused commits leave nothing */

    /* The largest metadata passes; a group with members takes its members' commits alone. */
    c.group_id = SLICE_LIT("g");
    commit_of(&f, &c, "t", 0, 1, slice_of(long_text, GROUP_METADATA_MAX_BYTES));
    assert_int_equal(item_error, 0);
    struct joined j = join(&f, "g", "consumer");
    assert_int_equal(answer(&f, commit(&f, "g", "t", 0, 2)), WIRE_E_UNKNOWN_MEMBER_ID);
    c.member_id = slice_str(j.id);
    c.generation = j.generation - 1;
    assert_int_equal(answer(&f, commit_of(&f, &c, "t", 0, 2, SLICE_NULL)),
                     WIRE_E_ILLEGAL_GENERATION);
    c.generation = j.generation;
    uint64_t good = commit_of(&f, &c, "t", 0, 2, SLICE_NULL);
    settle(&f);
    assert_int_equal(answer(&f, good), 0);
    assert_int_equal(shown(&f, "g", "t", 0), 2);
    close_fixture(&f);
}

static void test_items_alone_are_refused(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    struct group_commit_item item[3] = {
        {.topic = SLICE_LIT("a"), .partition = 1, .offset = 5},
        {.topic = SLICE_LIT("b"), .partition = 1, .offset = 6, .error = 3},
        {.topic = SLICE_LIT("c"), .partition = -1, .offset = 7},
    };
    struct group_commit c = {
        .group_id = SLICE_LIT("g"), .generation = -1, .item = item, .items_n = 3};
    struct group_call call = {.request = 77, .part = 5};
    group_offset_commit(f.s, &call, &c, f.now, &f.out);
    assert_int_equal(item[0].error, 0);
    assert_int_equal(item[1].error, 3);
    assert_int_equal(item[2].error, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(f.out.n, 0);
    settle(&f);
    assert_int_equal(f.out.n, 1);
    assert_int_equal(f.out.reply[0].part, 5);
    assert_int_equal(answer(&f, 77), 0);
    assert_int_equal(f.log.end, 1);
    close_fixture(&f);
}

static void test_fetch_all(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    commit(&f, "g", "b", 1, 5);
    commit(&f, "g", "a", 1, 6);
    commit(&f, "g", "b", 0, 7);
    settle(&f);
    commit(&f, "g", "c", 0, 8); /* not committed */
    struct wire_offset_fetch_request_group req = {.group_id = SLICE_LIT("g"), .topics_n = -1};
    struct wire_offset_fetch_response_group r;
    group_offset_fetch(f.s, &req, &f.arena, &r);
    assert_int_equal(r.topics_n, 2);
    assert_true(slice_eq_str(r.topics[0].name, "b") && r.topics[0].partitions_n == 2);
    assert_int_equal(r.topics[0].partitions[0].committed_offset, 5);
    assert_int_equal(r.topics[0].partitions[0].committed_leader_epoch, 9);
    assert_int_equal(r.topics[0].partitions[1].committed_offset, 7);
    assert_true(slice_eq_str(r.topics[1].name, "a") && r.topics[1].partitions_n == 1);
    req.group_id = SLICE_LIT("none");
    group_offset_fetch(f.s, &req, &f.arena, &r);
    assert_int_equal(r.topics_n, 0);
    assert_int_equal(r.error_code, 0);
    close_fixture(&f);
}

/* ---- time and room ---- */

static void test_writes_that_take_too_long(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    uint64_t a = commit(&f, "g", "t", 0, 1);
    log_pull(&f.log, f.s, f.now);
    f.now += 1000;
    uint64_t b = commit(&f, "g", "t", 0, 2);
    assert_int_equal(group_shard_deadline_ms(f.s), T0 + 5000);
    group_shard_tick(f.s, T0 + 4999, &f.out);
    assert_int_equal(f.out.n, 0);
    group_shard_tick(f.s, T0 + 5000, &f.out);
    assert_int_equal(answer(&f, a), WIRE_E_COORDINATOR_NOT_AVAILABLE);
    assert_int_equal(answer(&f, b), -99);
    assert_int_equal(group_shard_deadline_ms(f.s), T0 + 6000);
    settle(&f); /* it took place all the same, and is answered once */
    assert_int_equal(f.out.n, 2);
    assert_int_equal(answer(&f, b), 0);
    assert_int_equal(shown(&f, "g", "t", 0), 2);
    close_fixture(&f);
}

static void test_resign(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    uint64_t a = commit(&f, "g", "t", 0, 1);
    log_pull(&f.log, f.s, f.now);
    uint64_t b = commit(&f, "g", "t", 0, 2);
    group_shard_resign(f.s, &f.out);
    assert_int_equal(f.out.n, 2);
    assert_int_equal(answer(&f, a), WIRE_E_NOT_COORDINATOR);
    assert_int_equal(answer(&f, b), WIRE_E_NOT_COORDINATOR);
    close_fixture(&f);
}

static void test_too_much_waits(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    static char text[GROUP_METADATA_MAX_BYTES];
    memset(text, 'x', sizeof text);
    struct group_commit c = {.group_id = SLICE_LIT("g"), .generation = -1};
    int taken = 0;
    while (answer(&f, commit_of(&f, &c, "t", taken, 1, slice_of(text, sizeof text))) == -99)
        taken++;
    assert_int_equal(f.out.reply[0].error, WIRE_E_COORDINATOR_NOT_AVAILABLE);
    assert_in_range(taken, 1400, GROUP_PENDING_COMMITS_MAX_BYTES / GROUP_METADATA_MAX_BYTES);
    struct group_stats st;
    group_shard_stats(f.s, &st);
    assert_int_equal(st.pending_records, taken);
    settle(&f);
    assert_int_equal(f.out.n, taken + 1);
    assert_true(f.log.n >= 4);
    assert_int_equal(answer(&f, commit(&f, "g", "t", 0, 9)), -99); /* there is room again */

    /* One commit that could never be taken. */
    size_t n = GROUP_PENDING_COMMITS_MAX_BYTES / GROUP_METADATA_MAX_BYTES + 1;
    struct group_commit_item *item = mem_zalloc(n, sizeof *item);
    for (size_t i = 0; i < n; i++)
        item[i] = (struct group_commit_item){.topic = SLICE_LIT("t"),
                                             .partition = (int32_t)i,
                                             .metadata = slice_of(text, sizeof text)};
    c.item = item;
    c.items_n = n;
    struct group_call call = {.request = ++f.request};
    group_offset_commit(f.s, &call, &c, f.now, &f.out);
    assert_int_equal(answer(&f, f.request), WIRE_E_INVALID_COMMIT_OFFSET_SIZE);
    mem_free(item);
    close_fixture(&f);
}

static void test_full_shard(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    f.config.memory_max_bytes = 64 << 10;
    reopen_unloaded(&f);
    group_shard_loaded(f.s, f.now);
    char name[32];
    int n = 0;
    for (;; n++) {
        snprintf(name, sizeof name, "group-%d", n);
        if (answer(&f, commit(&f, name, "topic", 0, n)) != -99)
            break;
        settle(&f);
    }
    assert_in_range(n, 20, 200);
    assert_int_equal(answer(&f, f.request), WIRE_E_COORDINATOR_NOT_AVAILABLE);
    struct group_stats st;
    group_shard_stats(f.s, &st);
    assert_int_equal(st.groups, n);
    assert_true(st.memory_bytes <= f.config.memory_max_bytes);
    uint64_t known = commit(&f, "group-3", "topic", 0, 33); /* what is there may go on */
    settle(&f);
    assert_int_equal(answer(&f, known), 0);
    delete_group(&f, "group-5");
    settle(&f);
    snprintf(name, sizeof name, "group-%d", n);
    uint64_t again = commit(&f, name, "topic", 0, n);
    settle(&f);
    assert_int_equal(answer(&f, again), 0);

    /* Stored state is loaded whatever the limit. */
    f.config.memory_max_bytes = 4 << 10;
    struct group_shard *small = log_load(&f.log, &f.config, 0, f.log.end, f.now);
    group_shard_stats(small, &st);
    assert_int_equal(st.groups, n);
    group_shard_check_invariants(small);
    group_shard_free(small);
    close_fixture(&f);
}

/* ---- deleting ---- */

static void test_delete_groups(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    assert_int_equal(answer(&f, delete_group(&f, "g")), WIRE_E_GROUP_ID_NOT_FOUND);
    commit(&f, "g", "t", 0, 1);
    struct joined j = join(&f, "g", "consumer");
    assert_int_equal(answer(&f, delete_group(&f, "g")), WIRE_E_NON_EMPTY_GROUP);
    leave(&f, "g", &j);
    uint64_t d = delete_group(&f, "g");
    assert_int_equal(answer(&f, d), -99);
    assert_int_equal(shown(&f, "g", "t", 0), 1); /* until it is committed */
    assert_int_equal(answer(&f, delete_group(&f, "g")), WIRE_E_GROUP_ID_NOT_FOUND);
    settle(&f);
    assert_int_equal(answer(&f, d), 0);
    dump_is(&f, "");
    struct group_stats st;
    group_shard_stats(f.s, &st);
    assert_int_equal(st.groups + st.offsets + st.memory_bytes + st.live_bytes, 0);
    close_fixture(&f);
}

static void test_life_after_a_deletion_that_waits(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    commit(&f, "g", "t", 0, 1);
    settle(&f);
    delete_group(&f, "g");
    log_pull(&f.log, f.s, f.now);
    commit(&f, "g", "t", 0, 2);
    settle(&f);
    assert_int_equal(shown(&f, "g", "t", 0), 2);
    delete_group(&f, "g");
    join(&f, "g", "consumer");
    assert_int_equal(shown(&f, "g", "t", 0), -1); /* the offsets went, who joined stays */
    struct group_stats st;
    group_shard_stats(f.s, &st);
    assert_int_equal(st.groups, 1);
    assert_int_equal(st.members, 1);
    group_shard_free(f.s);
    f.s = log_load(&f.log, &f.config, 0, f.log.end, f.now);
    group_shard_stats(f.s, &st);
    assert_int_equal(st.members, 1);
    close_fixture(&f);
}

static void test_delete_offsets(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    struct group_commit_item item[3] = {{.topic = SLICE_LIT("orders"), .partition = 0},
                                        {.topic = SLICE_LIT("other"), .partition = 0},
                                        {.topic = SLICE_LIT("other"), .partition = 5}};
    struct group_call call = {.request = ++f.request};
    group_offset_delete(f.s, &call, SLICE_LIT("g"), item, 3, f.now, &f.out);
    assert_int_equal(answer(&f, f.request), WIRE_E_GROUP_ID_NOT_FOUND);
    commit(&f, "g", "orders", 0, 1);
    commit(&f, "g", "other", 0, 1);
    settle(&f);
    struct joined j = join(&f, "g", "consumer"); /* subscribes to orders */
    call.request = ++f.request;
    group_offset_delete(f.s, &call, SLICE_LIT("g"), item, 3, f.now, &f.out);
    assert_int_equal(item[0].error, WIRE_E_GROUP_SUBSCRIBED_TO_TOPIC);
    assert_int_equal(item[1].error, 0);
    assert_int_equal(item[2].error, 0);
    settle(&f);
    assert_int_equal(answer(&f, f.request), 0);
    assert_int_equal(shown(&f, "g", "orders", 0), 1);
    assert_int_equal(shown(&f, "g", "other", 0), -1);
    leave(&f, "g", &j);
    item[0].error = 0;
    call.request = ++f.request;
    group_offset_delete(f.s, &call, SLICE_LIT("g"), item, 1, f.now, &f.out);
    settle(&f);
    assert_int_equal(item[0].error, 0);
    assert_int_equal(shown(&f, "g", "orders", 0), -1);
    join(&f, "connect", "connect");
    call.request = ++f.request;
    group_offset_delete(f.s, &call, SLICE_LIT("connect"), item, 1, f.now, &f.out);
    assert_int_equal(answer(&f, f.request), WIRE_E_NON_EMPTY_GROUP);
    close_fixture(&f);
}

static void test_topic_gone(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    commit(&f, "a", "t", 0, 1);
    commit(&f, "a", "t", 1, 1);
    commit(&f, "a", "u", 0, 1);
    commit(&f, "b", "t", 0, 1);
    settle(&f);
    commit(&f, "b", "t", 1, 1);
    group_topic_gone(f.s, SLICE_LIT("t"), f.now);
    group_topic_gone(f.s, SLICE_LIT("t"), f.now);
    commit(&f, "a", "t", 1, 2); /* made anew */
    settle(&f);
    dump_is(&f, "group a Empty gen 0 type '' protocol '' n 2 record \n"
                "offset a t 1: 2 epoch 9 at 1700000000123 expires -1 ''\n"
                "offset a u 0: 1 epoch 9 at 1700000000123 expires -1 ''\n");
    assert_int_equal(f.log.end, 4 + 1 + 4 + 1);
    close_fixture(&f);
}

static void test_topic_gone_while_loading(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    commit(&f, "a", "t", 0, 1);
    commit(&f, "a", "u", 0, 1);
    settle(&f);
    commit(&f, "a", "t", 1, 1);
    settle(&f);
    assert_int_equal(f.log.n, 2);
    reopen_unloaded(&f);
    struct err err;
    assert_int_equal(group_shard_load(f.s, bytes_slice(&f.log.batch[0].bytes), &err), 0);
    group_topic_gone(f.s, SLICE_LIT("t"), f.now);
    group_topic_gone(f.s, SLICE_LIT("v"), f.now);
    assert_int_equal(group_shard_load(f.s, bytes_slice(&f.log.batch[1].bytes), &err), 0);
    group_shard_loaded(f.s, f.now);
    settle(&f);
    dump_is(&f, "group a Empty gen 0 type '' protocol '' n 1 record \n"
                "offset a u 0: 1 epoch 9 at 1700000000123 expires -1 ''\n");
    reopen_unloaded(&f);
    group_topic_gone(f.s, SLICE_LIT("t"), f.now); /* never loaded: nothing is left behind */
    close_fixture(&f);
}

/* ---- expiry ---- */

static void pass_time(struct fixture *f, int64_t ms)
{
    int64_t end = f->now + ms;
    for (int i = 0; i < 100000; i++) {
        int64_t at = group_shard_deadline_ms(f->s);
        f->now = at > f->now ? at : f->now + 1;
        if (f->now > end)
            break;
        group_shard_tick(f->s, f->now, &f->out);
        settle(f);
    }
    f->now = end;
}

static void test_offsets_of_simple_consumers_expire(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    commit(&f, "g", "t", 0, 1);
    settle(&f);
    pass_time(&f, 3 * DAY);
    commit(&f, "g", "t", 1, 1);
    struct group_commit c = {.group_id = SLICE_LIT("g"), .generation = -1, .retention_ms = DAY};
    commit_of(&f, &c, "t", 2, 1, SLICE_NULL);
    settle(&f);
    pass_time(&f, DAY - 1000);
    assert_int_equal(shown(&f, "g", "t", 2), 1);
    pass_time(&f, 1000 + GROUP_EXPIRE_EVERY_MS);
    assert_int_equal(shown(&f, "g", "t", 2), -1); /* as it was asked for */
    pass_time(&f, 6 * DAY - GROUP_EXPIRE_EVERY_MS - 1000);
    assert_int_equal(shown(&f, "g", "t", 0), 1);
    assert_int_equal(shown(&f, "g", "t", 1), 1);
    pass_time(&f, 1000 + GROUP_EXPIRE_EVERY_MS); /* 7 days after the last commit to the topic */
    struct group_stats st;
    group_shard_stats(f.s, &st);
    assert_int_equal(st.groups, 0);
    assert_int_equal(st.offsets_expired, 3);
    close_fixture(&f);
}

static void test_the_last_expiry_is_not_put_off_into_the_past(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    struct group_commit c = {
        .group_id = SLICE_LIT("g"), .generation = -1, .retention_ms = INT64_MAX - f.now};
    commit_of(&f, &c, "t", 0, 1, SLICE_NULL);
    settle(&f);
    pass_time(&f, DAY);
    group_topic_back(f.s, SLICE_LIT("t"), f.now);
    pass_time(&f, 8 * DAY);
    assert_int_equal(shown(&f, "g", "t", 0), 1);
    close_fixture(&f);
}

static void test_offsets_of_empty_groups_expire(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    struct joined j = join(&f, "g", "consumer");
    struct group_commit c = {
        .group_id = SLICE_LIT("g"), .member_id = slice_str(j.id), .generation = j.generation};
    commit_of(&f, &c, "orders", 0, 1, SLICE_NULL);
    settle(&f);
    f.now += 5000;
    leave(&f, "g", &j);
    pass_time(&f, 3 * DAY);
    commit(&f, "g", "other", 1, 1); /* an administrator's */
    settle(&f);
    pass_time(&f, 4 * DAY - 1000);
    assert_int_equal(shown(&f, "g", "orders", 0), 1);
    pass_time(&f, 1000 + GROUP_EXPIRE_EVERY_MS);
    assert_int_equal(shown(&f, "g", "orders", 0), -1);
    assert_int_equal(shown(&f, "g", "other", 1), 1);
    pass_time(&f, 3 * DAY + GROUP_EXPIRE_EVERY_MS);
    dump_is(&f, ""); /* the group's own record too */
    group_shard_free(f.s);
    f.s = log_load(&f.log, &f.config, 0, f.log.end, f.now);
    dump_is(&f, "");
    close_fixture(&f);
}

static void test_offsets_of_topics_not_subscribed_expire(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    struct joined j = join(&f, "g", "consumer");
    struct group_commit c = {
        .group_id = SLICE_LIT("g"), .member_id = slice_str(j.id), .generation = j.generation};
    commit_of(&f, &c, "orders", 0, 1, SLICE_NULL);
    commit_of(&f, &c, "before", 0, 1, SLICE_NULL);
    settle(&f);
    struct wire_heartbeat_request beat = {
        .group_id = SLICE_LIT("g"), .generation_id = j.generation, .member_id = slice_str(j.id)};
    int64_t end = f.now + 7 * DAY + GROUP_EXPIRE_EVERY_MS;
    while (f.now < end) {
        assert_int_equal(group_heartbeat(f.s, &beat, f.now), 0);
        f.now += 9000;
        group_shard_tick(f.s, f.now, &f.out);
        if (f.now < T0 + 7 * DAY)
            assert_int_equal(shown(&f, "g", "before", 0), 1);
        arena_reset(&f.arena);
    }
    settle(&f);
    assert_int_equal(shown(&f, "g", "before", 0), -1);
    assert_int_equal(shown(&f, "g", "orders", 0), 1);
    close_fixture(&f);
}

/* ---- rewriting ---- */

static void test_rewrite_waits_for_what_it_leaves_alone(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    commit(&f, "g", "t", 0, 1);
    commit(&f, "g", "t", 1, 1);
    settle(&f);
    commit(&f, "g", "t", 0, 2);
    log_pull(&f.log, f.s, f.now); /* under way when the rewrite begins */
    group_shard_rewrite(f.s);
    assert_false(log_pull(&f.log, f.s, f.now)); /* its fate comes first */
    group_shard_committed(f.s, 3, f.now, &f.out);
    commit(&f, "g", "t", 1, 2); /* waits behind the beginning: not repeated */
    assert_true(log_pull(&f.log, f.s, f.now));
    assert_int_equal(f.log.end, 3 + 2);
    assert_int_equal(group_shard_rewritten(f.s), -1);
    group_shard_committed(f.s, 4, f.now, &f.out);
    assert_int_equal(group_shard_rewritten(f.s), -1);
    group_shard_committed(f.s, 5, f.now, &f.out);
    assert_int_equal(group_shard_rewritten(f.s), 3);
    assert_int_equal(group_shard_rewritten(f.s), -1);
    close_fixture(&f);
}

static void test_rewrite_of_nothing(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    commit(&f, "g", "t", 0, 1);
    settle(&f);
    delete_group(&f, "g");
    settle(&f);
    group_shard_rewrite(f.s);
    assert_false(log_pull(&f.log, f.s, f.now));
    assert_int_equal(group_shard_rewritten(f.s), f.log.end);
    close_fixture(&f);
}

static void test_rewrite_goes_in_steps(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f);
    char name[32];
    for (int g = 0; g < 30; g++) {
        snprintf(name, sizeof name, "group-%d", g);
        for (int p = 0; p < 100; p++)
            commit(&f, name, "some.topic.name", p, p);
        settle(&f);
    }
    struct group_stats st;
    group_shard_stats(f.s, &st);
    uint64_t live = st.live_bytes;
    size_t batches = f.log.n;
    int64_t end = f.log.end, start;
    group_shard_rewrite(f.s);
    int taken = 0;
    while ((start = group_shard_rewritten(f.s)) < 0) {
        commit(&f, "group-7", "some.topic.name", taken % 100, 1000 + taken);
        assert_true(log_pull(&f.log, f.s, f.now));
        assert_true(f.log.batch[f.log.n - 1].bytes.n < GROUP_REWRITE_STEP_BYTES + 400);
        group_shard_committed(f.s, f.log.end, f.now, &f.out);
        taken++;
    }
    assert_int_equal(start, end);
    assert_in_range(taken, live / GROUP_REWRITE_STEP_BYTES, live / GROUP_REWRITE_STEP_BYTES + 3);
    assert_true(f.log.n - batches == (size_t)taken);
    struct bytes a = {0};
    shard_dump(f.s, &a);
    group_shard_free(f.s);
    f.s = log_load(&f.log, &f.config, start, f.log.end, f.now);
    dump_is(&f, bytes_cstr(&a));
    bytes_free(&a);
    close_fixture(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bytes_of_offsets),
        cmocka_unit_test(test_bytes_of_groups),
        cmocka_unit_test(test_all_versions_are_read),
        cmocka_unit_test(test_tombstones_are_read),
        cmocka_unit_test(test_damaged_batches),
        cmocka_unit_test(test_broken_records_stand_alone),
        cmocka_unit_test(test_a_broken_group_changes_nothing),
        cmocka_unit_test(test_shard_of),
        cmocka_unit_test(test_only_what_is_committed_is_shown),
        cmocka_unit_test(test_commits_share_a_batch),
        cmocka_unit_test(test_refusals_of_commits),
        cmocka_unit_test(test_items_alone_are_refused),
        cmocka_unit_test(test_fetch_all),
        cmocka_unit_test(test_writes_that_take_too_long),
        cmocka_unit_test(test_resign),
        cmocka_unit_test(test_too_much_waits),
        cmocka_unit_test(test_full_shard),
        cmocka_unit_test(test_delete_groups),
        cmocka_unit_test(test_life_after_a_deletion_that_waits),
        cmocka_unit_test(test_delete_offsets),
        cmocka_unit_test(test_topic_gone),
        cmocka_unit_test(test_topic_gone_while_loading),
        cmocka_unit_test(test_offsets_of_simple_consumers_expire),
        cmocka_unit_test(test_the_last_expiry_is_not_put_off_into_the_past),
        cmocka_unit_test(test_offsets_of_empty_groups_expire),
        cmocka_unit_test(test_offsets_of_topics_not_subscribed_expire),
        cmocka_unit_test(test_rewrite_waits_for_what_it_leaves_alone),
        cmocka_unit_test(test_rewrite_of_nothing),
        cmocka_unit_test(test_rewrite_goes_in_steps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
