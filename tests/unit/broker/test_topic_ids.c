/* Produce by topic id (version 13), and rights in a fetch session. */
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static bool refuses;

static bool decide(const struct access_question *q)
{
    return !refuses || q->need.resource != ACCESS_TOPIC;
}

static struct world *open_world(uint64_t *c)
{
    refuses = false;
    struct world *w =
        world_new(&(struct world_options){.seed = 1, .governance_off = true, .access = decide});
    *c = world_connect(w);
    client_create_topic(w, *c, "t", 1);
    return w;
}

static struct topic_id id_of(struct world *w)
{
    const struct view *v = world_view(w);
    struct topic_id id = view_topic_by_name(v, SLICE_LIT("t"))->id;
    view_unref(v);
    return id;
}

static int16_t produce(struct world *w, uint64_t c, struct topic_id id, int32_t partition)
{
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct bytes batch = {0};
    client_batch(w, &none, &(struct client_record){.value = SLICE_LIT("v")}, 1, &batch);
    struct wire_produce_request_partition p = {partition, bytes_slice(&batch)};
    struct wire_produce_request_topic t = {.partition_data = &p, .partition_data_n = 1};
    struct wire_produce_request req = wire_produce_request_default;
    memcpy(t.topic_id, id.bytes, sizeof id.bytes);
    req.acks = -1;
    req.timeout_ms = 1000;
    req.topic_data = &t;
    req.topic_data_n = 1;
    const struct wire_produce_response *r = world_call(w, c, WIRE_PRODUCE, 13, &req);
    bytes_free(&batch);
    assert_memory_equal(r->responses[0].topic_id, id.bytes, sizeof id.bytes);
    return r->responses[0].partition_responses[0].error_code;
}

static void test_produce_by_id(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_world(&c);
    struct topic_id id = id_of(w);
    assert_int_equal(produce(w, c, id, 0), 0);
    assert_int_equal(client_list_offset(w, c, "t", 0, -1), 1);
    assert_int_equal(produce(w, c, id, 1), WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(produce(w, c, (struct topic_id){{1}}, 0), WIRE_E_UNKNOWN_TOPIC_ID);
    refuses = true;
    assert_int_equal(produce(w, c, id, 0), WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    refuses = false;

    /* What was meant for a deleted topic does not get into another one of its name. */
    struct wire_delete_topics_request gone = wire_delete_topics_request_default;
    struct slice name = SLICE_LIT("t");
    gone.topic_names = &name;
    gone.topic_names_n = 1;
    gone.timeout_ms = 1000;
    world_call(w, c, WIRE_DELETE_TOPICS, 5, &gone);
    assert_int_equal(produce(w, c, id, 0), WIRE_E_UNKNOWN_TOPIC_ID);
    client_create_topic(w, c, "t", 1);
    assert_int_equal(produce(w, c, id, 0), WIRE_E_UNKNOWN_TOPIC_ID);
    assert_int_equal(client_list_offset(w, c, "t", 0, -1), 0);
    assert_int_equal(produce(w, c, id_of(w), 0), 0);
    world_free(w);
}

static void test_session_keeps_no_right(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_world(&c);
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic t = {.partitions = &p, .partitions_n = 1};
    struct wire_fetch_request req = wire_fetch_request_default;
    struct topic_id id = id_of(w);
    memcpy(t.topic_id, id.bytes, sizeof id.bytes);
    req.topics = &t;
    req.topics_n = 1;
    req.session_epoch = 0;
    const struct wire_fetch_response *r = world_call(w, c, WIRE_FETCH, 17, &req);
    req.session_id = r->session_id;
    req.topics_n = 0;
    assert_int_equal(produce(w, c, id, 0), 0);
    for (req.session_epoch = 1; req.session_epoch <= 3; req.session_epoch++) {
        refuses = req.session_epoch < 3;
        r = world_call(w, c, WIRE_FETCH, 17, &req);
        assert_int_equal(r->responses_n, 1);
        const struct wire_fetch_response_partition *o = &r->responses[0].partitions[0];
        assert_int_equal(o->error_code, refuses ? WIRE_E_TOPIC_AUTHORIZATION_FAILED : 0);
        assert_int_equal(o->high_watermark, refuses ? -1 : 1);
        assert_int_equal(o->records.n == 0, refuses);
    }
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_produce_by_id),
        cmocka_unit_test(test_session_keeps_no_right),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
