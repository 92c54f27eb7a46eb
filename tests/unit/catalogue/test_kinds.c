/* What follows from a row of state.def, and from the lack of one. */
#include "help.h"

#include "catalogue/internal.h"
#include "catalogue/restore/archive.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static struct topic_id open_with_topic(struct world *w)
{
    world_open(w);
    world_must(w, "[" TEAM("t") "," BYTES_TOPIC("a", "") "]", true);
    return view_topic_by_name(cat_view(w->a), SLICE_LIT("a"))->id;
}

static bool violates_invariants(struct world *w, struct row r)
{
    int status = 0;
    pid_t child = fork();
    if (child == 0) {
        (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
        rows_put(&w->a->rows, &r);
        catalogue_check_invariants(w->a);
        _exit(0);
    }
    assert_true(child > 0 && waitpid(child, &status, 0) == child);
    return status != 0;
}

static void test_an_undeclared_or_early_row_is_noticed(void **state)
{
    struct world w;
    struct topic_id topic = open_with_topic(&w);
    struct slice id = topic_id_slice(&topic), value = SLICE_LIT("");
    struct row meta = meta_row(META_KEY_AUDITED, 0, value);
    (void)state;
    assert_false(violates_invariants(&w, topic_state_row(id, TOPIC_STATE_SKIPS, value)));
    assert_true(violates_invariants(&w, config_row(id, SLICE_LIT("~new"), value)));
    assert_false(violates_invariants(&w, meta));
    meta.cell[META_NAME].b = SLICE_LIT("new");
    assert_true(violates_invariants(&w, meta));
    assert_false(violates_invariants(&w, meta_row(META_KEY_EARLIER, 0, value)));
    w.a->view->v.level = state_of_meta(META_KEY_EARLIER)->level - 1;
    assert_true(violates_invariants(&w, meta_row(META_KEY_EARLIER, 0, value)));
    world_close(&w);
}

/* The view has none of these rows, so only their declarations can select them. */
static void test_rows_of_a_topic_are_saved_and_deleted_as_declared(void **state)
{
    struct world w;
    struct topic_id topic = open_with_topic(&w);
    (void)state;
    for (enum topic_state key = 0; key < TOPIC_STATE_END; key++) {
        struct row r = topic_state_row(topic_id_slice(&topic), key, SLICE_LIT("1"));
        struct bytes saved = {0};
        rows_put(&w.a->rows, &r);
        assert_int_equal(catalogue_save(w.a, &saved, NULL), 0);
        assert_int_equal(strstr(bytes_cstr(&saved), topic_state_name(key)) != NULL,
                         state_of_row(&r)->backup == STATE_SAVED);
        bytes_free(&saved);
        if (state_of_row(&r)->deletion == STATE_WITH_TOPIC)
            rows_put(&w.b->rows, &r);
        else
            rows_delete(&w.a->rows, &r);
    }
    struct result result = world_purge(&w, "a");
    assert_int_equal(result.code, ERR_OK);
    sqlite3_stmt *st = rows_query(&w.a->rows, "SELECT * FROM config");
    assert_false(rows_step(st));
    sqlite3_finalize(st);
    result_free(&result);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_undeclared_or_early_row_is_noticed),
        cmocka_unit_test(test_rows_of_a_topic_are_saved_and_deleted_as_declared),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
