/* The internal topics of applications: who uses them after any history, and their settings. */
#include "../help.h"
#include "access/rules.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/view_defaults.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define COUNT(a) (sizeof(a) / sizeof *(a))

enum { SEEDS = 6, STEPS = 120, TEXT_BYTES = 512 };

static const char *const teams[] = {"t", "u"}, *const members[] = {"tom", "una"};
static const char *const logins[] = {"team/t/app", "team/u/app"};
static const char *const producers[] = {"p", "q"};
static const char *const entries[] = {"s.a-*", "s.a-b-*", "s.state", "free-*"};
static const char *const topics[] = {"s.a-x", "s.a-b-x", "s.state", "s.ab", "free-x"};

static void open_cluster(struct world *w, const char *limits)
{
    char text[2 * TEXT_BYTES];
    world_open(w);
    (void)snprintf(
        text, sizeof text,
        "[{\"kind\":\"Team\",\"name\":\"t\",\"members\":[\"tom\"]},"
        "{\"kind\":\"Team\",\"name\":\"u\",\"members\":[\"una\"]},"
        "{\"kind\":\"Policy\",\"name\":\"all\",\"governance\":\"optional\"%s},"
        "{\"kind\":\"Policy\",\"name\":\"s\",\"prefix\":\"s.\",\"owner\":\"t\",\"team_logins\":"
        "true},"
        "{\"kind\":\"Grant\",\"name\":\"a\",\"principals\":[\"ada\"],\"role\":\"administrator\"},"
        "{\"kind\":\"Grant\",\"name\":\"v\",\"principals\":[\"vic\"],\"role\":\"viewer\"},"
        "{\"kind\":\"Grant\",\"name\":\"o\",\"principals\":[\"otto\"],\"role\":\"owner\","
        "\"topics\":[\"*\"]}]",
        limits);
    world_must(w, text, true);
    struct request *r = world_request(w, REQUEST_ACCESS);
    r->access.enforce = true;
    struct result out = world_do(w, r);
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
}

static bool succeeds(struct world *w, struct request *r)
{
    struct result out = world_do(w, r);
    bool is_done = out.code == ERR_OK;
    result_free(&out);
    return is_done;
}

/* `who` is NULL for an administrator. */
static bool apply_as(struct world *w, const char *who, const char *documents)
{
    struct request *r = world_documents(w, documents);
    r->principal = request_text(r, who ? who : "ada");
    r->owner_checked = who != NULL;
    return succeeds(w, r);
}

static bool declare(struct world *w, const char *who, const char *name, const char *team,
                    const char *entry)
{
    char text[TEXT_BYTES];
    (void)snprintf(text, sizeof text,
                   "[{\"kind\":\"Producer\",\"name\":\"%s\",\"team\":\"%s\","
                   "\"principals\":[\"team/t/app\",\"team/u/app\",\"otto\"],"
                   "\"groups\":[\"s.a\",\"s.a-b\",\"free\"],\"internal\":[\"%s\"]}]",
                   name, team, entry);
    return apply_as(w, who, text);
}

static struct request *topic_request(struct world *w, enum request_kind kind, const char *name)
{
    struct request *r = world_request(w, kind);
    r->name = request_text(r, name);
    if (kind == REQUEST_TOPIC_CREATE)
        r->topic.partitions = r->topic.replicas = 1;
    return r;
}

static bool may(const struct view *v, const char *who, enum access_operation operation,
                const char *topic)
{
    char subject[TEXT_BYTES];
    struct access_question q = {.principal = slice_str(who),
                                .need = {operation, ACCESS_TOPIC},
                                .name = slice_str(topic),
                                .rules = v->access,
                                .view = v};
    bool is_allowed = access_allows(&q);
    (void)snprintf(subject, sizeof subject, "%s-value", topic);
    q.need.resource = ACCESS_SUBJECT;
    q.name = slice_str(subject);
    assert_int_equal(access_allows(&q), is_allowed);
    return is_allowed;
}

/* ---- any history ---- */

static size_t pick(struct world *w, size_t n)
{
    return (size_t)(world_random(w) % n);
}

/* Returns the member who has made the change, or NULL. */
static const char *take_step(struct world *w)
{
    char text[TEXT_BYTES];
    const char *topic = topics[pick(w, COUNT(topics))], *producer = producers[pick(w, 2)];
    size_t team = pick(w, 2);
    const char *who = pick(w, 2) ? members[team] : NULL;
    switch (pick(w, 10)) {
    case 0:
    case 1:
    case 2:
        (void)declare(w, who, producer, teams[team], entries[pick(w, COUNT(entries))]);
        return who;
    case 3: {
        struct result out = world_delete(w, DOCUMENT_PRODUCER, producer, NULL);
        result_free(&out);
        return NULL;
    }
    case 4:
        (void)snprintf(text, sizeof text,
                       "[{\"kind\":\"Policy\",\"name\":\"s\",\"prefix\":\"s.\",\"owner\":\"%s\","
                       "\"team_logins\":true}]",
                       teams[team]);
        (void)apply_as(w, NULL, text);
        return NULL;
    case 5:
        (void)snprintf(text, sizeof text,
                       "[{\"kind\":\"Topic\",\"name\":\"%s\",\"team\":\"%s\",\"value\":{\"format\":"
                       "\"bytes\"}}]",
                       topic, teams[team]);
        (void)apply_as(w, who, text);
        return who;
    case 6: {
        struct result out = world_delete(w, DOCUMENT_TOPIC, topic, "loses-records");
        result_free(&out);
        return NULL;
    }
    default:
        (void)succeeds(w, topic_request(w, REQUEST_TOPIC_CREATE, topic));
        return NULL;
    }
}

/* The Producer with the longest matching entry, found without the index. */
static const struct producer *model_producer(const struct view *v, const char *topic)
{
    const struct producer *found = NULL;
    for (size_t i = 0; i < COUNT(producers); i++) {
        const struct view_document *d =
            view_document_by_name(v, DOCUMENT_PRODUCER, slice_str(producers[i]));
        const struct producer *p = d ? &d->document->producer : NULL;
        if (p && access_patterns_fit(&p->internal, slice_str(topic)) &&
            (!found || p->internal.item[0].n > found->internal.item[0].n))
            found = p;
    }
    return found;
}

static void check_access(const struct view *v, const struct view_topic *t, const char *topic)
{
    const struct producer *p = model_producer(v, topic);
    for (enum access_operation op = ACCESS_READ; op <= ACCESS_DESCRIBE; op++) {
        assert_true(may(v, "ada", op, topic));
        assert_false(may(v, "otto", op, topic));
        assert_int_equal(may(v, "vic", op, topic), op == ACCESS_DESCRIBE);
        for (size_t i = 0; i < COUNT(teams); i++) {
            bool is_own = slice_eq_str(t->internal_team, teams[i]);
            assert_int_equal(may(v, members[i], op, topic), is_own);
            assert_int_equal(may(v, logins[i], op, topic),
                             is_own && p && slice_eq(p->team, t->internal_team));
        }
    }
}

/* Returns whether the topic is internal. */
static bool check_topic(const struct view *before, const struct view *v, const char *member,
                        const char *topic)
{
    const struct view_topic *was = view_topic_by_name(before, slice_str(topic));
    const struct view_topic *t = view_topic_by_name(v, slice_str(topic));
    if (!t || t->deleted)
        return false;
    bool existed = was && !was->deleted;
    if (existed && member && !t->contract) /* no member takes a topic, or gives one away */
        assert_true(slice_eq(was->internal_team, t->internal_team));
    if (existed && view_is_of_application(was) && member && t->contract)
        assert_true(slice_eq(was->internal_team, t->contract->team));
    if (existed && view_is_of_application(was) && !t->contract)
        assert_true(view_is_of_application(t));
    if (view_is_of_application(t))
        check_access(v, t, topic);
    else
        assert_true(may(v, "otto", ACCESS_READ, topic));
    return view_is_of_application(t);
}

static void test_histories(void **state)
{
    size_t internal_n = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world w;
        open_cluster(&w, "");
        w.random += seed;
        for (size_t step = 0; step < STEPS; step++) {
            const struct view *before = catalogue_view(w.a);
            const char *member = take_step(&w);
            const struct view *v = catalogue_view(w.b);
            for (size_t i = 0; i < COUNT(topics); i++)
                internal_n += check_topic(before, v, member, topics[i]);
            view_unref(before);
            view_unref(v);
        }
        world_close(&w);
    }
    assert_true(internal_n > STEPS);
}

static void test_who_may_declare(void **state)
{
    struct world w;
    (void)state;
    open_cluster(&w, "");
    assert_false(declare(&w, "tom", "p", "t", "free-*"));
    assert_false(declare(&w, "una", "p", "u", "s.a-*"));
    assert_false(declare(&w, NULL, "p", "u", "s.a-*"));
    assert_true(declare(&w, "tom", "p", "t", "s.a-*"));
    assert_false(declare(&w, "tom", "q", "t", "s.a-*"));
    assert_true(declare(&w, "tom", "q", "t", "s.a-b-*"));
    assert_true(declare(&w, NULL, "r", "u", "free-*"));
    assert_false(declare(&w, NULL, "s", "t", "free-x"));
    world_close(&w);
}

/* ---- settings ---- */

static bool configure(struct world *w, enum request_kind kind, const char *topic, const char *name,
                      const char *value)
{
    struct request *r = topic_request(w, kind, topic);
    struct view_config *config = arena_zalloc(&r->arena, 1, sizeof *config);
    *config =
        (struct view_config){request_text(r, name), value ? request_text(r, value) : SLICE_NULL};
    r->topic.config = config;
    r->topic.config_n = 1;
    return succeeds(w, r);
}

static void test_durability_and_limits(void **state)
{
    const enum request_kind create = REQUEST_TOPIC_CREATE, alter = REQUEST_CONFIG_SET;
    struct world w;
    (void)state;
    open_cluster(&w, ",\"retention\":{\"max\":\"1d\"},\"deletion\":{\"approval\":true}");
    world_node(&w, 2);
    world_node(&w, 3);
    assert_true(declare(&w, "tom", "p", "t", "s.a-*"));
    assert_true(configure(&w, create, "s.a-repartition", "retention.ms", "-1"));
    assert_false(configure(&w, create, "s.a-x", "retention.ms", "-1"));
    assert_false(configure(&w, create, "s.a-changelog", "cleanup.policy", "compact"));
    assert_true(configure(&w, create, "s.a-changelog", "cleanup.policy", "compact,delete"));
    assert_false(configure(&w, alter, "s.a-changelog", "retention.ms", "86400001"));
    assert_true(configure(&w, alter, "s.a-changelog", "retention.ms", "1000"));
    assert_true(configure(&w, alter, "s.a-changelog", "retention.ms", NULL));
    assert_true(configure(&w, alter, "s.a-changelog", "min.insync.replicas", NULL));
    const struct view *v = catalogue_view(w.a);
    const struct view_topic *t = view_topic_by_name(v, SLICE_LIT("s.a-changelog"));
    assert_int_equal(t->partition[0].replicas_n, 3);
    assert_int_equal(view_replicas_for(v, SLICE_LIT("s.a-new"), 1), 3);
    assert_int_equal(view_replicas_for(v, SLICE_LIT("s.other"), 1), 1);
    assert_int_equal(t->min_insync_replicas, 2);
    assert_int_equal(t->retention_ms, 86400000);
    view_unref(v);
    assert_true(succeeds(&w, topic_request(&w, REQUEST_TOPIC_DELETE, "s.a-changelog")));
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_histories),
        cmocka_unit_test(test_who_may_declare),
        cmocka_unit_test(test_durability_and_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
