/* A deleted topic can be brought back, as long as a policy says (deletion.grace). */
#include "help.h"

#include "catalogue/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define GRACE(prefix, time)                                                                        \
    "{\"kind\":\"Policy\",\"name\":\"grace\",\"prefix\":\"" prefix                                 \
    "\",\"deletion\":{\"grace\":\"" time "\"}}"
#define SCHEMA "{\"type\":\"object\"}"
enum { HOUR_MS = 3600000 };

static void expect(struct result out, enum err_code code, const char *reason)
{
    if (out.code != code || strcmp(out.reason, reason) != 0)
        fail_msg("%d %s: %s", out.code, out.reason, out.message);
    result_free(&out);
}

static void delete (struct world *w, const char *name, const char *accept, enum err_code code,
                    const char *reason)
{
    expect(world_delete(w, DOCUMENT_TOPIC, name, accept), code, reason);
}

static struct result undelete(struct world *w, const char *name)
{
    struct request *r = world_request(w, REQUEST_UNDELETE);
    r->name = request_text(r, name);
    return world_do(w, r);
}

/* The topic's id, where it lives. */
static bool lives(struct world *w, const char *name, struct topic_id *id)
{
    const struct view *v = catalogue_view(w->a);
    const struct view_topic *t = view_topic_by_name(v, slice_str(name));
    bool found = t && !t->deleted;
    if (found && id)
        *id = t->id;
    view_unref(v);
    return found;
}

static int64_t kept_until(struct world *w, const char *name)
{
    const struct view *v = catalogue_view(w->a);
    const struct view_topic *t = view_topic_kept(v, slice_str(name));
    int64_t until_ms = t ? t->kept_until_ms : 0;
    if (t) {
        assert_int_equal(t->retention_ms, -1); /* nothing of it grows too old */
        assert_true(slice_eq(view_topic_name(t), slice_str(name)));
        assert_ptr_equal(view_topic_by_id(v, &t->id), t);
    }
    view_unref(v);
    return until_ms;
}

/* Living versions of the topic's subject. */
static size_t versions(struct world *w, const char *subject)
{
    const struct view *v = catalogue_view(w->a);
    const struct view_subject *s = view_subject_by_name(v, SLICE_NULL, slice_str(subject));
    size_t n = s ? s->living_n : 0;
    view_unref(v);
    return n;
}

static void open(struct world *w, const char *policy)
{
    char documents[2000];
    world_open(w);
    snprintf(documents, sizeof documents, "[%s,%s,%s]", TEAM("t"), policy,
             JSON_TOPIC("a.b", SCHEMA, ",\"partitions\":3"));
    world_must(w, documents, true);
    w->now_ms += 1000;
}

static void test_comes_back(void **state)
{
    (void)state;
    struct world w;
    struct topic_id before, after;
    open(&w, GRACE("a.", "2h"));
    world_must(
        &w,
        "[" JSON_TOPIC("a.b", "{\"type\":\"object\",\"minProperties\":1}", ",\"partitions\":3") "]",
        true);
    assert_true(lives(&w, "a.b", &before));
    assert_int_equal(versions(&w, "a.b-value"), 2);
    delete (&w, "a.b", "loses-records", ERR_OK, "");
    assert_false(lives(&w, "a.b", NULL));
    assert_false(lives(&w, "~a.b", NULL));
    assert_int_equal(versions(&w, "a.b-value"), 0);
    assert_in_range(kept_until(&w, "a.b"), w.now_ms + HOUR_MS, w.now_ms + 2 * HOUR_MS + 1000);
    expect(undelete(&w, "a.b"), ERR_OK, "");
    assert_true(lives(&w, "a.b", &after));
    assert_memory_equal(&before, &after, sizeof before);
    assert_int_equal(versions(&w, "a.b-value"), 2);
    assert_int_equal(kept_until(&w, "a.b"), 0);
    expect(undelete(&w, "a.b"), ERR_NOT_FOUND, "topic.not-kept");
    /* As if nothing had been: the same contract is no change. */
    world_must(
        &w,
        "[" JSON_TOPIC("a.b", "{\"type\":\"object\",\"minProperties\":1}", ",\"partitions\":3") "]",
        false);
    world_close(&w);
}

static void test_name_is_taken(void **state)
{
    (void)state;
    struct world w;
    open(&w, GRACE("", "2h"));
    delete (&w, "a.b", "loses-records", ERR_OK, "");
    world_refused(&w, "[" JSON_TOPIC("a.b", SCHEMA, "") "]", "topic.kept", "/documents/0/name");
    world_refused(&w, "[" JSON_TOPIC("a_b", SCHEMA, "") "]", "topic.kept", "/documents/0/name");
    world_must(&w,
               "[{\"kind\":\"Policy\",\"name\":\"o\",\"prefix\":\"a\",\"governance\":"
               "\"optional\"}]",
               true);
    struct request *r = world_request(&w, REQUEST_TOPIC_CREATE);
    r->name = request_text(r, "a.b");
    r->topic.partitions = r->topic.replicas = 1;
    struct result out = world_do(&w, r);
    assert_non_null(strstr(out.message, "writ topic undelete a.b"));
    expect(out, ERR_CONFLICT, "topic.exists");
    delete (&w, "a.b", "loses-records", ERR_NOT_FOUND, "topic.kept");
    delete (&w, "a.b", "no-grace", ERR_OK, "");
    assert_int_equal(kept_until(&w, "a.b"), 0);
    world_must(&w, "[" JSON_TOPIC("a.b", SCHEMA, "") "]", true);
    world_close(&w);
}

static void test_goes_in_its_time(void **state)
{
    (void)state;
    struct world w;
    open(&w, GRACE("", "2h"));
    world_must(&w, "[" JSON_TOPIC("late", SCHEMA, "") "]", true);
    delete (&w, "a.b", "loses-records", ERR_OK, "");
    w.now_ms += HOUR_MS;
    delete (&w, "late", "loses-records", ERR_OK, "");
    expect(world_do(&w, world_request(&w, REQUEST_EXPIRE)), ERR_OK, "");
    assert_true(kept_until(&w, "a.b") > 0);
    w.now_ms += HOUR_MS + 1000;
    const struct view *v = catalogue_view(w.a);
    assert_true(view_expires(v, w.now_ms));
    view_unref(v);
    expect(world_do(&w, world_request(&w, REQUEST_EXPIRE)), ERR_OK, "");
    assert_int_equal(kept_until(&w, "a.b"), 0);
    assert_true(kept_until(&w, "late") > 0);
    expect(undelete(&w, "a.b"), ERR_NOT_FOUND, "topic.not-kept");
    world_close(&w);
}

/* Its team cannot go before it, and what it refused goes and comes with it. */
static void test_takes_others_along(void **state)
{
    (void)state;
    struct world w;
    open(&w, GRACE("", "2h"));
    world_must(&w, "[" BYTES_TOPIC("q", ",\"mode\":\"quarantine\"") "]", true);
    delete (&w, "q", "loses-records", ERR_OK, "");
    assert_true(kept_until(&w, "q.quarantine") > 0);
    expect(undelete(&w, "q"), ERR_OK, "");
    assert_true(lives(&w, "q.quarantine", NULL));
    delete (&w, "a.b", "loses-records", ERR_OK, "");
    delete (&w, "q", "no-grace", ERR_INVALID, "violations");
    struct request *r = world_request(&w, REQUEST_TOPIC_DELETE);
    r->name = request_text(r, "a.b");
    expect(world_do(&w, r), ERR_NOT_FOUND, "topic.unknown");
    expect(world_delete(&w, DOCUMENT_TEAM, "t", NULL), ERR_INVALID, "violations");
    world_close(&w);
}

/* The first topic is kept, and the second is not. */
static void test_a_mixed_deletion_retires_the_epochs(void **state)
{
    (void)state;
    struct world w;
    struct row row;
    open(&w, GRACE("a.c", "0s"));
    world_must(&w, "[" BYTES_TOPIC("a.c", "") "]", true);
    struct request *r = world_documents(&w, "[" TEAM("t") "]");
    struct slice accept = SLICE_LIT("loses-records");
    r->apply.prune = true;
    r->apply.prune_scope = SLICE_LIT("a.");
    r->accept.item = &accept;
    r->accept.n = 1;
    expect(world_do(&w, r), ERR_OK, "");
    assert_true(kept_until(&w, "a.b") > 0 && !kept_until(&w, "a.c") && !lives(&w, "a.c", NULL));
    assert_true(meta_get(w.a, "unused_epoch", &row));
    world_close(&w);
}

/* An image has them, and a new node takes it. */
static void test_survives_an_image(void **state)
{
    (void)state;
    struct world w;
    struct bytes image = {0};
    struct err err = {0};
    open(&w, GRACE("", "2h"));
    delete (&w, "a.b", "loses-records", ERR_OK, "");
    catalogue_snapshot(w.a, &image);
    assert_int_equal(catalogue_restore(w.b, bytes_slice(&image), &err), 0);
    bytes_free(&image);
    catalogue_check_invariants(w.b);
    expect(undelete(&w, "a.b"), ERR_OK, "");
    assert_true(lives(&w, "a.b", NULL));
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_comes_back),
        cmocka_unit_test(test_name_is_taken),
        cmocka_unit_test(test_goes_in_its_time),
        cmocka_unit_test(test_takes_others_along),
        cmocka_unit_test(test_survives_an_image),
        cmocka_unit_test(test_a_mixed_deletion_retires_the_epochs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
