/* What each kind of topic resolves to, and who may use it on which path. */
#include "../help.h"
#include "access/rules.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/webhooks/webhooks.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define GRANT(name, who, more)                                                                     \
    "[{\"kind\":\"Grant\",\"name\":\"" name "\",\"principals\":[" who "]," more "}]"
#define READS(topic) "\"operations\":[\"read\"],\"topics\":[\"" topic "\"]"
#define DERIVING                                                                                   \
    ",\"mode\":\"quarantine\",\"retry\":[\"1m\"],\"attachments\":{\"max_size\":\"1MB\"}"

static void submit(struct world *w, struct request *r)
{
    struct result out = world_do(w, r);
    if (out.code != ERR_OK)
        fail_msg("%s: %s", out.reason, out.message);
    result_free(&out);
}

static const struct view *open_view(struct world *w)
{
    static const char *const documents[] = {
        "[{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"b\",\"governance\":\"optional\"}]",
        ("[" TEAM("t") "," BYTES_TOPIC("a", DERIVING) "]"),
        GRANT("admins", "\"ada\"", "\"role\":\"administrator\""),
        GRANT("parent", "\"member\",\"reader\",\"auditor\",\"barred\"", READS("a")),
        GRANT("group", "\"member\",\"barred\"", "\"operations\":[\"read\"],\"groups\":[\"g\"]"),
        GRANT("names", "\"named\",\"auditor\",\"denied\"",
              "\"operations\":[\"read\",\"write\"],\"topics\":[\"a.*\",\"b.*\"]"),
        GRANT("no-a", "\"denied\"", "\"effect\":\"deny\"," READS("a")),
        GRANT("no-b", "\"denied\"", "\"effect\":\"deny\"," READS("b")),
        GRANT("no-dead", "\"barred\"", "\"effect\":\"deny\"," READS("a.dead.g")),
    };
    static const char *const created[] = {"a.retry-1.g", "b.quarantine", "b.objects", "b.dead.g"};
    world_open(w);
    for (size_t i = 0; i < sizeof documents / sizeof *documents; i++)
        world_must(w, documents[i], true);
    for (size_t i = 0; i < sizeof created / sizeof *created; i++) {
        struct request *r = world_request(w, REQUEST_TOPIC_CREATE);
        r->name = request_text(r, created[i]);
        r->topic.partitions = r->topic.replicas = 1;
        submit(w, r);
    }
    world_must(w, "[" BYTES_TOPIC("b", "") "]", true); /* those topics keep their names */
    struct request *r = world_request(w, REQUEST_ACCESS);
    r->access.enforce = true;
    submit(w, r);
    return catalogue_view(w->a);
}

static void test_kinds(void **state)
{
    static const struct {
        const char *name, *parent;
        enum topic_kind kind;
        bool exists;
    } cases[] = {
        {"a", "", TOPIC_PLAIN, true},
        {"a.quarantine", "a", TOPIC_QUARANTINE, true},
        {"a.objects", "a", TOPIC_OBJECT_STORE, true},
        {"a.retry-1.g", "a", TOPIC_RETRY, true},
        {"a.dead.g", "a", TOPIC_DEAD_LETTERS, true},
        {"a.retry-1.new", "a", TOPIC_RETRY, false},
        {"a.dead.x--2Ey", "", TOPIC_PLAIN, false},
        {"b.quarantine", "", TOPIC_PLAIN, true},
        {"b.objects", "", TOPIC_PLAIN, true},
        {"b.dead.g", "", TOPIC_PLAIN, true},
        {"b.retry-1.g", "b", TOPIC_RETRY, false},
        {"c.quarantine", "", TOPIC_PLAIN, false},
        {VIEW_GROUPS_TOPIC, "", TOPIC_INTERNAL, false},
    };
    struct world w;
    const struct view *v = open_view(&w);
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct view_topic *t = view_topic_by_name(v, slice_str(cases[i].name));
        struct view_resolved r = view_resolve(v, slice_str(cases[i].name));
        if (r.kind != cases[i].kind || r.of != view_topic_by_name(v, slice_str(cases[i].parent)) ||
            (t != NULL) != cases[i].exists ||
            (t && (t->kind != r.kind || view_parent(v, t) != r.of)))
            fail_msg("%s", cases[i].name);
    }
    view_unref(v);
    world_close(&w);
}

static bool allows(void *question, struct access_need need, struct slice name)
{
    struct access_question *q = question;
    q->need = need;
    q->name = name;
    return access_allows(q);
}

static bool denies(void *question, struct access_need need, struct slice name)
{
    return !allows(question, need, name) && access_denies(question);
}

static void test_permissions(void **state)
{
    /* Reading and writing by PERMIT_CLIENT, PERMIT_OWN and PERMIT_API. */
    static const char *const cases[][3] = {
        {"member", "a", "r- r- r-"},
        {"member", "a.retry-1.g", "rw rw r-"},
        {"member", "a.dead.g", "rw rw r-"},
        {"member", "a.retry-1.new", "-- -- --"},
        {"member", "a.quarantine", "-- -- --"},
        {"member", "a.objects", "-- r- --"},
        {"reader", "a.dead.g", "-- -- --"},
        {"auditor", "a.dead.g", "r- r- rw"},
        {"named", "a.dead.g", "-- -- rw"},
        {"named", "a.retry-1.new", "-- -- rw"},
        {"named", "a.quarantine", "rw rw rw"},
        {"named", "a.objects", "-- -- rw"},
        {"denied", "a.dead.g", "-- -- -w"},
        {"denied", "a.quarantine", "-w -w -w"},
        {"denied", "a.objects", "-- -- -w"},
        {"denied", "b.quarantine", "rw rw rw"},
        {"denied", "b.objects", "rw rw rw"},
        {"denied", "b.dead.g", "rw rw rw"},
        {"barred", "a.retry-1.g", "rw rw r-"},
        {"barred", "a.dead.g", "-w -w --"},
        {"ada", "a.objects", "-- rw rw"},
    };
    const struct access_need reads = {ACCESS_READ, ACCESS_TOPIC},
                             writes = {ACCESS_WRITE, ACCESS_TOPIC};
    struct world w;
    const struct view *v = open_view(&w);
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct access_question q = {
            .principal = slice_str(cases[i][0]), .rules = v->access, .view = v};
        const struct permit_rules rules = {allows, denies, &q, SLICE_NULL};
        char got[] = "-- -- --", *at = got;
        for (enum permit_path path = PERMIT_CLIENT; path <= PERMIT_API; path++, at += 3) {
            at[0] = view_permits(v, path, &rules, reads, slice_str(cases[i][1])) ? 'r' : '-';
            at[1] = view_permits(v, path, &rules, writes, slice_str(cases[i][1])) ? 'w' : '-';
        }
        if (strcmp(got, cases[i][2]) != 0)
            fail_msg("%s on %s: %s", cases[i][0], cases[i][1], got);
    }
    view_unref(v);
    world_close(&w);
}

static void test_webhook_teams(void **state)
{
    struct world w;
    (void)state;
    view_unref(open_view(&w));
    world_must(&w, "[" TEAM("u") "]", true);
    world_must(&w, GRANT("dead", "\"team:u\"", READS("a.dead.g")), true);
    world_must(&w, GRANT("no-t", "\"team:t\"", "\"effect\":\"deny\"," READS("a")), true);
    const struct view *v = catalogue_view(w.a);
    assert_true(view_team_may_read(v, SLICE_LIT("t"), SLICE_LIT("b")));
    assert_false(view_team_may_read(v, SLICE_LIT("t"), SLICE_LIT("a")));
    assert_false(view_team_may_read(v, SLICE_LIT("t"), SLICE_LIT("a.dead.g")));
    assert_false(view_team_may_read(v, SLICE_LIT("u"), SLICE_LIT("a")));
    assert_true(view_team_may_read(v, SLICE_LIT("u"), SLICE_LIT("a.dead.g")));
    view_unref(v);
    world_close(&w);
}

static bool may_redrive_own(struct world *w, const char *principal)
{
    const struct view *v = catalogue_view(w->a);
    struct access_question q = {.principal = slice_str(principal), .rules = v->access, .view = v};
    bool may = view_may_redrive_own_api(&q, SLICE_LIT("a.dead.q"));
    view_unref(v);
    return may;
}

static void test_own_redrives(void **state)
{
    struct world w;
    (void)state;
    view_unref(open_view(&w));
    world_must(&w, GRANT("q", "\"member\"", "\"operations\":[\"read\"],\"groups\":[\"q\"]"), true);
    assert_true(may_redrive_own(&w, "member"));
    assert_false(may_redrive_own(&w, "reader"));
    world_must(&w, GRANT("second", "\"bob\"", "\"role\":\"administrator\""), true);
    world_must(&w,
               "[{\"kind\":\"Policy\",\"name\":\"a\",\"prefix\":\"a\","
               "\"deletion\":{\"approval\":true}}]",
               true);
    assert_false(may_redrive_own(&w, "member"));
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_kinds), cmocka_unit_test(test_permissions),
        cmocka_unit_test(test_webhook_teams), cmocka_unit_test(test_own_redrives)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
