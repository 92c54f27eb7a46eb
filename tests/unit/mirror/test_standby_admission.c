/* When a standby appends a rewrite of the groups' log that follows a gap. */
#include "mirror/copy/copy.h"

#include "catalogue/standby/checkpoint.h"
#include "events/loop/state.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { COPIED_END = 10, PRIMARY_START = 50 };

bool passed_barrier(struct barrier *b, int64_t moment_ms) __asm__("__wrap_barrier_has_passed");
const struct site_checkpoint *
exact_checkpoint(const struct view *v) __asm__("__wrap_view_checkpoint");

bool passed_barrier(struct barrier *b, int64_t moment_ms)
{
    (void)b;
    (void)moment_ms;
    return true;
}

const struct site_checkpoint *exact_checkpoint(const struct view *v)
{
    static const struct site_checkpoint c = {.state = CHECKPOINT_HOLDING, .is_exact = true};
    (void)v;
    return &c;
}

/* The barrier has passed, and a request to the catalogue is in flight. */
static enum copy_admission admit_rewrite(int64_t compacted_end, int64_t marked_end)
{
    struct wire_fetch_response_partition got = {.diverging_epoch.end_offset = -1,
                                                .log_start_offset = PRIMARY_START,
                                                .compacted_end = compacted_end,
                                                .records = SLICE_LIT("a rewrite")};
    struct wire_fetch_response_topic of_topic = {
        .topic_id = {1}, .partitions = &got, .partitions_n = 1};
    struct wire_fetch_response response = {.responses = &of_topic, .responses_n = 1};
    struct task_reply fetched = {.response = &response}, in_flight = {0};
    struct view view = {.level = VIEW_LEVEL_LAST};
    struct view_topic groups = {.internal = true};
    static struct gateway gateway; /* has the barrier's timer */
    struct link_run run = {.gateway = &gateway, .view = &view};
    struct copier c = {.kind = &copy_from_primary, .run = &run, .rows_reply = &in_flight};
    struct copy_lane lane = {.copier = &c, .is_dependent = true, .reply = &fetched};
    struct copy_partition p = {.next = COPIED_END,
                               .asked_by = &lane,
                               .exact = {.gap_end = PRIMARY_START, .marked_end = marked_end}};
    struct copy_partition *partition = &p;
    struct copy_topic topic = {.view = &groups, .partition = &partition, .partitions_n = 1};
    struct mirror_problem why;
    p.topic = &topic;
    fetched.version = 13; /* names topics by ID */
    map_init(&c.by_source_id, 0);
    map_put(&c.by_source_id, slice_of(of_topic.topic_id, sizeof of_topic.topic_id), &topic);
    enum copy_admission admission = copy_from_primary.admit(&lane, &why);
    barrier_free(c.barrier[BARRIER_WITHOUT_GROUPS]);
    map_free(&c.by_source_id);
    return admission;
}

/* A hold would already have ended during a slow barrier. */
static void test_offsets_wait_for_the_mark_without_a_limit(void **state)
{
    (void)state;
    assert_int_equal(admit_rewrite(PRIMARY_START, 0), COPY_WAIT);
    assert_int_equal(admit_rewrite(PRIMARY_START, PRIMARY_START + 1), COPY_TAKE);
}

static void test_plain_groups_need_no_mark(void **state)
{
    (void)state;
    assert_int_equal(admit_rewrite(0, 0), COPY_TAKE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_offsets_wait_for_the_mark_without_a_limit),
        cmocka_unit_test(test_plain_groups_need_no_mark),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
