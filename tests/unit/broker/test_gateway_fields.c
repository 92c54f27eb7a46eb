/* Fields of Produce that only the HTTP gateway may use. */
#include "governed.h"

/* Sends a valid record, and declares that it could not be converted. */
static int16_t send_unconverted(struct shop *s, uint64_t conn)
{
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct wire_record_header header = {SLICE_LIT("traceparent"), SLICE_LIT("1")};
    struct client_record record = {
        .key = "k", .value = SLICE_LIT("v"), .header = &header, .headers_n = 1};
    struct bytes batch = {0};
    client_batch(s->w, &none, &record, 1, &batch);
    struct wire_produce_outcome verdict = wire_produce_outcome_default;
    struct wire_produce_request_partition p = {.records = bytes_slice(&batch)};
    struct wire_produce_request_topic t = {
        .name = SLICE_LIT(NOTES), .partition_data = &p, .partition_data_n = 1};
    struct wire_produce_request req = wire_produce_request_default;
    verdict.detail = SLICE_LIT("chosen by the sender");
    req.acks = -1;
    req.topic_data = &t;
    req.topic_data_n = 1;
    req.lists_outcomes = true;
    req.unconverted = &verdict;
    req.unconverted_n = 1;
    int16_t error = client_outcome(world_call(s->w, conn, WIRE_PRODUCE, 9, &req)).error;
    bytes_free(&batch);
    return error;
}

static void test_only_the_gateway_reports_verdicts(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(1);
    struct caller caller = {.principal = "anonymous"};
    uint64_t gateway =
        world_connect_as(s.w, (struct broker_visitor){.caller = &caller, .by_gateway = true});
    assert_int_equal(send_unconverted(&s, gateway), WIRE_E_INVALID_RECORD);
    assert_int_equal(send_unconverted(&s, s.conn), 0);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_the_gateway_reports_verdicts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
