/* Dead letters of several topics that are sent to one dead-letter topic. What depends on
 * permissions is in tests/system/consumers/letter_origins.py. */
#include "transactional.h"

#include "broker/stored_count.h"
#include "policy/delivery/quarantine.h"
#include "wire/append.h"

#define DEAD_A "shop.a.dead.g"
#define DEAD_B "shop.b.dead.g"
#define DEAD_C "shop.c.dead.g"

#define CONTRACT(name, more)                                                                       \
    ",{\"kind\":\"Topic\",\"name\":\"" name "\",\"team\":\"orders\"," more "}"
#define BYTES   "\"value\":{\"format\":\"bytes\"}"
#define OBJECTS "\"value\":{\"format\":\"json\",\"schema\":{\"type\":\"object\"}}"

static void create_for_group(struct shop *s, const char *topic)
{
    client_create_topic(s->w, s->conn, topic, 1);
}

static struct shop open_topics(void)
{
    struct shop s = shop_open(&(struct world_options){.seed = 1, .groups_partitions = 2});
    shop_apply(&s, CONTRACT("shop.a", BYTES ",\"partitions\":3")
                       CONTRACT("shop.b", OBJECTS ",\"partitions\":2,\"retry\":[\"100ms\"]")
                           CONTRACT("shop.c", BYTES ",\"partitions\":1"));
    create_for_group(&s, DEAD_A);
    return s;
}

static struct client_record with(struct shop *s, struct client_record r, const char *name,
                                 const char *value)
{
    struct wire_record_header *h = arena_zalloc(world_arena(s->w), r.headers_n + 1, sizeof *h);
    for (size_t i = 0; i < r.headers_n; i++)
        h[i] = r.header[i];
    h[r.headers_n++] = (struct wire_record_header){slice_str(name), slice_str(value)};
    r.header = h;
    return r;
}

static struct client_record failed_in(struct shop *s, struct client_record r, const char *framework,
                                      const char *topic)
{
    struct arena *a = world_arena(s->w);
    r = with(s, r, arena_printf(a, "__%s.errors.topic", framework), topic);
    r = with(s, r, arena_printf(a, "__%s.errors.partition", framework), "0");
    return with(s, r, arena_printf(a, "__%s.errors.offset", framework), "7");
}

static struct client_record bare(const char *value)
{
    return (struct client_record){.value = slice_str(value)};
}

static struct client_record letter(struct shop *s, const char *topic, const char *value)
{
    return failed_in(s, bare(value), "connect", topic);
}

/* "OFFSET:VALUE:HEADER" for each record of the partition. */
static const char *listed(struct shop *s, const char *topic, int32_t partition, const char *header)
{
    struct client_fetched got[16];
    const char *all = "";
    size_t n = client_read_gaps(s->w, s->conn, topic, partition, 0, got, 16);
    for (size_t i = 0; i < n; i++) {
        struct slice value = SLICE_LIT("-");
        (void)wire_record_header_find(&got[i].record, header, &value);
        all = arena_printf(world_arena(s->w), "%s%s%d:%.*s:%.*s", all, i ? " " : "",
                           (int)got[i].offset, SLICE_FMT(got[i].value), SLICE_FMT(value));
    }
    return all;
}

static const char *origins(struct shop *s, const char *topic, int32_t partition)
{
    return listed(s, topic, partition, "writ-retry-origin");
}

static int64_t counted(struct shop *s, const char *topic)
{
    int64_t budget_bytes = STORED_COUNT_BUDGET_BYTES;
    return broker_count_records(world_broker(s->w), slice_str(topic), &budget_bytes).records;
}

static void test_a_batch_with_several_origins_is_stored_once(void **state)
{
    (void)state;
    struct shop s = open_topics();
    struct client_producer p = client_init_producer(s.w, s.conn), direct = p;
    struct bytes batch = {0};
    const struct client_record r[] = {letter(&s, "shop.b", "{}"), letter(&s, "shop.a", "a"),
                                      failed_in(&s, bare("c"), "streams", "shop.c"),
                                      letter(&s, "shop.b", "b"), bare("none")};
    p.codec = WIRE_CODEC_GZIP;
    client_batch(s.w, &p, r, 5, &batch);
    for (int i = 0; i < 2; i++)
        assert_int_equal(client_produce_batch(s.w, s.conn, DEAD_A, 2, bytes_slice(&batch)).error,
                         0);
    assert_string_equal(origins(&s, DEAD_A, 2), "1:a:shop.a/0/7 4:none:shop.a");
    assert_string_equal(origins(&s, DEAD_B, 0), "0:{}:shop.b/0/7 1:b:shop.b/0/7");
    assert_string_equal(origins(&s, DEAD_C, 0), "0:c:shop.c/0/7");
    assert_int_equal(counted(&s, DEAD_A), 2);

    /* They were validated by their own contract. */
    assert_non_null(strstr(listed(&s, DEAD_B, 0, "writ-retry-refused"), "0:{}:- 1:b:payload."));

    /* The producer's own sequence in that topic still begins at 0. */
    assert_int_equal(client_produce(s.w, s.conn, DEAD_B, 0, &direct, r, 1).error, 0);
    assert_int_equal(counted(&s, DEAD_B), 3);
    bytes_free(&batch);
    world_free(s.w);
}

static void test_equal_letters_without_a_producer_id_are_all_stored(void **state)
{
    (void)state;
    struct shop s = open_topics();
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct client_record r = letter(&s, "shop.c", "c");
    r.timestamp_ms = 1000;
    for (int i = 0; i < 3; i++)
        assert_int_equal(client_produce(s.w, s.conn, DEAD_A, 0, &none, &r, 1).error, 0);
    assert_int_equal(counted(&s, DEAD_C), 3);
    assert_int_equal(client_list_offset(s.w, s.conn, DEAD_A, 0, -1), 0);
    world_free(s.w);
}

static void test_the_last_origin_decides(void **state)
{
    (void)state;
    struct shop s = open_topics();
    struct client_producer none = CLIENT_PRODUCER_NONE;
    create_for_group(&s, "shop.c.retry-1.g");
    const struct client_record r[] = {
        failed_in(&s, letter(&s, "shop.a", "1"), "streams", "shop.c"),
        failed_in(&s, letter(&s, "shop.c", "2"), "streams", "shop.a"),
        with(&s, with(&s, bare("3"), "writ-retry-origin", "shop.c/0/1"), "writ-retry-origin",
             "shop.a/0/2"),
        with(&s, with(&s, bare("4"), "writ-retry-origin", "shop.c/0/3"), "writ-retry-origin",
             "shop.c.retry-1.g/0/0"),
        with(&s, letter(&s, "shop.c", "5"), "writ-retry-origin", "shop.a"),
        with(&s, bare("6"), "__connect.errors.topic", "shop.c"),
        letter(&s, "elsewhere", "7")};
    assert_int_equal(client_produce(s.w, s.conn, DEAD_A, 0, &none, r, 7).error, 0);
    assert_string_equal(origins(&s, DEAD_A, 0), "1:2:shop.a/0/7 2:3:shop.a/0/2 6:7:elsewhere/0/7");
    assert_string_equal(origins(&s, DEAD_C, 0),
                        "0:1:shop.c/0/7 1:4:shop.c/0/3 2:5:shop.c/0/7 3:6:shop.c");
    world_free(s.w);
}

static int16_t send_in_transaction(struct app *p, struct client_record r)
{
    struct wire_batch_builder bb;
    struct bytes batch = {0};
    assert_int_equal(add(p, DEAD_A, 0), 0);
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    bb.attributes = WIRE_BATCH_TRANSACTIONAL;
    bb.producer_id = p->producer_id;
    bb.producer_epoch = p->epoch;
    bb.base_sequence = p->sequence[0]++;
    wire_batch_builder_add(&bb, world_now_ms(p->w), SLICE_NULL, r.value, r.header, r.headers_n);
    assert_int_equal(wire_batch_builder_finish(&bb, &batch, NULL), 0);
    struct wire_produce_request_partition part = {.records = bytes_slice(&batch)};
    struct wire_produce_request_topic t = {
        .name = SLICE_LIT(DEAD_A), .partition_data = &part, .partition_data_n = 1};
    struct wire_produce_request req = wire_produce_request_default;
    req.transactional_id = slice_str(p->id);
    req.acks = -1;
    req.timeout_ms = 5000;
    req.topic_data = &t;
    req.topic_data_n = 1;
    int16_t error = client_outcome(world_call(p->w, p->conn, WIRE_PRODUCE, 9, &req)).error;
    wire_batch_builder_free(&bb);
    bytes_free(&batch);
    return error;
}

static void test_letters_belong_to_their_transaction(void **state)
{
    (void)state;
    struct shop s = open_topics();
    struct app p = producer(s.w, "app");
    assert_int_equal(send_in_transaction(&p, letter(&s, "shop.c", "x")), 0);
    assert_int_equal(end(&p, false), 0);
    world_run_ms(s.w, 50);
    assert_int_equal(send_in_transaction(&p, letter(&s, "shop.c", "y")), 0);
    assert_int_equal(send_in_transaction(&p, letter(&s, "shop.c", "y")), 0);
    struct app direct = p; /* a client counts each partition's records by themselves */
    direct.sequence[0] = 0;
    assert_int_equal(add(&direct, DEAD_C, 0), 0);
    assert_int_equal(put(&direct, DEAD_C, 0, "z"), 0);
    assert_string_equal(seen(s.w, DEAD_C, 0), "");
    assert_int_equal(end(&p, true), 0);
    assert_string_equal(seen(s.w, DEAD_C, 0), "yyz");
    assert_string_equal(seen(s.w, DEAD_A, 0), "");
    world_free(s.w);
}

/* Submits the first batch of a dead-letter topic, as writ redrive does. */
static const struct wire_append_response *redrive(struct shop *s, const char *from, const char *to)
{
    struct client_fetch f = {.partition_max_bytes = 1, .leader_epoch = -1};
    struct wire_append_request req = {
        .purpose = WIRE_PURPOSE_REDRIVE, .timeout_ms = 5000, .topic = slice_str(to)};
    uint64_t conn = world_connect_as(
        s->w, (struct broker_visitor){.caller = &(struct caller){.principal = "op"}});
    req.records = arena_copy(world_arena(s->w),
                             client_fetch(s->w, conn, from, 0, &f)->responses->partitions->records);
    wire_batch_clear_attributes((uint8_t *)req.records.p, WIRE_BATCH_LOG_APPEND_TIME);
    wire_batch_set_producer((uint8_t *)req.records.p, req.records.n, QUARANTINE_PRODUCER_ID, 0, 0);
    return world_call(s->w, conn, WIRE_APPEND, WIRE_APPEND_VERSION, &req);
}

/* A letter whose origin does not exist yet is stored as release 0.7.0 stored all letters. */
static void test_a_redrive_moves_a_misplaced_letter(void **state)
{
    (void)state;
    struct shop s = open_topics();
    struct client_producer none = CLIENT_PRODUCER_NONE;
    const struct client_record r[] = {letter(&s, "shop.d", "d"), letter(&s, "shop.a", "a")};
    assert_int_equal(client_produce(s.w, s.conn, DEAD_A, 0, &none, r, 2).error, 0);
    shop_apply(&s, CONTRACT("shop.d", BYTES));
    create_for_group(&s, "shop.a.retry-1.g");
    create_for_group(&s, "shop.d.retry-1.g");
    for (int i = 0; i < 2; i++) { /* the first response was lost */
        const struct wire_append_response *got = redrive(&s, DEAD_A, "shop.a.retry-1.g");
        assert_int_equal(got->error_code, 0);
        assert_int_equal(got->record_errors_n, 1);
    }
    assert_string_equal(origins(&s, "shop.a.retry-1.g", 0), "0:a:shop.a/0/7");
    assert_string_equal(listed(&s, "shop.d.dead.g", 0, "writ-retry-redrives"), "0:d:-");
    assert_int_equal(redrive(&s, "shop.d.dead.g", "shop.d.retry-1.g")->record_errors_n, 0);
    assert_string_equal(listed(&s, "shop.d.retry-1.g", 0, "writ-retry-next"), "0:d:shop.d.dead.g");
    world_free(s.w);
}

/* The name of this origin's dead-letter topic would be that of another topic's. */
static void test_a_letter_without_a_place_keeps_only_its_position(void **state)
{
    (void)state;
    struct shop s = open_topics();
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct client_fetched got[2];
    shop_apply(&s, CONTRACT("shop.dead.end", BYTES));
    struct client_record r = with(&s, letter(&s, "shop.dead.end", "secret"),
                                  "__connect.errors.exception.message", "secret");
    r.key = "secret";
    assert_int_equal(client_produce(s.w, s.conn, DEAD_A, 0, &none, &r, 1).error, 0);
    assert_string_equal(origins(&s, DEAD_A, 0), "0::shop.dead.end/0/7");
    assert_int_equal(client_read_all(s.w, s.conn, DEAD_A, 0, 0, got, 2), 1);
    assert_null(memmem(got->record.bytes.p, got->record.bytes.n, "secret", 6));
    create_for_group(&s, "shop.a.retry-1.g");
    assert_int_equal(redrive(&s, DEAD_A, "shop.a.retry-1.g")->record_errors_n, 1);
    assert_string_equal(origins(&s, "shop.a.retry-1.g", 0), "");
    world_free(s.w);
}

/* Another topic's name differs from the one that is needed only in '.' and '_'. */
static void test_a_topic_that_cannot_be_created_gives_a_retriable_error(void **state)
{
    (void)state;
    struct shop s = open_topics();
    struct client_producer none = CLIENT_PRODUCER_NONE;
    shop_apply(&s, CONTRACT("shop.c.dead_g", BYTES));
    const struct client_record r[] = {letter(&s, "shop.b", "{}"), letter(&s, "shop.c", "c")};
    struct bytes batch = {0};
    client_batch(s.w, &none, r, 2, &batch);
    for (int i = 0; i < 2; i++) {
        struct client_outcome got =
            client_produce_batch(s.w, s.conn, DEAD_A, 0, bytes_slice(&batch));
        assert_int_equal(got.error, WIRE_E_NOT_ENOUGH_REPLICAS);
        assert_non_null(strstr(got.message, "shop.c, whose dead-letter topic cannot be created"));

        /* After another task's letter, the next attempt is not recognized as a repetition. */
        const struct client_record other = bare("other");
        assert_int_equal(client_produce(s.w, s.conn, DEAD_A, 1, &none, &other, 1).error, 0);
    }
    assert_int_equal(client_list_offset(s.w, s.conn, DEAD_A, 0, -1), 0);
    assert_int_equal(counted(&s, DEAD_B), 0);
    bytes_free(&batch);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_batch_with_several_origins_is_stored_once),
        cmocka_unit_test(test_equal_letters_without_a_producer_id_are_all_stored),
        cmocka_unit_test(test_the_last_origin_decides),
        cmocka_unit_test(test_letters_belong_to_their_transaction),
        cmocka_unit_test(test_a_redrive_moves_a_misplaced_letter),
        cmocka_unit_test(test_a_letter_without_a_place_keeps_only_its_position),
        cmocka_unit_test(test_a_topic_that_cannot_be_created_gives_a_retriable_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
