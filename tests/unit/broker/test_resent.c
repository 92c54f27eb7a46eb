/* A batch that comes again under a higher epoch, as librdkafka sends it after a rejection. */
#include "governed.h"

#define PLAIN "shop.plain"

enum { RECORDS_MAX = 16, SYNC_US = 100000 };

static struct shop plain_open(void)
{
    struct shop s = shop_open(&(struct world_options){.seed = 1, .sync_us = SYNC_US});
    shop_apply(&s, ",{\"kind\":\"Topic\",\"name\":\"" PLAIN
                   "\",\"team\":\"orders\",\"value\":{\"format\":\"bytes\"},"
                   "\"partitions\":1,\"timestamp\":{\"past\":\"forever\"}}");
    return s;
}

/* Each letter is a record. All have the same time. */
static void begin_letters(struct shop *s, struct client_producer *p, const char *letters)
{
    struct client_record r[RECORDS_MAX] = {0};
    struct bytes batch = {0};
    size_t n = strlen(letters);
    for (size_t i = 0; i < n; i++)
        r[i] = (struct client_record){.value = slice_of(letters + i, 1), .timestamp_ms = 1000};
    client_batch(s->w, p, r, n, &batch);
    client_send_batch(s->w, s->conn, PLAIN, 0, bytes_slice(&batch), -1, 9);
    bytes_free(&batch);
}

/* Returns the offset. */
static int64_t send_letters(struct shop *s, struct client_producer *p, const char *letters)
{
    begin_letters(s, p, letters);
    struct client_outcome o = client_outcome(world_receive(s->w, s->conn));
    assert_int_equal(o.error, 0);
    return o.base_offset;
}

static void expect(struct shop *s, const char *letters)
{
    struct client_fetched got[RECORDS_MAX];
    char stored[RECORDS_MAX + 1] = "";
    size_t n = client_read_gaps(s->w, s->conn, PLAIN, 0, 0, got, RECORDS_MAX);
    for (size_t i = 0; i < n; i++)
        stored[i] = (char)got[i].value.p[0];
    assert_string_equal(stored, letters);
    world_free(s->w);
}

static void raise_epoch(struct client_producer *p)
{
    p->epoch++;
    p->sequence = 0;
}

/* The batches that have been begun are stored by then, but not yet synced. */
static void reconnect(struct shop *s, struct client_producer *p)
{
    world_run_ms(s->w, SYNC_US / 1000 / 4);
    assert_int_equal(world_answers_waiting(s->w, s->conn), 0);
    world_disconnect(s->w, s->conn);
    world_run_ms(s->w, 10 * SYNC_US / 1000);
    s->conn = world_connect(s->w);
    raise_epoch(p);
}

static void test_all_batches_in_flight_are_recognized(void **state)
{
    (void)state;
    for (int codec = 0; codec < WIRE_CODECS_N; codec++) {
        struct shop s = plain_open();
        struct client_producer p = client_init_producer(s.w, s.conn);
        p.codec = codec;
        assert_int_equal(send_letters(&s, &p, "a"), 0);
        for (int again = 0; again < 3; again++) {
            begin_letters(&s, &p, "bc");
            begin_letters(&s, &p, "d");
            reconnect(&s, &p);
        }
        assert_int_equal(send_letters(&s, &p, "bc"), 1);
        assert_int_equal(send_letters(&s, &p, "d"), 3);
        assert_int_equal(send_letters(&s, &p, "e"), 13);
        assert_int_equal(send_letters(&s, &p, "d"), 14); /* no copy follows a new batch */
        expect(&s, "abcded");
    }
}

static void test_an_acknowledged_batch_is_no_original(void **state)
{
    (void)state;
    struct shop s = plain_open();
    struct client_producer p = client_init_producer(s.w, s.conn);
    send_letters(&s, &p, "a");
    raise_epoch(&p);
    send_letters(&s, &p, "a");
    reconnect(&s, &p);
    send_letters(&s, &p, "a");
    expect(&s, "aaa");
}

static void test_any_batch_from_before_a_restart_may_be_acknowledged(void **state)
{
    (void)state;
    struct shop s = plain_open();
    struct client_producer p = client_init_producer(s.w, s.conn);
    send_letters(&s, &p, "a");
    world_crash(s.w);
    world_start(s.w, NULL);
    s.conn = world_connect(s.w);
    begin_letters(&s, &p, "b");
    reconnect(&s, &p);
    send_letters(&s, &p, "a");
    world_crash(s.w);
    world_start(s.w, NULL);
    s.conn = world_connect(s.w);
    raise_epoch(&p);
    send_letters(&s, &p, "a");
    expect(&s, "abaa");
}

static void test_an_acknowledged_copy_has_no_further_copy(void **state)
{
    (void)state;
    struct shop s = plain_open();
    struct client_producer p = client_init_producer(s.w, s.conn);
    send_letters(&s, &p, "a");
    begin_letters(&s, &p, "b");
    reconnect(&s, &p);
    assert_int_equal(send_letters(&s, &p, "b"), 1);
    reconnect(&s, &p);
    send_letters(&s, &p, "b");
    expect(&s, "abb");
}

static void test_an_original_has_one_copy_in_an_epoch(void **state)
{
    (void)state;
    struct shop s = plain_open();
    struct client_producer p = client_init_producer(s.w, s.conn);
    send_letters(&s, &p, "a");
    begin_letters(&s, &p, "b");
    begin_letters(&s, &p, "c");
    reconnect(&s, &p);
    assert_int_equal(send_letters(&s, &p, "b"), 1);
    send_letters(&s, &p, "b");
    expect(&s, "abcb");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_all_batches_in_flight_are_recognized),
        cmocka_unit_test(test_an_acknowledged_batch_is_no_original),
        cmocka_unit_test(test_any_batch_from_before_a_restart_may_be_acknowledged),
        cmocka_unit_test(test_an_acknowledged_copy_has_no_further_copy),
        cmocka_unit_test(test_an_original_has_one_copy_in_an_epoch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
