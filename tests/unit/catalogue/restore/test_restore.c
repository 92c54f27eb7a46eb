/* A backup is being restored: who may begin, what goes on, and who is kept out. */
#include "../help.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

/* Begins (backup not NULL) or ends; the reason why not, or "". */
static const char *restore(struct world *w, const char *backup, bool alone, bool changed)
{
    static char reason[48];
    struct request *r = world_request(w, REQUEST_RESTORE);
    r->restore.step = backup ? RESTORE_STEP_BEGIN : RESTORE_STEP_END;
    r->restore.exclusive = alone;
    if (backup)
        r->restore.backup_id = request_text(r, backup);
    struct result result = world_do(w, r);
    assert_int_equal(result.changed, changed);
    memcpy(reason, result.reason, sizeof reason);
    assert_int_equal(result.code == ERR_OK, reason[0] == '\0');
    result_free(&result);
    return reason;
}

static enum view_restore state_of(struct world *w)
{
    const struct view *v = catalogue_view(w->a);
    enum view_restore state = v->restore;
    view_unref(v);
    return state;
}

static void test_into_an_empty_cluster(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    assert_int_equal(state_of(&w), RESTORE_NONE);
    assert_string_equal(restore(&w, NULL, false, false), "");
    assert_string_equal(restore(&w, "", true, false), "value.invalid");
    assert_string_equal(restore(&w, "b", true, true), "");
    assert_int_equal(state_of(&w), RESTORE_ALONE);
    assert_non_null(strstr(w.audit_line, "\"action\":\"restore.begin\",\"target\":\"Backup/b\""));
    world_must(&w, "[" TEAM("t") "]", true); /* it fills; and goes on after a kill */
    assert_string_equal(restore(&w, "b", true, false), "");
    assert_string_equal(restore(&w, "b", false, false), "");
    assert_int_equal(state_of(&w), RESTORE_ALONE);
    assert_string_equal(restore(&w, "c", true, false), "restore.other");
    assert_string_equal(restore(&w, NULL, false, true), "");
    assert_int_equal(state_of(&w), RESTORE_NONE);
    assert_non_null(strstr(w.audit_line, "\"action\":\"restore.end\",\"target\":\"Backup/b\""));
    world_close(&w);
}

static void test_beside_others(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "]", true);
    assert_string_equal(restore(&w, "b", true, false), "cluster.not-empty");
    assert_string_equal(restore(&w, "b", false, true), "");
    assert_int_equal(state_of(&w), RESTORE_BESIDE);
    assert_string_equal(restore(&w, "b", true, false), "");
    assert_int_equal(state_of(&w), RESTORE_BESIDE); /* nobody is thrown out on the way */
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_into_an_empty_cluster),
        cmocka_unit_test(test_beside_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
