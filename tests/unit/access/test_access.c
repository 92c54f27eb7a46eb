/* The rules of who may do what: each sentence of docs/how-to/permissions.md that says who wins, and
 * the compiled rules against the documents read one by one. */
#include "access/rules.h"
#include "access/seen.h"
#include "base/mem.h"
#include "policy/access/issuer_groups.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { DOCUMENTS_MAX = 400 };

struct world {
    struct document *document[DOCUMENTS_MAX];
    size_t n;
    struct access_rules *rules;
};

/* Topics that begin with "shop." are the team shop's; those with "none." do not exist. */
static struct slice team_of(const struct view *v, struct slice topic, bool of_subjects, bool *known)
{
    (void)v;
    (void)of_subjects;
    *known = !slice_starts(topic, SLICE_LIT("none."));
    return slice_starts(topic, SLICE_LIT("shop.")) ? SLICE_LIT("shop") : SLICE_NULL;
}

static struct document *parse(const char *json)
{
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    struct err err = {0};
    assert_int_equal(json_parse(&doc, slice_str(json), NULL, &err), 0);
    struct document *d = document_parse(&doc, 0, &errors);
    if (!d)
        fail_msg("%s: %s %s", json, errors.item[0].pointer, errors.item[0].detail);
    json_free(&doc);
    return d;
}

static void compile(struct world *w)
{
    struct access_builder *b = access_begin(team_of);
    for (size_t i = 0; i < w->n; i++)
        access_add(b, w->document[i]);
    access_unref(w->rules);
    w->rules = access_end(b);
}

static void add(struct world *w, const char *json)
{
    assert_true(w->n < DOCUMENTS_MAX);
    w->document[w->n++] = parse(json);
    compile(w);
}

static void end(struct world *w)
{
    for (size_t i = 0; i < w->n; i++)
        document_free(w->document[i]);
    access_unref(w->rules);
    *w = (struct world){0};
}

static bool may(const struct world *w, const char *who, enum access_operation operation,
                enum access_resource resource, const char *name)
{
    struct access_question q = {.principal = slice_str(who),
                                .need = {operation, resource},
                                .name = slice_str(name),
                                .host = SLICE_LIT("10.0.0.1"),
                                .rules = w->rules};
    return access_allows(&q);
}

#define GRANT "{\"kind\":\"Grant\",\"name\":"

static void test_off(void **state)
{
    (void)state;
    struct world w = {0};
    assert_true(may(&w, "anybody", ACCESS_ALTER, ACCESS_CLUSTER, NULL));
    compile(&w);
    assert_false(may(&w, "anybody", ACCESS_DESCRIBE, ACCESS_TOPIC, "t"));
    struct access_question root = {
        .root = true, .need = {ACCESS_ALTER, ACCESS_SECRET}, .rules = w.rules};
    assert_true(access_allows(&root));
    end(&w);
}

static void test_roles(void **state)
{
    (void)state;
    struct world w = {0};
    add(&w, GRANT "\"a\",\"principals\":[\"alice\"],\"role\":\"consumer\",\"topics\":[\"shop.*\"],"
                  "\"groups\":[\"alice-*\"]}");
    assert_true(may(&w, "alice", ACCESS_READ, ACCESS_TOPIC, "shop.orders"));
    assert_true(may(&w, "alice", ACCESS_DESCRIBE, ACCESS_TOPIC, "shop."));
    assert_false(may(&w, "alice", ACCESS_WRITE, ACCESS_TOPIC, "shop.orders"));
    assert_false(may(&w, "alice", ACCESS_READ, ACCESS_TOPIC, "shop"));
    assert_true(may(&w, "alice", ACCESS_READ, ACCESS_GROUP, "alice-1"));
    assert_false(may(&w, "alice", ACCESS_READ, ACCESS_GROUP, "other"));
    assert_true(may(&w, "alice", ACCESS_DESCRIBE, ACCESS_SUBJECT, ":.ctx:shop.orders-value"));
    assert_false(may(&w, "alice", ACCESS_DESCRIBE, ACCESS_SUBJECT, "bank.orders-value"));
    assert_false(may(&w, "bob", ACCESS_READ, ACCESS_TOPIC, "shop.orders"));
    add(&w, GRANT "\"o\",\"principals\":[\"olga\"],\"role\":\"operator\"}");
    assert_true(may(&w, "olga", ACCESS_ALTER, ACCESS_CLUSTER, NULL));
    assert_false(may(&w, "olga", ACCESS_ALTER, ACCESS_GRANT, "a"));
    assert_false(may(&w, "olga", ACCESS_READ, ACCESS_TOPIC, "shop.orders"));
    assert_false(access_has_administrator(w.rules));
    add(&w,
        GRANT "\"m\",\"principals\":[\"watch\"],\"operations\":[\"describe\"],\"cluster\":true}");
    assert_true(may(&w, "watch", ACCESS_DESCRIBE, ACCESS_CLUSTER, NULL));
    assert_false(may(&w, "watch", ACCESS_DESCRIBE, ACCESS_SECRET, NULL));
    assert_false(may(&w, "watch", ACCESS_DESCRIBE, ACCESS_AUDIT, NULL));
    assert_false(may(&w, "olga", ACCESS_ALTER, ACCESS_SECRET, NULL));
    add(&w, GRANT "\"u\",\"principals\":[\"aud\"],\"role\":\"auditor\"}");
    assert_true(may(&w, "aud", ACCESS_DESCRIBE, ACCESS_SECRET, NULL));
    assert_false(may(&w, "aud", ACCESS_ALTER, ACCESS_SECRET, NULL));
    assert_false(may(&w, "aud", ACCESS_ALTER, ACCESS_CLUSTER, NULL)); /* a backup has the digests */
    add(&w, GRANT "\"r\",\"principals\":[\"ada\"],\"role\":\"administrator\"}");
    assert_true(access_has_administrator(w.rules));
    assert_true(may(&w, "ada", ACCESS_ALTER, ACCESS_SECRET, NULL));
    assert_true(may(&w, "ada", ACCESS_READ, ACCESS_TOPIC, "any"));
    end(&w);
}

static void test_deny(void **state)
{
    (void)state;
    struct world w = {0};
    add(&w, GRANT "\"all\",\"principals\":[\"*\"],\"operations\":[\"read\"],\"topics\":[\"*\"]}");
    assert_true(may(&w, "anonymous", ACCESS_READ, ACCESS_TOPIC, "pay.cards"));
    add(&w, GRANT "\"no\",\"principals\":[\"*\"],\"operations\":[\"all\"],\"topics\":[\"pay.*\"],"
                  "\"effect\":\"deny\"}");
    assert_false(may(&w, "anonymous", ACCESS_READ, ACCESS_TOPIC, "pay.cards"));
    assert_false(may(&w, "anonymous", ACCESS_DESCRIBE, ACCESS_TOPIC, "pay.cards"));
    assert_true(may(&w, "anonymous", ACCESS_READ, ACCESS_TOPIC, "shop.orders"));
    add(&w, GRANT "\"yes\",\"principals\":[\"eve\"],\"operations\":[\"read\"],"
                  "\"topics\":[\"pay.cards\"]}");
    assert_false(may(&w, "eve", ACCESS_READ, ACCESS_TOPIC, "pay.cards"));
    struct access_answer answer;
    access_decide(&(struct access_question){.principal = SLICE_LIT("eve"),
                                            .need = {ACCESS_READ, ACCESS_TOPIC},
                                            .name = SLICE_LIT("pay.cards"),
                                            .rules = w.rules},
                  &answer);
    assert_true(slice_eq_str(answer.rule, "no") && answer.why == ACCESS_BY_GRANT);
    end(&w);
}

static void test_hosts(void **state)
{
    (void)state;
    struct world w = {0};
    add(&w, GRANT "\"h\",\"principals\":[\"a\"],\"operations\":[\"write\"],\"topics\":[\"t\"],"
                  "\"hosts\":[\"10.0.0.2\"]}");
    assert_false(may(&w, "a", ACCESS_WRITE, ACCESS_TOPIC, "t"));
    add(&w, GRANT "\"i\",\"principals\":[\"a\"],\"operations\":[\"write\"],\"topics\":[\"t\"],"
                  "\"hosts\":[\"10.0.0.2\",\"10.0.0.1\"]}");
    assert_true(may(&w, "a", ACCESS_WRITE, ACCESS_TOPIC, "t"));
    end(&w);
}

static void test_teams(void **state)
{
    (void)state;
    struct world w = {0};
    add(&w, "{\"kind\":\"Team\",\"name\":\"shop\",\"members\":[\"sam\",\"sue\"]}");
    assert_true(may(&w, "sam", ACCESS_WRITE, ACCESS_TOPIC, "shop.orders"));
    assert_true(may(&w, "sam", ACCESS_ALTER, ACCESS_SUBJECT, "shop.orders-value"));
    assert_true(may(&w, "sam", ACCESS_ALTER, ACCESS_TOPIC, "none.yet")); /* a new contract */
    assert_false(may(&w, "sam", ACCESS_CREATE, ACCESS_TOPIC, "none.yet"));
    assert_false(may(&w, "sam", ACCESS_READ, ACCESS_TOPIC, "bank.orders"));
    assert_false(may(&w, "tom", ACCESS_READ, ACCESS_TOPIC, "shop.orders"));
    assert_true(slice_eq_str(access_team(w.rules, SLICE_LIT("sam"), 0), "shop"));
    assert_null(access_team(w.rules, SLICE_LIT("sam"), 1).p);
    add(&w, GRANT "\"g\",\"principals\":[\"team:shop\"],\"operations\":[\"read\"],"
                  "\"topics\":[\"bank.orders\"]}");
    assert_true(may(&w, "sue", ACCESS_READ, ACCESS_TOPIC, "bank.orders"));
    assert_false(may(&w, "team:shop", ACCESS_READ, ACCESS_TOPIC, "bank.accounts"));
    add(&w, "{\"kind\":\"Producer\",\"name\":\"app\",\"team\":\"shop\",\"topics\":[\"bank.in\"],"
            "\"principals\":[\"app-1\"]}");
    assert_true(may(&w, "app-1", ACCESS_WRITE, ACCESS_TOPIC, "bank.in"));
    assert_false(may(&w, "app-1", ACCESS_READ, ACCESS_TOPIC, "bank.in"));
    end(&w);
}

/* "Any one": something that is allowed and not denied. */
static void test_any(void **state)
{
    (void)state;
    struct world w = {0};
    add(&w, GRANT "\"a\",\"principals\":[\"a\"],\"operations\":[\"write\"],\"topics\":[\"x.*\"]}");
    assert_true(may(&w, "a", ACCESS_WRITE, ACCESS_TOPIC, NULL));
    assert_false(may(&w, "a", ACCESS_READ, ACCESS_TOPIC, NULL));
    assert_false(may(&w, "b", ACCESS_WRITE, ACCESS_TOPIC, NULL));
    add(&w, GRANT "\"d\",\"principals\":[\"*\"],\"operations\":[\"write\"],\"topics\":[\"*\"],"
                  "\"effect\":\"deny\"}");
    assert_false(may(&w, "a", ACCESS_WRITE, ACCESS_TOPIC, NULL));
    end(&w);
}

static void test_token(void **state)
{
    (void)state;
    struct world w = {0};
    struct slice prefix = SLICE_LIT("shop.*");
    struct access_bounds b = {.role = ACCESS_ROLE_OWNER, .topics = &prefix, .topics_n = 1};
    struct access_question q = {.principal = SLICE_LIT("ci"),
                                .need = {ACCESS_ALTER, ACCESS_TOPIC},
                                .name = SLICE_LIT("shop.orders"),
                                .bounds = &b};
    for (int on = 0; on < 2; on++) {
        q.need.operation = ACCESS_ALTER;
        q.name = SLICE_LIT("shop.orders");
        assert_true(access_allows(&q));
        q.name = SLICE_LIT("bank.orders");
        assert_false(access_allows(&q));
        q.need = (struct access_need){ACCESS_ALTER, ACCESS_CLUSTER};
        assert_false(access_allows(&q));
        /* Of some topics nobody administers the cluster. */
        b.role = ACCESS_ROLE_ADMINISTRATOR;
        q.need = (struct access_need){ACCESS_ALTER, ACCESS_SECRET};
        assert_false(access_allows(&q));
        b.role = ACCESS_ROLE_OWNER;
        q.need = (struct access_need){ACCESS_ALTER, ACCESS_TOPIC};
        compile(&w);
        q.rules = w.rules;
    }
    add(&w, GRANT "\"d\",\"principals\":[\"ci\"],\"operations\":[\"alter\"],"
                  "\"topics\":[\"shop.orders\"],\"effect\":\"deny\"}");
    q.rules = w.rules;
    q.name = SLICE_LIT("shop.orders");
    assert_false(access_allows(&q));
    q.name = SLICE_LIT("shop.carts");
    assert_true(access_allows(&q));
    end(&w);
}

/* ---- against the documents read one by one ---- */

static uint32_t dice = 7;
static unsigned roll(unsigned n)
{
    dice = dice * 1664525 + 1013904223;
    return (dice >> 8) % n;
}

static const char *const names[] = {"a", "ab", "abc", "abcd", "b", "ba", "a.b", "c"};
static const char *const patterns[] = {"*", "a*", "a", "ab*", "ab", "abc*", "b*", "c", "a.*"};
static const char *const people[] = {"p", "q", "*"};

static bool plainly(const struct world *w, const char *who, struct slice name)
{
    bool allowed = false;
    for (size_t i = 0; i < w->n; i++) {
        const struct grant *g = &w->document[i]->grant;
        struct slice p = g->principals.item[0];
        if (!slice_eq_str(p, who) && !slice_eq_str(p, "*"))
            continue;
        for (size_t k = 0; k < g->topics.n; k++)
            if (access_pattern_fits(g->topics.item[k], name)) {
                if (g->deny)
                    return false;
                allowed = true;
            }
    }
    return allowed;
}

static void test_random(void **state)
{
    (void)state;
    for (int round = 0; round < 300; round++) {
        struct world w = {0};
        unsigned n = 1 + roll(12);
        for (unsigned i = 0; i < n; i++) {
            char json[300];
            snprintf(json, sizeof json,
                     GRANT "\"g%u\",\"principals\":[\"%s\"],\"operations\":[\"read\"],"
                           "\"topics\":[\"%s\"],\"effect\":\"%s\"}",
                     i, people[roll(3)], patterns[roll(9)], roll(4) ? "allow" : "deny");
            w.document[w.n++] = parse(json);
        }
        compile(&w);
        for (size_t i = 0; i < sizeof names / sizeof *names; i++)
            for (int who = 0; who < 2; who++)
                assert_int_equal(may(&w, people[who], ACCESS_READ, ACCESS_TOPIC, names[i]),
                                 plainly(&w, people[who], slice_str(names[i])));
        end(&w);
    }
}

static void test_seen(void **state)
{
    (void)state;
    struct access_seen *s = access_seen_new(1);
    char name[32];
    for (int i = 0; i < ACCESS_SEEN_MAX + 10; i++) {
        snprintf(name, sizeof name, "t%d", i % (ACCESS_SEEN_MAX + 5));
        struct access_question q = {.principal = SLICE_LIT("p"),
                                    .need = {ACCESS_READ, ACCESS_TOPIC},
                                    .name = slice_str(name)};
        access_seen_add(s, &q, 2, 1000 + i);
        access_seen_add(s, &q, 1, 1000 + i);
    }
    struct access_seen_row row;
    size_t at = 0, n = 0;
    while (access_seen_next(s, &at, &row)) {
        assert_int_equal(row.times % 3, 0);
        assert_true(slice_eq_str(row.principal, "p") && row.name.p[0] == 't');
        n++;
    }
    assert_true(n > ACCESS_SEEN_MAX / 2 && n <= ACCESS_SEEN_MAX);
    /* A monitor that describes everything displaces none of these rows. */
    for (int i = 0; i < 2 * ACCESS_SEEN_MAX; i++) {
        snprintf(name, sizeof name, "d%d", i);
        struct access_question q = {.principal = SLICE_LIT("monitor"),
                                    .need = {ACCESS_DESCRIBE, ACCESS_TOPIC},
                                    .name = slice_str(name)};
        access_seen_add(s, &q, 1, 100000 + 100 * i);
    }
    for (at = 0; access_seen_next(s, &at, &row);)
        n -= row.need.operation == ACCESS_READ;
    assert_int_equal(n, 0);
    access_seen_free(s);
}

/* What outlives a restart is all of it, or nothing. */
static void test_seen_kept(void **state)
{
    (void)state;
    struct access_seen *s = access_seen_new(1), *t = access_seen_new(2);
    struct access_question q = {.principal = SLICE_LIT("ada"),
                                .need = {ACCESS_WRITE, ACCESS_TOPIC},
                                .name = SLICE_LIT("shop.orders"),
                                .host = SLICE_LIT("10.0.0.1")};
    struct access_question cluster = {.need = {ACCESS_CREATE, ACCESS_CLUSTER}};
    struct bytes file = {0};
    struct access_seen_row row;
    char subject[300]; /* its length does not fit in one byte */
    memset(subject, 'x', sizeof subject);
    cluster.principal = slice_of(subject, sizeof subject);
    access_seen_add(s, &q, 3, 1000);
    access_seen_add(s, &cluster, 1, 2000);
    access_seen_write(s, &file);
    size_t n = file.n, at = 0;
    for (size_t i = 0; i < n; i++) { /* cut or damaged anywhere */
        assert_false(access_seen_read(t, slice_of(file.p, i)));
        file.p[i] ^= 1;
        assert_false(access_seen_read(t, slice_of(file.p, n)));
        file.p[i] ^= 1;
    }
    assert_false(access_seen_next(t, &at, &row));
    bytes_add_str(&file, "what a longer one left");
    assert_true(access_seen_read(t, bytes_slice(&file)));
    assert_true(access_seen_next(t, &at, &row) && row.times == 3 && row.last_ms == 1000);
    assert_true(slice_eq(row.principal, q.principal) && slice_eq(row.host, q.host) &&
                slice_eq(row.name, q.name) && row.need.operation == ACCESS_WRITE);
    assert_true(access_seen_next(t, &at, &row) && !row.name.p && row.last_ms == 2000);
    assert_true(slice_eq(row.principal, cluster.principal));
    assert_false(access_seen_next(t, &at, &row));
    access_seen_forget_old(t, 1000 + ACCESS_SEEN_MS);
    at = 0;
    assert_true(access_seen_next(t, &at, &row) && row.last_ms == 2000);
    assert_false(access_seen_next(t, &at, &row));
    bytes_free(&file);
    access_seen_free(s);
    access_seen_free(t);
}

/* A team has the subjects of its topics, and no more of the registry. */
static void test_registry(void **state)
{
    (void)state;
    static const char *const others[] = {NULL,
                                         "",
                                         ":.dev:",
                                         "none.free-value",
                                         "none.Order",
                                         ":.dev:none.Order",
                                         "bank.a-value/shop.a-value"};
    struct world w = {0};
    struct slice prefix = SLICE_LIT("shop.*");
    struct access_bounds b = {.role = ACCESS_ROLE_ADMINISTRATOR, .topics = &prefix, .topics_n = 1};
    add(&w, "{\"kind\":\"Team\",\"name\":\"shop\",\"members\":[\"sam\"]}");
    add(&w, GRANT "\"o\",\"principals\":[\"oli\"],\"role\":\"owner\",\"topics\":[\"shop.a\"]}");
    add(&w, GRANT "\"r\",\"principals\":[\"ada\"],\"role\":\"administrator\"}");
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        struct access_question q = {.principal = SLICE_LIT("ada"),
                                    .need = {ACCESS_ALTER, ACCESS_SUBJECT},
                                    .name = slice_str(others[i]),
                                    .bounds = &b};
        assert_false(access_allows(&q));
        q.rules = w.rules;
        assert_false(access_allows(&q));
        assert_false(may(&w, "sam", ACCESS_ALTER, ACCESS_SUBJECT, others[i]));
        assert_false(may(&w, "oli", ACCESS_ALTER, ACCESS_SUBJECT, others[i]));
        assert_true(may(&w, "ada", ACCESS_ALTER, ACCESS_SUBJECT, others[i]));
    }
    assert_true(may(&w, "sam", ACCESS_DESCRIBE, ACCESS_SUBJECT, NULL));
    assert_true(may(&w, "oli", ACCESS_ALTER, ACCESS_SUBJECT, "shop.a-value"));
    assert_true(may(&w, "oli", ACCESS_DESCRIBE, ACCESS_SUBJECT, "shop.a-value/x/money.proto"));
    end(&w);
}

/* Whatever its role and its principal, and whether access is on or off. */
static void test_token_for_some(void **state)
{
    (void)state;
    static const struct access_need beyond[] = {{ACCESS_ALTER, ACCESS_TEAM},
                                                {ACCESS_DELETE, ACCESS_TEAM},
                                                {ACCESS_ALTER, ACCESS_GRANT},
                                                {ACCESS_DELETE, ACCESS_GRANT},
                                                {ACCESS_ALTER, ACCESS_CLUSTER},
                                                {ACCESS_ALTER, ACCESS_QUOTA},
                                                {ACCESS_DESCRIBE, ACCESS_GROUP},
                                                {ACCESS_DELETE, ACCESS_GROUP},
                                                {ACCESS_DESCRIBE, ACCESS_AUDIT},
                                                {ACCESS_DESCRIBE, ACCESS_SECRET},
                                                {ACCESS_WRITE, ACCESS_TRANSACTIONAL_ID}};
    struct world w = {0};
    struct slice prefix = SLICE_LIT("shop.*");
    struct access_bounds b = {.role = ACCESS_ROLE_NONE, .topics = &prefix, .topics_n = 1};
    struct access_question q = {.principal = SLICE_LIT("ada"), .bounds = &b};
    add(&w, GRANT "\"r\",\"principals\":[\"ada\"],\"role\":\"administrator\"}");
    for (int on = 0; on < 2; on++) {
        q.rules = on ? w.rules : NULL;
        q.name = SLICE_LIT("bank");
        for (b.role = ACCESS_ROLE_NONE; b.role < ACCESS_ROLE_END; b.role++)
            for (size_t i = 0; i < sizeof beyond / sizeof *beyond; i++) {
                q.need = beyond[i];
                assert_false(access_allows(&q));
            }
        b.role = ACCESS_ROLE_OWNER;
        q.need = (struct access_need){ACCESS_DELETE, ACCESS_GROUP};
        q.name = SLICE_LIT("shop.readers");
        assert_true(access_allows(&q));
    }
    end(&w);
}

static void test_seen_keeps_groups(void **state)
{
    (void)state;
    struct access_seen *s = access_seen_new(1), *t = access_seen_new(2);
    struct access_question q = {.principal = SLICE_LIT("ada"), .need = {ACCESS_READ, ACCESS_TOPIC}};
    struct bytes file = {0};
    struct access_seen_row row;
    size_t at = 0;
    access_seen_add(s, &q, 1, 1000);
    q.issuer_groups = SLICE_LIT("0123456789abcdefghij");
    access_seen_add(s, &q, 1, 1000);
    access_seen_write(s, &file);
    assert_true(access_seen_read(t, bytes_slice(&file)));
    assert_true(access_seen_next(t, &at, &row) && row.issuer_groups.n == 0);
    assert_true(access_seen_next(t, &at, &row) && slice_eq(row.issuer_groups, q.issuer_groups) &&
                slice_eq(row.principal, q.principal));
    bytes_free(&file);
    access_seen_free(s);
    access_seen_free(t);
}

static bool is_cleared(const struct world *w, struct access_question q, const char *who,
                       const char *topic)
{
    struct access_answer answer;
    q.principal = slice_str(who);
    q.name = slice_str(topic);
    q.rules = w->rules;
    access_decide_clearance(&q, &answer);
    return answer.allowed;
}

static void test_clearance(void **state)
{
    (void)state;
    const struct access_question plain = {0};
    const struct slice prefix = SLICE_LIT("shop.a*");
    const struct access_bounds bounds = {
        .role = ACCESS_ROLE_ADMINISTRATOR, .topics = &prefix, .topics_n = 1};
    const struct access_question token = {.bounds = &bounds};
    uint8_t digest[ISSUER_GROUP_BYTES];
    struct world w = {0};
    add(&w, "{\"kind\":\"Team\",\"name\":\"shop\",\"members\":[\"sam\",\"sue\"]}");
    add(&w, GRANT "\"a\",\"principals\":[\"sam\"],\"role\":\"administrator\"}");
    add(&w, GRANT "\"b\",\"principals\":[\"*\"],\"operations\":[\"all\"],\"topics\":[\"*\"],"
                  "\"cluster\":true}");
    assert_false(is_cleared(&w, plain, "sam", "shop.a") || is_cleared(&w, token, "sam", "shop.a"));
    assert_true(is_cleared(&w, (struct access_question){.root = true}, "x", "shop.a"));
    end(&w);

    add(&w, "{\"kind\":\"Team\",\"name\":\"help\",\"members\":[\"sam\",\"sue\"]}");
    add(&w, GRANT "\"c\",\"principals\":[\"team:help\"],\"issuer_groups\":[\"dpo\"],"
                  "\"topics\":[\"shop.*\"],\"personal\":true}");
    assert_true(is_cleared(&w, plain, "sam", "shop.b") &&
                is_cleared(&w, plain, "team:help", "shop.b"));
    assert_false(is_cleared(&w, plain, "sam", "hr.a") || is_cleared(&w, plain, "bob", "shop.a"));
    assert_false(may(&w, "sam", ACCESS_DESCRIBE, ACCESS_TOPIC, "shop.a"));
    assert_true(is_cleared(&w, token, "sam", "shop.a") && !is_cleared(&w, token, "sam", "shop.b"));
    issuer_group_digest(SLICE_LIT("dpo"), digest);
    assert_true(
        is_cleared(&w, (struct access_question){.issuer_groups = slice_of(digest, sizeof digest)},
                   "bob", "shop.a"));

    add(&w, GRANT "\"d\",\"principals\":[\"sue\"],\"topics\":[\"shop.a\"],\"personal\":true,"
                  "\"effect\":\"deny\"}");
    assert_true(is_cleared(&w, plain, "sue", "shop.b") && !is_cleared(&w, plain, "sue", "shop.a"));
    add(&w, GRANT "\"e\",\"principals\":[\"ops\"],\"role\":\"operator\",\"personal\":true,"
                  "\"hosts\":[\"10.0.0.1\"]}");
    assert_true(
        is_cleared(&w, (struct access_question){.host = SLICE_LIT("10.0.0.1")}, "ops", "x"));
    assert_false(is_cleared(&w, plain, "ops", "x"));
    end(&w);
}

/* Principals of the same Grants share their compiled permissions, until another Grant lists one. */
static void test_shared_permissions(void **state)
{
    struct world w = {0};
    (void)state;
    add(&w, GRANT "\"all\",\"role\":\"producer\",\"principals\":[\"a\",\"b\",\"c\",\"d\"],"
                  "\"topics\":[\"x\",\"y\"]}");
    add(&w, GRANT
        "\"more\",\"role\":\"producer\",\"principals\":[\"b\",\"e\",\"c\"],\"topics\":[\"z\"]}");
    add(&w, GRANT "\"less\",\"effect\":\"deny\",\"role\":\"producer\",\"principals\":[\"c\",\"d\"],"
                  "\"topics\":[\"x\"]}");
    static const char *const expected[][2] = {
        {"a", "xy"}, {"b", "xyz"}, {"c", "yz"}, {"d", "y"}, {"e", "z"}};
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++)
        for (char topic[] = "x"; topic[0] <= 'z'; topic[0]++)
            assert_int_equal(may(&w, expected[i][0], ACCESS_WRITE, ACCESS_TOPIC, topic),
                             strstr(expected[i][1], topic) != NULL);
    end(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_off),
        cmocka_unit_test(test_roles),
        cmocka_unit_test(test_deny),
        cmocka_unit_test(test_hosts),
        cmocka_unit_test(test_teams),
        cmocka_unit_test(test_any),
        cmocka_unit_test(test_token),
        cmocka_unit_test(test_random),
        cmocka_unit_test(test_shared_permissions),
        cmocka_unit_test(test_seen),
        cmocka_unit_test(test_seen_kept),
        cmocka_unit_test(test_seen_keeps_groups),
        cmocka_unit_test(test_registry),
        cmocka_unit_test(test_token_for_some),
        cmocka_unit_test(test_clearance),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
