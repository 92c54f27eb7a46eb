/* A group's commit for records that a change of history has replaced. */
#include "harness/client.h"
#include "harness/sim_store.h"

#include "broker/coordinators/groups.h"
#include "broker/partitions/partition.h"
#include "group/group.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { KEPT = 1, COMMITTED = 9 };

static int64_t resumed_offset(const struct broker *b, int32_t leader_epoch, int64_t committed_ms)
{
    struct group_config config = {0};
    struct group_offset_fact fact = {.topic = SLICE_LIT("t"),
                                     .offset = COMMITTED,
                                     .leader_epoch = leader_epoch,
                                     .committed_ms = committed_ms};
    groups_show_topics(b, &config);
    config.adjust_offset(b, &fact);
    return fact.offset;
}

static void test_a_commit_of_replaced_records_returns_to_the_change(void **state)
{
    struct sim_store store = {0}; /* only a world with one registers its node */
    struct world *w =
        world_new(&(struct world_options){.seed = 1, .governance_off = true, .tier_store = &store});
    (void)state;
    client_create_topic(w, world_connect(w), "t", 1);
    world_run_ms(w, 1000);
    const struct broker *b = world_broker(w);
    const struct topic_row *t = topic_by_name(b, SLICE_LIT("t"));
    int32_t epoch = t->view->partition->leader_epoch;
    struct request_partition item = {.topic = t->id,
                                     .leader_epoch = epoch,
                                     .last_epoch = epoch,
                                     .end_offset = KEPT,
                                     .unclean = true};
    const struct request_partitions report = {
        .item = &item, .n = 1, .sender_id = b->config.node_id, .sender_epoch = b->broker_epoch};
    int64_t before_ms = b->time_ms - 500;
    world_crash(w);
    for (int i = 0; i < 2; i++) { /* the first begins the change, and the second gives its offset */
        struct request *r = request_new(REQUEST_HISTORY_START);
        r->partitions = report;
        struct result *result = world_request(w, r);
        assert_int_equal(result->code, ERR_OK);
        result_free(result);
        mem_free(result);
        item.leader_epoch++;
        item.unclean = false;
    }
    world_start(w, NULL);
    world_run_ms(w, 1000);
    b = world_broker(w);
    assert_int_equal(resumed_offset(b, epoch, before_ms), KEPT);
    world_free(w);
    sim_store_free(&store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_commit_of_replaced_records_returns_to_the_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
