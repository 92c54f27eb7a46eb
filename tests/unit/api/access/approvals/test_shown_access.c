/* The member "access" of a plan must agree with what brokers enforce. Random changes are applied,
 * and every permission of every person is compared before and after: each line must be true, and
 * each change of a permission must have a line.
 *
 *   test_api_shown_access [FIRST_SEED COUNT [trace]] */
#include "drafts.h"

#include "access/rules.h"
#include "base/json_value.h"
#include "base/mem.h"
#include "base/random.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/view_permits.h"
#include "policy/access/ownership.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { STEPS = 120, GATE_SEEDS = 12, LINES_MAX = 100, READS = 1 << ACCESS_READ };

struct line {
    struct slice text, change, who, name;
    enum access_resource resource;
    unsigned operations;
};

struct history {
    struct company company;
    struct observation before, after;
    struct map no_names;
    uint64_t random;
    struct arena arena;
    struct line line[LINES_MAX];
    size_t lines_n;
    bool traces;
    const char *violation;
};

static size_t pick(struct history *h, size_t n)
{
    return (size_t)random_below(&h->random, n);
}

static unsigned operations_named(const struct json_doc *doc, uint32_t list, struct arena *a)
{
    unsigned bits = 0;
    enum access_operation o;
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
        bits |= access_operation_parse(json_string(doc, i, a), &o) ? 1U << o : HAS_CLEARANCE;
    return bits;
}

/* Returns false if the response leaves lines out. */
static bool read_lines(struct history *h)
{
    struct json_doc doc = {0};
    struct arena *a = &h->arena;
    assert_int_equal(json_parse(&doc, arena_copy(a, bytes_slice(&h->company.response)), NULL, NULL),
                     0);
    uint32_t list = json_get(&doc, 0, "access");
    h->lines_n = 0;
    for (uint32_t i = list == JSON_NONE ? list : json_first(&doc, list); i != JSON_NONE;
         i = json_sibling(&doc, list, i)) {
        struct line *l = &h->line[h->lines_n++];
        *l =
            (struct line){.text = json_get_text(&doc, i, "text", a),
                          .change = json_get_text(&doc, i, "change", a),
                          .who = json_get_text(&doc, i, "who", a),
                          .name = json_get_text(&doc, i, "name", a),
                          .operations = operations_named(&doc, json_get(&doc, i, "operations"), a)};
        (void)access_resource_parse(json_get_text(&doc, i, "resource", a), &l->resource);
        if (h->traces)
            (void)printf("    %.*s\n", SLICE_FMT(l->text));
    }
    bool is_complete = json_get(&doc, 0, "access_omitted") == JSON_NONE;
    json_free(&doc);
    return is_complete;
}

/* ---- the comparison ---- */

static unsigned meaningful_operations(enum access_resource resource)
{
    if (resource == ACCESS_TOPIC)
        return READS | 1U << ACCESS_WRITE | 1U << ACCESS_CREATE | 1U << ACCESS_DELETE |
               1U << ACCESS_ALTER | HAS_CLEARANCE;
    if (resource == ACCESS_GROUP)
        return READS | 1U << ACCESS_DELETE;
    return resource == ACCESS_TRANSACTIONAL_ID ? 1U << ACCESS_WRITE : 0;
}

static bool is_about(const struct line *l, size_t x)
{
    return l->resource == resource_type(x) &&
           access_pattern_fits(l->name, slice_str(resource_name(x)));
}

static bool has_text(const struct line *l, const char *text)
{
    return memmem(l->text.p, l->text.n, text, strlen(text)) != NULL;
}

static bool includes(const struct history *h, struct slice who, enum person p)
{
    const struct slice name = slice_str(person_names[p]);
    if (slice_take(&who, "team:"))
        return slice_eq(team_login_team(name), who) ||
               (h->before.teams[p] | h->after.teams[p]) & 1U << team_of(who);
    return access_pattern_fits(who, name) || (p == GUEST && slice_eq_str(who, "analysts"));
}

/* A line about a prefix considers existing topics and unknown names, but not those names without a
 * topic for which other rules make an exception. */
static bool may_be_exception(const struct history *h, const struct line *l, size_t x)
{
    return pattern_is_prefix(l->name) && x < TOPIC_NAMES && !h->after.topic[x].exists;
}

static unsigned shown_for(const struct history *h, const char *change, enum person p, size_t x)
{
    unsigned bits = 0;
    for (size_t i = 0; i < h->lines_n; i++) {
        const struct line *l = &h->line[i];
        if (l->resource == ACCESS_TEAM && includes(h, l->who, p))
            return ~0U; /* the person gets or loses a team's Grants and denies */
        if (!is_about(l, x) || !includes(h, l->who, p))
            continue;
        if (may_be_exception(h, l, x))
            return ~0U;
        bits |= slice_eq_str(l->change, change) ? l->operations : 0;
    }
    return bits;
}

static void check_is_shown(struct history *h, enum person p, size_t host, size_t x)
{
    const unsigned was = h->before.effective.of[p][host][x],
                   now = h->after.effective.of[p][host][x];
    unsigned mask = meaningful_operations(resource_type(x));
    if (x < TOPIC_NAMES && !h->after.topic[x].exists) /* any member may submit a first contract */
        mask &= ~(1U << ACCESS_ALTER);
    unsigned gained = now & ~was & mask;
    if (host == 0 && gained & READS && x < TOPIC_NAMES && h->after.topic[x].is_masked &&
        p != GUEST && now & h->after.effective.of[p][1][x] & HAS_CLEARANCE)
        gained |= HAS_CLEARANCE;
    gained &= gained ? ~shown_for(h, "gains", p, x) : 0;
    const unsigned lost = was & ~now & mask ? was & ~now & mask & ~shown_for(h, "loses", p, x) : 0;
    if (gained | lost)
        h->violation = arena_printf(&h->arena, "not shown: %s gains %#x and loses %#x on %s %s",
                                    person_names[p], gained, lost,
                                    access_resource_name(resource_type(x)), resource_name(x));
}

/* The person who has exactly what the holder has, or PEOPLE. */
static enum person person_of(const struct line *l)
{
    struct slice who = l->who;
    if (has_text(l, "a deny ends")) /* it holds only where a rule allows */
        return PEOPLE;
    if (slice_take(&who, "team:"))
        return (enum person)(FIRST_WITNESS + team_of(who));
    enum person p = 0;
    while (p < PEOPLE && !slice_eq_str(who, person_names[p]))
        p++;
    return p;
}

/* Grants can name all the observed hosts. */
static unsigned from_other_host(const struct history *h, enum person p, size_t x)
{
    struct caller c = company_caller(p, 0);
    struct access_question q;
    struct access_answer clearance;
    unsigned bits = 0;
    caller_set_address(&c, SLICE_LIT("198.51.100.1:5000"));
    (void)view_question_of(h->after.view, &c, &q);
    q.name = slice_str(resource_name(x));
    for (enum access_operation o = ACCESS_READ; o <= ACCESS_ALTER; o++)
        if (view_permits_client(q.view, &c, (struct access_need){o, resource_type(x)}, q.name))
            bits |= 1U << o;
    access_decide_clearance(&q, &clearance);
    return bits | (clearance.allowed ? HAS_CLEARANCE : 0);
}

/* A line about a prefix may be true only of a name that is not observed. */
static void check_is_true(struct history *h, const struct line *l, size_t x)
{
    const enum person p = person_of(l);
    const bool says_lacks = slice_eq_str(l->change, "lacks");
    if (p == PEOPLE || !is_about(l, x) || (pattern_is_prefix(l->name) && !says_lacks) ||
        may_be_exception(h, l, x))
        return;
    const unsigned first = h->after.effective.of[p][0][x], second = h->after.effective.of[p][1][x];
    const unsigned third = from_other_host(h, p, x);
    const unsigned stated = l->operations & meaningful_operations(l->resource);
    if (says_lacks || slice_eq_str(l->change, "loses") ? stated & first & second & third
                                                       : stated & ~(first | second | third))
        h->violation =
            arena_printf(&h->arena, "not true of %s: %.*s", resource_name(x), SLICE_FMT(l->text));
}

static void compare(struct history *h)
{
    for (size_t x = 0; x < RESOURCES; x++) {
        for (size_t i = 0; i < h->lines_n; i++)
            check_is_true(h, &h->line[i], x);
        if (x < TOPIC_NAMES && (h->before.topic[x].exists != h->after.topic[x].exists ||
                                h->before.topic[x].keeper != h->after.topic[x].keeper))
            continue;
        for (enum person p = 0; p < PEOPLE; p++)
            for (size_t host = 0; host < HOSTS; host++)
                check_is_shown(h, p, host, x);
    }
}

/* ---- the changes ---- */

static void observe(struct history *h)
{
    if (h->before.view)
        view_unref(h->before.view);
    h->before = h->after;
    observation_take(&h->after, catalogue_view(h->company.catalogue), &h->no_names);
}

/* `who` is NULL for root, from whom no line is hidden. */
static void request(struct history *h, const struct actor *who, const char *line, const char *body)
{
    struct call_result reply = company_call(&h->company, who, line, body);
    if (h->traces)
        (void)printf("%s %s: %d\n", line, body, reply.status);
    if (reply.pending)
        (void)company_call(&h->company, NULL,
                           arena_printf(&h->arena, "POST /v1/changes/%d/accept", reply.pending),
                           "{}");
    observe(h);
    if (!who && reply.status == 200 && read_lines(h))
        compare(h);
}

static struct draft draft_service(struct history *h, const struct drafting *d)
{
    const char *team = team_names[d->team];
    const char *internal =
        pick(h, 3) ? "" : arena_printf(&h->arena, ",\"internal\":[\"%s.z\"]", team);
    return (struct draft){
        .json = arena_printf(&h->arena,
                             "{\"kind\":\"Producer\",\"name\":\"%s.p0\",\"team\":\"%s\",\"topics\":"
                             "[\"%s\"],\"principals\":[\"%s\"]%s}",
                             team_names[pick(h, BILLING_EU)], team, topic_names[d->topic],
                             person_names[SHOP_LOGIN + pick(h, 2)], internal)};
}

static void apply_drafts(struct history *h, const struct actor *who, const struct drafting *d)
{
    const char *all = (pick(h, 4) ? draft_any(d) : draft_service(h, d)).json;
    if (pick(h, 3) == 0)
        all = arena_printf(&h->arena, "%s,%s", all,
                           (pick(h, 2) ? draft_topic(d) : draft_any(d)).json);
    request(h, who, "POST /v1/apply",
            arena_printf(&h->arena,
                         "{\"documents\":[%s],\"accept\":[\"reveals-data\",\"no-administrator\"]}",
                         all));
}

static void step(struct history *h)
{
    const struct drafting d = {.random = &h->random,
                               .arena = &h->arena,
                               .now = &h->after,
                               .team = (enum company_team)pick(h, BILLING_EU),
                               .topic = pick(h, TOPICS_CREATED),
                               .is_administrator = pick(h, 2)};
    const struct actor member = {(enum person)(FIRST_WITNESS + d.team), NO_TEAM};
    const size_t action = pick(h, 16);
    if (action == 0)
        request(h, &member,
                arena_printf(&h->arena, "POST /v1/topics/%s/access-requests", topic_names[d.topic]),
                "{\"reason\":\"a test\"}");
    else if (action == 1 && h->after.teams[FIRST_WITNESS + BILLING_EU])
        request(h, NULL, "DELETE /v1/teams/billing-eu?report=true", "");
    else if (action == 1)
        request(h, NULL, "POST /v1/apply",
                "{\"documents\":[{\"kind\":\"Team\",\"name\":\"billing-eu\",\"members\":"
                "[\"witness3\"]}]}");
    else if (action < 5)
        request(h, NULL,
                arena_printf(&h->arena, "DELETE %s?report=true&accept=loses-records%s",
                             draft_any(&d).path, pick(h, 2) ? ",no-grace" : ""),
                "");
    else
        apply_drafts(h, action == 5 ? &member : NULL, &d);
}

static bool play(uint64_t seed, bool traces, size_t *lines)
{
    struct history *h = MEM_NEW(struct history);
    h->random = random_mix(seed);
    h->traces = traces;
    company_open(&h->company, seed);
    for (size_t t = 0; t < TOKENS; t++)
        assert_true(
            company_call(&h->company, NULL,
                         arena_printf(&h->arena, "PUT /v1/users/team%%2F%s%%2Fweb", team_names[t]),
                         "{\"password\":\"a long enough password\"}")
                .status < 300);
    observe(h);
    for (size_t i = 0; i < STEPS && !h->violation; i++) {
        h->lines_n = 0;
        step(h);
        *lines += h->lines_n;
    }
    bool has_passed = !h->violation;
    if (!has_passed)
        (void)printf("%s (test_api_shown_access %llu 1 trace)\n", h->violation,
                     (unsigned long long)seed);
    view_unref(h->before.view);
    view_unref(h->after.view);
    company_close(&h->company);
    arena_free(&h->arena);
    mem_free(h);
    return has_passed;
}

static bool play_seeds(uint64_t first, uint64_t count, bool traces)
{
    size_t failed = 0, lines = 0;
    for (uint64_t seed = first; seed < first + count; seed++)
        failed += !play(seed, traces, &lines);
    (void)printf("%zu lines compared\n", lines);
    return failed == 0 && lines > count * STEPS / 2;
}

static void test_plans_show_what_is_enforced(void **state)
{
    (void)state;
    assert_true(play_seeds(1, GATE_SEEDS, false));
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_plans_show_what_is_enforced)};
    if (argc > 2)
        return !play_seeds(strtoull(argv[1], NULL, 10), strtoull(argv[2], NULL, 10), argc > 3);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
