/* A group for which retries or dead letters wait: it exists, stays, and is deleted only with them.
 */
#include "queue_jobs.h"

#include "broker/waiting_call.h"
#include "harness/inside.h"

#define RETRIES JOBS ".retry-1.mail"
#define RETRY   ",\"retry\":[\"1h\"]"

enum { DAY_MS = 86400000, SURVEYED_MS = WAITING_EVERY_MS + 2000 };

static struct shop open_with_topics(void)
{
    struct shop s = open_jobs(1, RETRY);
    struct wire_metadata_request req = wire_metadata_request_default;
    struct wire_metadata_request_topic t = wire_metadata_request_topic_default;
    t.name = SLICE_LIT(RETRIES);
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_metadata_response *r = world_call(s.w, s.conn, WIRE_METADATA, 12, &req);
    assert_int_equal(r->topics[0].error_code, 0);
    return s;
}

static void fail_record(struct shop *s, const char *topic)
{
    struct client_producer none = CLIENT_PRODUCER_NONE;
    const struct wire_record_header reason = {SLICE_LIT("writ-retry-reason"), SLICE_LIT("down")};
    struct client_record r = {"k", SLICE_LIT("v"), &reason, .headers_n = 1};
    assert_int_equal(client_produce(s->w, s->conn, topic, 0, &none, &r, 1).error, 0);
}

static void commit(struct shop *s, const char *group, const char *topic, int64_t offset)
{
    struct wire_find_coordinator_request find = wire_find_coordinator_request_default;
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    struct wire_offset_commit_request_topic t = wire_offset_commit_request_topic_default;
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    find.key = req.group_id = slice_str(group);
    world_call(s->w, s->conn, WIRE_FIND_COORDINATOR, 3, &find);
    world_run_ms(s->w, 100);
    req.generation_id_or_member_epoch = -1;
    req.topics = &t;
    req.topics_n = 1;
    t.name = slice_str(topic);
    t.partitions = &p;
    t.partitions_n = 1;
    p.committed_offset = offset;
    const struct wire_offset_commit_response *r =
        world_call(s->w, s->conn, WIRE_OFFSET_COMMIT, 8, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, 0);
}

/* The number of its offsets; -1: there is no such group. */
static int offsets_of(struct shop *s, const char *group)
{
    const struct group_shard *shard;
    struct group_fact fact;
    if (broker_group(world_broker(s->w), slice_str(group), &shard) != 0 ||
        !group_find_fact(shard, slice_str(group), &fact))
        return -1;
    return (int)fact.offsets_n;
}

static int64_t log_start(struct shop *s, const char *topic)
{
    return client_list_offset(s->w, s->conn, topic, 0, -2);
}

static void run_event(struct shop *s, struct event ev)
{
    ev.kind = EVENT_GROUP_DELETE;
    ev.id = ++s->w->group_asked;
    world_event(s->w, &ev);
    world_run_ms(s->w, 1000);
    assert_int_equal(s->w->group_done, ev.id);
}

static int16_t delete_mail(struct shop *s, struct broker_deletion *deletion)
{
    run_event(s, (struct event){.group = SLICE_LIT("mail"), .deletion = deletion});
    return s->w->group_error;
}

static int16_t delete_as_kafka_client(struct shop *s)
{
    struct slice group = SLICE_LIT("mail");
    struct wire_delete_groups_request req = {.groups_names = &group, .groups_names_n = 1};
    const struct wire_delete_groups_response *r =
        world_call(s->w, s->conn, WIRE_DELETE_GROUPS, 2, &req);
    return r->results[0].error_code;
}

static void test_it_exists_without_ever_having_a_member(void **state)
{
    (void)state;
    static const char *const topics[] = {RETRIES, DEAD};
    for (size_t i = 0; i < 2; i++) {
        struct shop s = open_with_topics();
        world_run_ms(s.w, SURVEYED_MS);
        assert_int_equal(offsets_of(&s, "mail"), -1);
        fail_record(&s, topics[i]); /* before the cluster has any group */
        world_run_ms(s.w, 2000);
        assert_int_equal(offsets_of(&s, "mail"), 0);
        assert_int_equal(delete_mail(&s, &(struct broker_deletion){.discards = true}), 0);
        assert_int_equal(offsets_of(&s, "mail"), -1);
        fail_record(&s, topics[i]);
        world_run_ms(s.w, 50); /* a notice does not wait for the next survey */
        assert_int_equal(offsets_of(&s, "mail"), 0);
        world_free(s.w);
    }
}

static void test_it_does_not_expire(void **state)
{
    (void)state;
    struct shop s = open_with_topics();
    fail_record(&s, DEAD);
    commit(&s, "mail", JOBS, 0);
    commit(&s, "print", JOBS, 0);
    world_sleep_ms(s.w, INT64_C(20) * DAY_MS);
    world_run_ms(s.w, SURVEYED_MS);
    assert_int_equal(offsets_of(&s, "print"), -1);
    assert_int_equal(offsets_of(&s, "mail"), 1);
    world_free(s.w);
}

static void test_it_is_not_unused(void **state)
{
    (void)state;
    struct shop s = open_with_topics();
    commit(&s, "mail", JOBS, 0);
    for (int has_letter = 0; has_letter < 2; has_letter++) {
        struct broker_unused *unused = MEM_NEW(struct broker_unused);
        bytes_add_str(&unused->who, "anonymous");
        unused->deletes = has_letter;
        world_run_ms(s.w, SURVEYED_MS);
        if (has_letter)
            fail_record(&s, DEAD);
        run_event(&s, (struct event){.unused = unused});
        assert_int_equal(unused->groups.n, !has_letter);
        broker_unused_free(unused);
    }
    assert_int_equal(offsets_of(&s, "mail"), 1);
    world_free(s.w);
}

static void test_deleting_it_loses_records(void **state)
{
    (void)state;
    struct shop s = open_with_topics();
    struct broker_deletion deletion = {0};
    for (int i = 0; i < 3; i++)
        fail_record(&s, RETRIES);
    fail_record(&s, DEAD);
    commit(&s, "mail", RETRIES, 1);
    commit(&s, "mail", DEAD, 1); /* that does not resolve it */
    assert_int_equal(delete_as_kafka_client(&s), WIRE_E_NON_EMPTY_GROUP);
    assert_int_equal(delete_mail(&s, &deletion), WIRE_E_NON_EMPTY_GROUP);
    assert_true(deletion.retries == 2 && deletion.dead_letters == 1);
    assert_true(log_start(&s, RETRIES) == 0 && log_start(&s, DEAD) == 0);
    deletion.discards = true;
    assert_int_equal(delete_mail(&s, &deletion), 0);
    world_run_ms(s.w, SURVEYED_MS);
    assert_true(log_start(&s, RETRIES) == 3 && log_start(&s, DEAD) == 1);
    assert_int_equal(offsets_of(&s, "mail"), -1);
    world_free(s.w);
}

static void test_processed_retries_go_with_it(void **state)
{
    (void)state;
    struct shop s = open_with_topics();
    fail_record(&s, RETRIES);
    commit(&s, "mail", RETRIES, 2); /* beyond the end */
    assert_int_equal(delete_as_kafka_client(&s), WIRE_E_NON_EMPTY_GROUP);
    commit(&s, "mail", RETRIES, 1);
    assert_int_equal(delete_as_kafka_client(&s), 0);
    world_run_ms(s.w, SURVEYED_MS);
    assert_int_equal(log_start(&s, RETRIES), 1);
    assert_int_equal(offsets_of(&s, "mail"), -1);
    world_free(s.w);
}

static void test_a_queue_takes_it_over_and_its_retries_count(void **state)
{
    (void)state;
    struct shop s = open_with_topics();
    struct broker_deletion deletion = {0};
    fail_record(&s, DEAD);
    world_run_ms(s.w, SURVEYED_MS);
    struct worker a = worker_of(s.w, "a");
    put_jobs(&s, 0, "a");
    assert_string_equal(take(&a, 9), "0-0x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_RELEASE), 0);
    assert_int_equal(delete_mail(&s, &deletion), WIRE_E_NON_EMPTY_GROUP);
    assert_true(deletion.retries == 1 && deletion.dead_letters == 1);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_exists_without_ever_having_a_member),
        cmocka_unit_test(test_it_does_not_expire),
        cmocka_unit_test(test_it_is_not_unused),
        cmocka_unit_test(test_deleting_it_loses_records),
        cmocka_unit_test(test_processed_retries_go_with_it),
        cmocka_unit_test(test_a_queue_takes_it_over_and_its_retries_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
