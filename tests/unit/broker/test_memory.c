/* The memory of producers and signatures: the largest holder gives way, also after a restart. */
#include "governed.h"

#include "broker/partitions/partition.h"

#define PLAIN "plain.events"

static struct client_outcome write_as(struct shop *s, uint64_t conn, int64_t id, int32_t sequence)
{
    struct client_producer p = {.id = id, .sequence = sequence};
    struct client_record r = {.value = SLICE_LIT("v")};
    return client_produce(s->w, conn, PLAIN, 0, &p, &r, 1);
}

static uint64_t connect_as(struct shop *s, const char *principal)
{
    return world_connect_as(s->w, (struct broker_visitor){.principal = slice_str(principal)});
}

static void limit_state(struct shop *s, int64_t bytes)
{
    struct broker_budgets *budgets = &world_broker(s->w)->budgets;
    budgets->state_bytes = bytes;
    budgets->state_most_bytes = 2 * bytes;
}

static int64_t flood(struct shop *s, uint64_t conn, int64_t id)
{
    struct client_outcome o;
    int64_t first = id;
    while ((o = write_as(s, conn, id, 0)).error == 0 && id < first + 1000)
        id++;
    assert_int_equal(o.error, WIRE_E_NOT_ENOUGH_REPLICAS);
    assert_non_null(strstr(o.message, "no memory for more producers"));
    return id;
}

static void test_a_producer_for_each_message_stops_only_its_holder(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(1);
    shop_apply(
        &s,
        ",{\"kind\":\"Producer\",\"name\":\"all\",\"team\":\"orders\",\"topics\":[\"plain.*\"],"
        "\"principals\":[\"ads\"]},{\"kind\":\"Producer\",\"name\":\"pay\",\"team\":\"pay\","
        "\"topics\":[\"plain.*\"],\"principals\":[\"pay\"]},{\"kind\":\"Team\",\"name\":\"pay\"},"
        "{\"kind\":\"Topic\",\"name\":\"" PLAIN
        "\",\"team\":\"pay\",\"value\":{\"format\":\"bytes\"}}");
    int64_t id = 100;
    for (int64_t run = 0; run < 2; run++) {
        limit_state(&s, 128 << 10);
        uint64_t ads = connect_as(&s, "ads"), pay = connect_as(&s, "pay");
        id = flood(&s, ads, id);
        assert_int_equal(write_as(&s, pay, run, 0).error, 0);
        assert_int_equal(write_as(&s, ads, 100, (int32_t)run + 1).error, 0);
        assert_int_equal(write_as(&s, ads, 101, 0).base_offset, 1); /* a retry */
        assert_true(slice_eq_str(share_largest(world_broker(s.w)->memory)->name, "ads"));
        world_kill(s.w);
        world_start(s.w, NULL);
    }
    limit_state(&s, 128 << 10);
    id = flood(&s, connect_as(&s, "ads"), id);
    world_sleep_ms(s.w, TXN_RETRY_MS + 2 * BROKER_PRODUCER_EXPIRY_EVERY_MS);
    assert_int_equal(write_as(&s, connect_as(&s, "ads"), id, 0).error, 0);
    world_free(s.w);
}

static int16_t send_signed(struct shop *s, const char *topic)
{
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct wire_record_header header[1];
    struct client_record r = {.value = SLICE_LIT("{\"id\":\"a\",\"total\":1}")};
    client_sign(s->w, topic, "shop/main", s->secret_key, &r, header);
    return client_produce(s->w, s->conn, topic, 0, &none, &r, 1).error;
}

static void test_signatures_of_one_team_leave_room_for_another(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(2);
    shop_apply(&s,
               ",{\"kind\":\"Team\",\"name\":\"ads\"},{\"kind\":\"Topic\",\"name\":\"shop.ads\","
               "\"team\":\"ads\",\"value\":{\"format\":\"bytes\"},"
               "\"signing\":{\"required\":true,\"window\":\"2m\"}}");
    struct share *signatures = world_broker(s.w)->partitions.signatures;
    share_set_limit(signatures, 1024);
    int stored = 0;
    while (stored < 1000 && send_signed(&s, "shop.ads") == 0)
        stored++;
    assert_in_range(stored, 40, 64);
    assert_true(slice_eq_str(share_largest(signatures)->team, "ads"));
    assert_int_equal(send_signed(&s, ORDERS), 0);
    int64_t used = share_used(signatures);
    world_kill(s.w);
    world_start(s.w, NULL);
    assert_int_equal(share_used(world_broker(s.w)->partitions.signatures), used);
    world_sleep_ms(s.w, 130000);
    assert_int_equal(share_used(world_broker(s.w)->partitions.signatures), 0);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_producer_for_each_message_stops_only_its_holder),
        cmocka_unit_test(test_signatures_of_one_team_leave_room_for_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
