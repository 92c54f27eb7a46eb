/* Signatures seen before: a retry of the same record is a success, anything else a replay. */
#include "governed.h"

#include "broker/partitions/rebuild.h"

static const char good[] = "{\"id\":\"a\",\"total\":1}";

static struct client_outcome send_record(struct shop *s, int32_t partition,
                                         const struct client_record *r, size_t n, int codec)
{
    struct client_producer none = CLIENT_PRODUCER_NONE;
    none.codec = codec;
    return client_produce(s->w, s->conn, ORDERS, partition, &none, r, n);
}

static void test_retry_and_replay(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(1);
    struct wire_record_header header[2];
    struct client_record r = shop_record(&s, good, header);
    assert_int_equal(send_record(&s, 0, &r, 1, 0).base_offset, 0);
    assert_int_equal(shop_send(&s, 0, good).base_offset, 1);
    /* Byte-equal, compressed or not, at another time: a retry. */
    world_sleep_ms(s.w, 1000);
    struct client_outcome o = send_record(&s, 0, &r, 1, WIRE_CODEC_LZ4);
    assert_int_equal(o.error, 0);
    assert_int_equal(o.base_offset, 0);
    /* The same signature with one more header: a replay. */
    header[1].key = SLICE_LIT("extra");
    header[1].value = SLICE_LIT("1");
    r.headers_n = 2;
    o = send_record(&s, 0, &r, 1, 0);
    assert_int_equal(o.error, WIRE_E_INVALID_RECORD);
    assert_int_equal(shop_last_code(&s), VERDICT_SIGNATURE_REPLAYED);
    assert_non_null(strstr(o.message, "signature.replayed"));
    const struct world_rejection *all;
    size_t n = world_rejections(s.w, &all);
    assert_string_equal(all[n - 1].key_id, "shop/main");
    /* The promise is per partition. */
    r.headers_n = 1;
    assert_int_equal(send_record(&s, 1, &r, 1, 0).error, 0);
    assert_int_equal(client_list_offset(s.w, s.conn, ORDERS, 0, -1), 2);
    world_free(s.w);
}

static void test_batches(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(2);
    struct wire_record_header header[6][1];
    struct client_record r[6];
    for (int i = 0; i < 6; i++)
        r[i] = shop_record(&s, good, header[i]);
    /* A signature twice in one batch, over two records. */
    struct wire_record_header two[2] = {header[0][0], {SLICE_LIT("extra"), SLICE_LIT("1")}};
    struct client_record other = r[0];
    other.header = two;
    other.headers_n = 2;
    struct client_record twice[4] = {r[5], r[0], r[1], other};
    struct client_outcome o = send_record(&s, 0, twice, 4, 0);
    assert_int_equal(o.error, WIRE_E_INVALID_RECORD);
    assert_int_equal(o.record_errors_n, 1);
    assert_int_equal(o.record_error_index[0], 3);
    /* Nothing of that was remembered. */
    assert_int_equal(send_record(&s, 0, r, 4, WIRE_CODEC_ZSTD).base_offset, 0);
    /* The whole batch again, and a part of it in another grouping. */
    assert_int_equal(send_record(&s, 0, r, 4, WIRE_CODEC_ZSTD).base_offset, 0);
    o = send_record(&s, 0, r + 1, 2, 0);
    assert_int_equal(o.error, 0);
    assert_int_equal(o.base_offset, 1);
    /* New ones beside a replay are refused with it, and still new: only the replay is named. */
    struct client_record mixed[4] = {r[3], r[4], other, r[5]};
    o = send_record(&s, 0, mixed, 4, 0);
    assert_int_equal(o.error, WIRE_E_INVALID_RECORD);
    assert_int_equal(o.record_errors_n, 1);
    assert_int_equal(o.record_error_index[0], 2);
    assert_int_equal(client_list_offset(s.w, s.conn, ORDERS, 0, -1), 4);
    assert_int_equal(send_record(&s, 0, r + 4, 2, 0).base_offset, 4);
    world_free(s.w);
}

/* Reads the partition: its values are these characters in this order, without a gap. */
static void expect_stored(struct shop *s, int32_t partition, const char *ids)
{
    struct client_fetched got[64];
    size_t n = client_read_all(s->w, s->conn, ORDERS, partition, 0, got, 64);
    assert_int_equal(n, strlen(ids));
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(got[i].offset, i);
        assert_int_equal(got[i].value.p[7], ids[i]); /* {"id":"a", ... */
    }
}

/* A producer without idempotence hears nothing of some records, and sends them beside new ones. */
static void test_retry_beside_new_ones(void **state)
{
    (void)state;
    for (int codec = 0; codec < WIRE_CODECS_N; codec++) {
        struct shop s = shop_open_seed(30 + (uint64_t)codec);
        struct wire_record_header header[8][1];
        struct client_record r[8];
        char value[8][32];
        for (int i = 0; i < 8; i++) {
            snprintf(value[i], sizeof value[i], "{\"id\":\"%c\",\"total\":1}", 'a' + i);
            r[i] = shop_record(&s, value[i], header[i]);
        }
        assert_int_equal(send_record(&s, 0, r, 2, codec).base_offset, 0);
        /* The first new one's offset is right: it is the second of its batch. */
        struct client_outcome o = send_record(&s, 0, r + 1, 2, codec);
        assert_int_equal(o.error, 0);
        assert_int_equal(o.base_offset + 1, 2);
        /* Among new ones; one of them stands there twice. */
        struct client_record mixed[6] = {r[3], r[0], r[4], r[3], r[5], r[2]};
        o = send_record(&s, 0, mixed, 6, codec);
        assert_int_equal(o.error, 0);
        assert_int_equal(o.base_offset, 3);
        expect_stored(&s, 0, "abcdef");
        /* The same batch again is a retry as a whole, also after a restart. */
        world_crash(s.w);
        world_start(s.w, NULL);
        s.conn = world_connect(s.w);
        o = send_record(&s, 0, mixed, 6, 0);
        assert_int_equal(o.error, 0);
        assert_int_equal(o.base_offset, 3);
        assert_int_equal(send_record(&s, 0, r + 5, 3, codec).base_offset + 1, 6);
        expect_stored(&s, 0, "abcdefgh");
        world_free(s.w);
    }
}

/* An application that keeps what it could not deliver gives it to its next producer, which counts
 * its sequences over all that it sends. */
static void test_retry_beside_new_ones_of_an_idempotent_producer(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(40);
    struct wire_record_header header[6][1];
    struct client_record r[6];
    char value[6][32];
    for (int i = 0; i < 6; i++) {
        snprintf(value[i], sizeof value[i], "{\"id\":\"%c\",\"total\":1}", 'a' + i);
        r[i] = shop_record(&s, value[i], header[i]);
    }
    assert_int_equal(send_record(&s, 0, r, 2, 0).base_offset, 0);
    struct client_producer p = client_init_producer(s.w, s.conn);
    assert_int_equal(client_produce(s.w, s.conn, ORDERS, 0, &p, r, 3).base_offset, 0);
    assert_int_equal(client_produce(s.w, s.conn, ORDERS, 0, &p, r + 3, 1).base_offset, 3);
    world_crash(s.w);
    world_start(s.w, NULL);
    s.conn = world_connect(s.w);
    assert_int_equal(client_produce(s.w, s.conn, ORDERS, 0, &p, r + 4, 2).base_offset, 4);
    expect_stored(&s, 0, "abcdef");
    world_free(s.w);
}

/* The rules move while the pool makes the batch of the others, or while the first ones are synced.
 */
static void test_retry_beside_new_ones_under_way(void **state)
{
    (void)state;
    for (uint64_t seed = 50; seed < 60; seed++) {
        struct shop s = shop_open(&(struct world_options){.seed = seed, .sync_us = 20000});
        uint64_t other = world_connect(s.w);
        struct wire_record_header header[3][1];
        struct client_record r[3];
        struct client_producer none = CLIENT_PRODUCER_NONE;
        struct bytes first = {0}, second = {0};
        for (int i = 0; i < 3; i++)
            r[i] = shop_record(&s, i == 0 ? "{\"id\":\"a\",\"total\":1}" : good, header[i]);
        client_batch(s.w, &none, r, 1, &first);
        client_batch(s.w, &none, r, 3, &second);
        client_send_batch(s.w, s.conn, ORDERS, 0, bytes_slice(&first), -1, 9);
        client_send_batch(s.w, other, ORDERS, 0, bytes_slice(&second), -1, 9);
        world_run_ms(s.w, (int64_t)world_random(s.w, 40));
        shop_apply(&s, ",{\"kind\":\"Team\",\"name\":\"more\"}");
        assert_int_equal(client_outcome(world_receive(s.w, s.conn)).base_offset, 0);
        struct client_outcome o = client_outcome(world_receive(s.w, other));
        assert_int_equal(o.error, 0);
        assert_int_equal(o.base_offset, 0);
        expect_stored(&s, 0, "aaa");
        bytes_free(&first);
        bytes_free(&second);
        world_free(s.w);
    }
}

static void test_memory_survives_restarts(void **state)
{
    (void)state;
    for (uint64_t seed = 10; seed < 20; seed++) {
        struct shop s = shop_open_seed(seed);
        struct wire_record_header header[20][2];
        struct client_record r[20];
        for (int i = 0; i < 20; i++) {
            r[i] = shop_record(&s, good, header[i]);
            assert_int_equal(send_record(&s, 0, &r[i], 1, i % WIRE_CODECS_N).base_offset, i);
            world_sleep_ms(s.w, (int64_t)world_random(s.w, 3000));
        }
        if (seed % 2)
            world_crash(s.w);
        else
            world_kill(s.w);
        world_start(s.w, NULL);
        s.conn = world_connect(s.w);
        for (int i = 0; i < 20; i++) {
            assert_int_equal(send_record(&s, 0, &r[i], 1, 0).base_offset, i); /* a retry */
            header[i][1].key = SLICE_LIT("extra");
            header[i][1].value = SLICE_LIT("1");
            r[i].headers_n = 2;
            assert_int_equal(send_record(&s, 0, &r[i], 1, 0).error, WIRE_E_INVALID_RECORD);
            assert_int_equal(shop_last_code(&s), VERDICT_SIGNATURE_REPLAYED);
        }
        assert_int_equal(client_list_offset(s.w, s.conn, ORDERS, 0, -1), 20);
        world_free(s.w);
    }
}

/* A retry that overtakes its original's sync waits for it. */
static void test_retry_in_flight(void **state)
{
    (void)state;
    struct shop s =
        shop_open(&(struct world_options){.seed = 3, .sync_us = 100000, .quiet_pool = true});
    uint64_t other = world_connect(s.w);
    struct wire_record_header header[1];
    struct client_record r = shop_record(&s, good, header);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct bytes batch = {0};
    client_batch(s.w, &none, &r, 1, &batch);
    client_send_batch(s.w, s.conn, ORDERS, 0, bytes_slice(&batch), -1, 9);
    client_send_batch(s.w, other, ORDERS, 0, bytes_slice(&batch), -1, 9);
    struct client_outcome o = client_outcome(world_receive(s.w, s.conn));
    assert_int_equal(o.error, 0);
    assert_int_equal(o.base_offset, 0);
    o = client_outcome(world_receive(s.w, other));
    assert_int_equal(o.error, 0);
    assert_int_equal(o.base_offset, 0);
    assert_int_equal(client_list_offset(s.w, s.conn, ORDERS, 0, -1), 1);
    bytes_free(&batch);
    world_free(s.w);
}

/* When the memory is full, writes get a retriable error; nothing is forgotten early; and it passes.
 */
static void test_full_memory(void **state)
{
    (void)state;
    struct shop s = shop_open(&(struct world_options){.seed = 4, .replay_memory_bytes = 16384});
    struct wire_record_header first[1];
    struct client_record r = shop_record(&s, good, first);
    assert_int_equal(send_record(&s, 0, &r, 1, 0).error, 0);
    int stored = 1;
    struct client_outcome o = {0};
    while (stored < 1000 && (o = shop_send(&s, 0, good)).error == 0)
        stored++;
    assert_int_equal(o.error, WIRE_E_NOT_ENOUGH_REPLICAS);
    assert_true(stored > 10);
    assert_int_equal(send_record(&s, 0, &r, 1, 0).base_offset, 0); /* still known */
    world_sleep_ms(s.w, 200000); /* the window, and a second for each shard of the memory */
    assert_int_equal(shop_send(&s, 0, good).error, 0);
    world_free(s.w);
}

/* A restart with less memory than the log needs: signed writes wait until the window has passed. */
static void test_memory_that_cannot_be_rebuilt(void **state)
{
    (void)state;
    struct shop s = shop_open(&(struct world_options){.seed = 5, .replay_memory_bytes = 1 << 20});
    struct wire_record_header first[2];
    struct client_record r = shop_record(&s, good, first);
    assert_int_equal(send_record(&s, 0, &r, 1, 0).error, 0);
    for (int i = 0; i < 500; i++)
        assert_int_equal(shop_send(&s, 0, good).error, 0);
    world_kill(s.w);
    world_set_replay_memory(s.w, 4096);
    world_start(s.w, NULL);
    s.conn = world_connect(s.w);
    first[1].key = SLICE_LIT("extra");
    first[1].value = SLICE_LIT("1");
    r.headers_n = 2;
    assert_int_equal(send_record(&s, 0, &r, 1, 0).error, WIRE_E_NOT_ENOUGH_REPLICAS);
    world_sleep_ms(s.w, 200000); /* as above */
    assert_int_equal(shop_send(&s, 0, good).error, 0);
    assert_int_equal(send_record(&s, 0, &r, 1, 0).error, WIRE_E_INVALID_RECORD); /* expired */
    world_free(s.w);
}

/* A follower's log is cut: the signatures of what went may be stored again, the others not. Played
 * on the rows of a leader, which is why nothing is checked after each step. */
static void truncate_at(struct shop *s, int64_t to, bool readable)
{
    struct broker *b = world_broker(s->w);
    struct partition *p = topic_by_name(b, SLICE_LIT(ORDERS))->partition[0];
    bool gone = readable && rebuild_before_truncation(b, p, to);
    assert_int_equal(plog_truncate(b->store, p->log, to, NULL), 0);
    rebuild_truncated(b, p, gone);
    world_run_ms(s->w, 100);
}

static void test_truncation(void **state)
{
    (void)state;
    for (int readable = 0; readable < 2; readable++) {
        struct shop s = shop_open(&(struct world_options){.seed = 6, .unchecked = true});
        struct wire_record_header header[4][2];
        struct client_record r[4];
        for (int i = 0; i < 4; i++) {
            r[i] = shop_record(&s, good, header[i]);
            assert_int_equal(send_record(&s, 0, &r[i], 1, 0).base_offset, i);
        }
        truncate_at(&s, 2, readable);
        assert_int_equal(send_record(&s, 0, &r[3], 1, 0).base_offset, 2);
        assert_int_equal(send_record(&s, 0, &r[0], 1, 0).base_offset, 0); /* a retry */
        assert_int_equal(send_record(&s, 0, &r[2], 1, 0).base_offset, 3);
        assert_int_equal(send_record(&s, 0, &r[3], 1, 0).base_offset, 2); /* now one, too */
        header[1][1].key = SLICE_LIT("extra");
        header[1][1].value = SLICE_LIT("1");
        r[1].headers_n = 2;
        assert_int_equal(send_record(&s, 0, &r[1], 1, 0).error, WIRE_E_INVALID_RECORD);
        world_free(s.w);
    }
}

/* What a leader tells its followers, so that they need not decompress a batch. */
static void test_unsigned_range(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(7);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct wire_record_header header[1];
    struct client_record r[2] = {{.value = SLICE_LIT("1")}, {.value = SLICE_LIT("2")}};
    const struct client_record invalid = {.value = SLICE_LIT("x")};
    struct wire_record_header id = {SLICE_LIT("correlation-id"), SLICE_LIT("a")};
    const struct client_record plain = {.value = SLICE_LIT("3"), .header = &id, .headers_n = 1};
    shop_apply(&s, ",{\"kind\":\"Topic\",\"name\":\"shop.mixed\",\"team\":\"orders\",\"mode\":"
                   "\"shadow\",\"value\":{\"format\":\"json\",\"schema\":{\"type\":\"number\"}}}");
    client_sign(s.w, "shop.mixed", "shop/main", s.secret_key, &r[1], header);
    const struct {
        const struct client_record *records;
        size_t n;
        int64_t unsigned_from;
    } steps[] = {{r, 1, 0}, {r, 1, 0}, {r, 2, INT64_MAX}, {r, 1, 4}, {&invalid, 1, INT64_MAX},
                 {r, 1, 6}, {r, 1, 6}};
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        struct client_outcome o =
            client_produce(s.w, s.conn, "shop.mixed", 0, &none, steps[i].records, steps[i].n);
        assert_int_equal(o.error, 0);
        const struct topic_row *t = topic_by_name(world_broker(s.w), SLICE_LIT("shop.mixed"));
        assert_int_equal(t->partition[0]->unsigned_from, steps[i].unsigned_from);
    }
    /* The range without headers ends where a signed or an invalid record is. */
    const struct topic_row *mixed = topic_by_name(world_broker(s.w), SLICE_LIT("shop.mixed"));
    assert_int_equal(mixed->partition[0]->headerless.from, 6);
    assert_int_equal(mixed->partition[0]->headerless.to, 8);
    assert_int_equal(client_produce(s.w, s.conn, "shop.mixed", 0, &none, &plain, 1).error, 0);
    assert_int_equal(mixed->partition[0]->headerless.to, 8);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_retry_and_replay),
        cmocka_unit_test(test_batches),
        cmocka_unit_test(test_retry_beside_new_ones),
        cmocka_unit_test(test_retry_beside_new_ones_of_an_idempotent_producer),
        cmocka_unit_test(test_retry_beside_new_ones_under_way),
        cmocka_unit_test(test_memory_survives_restarts),
        cmocka_unit_test(test_retry_in_flight),
        cmocka_unit_test(test_full_memory),
        cmocka_unit_test(test_memory_that_cannot_be_rebuilt),
        cmocka_unit_test(test_truncation),
        cmocka_unit_test(test_unsigned_range),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
