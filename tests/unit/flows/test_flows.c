#include "flows/encoding.h"

#include "base/codec.h"
#include "base/crc32c.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define NOW_MS    INT64_C(1800000000000) /* the start of a minute */
#define MINUTE_MS INT64_C(60000)

static const uint8_t topic_id[FLOW_TOPIC_ID_BYTES] = {1};

static struct flow_id id_of(enum flow_kind kind, const char *name, const char *principal,
                            const char *client)
{
    return (struct flow_id){kind,
                            SLICE_LIT("t"),
                            topic_id,
                            slice_str(name),
                            slice_str(principal),
                            slice_str(client),
                            SLICE_NULL};
}

static void produce(struct flows *f, const char *principal, const char *client, int64_t ms)
{
    struct flow_id id = id_of(FLOW_PRODUCER, "", principal, client);
    flows_count(f, &id, (struct flow_counts){.records = 10, .bytes = 100, .rejected = 1}, ms);
}

static void test_client_ids_identify_only_anonymous_clients(void **state)
{
    struct flows *f = flows_new(1, 100, NOW_MS);
    (void)state;
    produce(f, "ada", "one", NOW_MS);
    produce(f, "ada", "two", NOW_MS + 1);
    assert_int_equal(flows_size(f), 1);
    assert_true(slice_eq_str(flows_at(f, 0)->id.client_id, "two"));
    produce(f, "anonymous", "one", NOW_MS);
    produce(f, "anonymous", "two", NOW_MS);
    assert_int_equal(flows_size(f), 3);
    flows_free(f);
}

static void test_random_client_ids_do_not_displace_others(void **state)
{
    struct flows *f = flows_new(1, 100, NOW_MS);
    struct flow_id old = id_of(FLOW_PRODUCER, "", "ada", "");
    char client[16];
    (void)state;
    produce(f, "ada", "monthly", NOW_MS);
    for (int i = 1; i <= 5000; i++) {
        (void)snprintf(client, sizeof client, "c%d", i);
        produce(f, "anonymous", client, NOW_MS + i);
        assert_in_range(flows_size(f), 2, 100);
    }
    assert_non_null(flows_find(f, &old));
    assert_int_equal(flows_summary(f).evicted, 5001 - flows_size(f));
    flows_free(f);
}

static void test_rates_history_and_expiry(void **state)
{
    struct flows *f = flows_new(1, 100, NOW_MS);
    int64_t end_ms = NOW_MS + 90 * MINUTE_MS + 30000, minute = end_ms / MINUTE_MS;
    (void)state;
    for (int64_t ms = NOW_MS; ms < end_ms; ms += 1000)
        produce(f, "ada", "", ms);
    const struct flow *flow = flows_at(f, 0);
    assert_int_equal((int)flow_rates(flow, end_ms).records, 10);
    assert_int_equal((int)flow_rates(flow, end_ms + 2 * MINUTE_MS).records, 0);
    assert_int_equal(flow_minute_at(flow, minute).records, 300);
    assert_int_equal(flow_minute_at(flow, minute - 60).records, 600);
    assert_int_equal(flow_minute_at(flow, minute - 61).records, 0);
    flows_expire(f, end_ms + FLOWS_KEEP_MS - 2000);
    assert_int_equal(flows_size(f), 1);
    assert_null(flow->history);
    flows_expire(f, end_ms + FLOWS_KEEP_MS);
    assert_int_equal(flows_size(f), 0);
    flows_free(f);
}

static void test_a_group_counts_only_advances(void **state)
{
    struct flows *f = flows_new(1, 100, NOW_MS);
    struct flow_id id = id_of(FLOW_GROUP, "g", "", "");
    const struct flow_lag lag[] = {{NOW_MS, 9, 2000, 100, 1},
                                   {NOW_MS + 1, 4, 1000, 105, 1},
                                   {NOW_MS + 2, 4, 1000, 9000, 2}, /* another partition */
                                   {NOW_MS + 3, -1, -1, 0, 2}};    /* a reset */
    (void)state;
    for (size_t i = 0; i < sizeof lag / sizeof *lag; i++)
        flows_measure(f, &id, &lag[i], NOW_MS);
    assert_int_equal(flows_at(f, 0)->total.records, 5);
    assert_int_equal(flow_minute_at(flows_at(f, 0), NOW_MS / MINUTE_MS).lag_ms, 2001);
    flows_free(f);
}

static void test_tables_merge_and_damage_is_detected(void **state)
{
    struct flows *f = flows_new(1, 100, NOW_MS), *all = flows_new(2, 100, NOW_MS + 5);
    struct bytes file = {0};
    (void)state;
    produce(f, "ada", "c", NOW_MS);
    produce(f, "ada", "c", NOW_MS + 30 * MINUTE_MS);
    flows_encode(f, &(struct flows_selection){.minutes = FLOW_MINUTES, .generation = 7}, &file);
    for (size_t i = 0; i < file.n; i++) {
        assert_int_equal(flows_generation(slice_of(file.p, i)), 0);
        file.p[i] ^= 1;
        assert_false(flows_decode(bytes_slice(&file), all, NULL));
        file.p[i] ^= 1;
    }
    bytes_add_str(&file, "stale");
    assert_int_equal(flows_generation(bytes_slice(&file)), 7);
    assert_true(flows_decode(bytes_slice(&file), all, NULL));
    assert_true(flows_decode(bytes_slice(&file), all, NULL));
    assert_int_equal(flows_size(all), 1);
    assert_int_equal(flows_at(all, 0)->total.bytes, 400);
    assert_int_equal(flows_at(all, 0)->first_ms, NOW_MS);
    assert_int_equal(flow_minute_at(flows_at(all, 0), NOW_MS / MINUTE_MS).records, 20);
    assert_int_equal(flows_summary(all).since_ms, NOW_MS);
    flows_merge_summary(all, NOW_MS + 3, 0); /* a node that has lost its table */
    flows_merge_summary(all, NOW_MS - 3, 0);
    assert_int_equal(flows_summary(all).since_ms, NOW_MS + 3);
    bytes_free(&file);
    flows_free(all);
    flows_free(f);
}

static struct flows_summary summary_after_restart(const struct bytes *file, int64_t now_ms)
{
    struct flows *f = flows_new(1, 100, now_ms);
    assert_true(flows_decode(bytes_slice(file), f, NULL));
    flows_expire(f, now_ms);
    struct flows_summary summary = flows_summary(f);
    flows_free(f);
    return summary;
}

static void test_neighbours_of_several_nodes_add_up(void **state)
{
    struct flows *sum = flows_new(1, 100, NOW_MS);
    struct flow_id id = id_of(FLOW_PRODUCER, "", "ada", "");
    (void)state;
    for (int node = 3; node-- > 0;) {
        struct flows *f = flows_new(2, 100, NOW_MS);
        struct bytes sent = {0};
        flows_count(f, &id, (struct flow_counts){.neighbours = 10 * (uint64_t)node}, NOW_MS + node);
        produce(f, "ada", "", NOW_MS + 9);
        flows_encode(f, &(struct flows_selection){.generation = 1}, &sent);
        assert_true(flows_decode(bytes_slice(&sent), sum, NULL));
        bytes_free(&sent);
        flows_free(f);
    }
    assert_int_equal(flows_at(sum, 0)->total.neighbours, 30);
    assert_int_equal(flows_at(sum, 0)->total.rejected, 3);
    assert_int_equal(flows_at(sum, 0)->neighbours_ms, NOW_MS + 2);
    flows_free(sum);
}

static void test_what_a_stored_table_covers(void **state)
{
    enum { HEADER_BYTES = 16, COVERAGE_BYTES = 8 };
    struct flows *f = flows_new(1, 1, NOW_MS);
    struct bytes file = {0};
    (void)state;
    produce(f, "ada", "c", NOW_MS);
    produce(f, "bob", "c", NOW_MS + 5);
    flows_encode(f, &(struct flows_selection){0}, &file);
    assert_int_equal(summary_after_restart(&file, NOW_MS + FLOWS_KEEP_MS).evicted, 1);
    assert_int_equal(summary_after_restart(&file, NOW_MS + FLOWS_KEEP_MS + 1).evicted, 0);

    /* As release 0.3.0 wrote it. */
    size_t n = file.n - HEADER_BYTES - COVERAGE_BYTES;
    be32_put(file.p + 8, (uint32_t)n);
    be32_put(file.p + 12, crc32c(0, file.p + HEADER_BYTES, n));
    assert_int_equal(summary_after_restart(&file, NOW_MS + 9).since_ms, NOW_MS + 9);
    assert_int_equal(summary_after_restart(&file, NOW_MS + 9).evicted, 1);
    bytes_free(&file);
    flows_free(f);
}

static void test_telemetry_is_bounded_and_matched_by_principal(void **state)
{
    struct telemetry *t = telemetry_new(1, 4);
    struct flow_id group = id_of(FLOW_GROUP, "g", "ada", "c"),
                   producer = id_of(FLOW_PRODUCER, "", "ada", "c");
    const struct telemetry_client *found[4];
    (void)state;
    for (uint8_t i = 0; i < 10; i++)
        telemetry_put(t, &(struct telemetry_client){.instance = {i},
                                                    .principal = slice_str(i == 9 ? "eve" : "ada"),
                                                    .client_id = SLICE_LIT("c"),
                                                    .group = slice_str(i == 8 ? "" : "g"),
                                                    .consumes = i != 8,
                                                    .time_ms = NOW_MS + i});
    assert_int_equal(telemetry_size(t), 4);
    assert_int_equal(telemetry_of(t, &group, found, 4), 2);
    assert_int_equal(found[0]->instance[0], 7);
    assert_int_equal(telemetry_of(t, &producer, found, 4), 1);
    telemetry_expire(t, NOW_MS + TELEMETRY_KEEP_MS + 9);
    assert_int_equal(telemetry_size(t), 1);
    telemetry_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_client_ids_identify_only_anonymous_clients),
        cmocka_unit_test(test_random_client_ids_do_not_displace_others),
        cmocka_unit_test(test_rates_history_and_expiry),
        cmocka_unit_test(test_a_group_counts_only_advances),
        cmocka_unit_test(test_tables_merge_and_damage_is_detected),
        cmocka_unit_test(test_neighbours_of_several_nodes_add_up),
        cmocka_unit_test(test_what_a_stored_table_covers),
        cmocka_unit_test(test_telemetry_is_bounded_and_matched_by_principal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
