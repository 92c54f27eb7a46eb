/* Merging the nodes' reports of a search, under a real catalogue. */
#include "../cluster.h"

#include "api/erasure/record_gather.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void test_tombstones_are_unread_while_a_coordinator_is_silent(void **state)
{
    struct world w;
    (void)state;
    cluster_open(&w, 2);
    cluster_topic(&w, "t", 1, 2, 1);
    struct request *r = world_request(&w, REQUEST_GROUPS_TOPIC);
    r->topic = (struct request_topic){.partitions = 1, .replicas = 1};
    cluster_do(&w, r, true);
    int32_t coordinator = cluster_partition(&w, VIEW_GROUPS_TOPIC, 0)->leader;
    struct search_place place = {.topic = cluster_topic_id(&w, "t")};
    struct search_reported item = {.found.tombstones_end = 2};
    struct api_part part = {.status = 200};
    search_report_encode(
        &(struct search_report){.is_finished = true, .stop.place = SIZE_MAX, .item = &item, .n = 1},
        &part.body);
    const struct view *v = catalogue_view(w.a);
    for (part.node = 1; part.node <= 2; part.node++) {
        struct gathered g;
        record_gather_merge(v, &(struct record_search){.place = &place, .places_n = 1}, &part, 1,
                            &g);
        assert_int_equal(g.found[0].has_unread_tombstones, part.node != coordinator);
        gathered_free(&g);
    }
    view_unref(v);
    bytes_free(&part.body);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tombstones_are_unread_while_a_coordinator_is_silent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
