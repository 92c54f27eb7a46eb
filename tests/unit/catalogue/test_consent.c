/* Changes that wait: for a second person, and for the team whose topics are opened. */
#include "help.h"

#include "catalogue/access/authors.h"
#include "catalogue/facts.h"

#include "catalogue/access/joins.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define MEMBERS(team, who) "{\"kind\":\"Team\",\"name\":\"" team "\",\"members\":[\"" who "\"]}"
#define APPROVAL                                                                                   \
    "{\"kind\":\"Policy\",\"name\":\"two\",\"prefix\":\"a.\",\"deletion\":{\"approval\":true}}"
#define PRODUCER(topics)                                                                           \
    "[{\"kind\":\"Producer\",\"name\":\"app\",\"team\":\"u\",\"topics\":[" topics                  \
    "],\"principals\":[\"app\"]}]"

static void expect(struct result out, enum err_code code, const char *reason)
{
    if (out.code != code || strcmp(out.reason, reason) != 0)
        fail_msg("%d %s: %s %s", out.code, out.reason, out.message,
                 out.violations.n ? out.violations.item[0].detail : "");
    result_free(&out);
}

/* Asked by somebody; agreed to by `by` (NULL: nobody yet). */
static struct result ask(struct world *w, struct request *r, const char *who, const char *by,
                         int32_t change)
{
    r->principal = request_text(r, who);
    r->call = request_text(r, "the call");
    if (by)
        r->consent = (struct consent){.change = change, .principal = request_text(r, by)};
    return world_do(w, r);
}

static struct request *deletion(struct world *w)
{
    struct request *r = world_request(w, REQUEST_DELETE);
    r->name = request_text(r, "a.b");
    r->accept.item = arena_zalloc(&r->arena, 1, sizeof *r->accept.item);
    r->accept.item[r->accept.n++] = request_text(r, "loses-records");
    return r;
}

static struct request *by_owner(struct world *w, const char *documents)
{
    struct request *r = world_documents(w, documents);
    r->owner_checked = true;
    return r;
}

static bool lives(struct world *w, const char *name)
{
    const struct view *v = catalogue_view(w->a);
    const struct view_topic *t = view_topic_by_name(v, slice_str(name));
    bool found = t && !t->deleted;
    view_unref(v);
    return found;
}

static size_t waiting(struct world *w)
{
    const struct view *v = catalogue_view(w->a);
    size_t n = view_changes_n(v);
    view_unref(v);
    return n;
}

static void open(struct world *w)
{
    world_open(w);
    world_must(w,
               "[" MEMBERS("t", "ann") "," MEMBERS("u", "bob") "," APPROVAL "," BYTES_TOPIC(
                   "a.b", "") "," BYTES_TOPIC("free", "") "]",
               true);
    w->now_ms += 1000;
    world_report(w, "a.b", 7);
}

static void test_second_person(void **state)
{
    (void)state;
    struct world w;
    open(&w);
    struct result out = ask(&w, deletion(&w), "ann", NULL, 0);
    assert_int_equal(out.waiting_change, 1);
    assert_non_null(strstr(out.message, "writ change accept 1"));
    expect(out, ERR_OK, "");
    assert_true(lives(&w, "a.b"));
    assert_int_equal(waiting(&w), 1);
    /* Neither the same person nor one who may not do it. */
    expect(ask(&w, deletion(&w), "ann", "ann", 1), ERR_DENIED, "change.other-person");
    expect(ask(&w, deletion(&w), "ann", "bob", 1), ERR_DENIED, "change.other-person");
    struct request *r = deletion(&w);
    r->principal = request_text(r, "ann");
    r->consent =
        (struct consent){.change = 1, .principal = request_text(r, "root"), .may_all = true};
    expect(world_do(&w, r), ERR_OK, "");
    assert_non_null(strstr(w.audit_line, "\"accepted_by\":\"root\""));
    assert_false(lives(&w, "a.b"));
    assert_int_equal(waiting(&w), 0);
    world_close(&w);
}

/* Nobody but who was asked sets it off, also when it needs no consent by now. */
static void test_others_cannot_set_it_off(void **state)
{
    (void)state;
    struct world w;
    open(&w);
    expect(ask(&w, deletion(&w), "ann", NULL, 0), ERR_OK, "");
    world_report(&w, "a.b", 0);
    expect(ask(&w, deletion(&w), "ann", "bob", 1), ERR_DENIED, "change.other-person");
    assert_true(lives(&w, "a.b"));
    world_close(&w);
}

/* a.plain has no contract, is compacted with a lag of an hour, and has records. */
static void open_compacted(struct world *w)
{
    struct view_config config[] = {{SLICE_LIT("cleanup.policy"), SLICE_LIT("compact")},
                                   {SLICE_LIT("min.compaction.lag.ms"), SLICE_LIT("3600000")}};
    open(w);
    world_must(w, "[{\"kind\":\"Policy\",\"name\":\"o\",\"governance\":\"optional\"}]", true);
    struct request *r = world_request(w, REQUEST_TOPIC_CREATE);
    r->name = request_text(r, "a.plain");
    r->topic.partitions = r->topic.replicas = 1;
    r->topic.config = config;
    r->topic.config_n = 2;
    expect(world_do(w, r), ERR_OK, "");
    w->now_ms += 1000;
    world_report(w, "a.plain", 7);
}

/* value NULL: back to the default; replaces: and so are all others. */
static struct result set_plain(struct world *w, const char *name, const char *value, bool replaces)
{
    struct view_config config = {slice_str(name), value ? slice_str(value) : SLICE_NULL};
    struct request *r = world_request(w, REQUEST_CONFIG_SET);
    r->name = request_text(r, "a.plain");
    r->topic.config = &config;
    r->topic.config_n = 1;
    r->topic.replace_configs = replaces;
    return world_do(w, r);
}

static void test_kafka_cuts_no_compacted_topic(void **state)
{
    (void)state;
    static const char *const cuts[][2] = {{"cleanup.policy", "delete"},
                                          {"cleanup.policy", "compact,delete"},
                                          {"cleanup.policy", NULL},
                                          {"min.compaction.lag.ms", "1"},
                                          {"min.compaction.lag.ms", NULL}};
    struct world w;
    open_compacted(&w);
    for (size_t i = 0; i < sizeof cuts / sizeof *cuts; i++)
        expect(set_plain(&w, cuts[i][0], cuts[i][1], false), ERR_DENIED, "topic.governed");
    expect(set_plain(&w, "cleanup.policy", "compact", true), ERR_DENIED, "topic.governed");
    expect(set_plain(&w, "min.compaction.lag.ms", "7200000", false), ERR_OK, "");
    expect(set_plain(&w, "retention.ms", "-1", false), ERR_OK, "");
    expect(set_plain(&w, "cleanup.policy", "delete", false), ERR_OK, ""); /* it keeps all */
    world_close(&w);
}

#define LAGGING(lag)                                                                               \
    "[" BYTES_TOPIC("a.plain",                                                                     \
                    ",\"retention\":{\"cleanup\":\"compact\"},\"compaction\":{\"min_lag\":\"" lag  \
                    "\"}") "]"

static void expect_loss(struct world *w, const char *documents, const char *pointer)
{
    world_refused(w, documents, "loses-records", pointer);
    struct request *r = world_documents(w, documents);
    r->accept.item = arena_zalloc(&r->arena, 1, sizeof *r->accept.item);
    r->accept.item[r->accept.n++] = request_text(r, "loses-records");
    expect(ask(w, r, "ann", NULL, 0), ERR_OK, "");
    assert_int_equal(waiting(w), 1); /* it replaces an earlier one */
}

static void test_a_contract_cuts_a_compacted_topic(void **state)
{
    (void)state;
    struct world w;
    open_compacted(&w);
    expect_loss(&w, "[" BYTES_TOPIC("a.plain", "") "]", "/documents/0/retention/cleanup");
    expect_loss(&w, LAGGING("1m"), "/documents/0/compaction/min_lag");
    world_must(&w, LAGGING("1h"), true);
    world_must(&w, LAGGING("2h"), true);
    expect_loss(&w, LAGGING("1h"), "/documents/0/compaction/min_lag");
    world_close(&w);
}

static void test_kafka_is_told(void **state)
{
    (void)state;
    struct world w;
    open(&w);
    world_must(&w, "[{\"kind\":\"Policy\",\"name\":\"o\",\"governance\":\"optional\"}]", true);
    struct request *r = world_request(&w, REQUEST_TOPIC_CREATE);
    r->name = request_text(r, "a.plain");
    r->topic.partitions = r->topic.replicas = 1;
    expect(world_do(&w, r), ERR_OK, "");
    struct view_config keep[] = {{SLICE_LIT("retention.ms"), SLICE_LIT("1000")}};
    r = world_request(&w, REQUEST_CONFIG_SET);
    r->name = request_text(r, "a.plain");
    r->topic.config = keep;
    r->topic.config_n = 1;
    expect(world_do(&w, r), ERR_DENIED, "topic.governed");
    keep[0].value = SLICE_LIT("9000000000");
    r = world_request(&w, REQUEST_CONFIG_SET);
    r->name = request_text(r, "a.plain");
    r->topic.config = keep;
    r->topic.config_n = 1;
    expect(world_do(&w, r), ERR_OK, "");
    r = world_request(&w, REQUEST_TOPIC_DELETE);
    r->name = request_text(r, "a.plain");
    struct result out = world_do(&w, r);
    assert_non_null(strstr(out.message, "writ delete topic a.plain"));
    expect(out, ERR_DENIED, "topic.governed");
    world_close(&w);
}

/* kafka-acls makes a Grant of each, and so of a group alone. */
static struct result acl_of_group(struct world *w, const char *group, bool gone)
{
    struct request *r = world_request(w, REQUEST_GRANTS);
    struct view_config *one = arena_zalloc(&r->arena, 1, sizeof *one);
    one->name = request_text(r, "acl.g");
    if (!gone)
        one->value =
            slice_str(arena_printf(&r->arena,
                                   "{\"kind\":\"Grant\",\"name\":\"acl.g\",\"principals\":"
                                   "[\"app\"],\"operations\":[\"read\"],\"groups\":[\"%s\"]}",
                                   group));
    r->grants.kind = DOCUMENT_GRANT;
    r->grants.item = one;
    r->grants.n = 1;
    r->owner_checked = true;
    r->principal = request_text(r, "ann");
    return world_do(w, r);
}

static void test_groups_of_a_team(void **state)
{
    (void)state;
    struct world w;
    open(&w);
    expect(acl_of_group(&w, "t-readers", false), ERR_OK, "");
    expect(acl_of_group(&w, "t-readers", true), ERR_OK, "");
    expect(acl_of_group(&w, "u-readers", false), ERR_DENIED, "change.needs-consent");
    world_must(&w,
               "[{\"kind\":\"Grant\",\"name\":\"acl.g\",\"principals\":[\"app\"],\"operations\":"
               "[\"read\"],\"groups\":[\"u-readers\"]}]",
               true);
    expect(acl_of_group(&w, "", true), ERR_INVALID, "violations"); /* of another team */
    world_close(&w);
}

/* Who has no rights is told of each thing, by a plan too. */
static void test_prune_names_what_is_refused(void **state)
{
    (void)state;
    for (int dry = 1; dry >= 0; dry--) {
        struct world w;
        open(&w);
        world_must(&w,
                   "[{\"kind\":\"Grant\",\"name\":\"admins\",\"principals\":[\"root\"],\"role\":"
                   "\"administrator\"}," MEMBERS("free.others", "bob") "]",
                   true);
        struct request *r = world_request(&w, REQUEST_ACCESS);
        r->access.enforce = true;
        expect(world_do(&w, r), ERR_OK, "");
        r = by_owner(&w, "[" MEMBERS("u", "bob") "]");
        r->apply.prune = true;
        r->apply.prune_scope = SLICE_LIT("free");
        r->dry_run = dry;
        r->principal = request_text(r, "bob");
        r->caller = (struct caller){.via = CALLER_PLAIN, .principal = "bob"};
        struct result out = world_do(&w, r);
        assert_int_equal(out.violations.n, 1); /* the team is its own */
        assert_string_equal(out.violations.item[0].code, "access.denied");
        assert_non_null(strstr(out.violations.item[0].detail, "delete the Topic free"));
        expect(out, ERR_INVALID, "violations");
        assert_true(lives(&w, "free"));
        world_close(&w);
    }
}

static void test_new_topic_tells_who_has_it(void **state)
{
    (void)state;
    struct world w;
    open(&w);
    world_must(&w,
               "[{\"kind\":\"Grant\",\"name\":\"early\",\"principals\":[\"app\",\"team:u\"],"
               "\"operations\":[\"read\"],\"topics\":[\"new.*\"]}]",
               true);
    struct request *r = world_documents(&w, "[" BYTES_TOPIC("new.a", "") "]");
    r->dry_run = true;
    struct result out = world_do(&w, r);
    assert_non_null(strstr(bytes_cstr(&out.body), "the Grant early lets app, team:u read it"));
    expect(out, ERR_OK, "");
    /* A contract takes unsigned records by a Producer only, whatever a Grant says. */
    r = world_documents(&w, "[{\"kind\":\"Grant\",\"name\":\"all\",\"principals\":[\"app\"],"
                            "\"operations\":[\"write\"],\"topics\":[\"*\"]}]");
    out = world_do(&w, r);
    assert_non_null(strstr(bytes_cstr(&out.body), "opens every future topic\""));
    expect(out, ERR_OK, "");
    r = world_documents(&w, "[" BYTES_TOPIC("new.a", "") "]");
    r->dry_run = true;
    out = world_do(&w, r);
    assert_non_null(
        strstr(bytes_cstr(&out.body), "the Grant all lets app write signed records to"));
    expect(out, ERR_OK, "");
    world_must(
        &w, "[{\"kind\":\"Producer\",\"name\":\"signer\",\"team\":\"u\",\"topics\":[\"new.*\"]}]",
        true);
    out = world_apply(&w, "[" BYTES_TOPIC("new.a", "") "]");
    assert_non_null(strstr(bytes_cstr(&out.body), "signer lets the holders of its keys write it"));
    expect(out, ERR_OK, "");
    world_close(&w);
}

static void test_owners_agree(void **state)
{
    (void)state;
    struct world w;
    open(&w);
    struct request *r = by_owner(&w, PRODUCER("\"free\""));
    r->dry_run = true;
    struct result out = ask(&w, r, "bob", NULL, 0);
    assert_non_null(strstr(bytes_cstr(&out.body), "opens free, a topic of the team t"));
    expect(out, ERR_OK, "");
    out = ask(&w, by_owner(&w, PRODUCER("\"free\"")), "bob", NULL, 0);
    assert_int_equal(out.waiting_change, 1);
    expect(out, ERR_OK, "");
    expect(ask(&w, by_owner(&w, PRODUCER("\"free\"")), "bob", "bob", 1), ERR_DENIED,
           "change.other-person");
    expect(ask(&w, by_owner(&w, PRODUCER("\"free\"")), "bob", "ann", 1), ERR_OK, "");
    assert_int_equal(waiting(&w), 0);
    /* Root's goes at once, and what is open already needs nobody. */
    world_must(&w, PRODUCER("\"free\",\"a.b\""), true);
    out = ask(&w, by_owner(&w, PRODUCER("\"a.b\"")), "bob", NULL, 0);
    assert_int_equal(out.waiting_change, 0);
    expect(out, ERR_OK, "");
    /* A beginning of names is everybody's who comes later. */
    out = ask(&w, by_owner(&w, PRODUCER("\"new.*\"")), "bob", NULL, 0);
    assert_int_equal(out.waiting_change, 2);
    expect(out, ERR_OK, "");
    expect(ask(&w, by_owner(&w, "[" BYTES_TOPIC("free", ",\"partitions\":2") "]"), "bob", NULL, 0),
           ERR_INVALID, "violations");
    world_close(&w);
}

#define GRANT(rest)   "[{\"kind\":\"Grant\",\"name\":\"g\",\"principals\":[\"app\"]," rest "}]"
#define READS(topics) "\"operations\":[\"read\"],\"topics\":[" topics "]"

static void test_a_denial_closes(void **state)
{
    (void)state;
    static const char denies[] =
        GRANT("\"effect\":\"deny\"," READS("\"free\",\"new.*\",\"later\""));
    struct world w;
    open(&w);
    struct request *r = by_owner(&w, denies);
    r->dry_run = true;
    struct result out = ask(&w, r, "bob", NULL, 0);
    assert_non_null(strstr(bytes_cstr(&out.body), "closes free, a topic of the team t"));
    assert_null(strstr(bytes_cstr(&out.body), "opens"));
    expect(out, ERR_OK, "");
    expect(ask(&w, by_owner(&w, denies), "bob", NULL, 0), ERR_OK, "");
    assert_non_null(strstr(w.audit_line, "Grant g closes free of the team t"));
    assert_null(strstr(w.audit_line, "opens"));
    world_close(&w);
}

/* Also when it is to be about one's own topics only: the others would lose it. */
static void test_an_amended_grant_waits(void **state)
{
    (void)state;
    static const char *const amended[] = {
        GRANT("\"description\":\"why\"," READS("\"free\"")),
        GRANT("\"operations\":[\"read\"],\"groups\":[\"u-app\"]")};
    struct world w;
    open(&w);
    world_must(&w, GRANT(READS("\"free\"")), true);
    for (int32_t i = 0; i < 2; i++) {
        struct result out = ask(&w, by_owner(&w, amended[i]), "bob", NULL, 0);
        int64_t change = out.waiting_change;
        expect(out, ERR_OK, "");
        assert_int_equal(change, i + 1);
        expect(ask(&w, by_owner(&w, amended[i]), "bob", "bob", i + 1), ERR_DENIED,
               "change.other-person");
        expect(ask(&w, by_owner(&w, amended[i]), "bob", "ann", i + 1), ERR_OK, "");
        assert_int_equal(waiting(&w), 0);
    }
    /* Its groups are not ann's, and no team could agree for them. */
    expect(ask(&w, by_owner(&w, amended[0]), "ann", NULL, 0), ERR_OK, "");
    assert_int_equal(waiting(&w), 1);
    world_must(&w, GRANT("\"role\":\"administrator\""), true);
    struct result out = ask(&w, by_owner(&w, amended[0]), "ann", NULL, 0);
    assert_non_null(strstr(out.violations.item[0].detail, "only an administrator"));
    expect(out, ERR_INVALID, "violations");
    world_close(&w);
}

static void test_members_are_no_administrators(void **state)
{
    (void)state;
    struct world w;
    open(&w);
    world_must(&w,
               "[{\"kind\":\"Grant\",\"name\":\"admins\",\"principals\":[\"ada\"],"
               "\"role\":\"administrator\"}]",
               true);
    struct request *r = world_request(&w, REQUEST_ACCESS);
    r->owner_checked = r->access.enforce = true;
    expect(ask(&w, r, "bob", NULL, 0), ERR_INVALID, "violations");
    r = world_request(&w, REQUEST_DELETE);
    r->deletion.kind = DOCUMENT_GRANT;
    r->name = request_text(r, "admins");
    r->owner_checked = true;
    expect(ask(&w, r, "bob", NULL, 0), ERR_INVALID, "violations");
    /* A topic that is still to come is not bob's, unless he brings it. */
    struct result out = ask(&w, by_owner(&w, PRODUCER("\"later\"")), "bob", NULL, 0);
    assert_int_equal(out.waiting_change, 1);
    expect(out, ERR_OK, "");
    world_close(&w);
}

/* What an administrator has said of topics to come, or denied of others' groups, is no team's. */
static void test_grants_beyond_teams(void **state)
{
    (void)state;
    static const char *const theirs[] = {
        GRANT(READS("\"later\"")), GRANT(READS("\"free\",\"hr.*\"")),
        GRANT("\"effect\":\"deny\",\"groups\":[\"*\"]," READS("\"free\""))};
    struct world w;
    open(&w);
    for (size_t i = 0; i < sizeof theirs / sizeof *theirs; i++) {
        world_must(&w, theirs[i], true);
        expect(ask(&w, by_owner(&w, GRANT(READS("\"free\""))), "ann", NULL, 0), ERR_OK, "");
        assert_int_equal(waiting(&w), 1); /* it replaces the one before */
    }
    world_must(&w, GRANT("\"groups\":[\"*\"]," READS("\"fr*\"")), true);
    expect(ask(&w, by_owner(&w, GRANT(READS("\"free\""))), "ann", NULL, 0), ERR_OK, "");
    assert_int_equal(waiting(&w), 0);
    world_close(&w);
}

static void enforce_access(struct world *w)
{
    world_must(w,
               "[{\"kind\":\"Grant\",\"name\":\"admins\",\"principals\":[\"ada\"],\"role\":"
               "\"administrator\"}]",
               true);
    struct request *r = world_request(w, REQUEST_ACCESS);
    r->access.enforce = true;
    expect(world_do(w, r), ERR_OK, "");
}

/* As ann's CreateAcls or DeleteAcls. */
static struct result acl_that_denies(struct world *w, bool gone)
{
    struct request *r = world_request(w, REQUEST_GRANTS);
    struct view_config *one = arena_zalloc(&r->arena, 1, sizeof *one);
    one->name = SLICE_LIT("acl.d");
    if (!gone)
        one->value = SLICE_LIT("{\"kind\":\"Grant\",\"name\":\"acl.d\",\"principals\":[\"app\"],"
                               "\"effect\":\"deny\"," READS("\"free\"") "}");
    r->grants.kind = DOCUMENT_GRANT;
    r->grants.item = one;
    r->grants.n = 1;
    r->owner_checked = true;
    r->principal = SLICE_LIT("ann");
    return world_do(w, r);
}

/* Releases before 0.7.0 recorded none. */
static void forget_author(struct world *w)
{
    struct facts facts = {0};
    struct arena a = {0};
    struct row row = team_author_row(DOCUMENT_GRANT, SLICE_LIT("acl.d"), &a);
    facts_delete_any(&facts, &row);
    world_commit(w, &facts);
    facts_free(&facts);
    arena_free(&a);
}

static void test_a_deny_of_an_unknown_author_is_an_administrators(void **state)
{
    (void)state;
    struct world w;
    open(&w);
    enforce_access(&w);
    expect(acl_that_denies(&w, false), ERR_OK, "");
    forget_author(&w);
    expect(acl_that_denies(&w, true), ERR_DENIED, "change.needs-consent");
    expect(world_delete(&w, DOCUMENT_GRANT, "acl.d", NULL), ERR_OK, "");
    expect(acl_that_denies(&w, false), ERR_OK, "");
    expect(acl_that_denies(&w, true), ERR_OK, "");
    world_close(&w);
}

static void test_a_large_request_brings_its_own_topics(void **state)
{
    (void)state;
    struct world w;
    struct bytes documents = {0};
    open(&w);
    enforce_access(&w);
    world_must(&w,
               "[{\"kind\":\"Policy\",\"name\":\"n\",\"prefix\":\"n\",\"adopt\":{\"team\":\"t\"}}]",
               true);
    for (int i = 0; i < 1100; i++)
        bytes_printf(
            &documents,
            "%c" BYTES_TOPIC("n%d.a", "") ",{\"kind\":\"Grant\",\"name\":\"g%d\",\"principals\":["
                                          "\"app\"]," READS("\"n%d.%c\"") "}",
            i ? ',' : '[', i, i, i, i % 2 ? '*' : 'a');
    bytes_add_u8(&documents, ']');
    struct request *r = by_owner(&w, bytes_cstr(&documents));
    r->dry_run = true;
    struct result out = ask(&w, r, "ann", NULL, 0);
    assert_null(strstr(bytes_cstr(&out.body), "\"needs_approval\":true"));
    assert_non_null(strstr(bytes_cstr(&out.body), "\"access_omitted\":1000"));
    expect(out, ERR_OK, "");
    bytes_free(&documents);
    world_close(&w);
}

static void test_ends_by_itself(void **state)
{
    (void)state;
    struct world w;
    open(&w);
    expect(ask(&w, deletion(&w), "ann", NULL, 0), ERR_OK, "");
    expect(ask(&w, deletion(&w), "ann", NULL, 0), ERR_OK, "");
    struct request *r = world_request(&w, REQUEST_CHANGE_REFUSE);
    r->change.id = 1;
    expect(world_do(&w, r), ERR_OK, "");
    assert_int_equal(waiting(&w), 1);
    w.now_ms += INT64_C(8) * 86400000;
    expect(world_do(&w, world_request(&w, REQUEST_EXPIRE)), ERR_OK, "");
    assert_int_equal(waiting(&w), 0);
    assert_true(lives(&w, "a.b"));
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_second_person),
        cmocka_unit_test(test_others_cannot_set_it_off),
        cmocka_unit_test(test_kafka_cuts_no_compacted_topic),
        cmocka_unit_test(test_a_contract_cuts_a_compacted_topic),
        cmocka_unit_test(test_kafka_is_told),
        cmocka_unit_test(test_groups_of_a_team),
        cmocka_unit_test(test_prune_names_what_is_refused),
        cmocka_unit_test(test_new_topic_tells_who_has_it),
        cmocka_unit_test(test_owners_agree),
        cmocka_unit_test(test_a_denial_closes),
        cmocka_unit_test(test_an_amended_grant_waits),
        cmocka_unit_test(test_members_are_no_administrators),
        cmocka_unit_test(test_a_deny_of_an_unknown_author_is_an_administrators),
        cmocka_unit_test(test_a_large_request_brings_its_own_topics),
        cmocka_unit_test(test_ends_by_itself),
        cmocka_unit_test(test_grants_beyond_teams),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
