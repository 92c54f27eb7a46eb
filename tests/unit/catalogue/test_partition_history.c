/* The record of a partition's changed history: who writes it, and what it says about positions. */
#include "cluster.h"

#include "decide/recovery/recover.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* ---- positions, against logs that are kept in full ---- */

enum { REPLICAS = 4, RECORDS_MAX = 400, POSITIONS_MAX = 60 };

struct model_log {
    int record[RECORDS_MAX]; /* each has a number of its own */
    int64_t end;
    int32_t last_epoch;
};

static int64_t common_records(const struct model_log *a, const struct model_log *b)
{
    int64_t n = 0;
    while (n < a->end && n < b->end && a->record[n] == b->record[n])
        n++;
    return n;
}

static uint32_t pick(uint64_t *seed, uint32_t n)
{
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(*seed >> 33) % n;
}

/* Any replica may be elected, also one that has missed several changes. */
static void play(uint64_t seed)
{
    static struct model_log seen[POSITIONS_MAX];
    struct model_log log[REPLICAS] = {0}, *leader = &log[0];
    struct history_list list = {0};
    int32_t epoch = 0;
    int written = 0;
    for (int step = 0; step < POSITIONS_MAX; step++) {
        for (uint32_t n = pick(&seed, 6); n > 0; n--)
            leader->record[leader->end++] = ++written;
        leader->last_epoch = epoch;
        seen[step] = *leader;
        log[pick(&seed, REPLICAS)] = *leader;
        epoch += 2;
        if (pick(&seed, 2)) {
            leader = &log[pick(&seed, REPLICAS)];
            history_append(&list, epoch, HISTORY_BY_ELECTION, step);
            history_settle(&list, leader->end, leader->last_epoch);
        }
        for (int i = 0; i <= step; i++) {
            int64_t resume;
            enum history_verdict verdict =
                history_locate(history_of(&list), seen[i].end, seen[i].last_epoch, &resume);
            assert_true(resume <= common_records(&seen[i], leader));
            assert_int_equal(verdict, resume < seen[i].end ? HISTORY_REWIND : HISTORY_VALID);
            if (!history_changed_since(history_of(&list), seen[i].last_epoch))
                assert_int_equal(verdict, HISTORY_VALID);
        }
    }
}

static void test_no_position_skips_a_record(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 200; seed++)
        play(seed);
}

static int64_t resume_at(struct partition_history h, int64_t offset, int32_t epoch)
{
    int64_t resume;
    return history_locate(h, offset, epoch, &resume) == HISTORY_PENDING ? -1 : resume;
}

static void test_positions(void **state)
{
    (void)state;
    struct history_list list;
    history_read(SLICE_LIT("4:0:61:1000,9:1:81:2000,"), &list);
    struct partition_history h = history_of(&list);
    assert_int_equal(resume_at(h, 50, 0), 50);
    assert_int_equal(resume_at(h, 100, 3), 60);
    assert_int_equal(resume_at(h, 100, 4), 80);
    assert_int_equal(resume_at(h, 100, 9), 100);
    assert_int_equal(history_reused_from(h), 60);
    assert_int_equal(history_epoch_at(h, 999), 0);
    assert_int_equal(history_epoch_at(h, 1500), 4);
    history_append(&list, 11, HISTORY_BY_ELECTION, 3000);
    assert_int_equal(resume_at(history_of(&list), 5, 9), -1);
    assert_true(history_reused_from((struct partition_history){0}) == INT64_MAX);
}

/* Whatever is read can be written and read again, wherever a byte was changed. */
static void test_stored_form(void **state)
{
    (void)state;
    static const char whole[] = "0:2:9223372036854775808:7,2147483647:0:0:9223372036854775807,";
    struct history_list list, again;
    history_read(slice_str(whole), &list);
    assert_true(list.n == 2 && list.change[0].offset == INT64_MAX);
    for (size_t i = 0; i < (sizeof whole - 1) * 256; i++) {
        char text[sizeof whole];
        struct bytes out = {0};
        memcpy(text, whole, sizeof whole);
        text[i / 256] = (char)i;
        history_read(slice_of(text, sizeof whole - 1), &list);
        history_write(history_of(&list), VIEW_LEVEL_LAST, &out);
        history_read(bytes_slice(&out), &again);
        assert_int_equal(list.n, again.n);
        assert_memory_equal(list.change, again.change, (size_t)list.n * sizeof *list.change);
        bytes_free(&out);
    }
}

/* ---- in the catalogue ---- */

static struct history_list history(struct world *w, const char *topic)
{
    struct history_list list;
    const struct view *v = catalogue_view(w->b);
    const struct view_topic *t = view_topic_by_name(v, slice_str(topic));
    history_copy(&list, view_history(t, 0));
    assert_int_equal(t->config_n, 0);
    view_unref(v);
    return list;
}

static void open_two(struct world *w)
{
    cluster_open(w, 2);
    cluster_topic(w, "t", 1, 2, 0);
    cluster_place(w, "t", "1,2");
    cluster_outcome(w, cluster_alter(w, "t", "1"), ERR_OK, "");
}

/* Elects `node` while the other one, which leads, is down. */
static void elect_unclean(struct world *w, int32_t node)
{
    cluster_fence(w, 3 - node);
    struct request *r = cluster_ask(w, REQUEST_ELECT, "t", 0, NULL);
    ((struct request_partition *)(uintptr_t)r->partitions.item)->unclean = true;
    cluster_outcome(w, r, ERR_OK, "");
    cluster_unfence(w, 3 - node);
    assert_int_equal(cluster_partition(w, "t", 0)->leader, node);
}

/* As the leader sends it, through the codec. */
static struct request *report(struct world *w, int64_t end, int32_t last_epoch)
{
    struct request *r = cluster_alter(w, "t", "1"), *sent;
    struct request_partition *one = (struct request_partition *)(uintptr_t)r->partitions.item;
    struct bytes wire = {0};
    r->kind = REQUEST_HISTORY_START;
    one->end_offset = end;
    one->last_epoch = last_epoch;
    request_encode(r, &wire);
    assert_int_equal(request_decode(bytes_slice(&wire), &sent, NULL), 0);
    bytes_free(&wire);
    request_free(r);
    return sent;
}

static void test_an_election_after_a_backup_needs_the_guard(void **state)
{
    (void)state;
    struct world w;
    open_two(&w);
    struct request *saved = world_request(&w, REQUEST_RESTORE);
    saved->restore.step = RESTORE_STEP_SAVED;
    struct result result = world_do(&w, saved);
    assert_int_equal(result.code, ERR_OK);
    result_free(&result);
    cluster_fence(&w, 1);
    for (int accepts = 0; accepts <= 1; accepts++) {
        struct request *r = cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL);
        struct request_partition one = r->partitions.item[0];
        one.unclean = true;
        r->partitions.item = &one;
        if (accepts)
            cluster_outcome(&w, request_accepting(r, "prevents-refill"), ERR_OK, "");
        else
            cluster_outcome(&w, r, ERR_DENIED, "prevents-refill");
        assert_int_equal(cluster_partition(&w, "t", 0)->leader, accepts ? 2 : -1);
    }
    assert_non_null(strstr(w.audit_line, "\"accepted\":[\"prevents-refill\"]"));
    world_close(&w);
}

static void test_unclean_elections(void **state)
{
    (void)state;
    struct world w;
    open_two(&w);
    int32_t first = cluster_partition(&w, "t", 0)->leader_epoch;
    elect_unclean(&w, 2);
    struct request *late = report(&w, 10, first);
    assert_int_equal(history(&w, "t").change[0].offset, HISTORY_OFFSET_PENDING);
    elect_unclean(&w, 1);
    elect_unclean(&w, 2);
    assert_int_equal(history(&w, "t").change[0].leader_epoch,
                     first + 2); /* shows the last leader */
    cluster_outcome(&w, late, ERR_CONFLICT, "leader-epoch");
    cluster_outcome(&w, report(&w, -5, first), ERR_INVALID, "offset.invalid");
    cluster_outcome(&w, report(&w, 60, first), ERR_OK, "");
    assert_non_null(strstr(w.audit_line, "partition.history-start"));
    cluster_outcome(&w, report(&w, 70, first), ERR_OK, "not-needed");
    struct history_list list = history(&w, "t");
    assert_int_equal(list.n, 1); /* nothing happened under the other two */
    assert_int_equal(list.change[0].leader_epoch, cluster_partition(&w, "t", 0)->leader_epoch);
    assert_int_equal(list.change[0].offset, 60);
    assert_int_equal(list.change[0].cause, HISTORY_BY_ELECTION);

    /* The first leader returns with its 100 records, which differ from offset 60 on. */
    elect_unclean(&w, 1);
    cluster_outcome(&w, report(&w, 100, first), ERR_OK, "");
    assert_int_equal(history(&w, "t").change[1].offset, 60);

    struct request *r = world_request(&w, REQUEST_TOPIC_DELETE);
    r->name = request_text(r, "t");
    cluster_do(&w, r, true); /* the invariants find a row that is left */
    cluster_topic(&w, "t", 1, 2, 0);
    assert_int_equal(history(&w, "t").n, 0);
    world_close(&w);
}

static void test_recovery(void **state)
{
    (void)state;
    for (int read_only = 0; read_only < 2; read_only++) {
        struct world w;
        struct bytes line = {0}, image = {0};
        open_two(&w);
        cluster_topic(&w, "lost", 1, 1, 0);
        int32_t before = cluster_partition(&w, "t", 0)->leader_epoch;
        const struct recover_replica log = {.topic = cluster_topic_id(&w, "t"), .end = 60};
        const struct recover_node node = {2, &log, 1};
        struct request *r = world_request(&w, REQUEST_RECOVER);
        assert_int_equal(recover_catalogue(w.a,
                                           &(struct recovery){.survivor = &node,
                                                              .survivors_n = 1,
                                                              .first_voter = 2,
                                                              .read_only = read_only},
                                           r, &line, NULL),
                         0);
        catalogue_snapshot(w.a, &image);
        assert_int_equal(catalogue_restore(w.a, bytes_slice(&image), NULL), 0);
        assert_int_equal(catalogue_restore(w.b, bytes_slice(&image), NULL), 0);
        struct history_list kept = history(&w, "t"), lost = history(&w, "lost");
        assert_int_equal(resume_at(history_of(&kept), 100, before + 5), read_only ? 100 : 60);
        assert_int_equal(resume_at(history_of(&lost), 100, before), read_only ? 100 : 0);
        assert_true(read_only || kept.change[0].cause == HISTORY_BY_RECOVERY);
        request_free(r);
        bytes_free(&line);
        bytes_free(&image);
        world_close(&w);
    }
}

/* Node 1 is out of sync. Only if it has missed the last leader are its last ten offsets in doubt.
 */
static void test_recovery_of_a_former_leader(void **state)
{
    (void)state;
    for (int missed = 0; missed < 2; missed++) {
        struct world w;
        struct bytes line = {0}, image = {0};
        open_two(&w);
        cluster_do(&w, cluster_alter(&w, "t", "1,2"), true);
        cluster_fence(&w, 1);
        const struct recover_replica log = {
            .topic = cluster_topic_id(&w, "t"),
            .last_epoch = cluster_partition(&w, "t", 0)->leader_epoch - missed,
            .end = 60,
            .unconfirmed = 10};
        const struct recover_node node = {1, &log, 1};
        const struct recovery plan = {.survivor = &node, .survivors_n = 1, .first_voter = 1};
        struct request *r = world_request(&w, REQUEST_RECOVER);
        assert_int_equal(recover_catalogue(w.a, &plan, r, &line, NULL), 0);
        catalogue_snapshot(w.a, &image);
        assert_int_equal(catalogue_restore(w.a, bytes_slice(&image), NULL), 0);
        assert_int_equal(catalogue_restore(w.b, bytes_slice(&image), NULL), 0);
        assert_int_equal(history(&w, "t").change[0].offset, missed ? 50 : 60);
        request_free(r);
        bytes_free(&line);
        bytes_free(&image);
        world_close(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_position_skips_a_record),
        cmocka_unit_test(test_positions),
        cmocka_unit_test(test_stored_form),
        cmocka_unit_test(test_unclean_elections),
        cmocka_unit_test(test_an_election_after_a_backup_needs_the_guard),
        cmocka_unit_test(test_recovery),
        cmocka_unit_test(test_recovery_of_a_former_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
