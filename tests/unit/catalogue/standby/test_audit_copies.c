/* Pages of another site's audit log, and where the logs of two sites part. */
#include "../cluster.h"

#include "catalogue/standby/audit_copies.h"
#include "catalogue/standby/site_histories.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Sends the entry that follows *head. `flipped` is the index of a byte to alter, or -1. */
static enum err_code copy_entry(struct world *w, size_t copy, const char *cluster_id,
                                struct audit_head *head, int flipped)
{
    struct bytes line = {0}, page = {0};
    struct request *r = world_request(w, REQUEST_AUDIT_COPY);
    struct audit_head next = *head;
    audit_append(&next, &(struct audit_entry){.time_ms = 1, .action = SLICE_LIT("apply")}, &line);
    bytes_add_u8(&line, '\n');
    if (flipped >= 0)
        line.p[(size_t)flipped % line.n] ^= 1;
    audit_page_pack(&(struct audit_page){copy, slice_str(cluster_id), next.seq, bytes_slice(&line)},
                    &page);
    r->name = arena_copy(&r->arena, bytes_slice(&page));
    struct result out = world_do(w, r);
    enum err_code code = out.code;
    *head = code == ERR_OK ? next : *head;
    result_free(&out);
    bytes_free(&line);
    bytes_free(&page);
    return code;
}

static uint64_t limit_of(struct world *w, uint64_t version)
{
    const struct view *v = catalogue_view(w->b);
    uint64_t limit = audit_copies_limit(v, SLICE_LIT("east"), version);
    view_unref(v);
    return limit;
}

static void test_audit_pages(void **state)
{
    struct audit_head head = {0}, other = {0};
    struct audit_copies all;
    struct world w;
    (void)state;
    cluster_open(&w, 1);
    assert_int_equal(copy_entry(&w, 0, "a/b", &head, -1), ERR_LIMIT);
    assert_int_equal(copy_entry(&w, 1, "east", &head, -1), ERR_CONFLICT);
    assert_int_equal(copy_entry(&w, 0, "east", &head, -1), ERR_OK);
    assert_int_equal(copy_entry(&w, 0, "east", &other, -1), ERR_CONFLICT);
    assert_int_equal(copy_entry(&w, 0, "west", &head, -1), ERR_CONFLICT);
    for (int i = 0; i < 400; i++)
        assert_int_not_equal(copy_entry(&w, 0, "east", &head, i), ERR_OK);
    assert_int_equal(copy_entry(&w, 0, "east", &head, -1), ERR_OK);
    assert_int_equal(limit_of(&w, 9), 2);
    assert_int_equal(limit_of(&w, 1), 1);

    for (size_t i = 1; i < AUDIT_COPIES_MAX; i++)
        assert_int_equal(copy_entry(&w, i, "east", &(struct audit_head){0}, -1), ERR_OK);
    assert_int_equal(copy_entry(&w, AUDIT_COPIES_MAX, "east", &other, -1), ERR_LIMIT);
    assert_int_equal(limit_of(&w, 9), 1);
    catalogue_audit_copies(w.b, &all);
    assert_string_equal(all.copy[1].name, "east.2");
    assert_memory_equal(&all.copy[0].head, &head, sizeof head);
    world_close(&w);
}

static void test_shared_ends(void **state)
{
    static const struct {
        const char *here, *there;
        int32_t last_epoch;
        bool is_deposed;
        int64_t shared_end;
    } cases[] = {
        {"", "", 3, false, 100},
        {"", "", 3, true, 0}, /* each site has added the partition */
        {"", "70:0:61:5,", 3, true, 60},
        {"", "70:0:121:5,", 3, true, 100},
        {"", "70:0:61:5,", 80, true, 60}, /* its epochs have overtaken the primary's */
        {"", "70:0:0:5,", 3, true, 0},    /* pending */
        {"2:0:11:1,", "2:0:11:1,70:0:61:5,", 3, true, 60},
        {"4:0:41:6,", "70:0:61:5,", 4, true, 40}, /* it has lost records itself */
        {"7:0:61:5,", "7:0:61:5,", 3, false, 60},
        {"7:0:61:5,", "7:0:61:5,", 7, false, 100},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct history_list here, there;
        history_read(slice_str(cases[i].here), &here);
        history_read(slice_str(cases[i].there), &there);
        struct local_log log = {history_of(&here),   100,
                                cases[i].last_epoch, cases[i].is_deposed,
                                history_of(&here),   history_of(&there)};
        assert_int_equal(history_shared_end(&log, history_of(&there)), cases[i].shared_end);
    }
}

/* The cause 4 is a failover, and 0 an election. */
static void test_added_partitions(void **state)
{
    static const struct {
        const char *text[4]; /* the partition here and there, then partition 0 here and there */
        int64_t shared_end;
    } cases[] = {
        {{"", "90:4:61:8,", "70:4:11:5,", "90:4:21:8,"}, 0}, /* this site has added it alone */
        {{"", "91:0:61:9,", "", "90:4:21:8,"}, 0}, /* the primary has, and then elected a log */
        {{"", "90:4:61:8,", "70:4:11:5,", "70:4:11:5,90:4:21:8,"}, 60}, /* it was copied */
        {{"", "90:4:61:8,", "4:0:11:5,", "90:4:21:8,"}, 60},
        {{"", "90:4:61:8,", "50:4:9:2,70:4:11:5,", "70:4:9:5,90:4:21:8,"}, 60}, /* merged there */
        {{"70:4:41:5,", "90:4:61:8,", "70:4:11:5,", "90:4:21:8,"}, 40},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct history_list h[4];
        for (size_t k = 0; k < 4; k++)
            history_read(slice_str(cases[i].text[k]), &h[k]);
        struct local_log log = {history_of(h), 100, 70, true, history_of(h + 2), history_of(h + 3)};
        assert_int_equal(history_shared_end(&log, history_of(h + 1)), cases[i].shared_end);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_audit_pages),
        cmocka_unit_test(test_shared_ends),
        cmocka_unit_test(test_added_partitions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
