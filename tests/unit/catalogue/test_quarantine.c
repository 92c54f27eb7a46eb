/* The topic that holds what another one refuses: made, grown and deleted with it. */
#include "help.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define QUARANTINE ",\"mode\":\"quarantine\""

/* How many partitions the topic has; 0: it is not there. */
static int32_t partitions(struct world *w, const char *name, bool *is_quarantine)
{
    const struct view *v = catalogue_view(w->a);
    const struct view_topic *t = view_topic_by_name(v, slice_str(name));
    int32_t n = t && !t->deleted ? t->partitions_n : 0;
    if (n && is_quarantine)
        *is_quarantine = view_is_quarantine(t);
    view_unref(v);
    return n;
}

static void expect_delete(struct world *w, const char *name, enum err_code code, const char *reason)
{
    struct result out = world_purge(w, name);
    assert_int_equal(out.code, code);
    assert_string_equal(out.reason, reason);
    result_free(&out);
}

static void test_comes_with_the_mode(void **state)
{
    (void)state;
    struct world w;
    bool is = false;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "," BYTES_TOPIC("a.b", "") "]", true);
    assert_int_equal(partitions(&w, "a.b.quarantine", NULL), 0);
    world_must(&w, "[" BYTES_TOPIC("a.b", QUARANTINE ",\"partitions\":3") "]", true);
    assert_int_equal(partitions(&w, "a.b.quarantine", &is), 3);
    assert_true(is);
    world_must(&w, "[" BYTES_TOPIC("a.b", QUARANTINE ",\"partitions\":3") "]", false);
    world_must(&w, "[" BYTES_TOPIC("a.b", QUARANTINE ",\"partitions\":5") "]", true);
    assert_int_equal(partitions(&w, "a.b.quarantine", &is), 5);
    /* It has no contract of its own. */
    world_refused(&w, "[" BYTES_TOPIC("a.b.quarantine", "") "]", "quarantine.taken",
                  "/documents/0/name");
    world_close(&w);
}

static void test_goes_with_the_topic(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "," BYTES_TOPIC("a", QUARANTINE) "]", true);
    expect_delete(&w, "a.quarantine", ERR_DENIED, "quarantine.in-use");
    /* Another mode: it stays with what it holds, and may go. */
    world_must(&w, "[" BYTES_TOPIC("a", "") "]", true);
    assert_int_equal(partitions(&w, "a.quarantine", NULL), 1);
    expect_delete(&w, "a.quarantine", ERR_OK, "");
    world_must(&w, "[" BYTES_TOPIC("a", QUARANTINE) "]", true);
    expect_delete(&w, "a", ERR_OK, "");
    assert_int_equal(partitions(&w, "a.quarantine", NULL), 0);
    world_close(&w);
}

/* Of a topic that has another mode since: only a restore makes it, and not as anybody's topic. */
static void test_comes_back_with_a_backup(void **state)
{
    (void)state;
    struct world w;
    bool is = false;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "," BYTES_TOPIC("a", "") "]", true);
    for (int restores = 0; restores <= 1; restores++) {
        struct request *r = world_request(&w, REQUEST_RESTORE);
        r->restore.backup_id = request_text(r, "b-1");
        r->restore.step = restores ? RESTORE_STEP_BEGIN : RESTORE_STEP_END;
        struct result out = world_do(&w, r);
        assert_int_equal(out.code, ERR_OK);
        result_free(&out);
        r = world_request(&w, REQUEST_TOPIC_CREATE);
        r->name = request_text(r, "a.quarantine");
        r->topic.partitions = r->topic.replicas = 1;
        out = world_do(&w, r);
        assert_int_equal(out.code, restores ? ERR_OK : ERR_DENIED);
        result_free(&out);
    }
    assert_int_equal(partitions(&w, "a.quarantine", &is), 1);
    assert_true(is);
    world_close(&w);
}

static void test_names(void **state)
{
    (void)state;
    struct world w;
    char text[600], name[250];
    world_open(&w);
    world_must(&w, "[" TEAM("t") "," BYTES_TOPIC("a.quarantine", "") "]", true);
    world_refused(&w, "[" BYTES_TOPIC("a", QUARANTINE) "]", "quarantine.taken",
                  "/documents/0/mode");
    world_refused(&w, "[" BYTES_TOPIC("b", QUARANTINE) "," BYTES_TOPIC("b.quarantine", "") "]",
                  "quarantine.taken", "/documents/0/mode");
    for (size_t n = 238; n <= 239; n++) {
        memset(name, 'x', n);
        name[n] = 0;
        snprintf(text, sizeof text,
                 "[{\"kind\":\"Topic\",\"name\":\"%s\",\"team\":\"t\",\"value\":{\"format\":"
                 "\"bytes\"}" QUARANTINE "}]",
                 name);
        if (n == 238)
            world_must(&w, text, true);
        else
            world_refused(&w, text, "quarantine.name", "/documents/0/mode");
    }
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_comes_with_the_mode),
        cmocka_unit_test(test_goes_with_the_topic),
        cmocka_unit_test(test_comes_back_with_a_backup),
        cmocka_unit_test(test_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
