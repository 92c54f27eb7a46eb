/* The catalogue lease (design 6.13): governed records are neither taken nor acknowledged by a node
 * whose view was not confirmed in time. */
#include "governed.h"

#include "kafka/fetch.h"

static const char good[] = "{\"id\":\"a\",\"total\":3}";

static void assert_stale(const struct client_outcome *o)
{
    assert_int_equal(o->error, WIRE_E_NOT_ENOUGH_REPLICAS); /* retriable for every client */
    assert_non_null(strstr(o->message, "catalogue.stale"));
}

/* Before it is looked at. */
static void test_before_admission(void **state)
{
    (void)state;
    struct shop s = shop_open(&(struct world_options){.seed = 1, .lease_checked = true});
    struct client_outcome o = shop_send(&s, 0, good); /* none was ever given */
    assert_stale(&o);
    assert_int_equal(shop_last_code(&s), VERDICT_CATALOGUE_STALE);
    struct bytes text = {0};
    struct metric_set set = {0};
    broker_metrics(world_broker(s.w), &set);
    metric_set_write_text(&set, &text);
    assert_non_null(
        strstr(bytes_cstr(&text), "writ_topic_rejected_records_total{topic=\"" ORDERS "\"} 0\n"));
    metric_set_free(&set);
    bytes_free(&text);
    world_set_lease(s.w, world_now_ms(s.w) + 2000);
    assert_int_equal(shop_send(&s, 0, good).error, 0);
    world_sleep_ms(s.w, 2001);
    o = shop_send(&s, 0, good);
    assert_stale(&o);
    /* Reading goes on. */
    struct client_fetched got[4];
    assert_int_equal(client_read_all(s.w, s.conn, ORDERS, 0, 0, got, 4), 1);
    world_free(s.w);
}

/* What has no contract needs no lease. */
static void test_ungoverned(void **state)
{
    (void)state;
    struct world *w = world_new(
        &(struct world_options){.seed = 2, .lease_checked = true, .governance_off = true});
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "plain", 1);
    assert_int_equal(client_produce_text(w, c, "plain", 0, "x").error, 0);
    world_free(w);
}

/* While access is on: rights may have been revoked, and this node has not heard of it. */
static void test_rights(void **state)
{
    (void)state;
    struct world *w = world_new(
        &(struct world_options){.seed = 4, .lease_checked = true, .governance_off = true});
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "plain", 1);
    world_apply(w, "[{\"kind\":\"Grant\",\"name\":\"all\",\"principals\":[\"anonymous\"],"
                   "\"role\":\"administrator\"}]");
    struct request *r = request_new(REQUEST_ACCESS);
    r->access.enforce = true;
    struct result *out = world_request(w, r);
    assert_int_equal(out->code, ERR_OK);
    result_free(out);
    mem_free(out);
    for (int lapsed = 0; lapsed < 2; lapsed++) {
        world_set_lease(w, lapsed ? world_now_ms(w) - 1 : INT64_MAX);
        struct client_outcome o = client_produce_text(w, c, "plain", 0, "x");
        assert_int_equal(o.error, lapsed ? WIRE_E_NOT_ENOUGH_REPLICAS : 0);
        struct wire_fetch_response *f = client_fetch(w, c, "plain", 0, &(struct client_fetch){0});
        assert_int_equal(f->responses[0].partitions[0].error_code,
                         lapsed ? WIRE_E_NOT_LEADER_OR_FOLLOWER : 0);
    }
    world_free(w);
}

static void send_signed(struct shop *s, struct bytes *batch)
{
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct wire_record_header header[1];
    struct client_record r = {.value = slice_str(good)};
    client_sign(s->w, ORDERS, "shop/main", s->secret_key, &r, header);
    bytes_clear(batch);
    client_batch(s->w, &none, &r, 1, batch);
    client_send_batch(s->w, s->conn, ORDERS, 0, bytes_slice(batch), -1, 10);
}

/* It lapses while the record is in the pool: nothing is stored. */
static void test_before_append(void **state)
{
    (void)state;
    struct bytes batch = {0};
    unsigned lapsed = 0;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct shop s = shop_open(&(struct world_options){.seed = seed, .lease_checked = true});
        world_set_lease(s.w, INT64_MAX);
        send_signed(&s, &batch);
        world_run_ms(s.w, 1); /* it has arrived; its verdict takes up to five milliseconds */
        world_set_lease(s.w, world_now_ms(s.w) - 1);
        struct client_outcome o = client_outcome(world_receive(s.w, s.conn));
        assert_stale(&o);
        if (shop_last_code(&s) == VERDICT_CATALOGUE_STALE) {
            lapsed++;
            assert_int_equal(client_list_offset(s.w, s.conn, ORDERS, 0, -1), 0);
        }
        world_free(s.w);
    }
    assert_true(lapsed > 5);
    bytes_free(&batch);
}

/* It lapses while the disk writes: the record stays, but is not acknowledged; sent again with a
 * lease it is found. */
static void test_before_acknowledgement(void **state)
{
    (void)state;
    struct bytes batch = {0};
    struct shop s = shop_open(&(struct world_options){
        .seed = 3, .lease_checked = true, .quiet_pool = true, .sync_us = 50000});
    world_set_lease(s.w, INT64_MAX);
    send_signed(&s, &batch);
    world_run_ms(s.w, 10);
    assert_int_equal(world_answers_waiting(s.w, s.conn), 0);
    world_set_lease(s.w, world_now_ms(s.w) + 5);
    struct client_outcome o = client_outcome(world_receive(s.w, s.conn));
    assert_stale(&o);
    const struct world_rejection *r;
    assert_int_equal(world_rejections(s.w, &r), 0); /* it was not refused */
    world_set_lease(s.w, INT64_MAX);
    client_send_batch(s.w, s.conn, ORDERS, 0, bytes_slice(&batch), -1, 10);
    o = client_outcome(world_receive(s.w, s.conn));
    assert_int_equal(o.error, 0);
    assert_int_equal(o.base_offset, 0);
    assert_int_equal(client_list_offset(s.w, s.conn, ORDERS, 0, -1), 1);
    world_free(s.w);
    bytes_free(&batch);
}

/* The standby may have its last record from the leader that has replaced this one. */
static void test_a_standby_is_ahead(void **state)
{
    (void)state;
    struct world *w = world_new(
        &(struct world_options){.seed = 2, .lease_checked = true, .governance_off = true});
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "plain", 1);
    assert_int_equal(client_produce_text(w, c, "plain", 0, "x").error, 0);
    struct partition *p = topic_by_name(world_broker(w), SLICE_LIT("plain"))->partition[0];
    struct conn conn = {.is_link = true};
    struct request_row row = {.conn = &conn};
    struct fetch_work work = {.owner = &row, .follower = -1};
    for (int has_lease = 0; has_lease < 2; has_lease++) {
        struct fetch_part part = {
            .work = &work, .partition = p, .offset = 2, .last_epoch = p->leader_epoch + 1};
        world_set_lease(w, has_lease ? INT64_MAX : world_now_ms(w) - 1);
        assert_true(fetch_has_parted(world_broker(w), &part));
        assert_int_equal(part.diverges, has_lease);
        assert_int_equal(part.error, has_lease ? 0 : WIRE_E_NOT_LEADER_OR_FOLLOWER);
    }
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_before_admission),
        cmocka_unit_test(test_ungoverned),
        cmocka_unit_test(test_rights),
        cmocka_unit_test(test_before_append),
        cmocka_unit_test(test_before_acknowledgement),
        cmocka_unit_test(test_a_standby_is_ahead),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
