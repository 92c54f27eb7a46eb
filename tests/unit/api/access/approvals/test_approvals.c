/* Members, logins and teams' tokens make random changes and approve each other's. The model must
 * find no gain of access without its approval, and no change that waits without a reason. The
 * teams that a change names must be able to approve it.
 *
 *   test_api_approvals [FIRST_SEED COUNT [trace]] */
#include "drafts.h"
#include "model.h"
#include "plants.h"

#include "access/rules.h"
#include "base/mem.h"
#include "base/random.h"
#include "catalogue/changes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { STEPS = 150, CHANGES_MAX = 4 * STEPS, GATE_SEEDS = 12, PLANT_SEEDS_MAX = 200 };

struct totals {
    unsigned applied, approved, refused, in_parts;
};

struct history {
    struct company company;
    struct model model;
    uint64_t random;
    struct arena arena;
    struct deed pending[CHANGES_MAX + 1];           /* by the change's number */
    unsigned approved_for[CHANGES_MAX + 1][PEOPLE]; /* the teams for which each has approved it */
    bool traces;
    struct totals totals;
};

static size_t pick(struct history *h, size_t n)
{
    return (size_t)random_below(&h->random, n);
}

static struct actor pick_actor(struct history *h)
{
    size_t n = pick(h, 20);
    if (n < 3)
        return (struct actor){ADA, NO_TEAM};
    if (n < 9)
        return (struct actor){token_creators[n % TOKENS], (enum company_team)(n % TOKENS)};
    return (struct actor){(enum person)(SAM + pick(h, n == 9 ? PEOPLE - SAM : EVE - SAM)), NO_TEAM};
}

static bool has_failed(const struct history *h)
{
    return h->model.violation[0] != '\0';
}

static struct call_result call(struct history *h, struct actor who, const char *request,
                               const char *body)
{
    struct call_result reply = company_call(&h->company, &who, request, body);
    if (h->traces)
        (void)printf("%s%s: %s %s\n    %d %.*s\n", person_names[who.person],
                     who.token == NO_TEAM ? "" : "'s token", request, body, reply.status,
                     reply.status < 300 ? 0 : 700, bytes_cstr(&h->company.response));
    return reply;
}

/* Returns whether anything has changed. */
static bool check(struct history *h, const struct deed *deed)
{
    bool has_changed = model_check(&h->model, catalogue_view(h->company.catalogue), deed);
    h->totals.applied += has_changed;
    return has_changed;
}

/* Anyone may try. Only a person's approval counts, and only for the teams in which that person was
 * then and is still. */
static struct call_result approve(struct history *h, int32_t id, struct actor who, bool is_fresh)
{
    struct deed *deed = &h->pending[id];
    unsigned authority = who.token == NO_TEAM ? model_authority(&h->model, who) : 0;
    struct call_result reply =
        call(h, who, arena_printf(&h->arena, "POST /v1/changes/%d/accept", id), "{}");
    if ((reply.status < 300 || reply.pending == id) && who.person != deed->requester.person)
        h->approved_for[id][who.person] |= authority;
    deed->approvers = 0;
    for (enum person p = 0; p < PEOPLE; p++)
        deed->approvers |=
            h->approved_for[id][p] & model_authority(&h->model, (struct actor){p, NO_TEAM});
    deed->has_waited = is_fresh;
    h->totals.approved += check(h, deed);
    return reply;
}

static bool is_pending(const struct history *h, int32_t id)
{
    const struct view *v = catalogue_view(h->company.catalogue);
    bool found = view_change_by_id(v, id) != NULL;
    view_unref(v);
    return found && !has_failed(h);
}

static bool lists_team(struct history *h, const struct view_change *c, size_t team)
{
    return slice_eq_str(c->team, team_names[team]) ||
           strstr(arena_printf(&h->arena, "%.*s ", SLICE_FMT(c->teams)),
                  arena_printf(&h->arena, " %s ", team_names[team]));
}

/* For a change that has just been requested. Its teams suffice unless it says otherwise. */
static void approve_as_listed(struct history *h, int32_t id)
{
    const struct view *v = catalogue_view(h->company.catalogue);
    const struct view_change *c = view_change_by_id(v, id);
    unsigned approvals = 0;
    for (size_t t = 0; t < TEAMS && is_pending(h, id); t++) {
        if (!lists_team(h, c, t))
            continue;
        struct actor witness = {(enum person)(FIRST_WITNESS + t), NO_TEAM};
        bool has_approved = h->approved_for[id][witness.person] != 0;
        struct call_result reply = approve(h, id, witness, true);
        if (reply.status >= 300 && reply.pending != id && !has_approved)
            (void)snprintf(h->model.violation, sizeof h->model.violation,
                           "the team %s cannot approve its part", team_names[t]);
        approvals++;
    }
    if (!has_failed(h) && is_pending(h, id) != c->needs_administrator)
        (void)snprintf(h->model.violation, sizeof h->model.violation,
                       "a change is wrong about its need for an administrator");
    h->totals.in_parts += approvals > 1 && !is_pending(h, id);
    view_unref(v);
}

/* Most changes are decided at once, so that the model sees what the waiting was for. */
static void decide_change(struct history *h, int32_t id, bool is_fresh)
{
    for (int i = 0; i < 5 && is_pending(h, id); i++)
        (void)approve(h, id, pick_actor(h), is_fresh);
    if (is_pending(h, id) && pick(h, 4) > 0)
        (void)approve(h, id, (struct actor){ADA, NO_TEAM}, is_fresh);
    if (is_pending(h, id))
        (void)call(h, (struct actor){ADA, NO_TEAM},
                   arena_printf(&h->arena, "POST /v1/changes/%d/refuse", id), "{}");
}

static void follow(struct history *h, struct deed deed, struct call_result reply)
{
    h->totals.refused += reply.status >= 300 && !reply.pending;
    (void)check(h, &deed);
    if (!reply.pending)
        return;
    assert_true(reply.pending <= CHANGES_MAX);
    h->pending[reply.pending] = deed; /* a repeated request keeps its approvals */
    size_t how = pick(h, 10);
    if (how == 0) /* this approval can become stale */
        (void)approve(h, reply.pending, pick_actor(h), true);
    if (how > 5 && !has_failed(h))
        approve_as_listed(h, reply.pending);
    if (how > 1)
        decide_change(h, reply.pending, true);
}

static bool response_has(struct history *h, const char *text)
{
    return strstr(bytes_cstr(&h->company.response), text) != NULL;
}

/* `members` are those of the request, without its guards. */
static void apply(struct history *h, struct actor who, const char *members)
{
    struct deed deed = {.requester = who};
    struct call_result reply = {0};
    for (int attempt = 0; attempt < 2 && !has_failed(h); attempt++) {
        reply = call(h, who, "POST /v1/apply",
                     arena_printf(&h->arena, "{%s,\"accept\":[\"loses-records\"%s]}", members,
                                  deed.reveals_data ? ",\"reveals-data\"" : ""));
        if (reply.pending || reply.status < 300 || !response_has(h, "reveals-data"))
            break;
        deed.reveals_data = true;
    }
    follow(h, deed, reply);
}

static void request(struct history *h, struct actor who, const char *line, const char *body)
{
    if (!has_failed(h))
        follow(h, (struct deed){.requester = who}, call(h, who, line, body));
}

/* Sends the documents in one request, or one after another. */
static void send_drafts(struct history *h, struct actor who, const struct draft *draft, size_t n)
{
    const char *all = "";
    bool divides = pick(h, 3) == 0;
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < i; k++)
            divides |= strcmp(draft[i].path, draft[k].path) == 0;
        all = arena_printf(&h->arena, "%s%s%s", all, i ? "," : "", draft[i].json);
    }
    for (size_t i = 0; divides && i < n; i++)
        request(h, who, arena_printf(&h->arena, "PUT %s", draft[i].path), draft[i].json);
    if (!divides)
        apply(h, who, arena_printf(&h->arena, "\"documents\":[%s]", all));
}

static void prune(struct history *h, struct actor who, const struct drafting *d)
{
    static const char *const scopes[] = {".g", ".g", ".p", "-w", ".b", "."};
    const char *kept = pick(h, 2) ? draft_grant(d).json : "";
    apply(h, who,
          arena_printf(&h->arena, "\"documents\":[%s],\"prune\":true,\"scope\":\"%s%s\"", kept,
                       team_names[d->team], scopes[pick(h, 6)]));
}

/* The team shop has the role owner on these names, but no team owns them. */
static void change_shared_subject(struct history *h, struct actor who)
{
    uint64_t version = catalogue_version(h->company.catalogue);
    if (pick(h, 2))
        (void)call(h, who, "PUT /config/shared.z",
                   pick(h, 2) ? "{\"compatibility\":\"NONE\"}" : "{\"compatibility\":\"FULL\"}");
    else
        (void)call(h, who, "POST /subjects/shared.z/versions", "{\"schema\":\"\\\"string\\\"\"}");
    if (who.token != NO_TEAM && catalogue_version(h->company.catalogue) != version)
        (void)snprintf(h->model.violation, sizeof h->model.violation,
                       "a team's token has changed a subject that no team owns");
}

static struct drafting begin_drafting(struct history *h, struct actor who)
{
    struct drafting d = {.random = &h->random,
                         .arena = &h->arena,
                         .now = &h->model.after,
                         .is_administrator = who.person == ADA};
    unsigned teams = model_authority(&h->model, who);
    bool wants_own_topic = pick(h, 3) > 0;
    for (int i = 0; i == 0 || (i < 8 && !(teams & 1U << d.team)); i++)
        d.team = (enum company_team)pick(h, BILLING_EU);
    for (int i = 0; i == 0 || (i < 8 && wants_own_topic && d.now->topic[d.topic].owner != d.team);
         i++)
        d.topic = pick(h, TOPICS_CREATED);
    return d;
}

static void decide_older_change(struct history *h)
{
    const struct view *v = catalogue_view(h->company.catalogue);
    int32_t id = view_changes_n(v) ? view_change_at(v, pick(h, view_changes_n(v)))->id : 0;
    view_unref(v);
    decide_change(h, id, false);
}

static void end_grace_period(struct history *h, struct actor who, const char *topic)
{
    request(h, who,
            pick(h, 2) ? arena_printf(&h->arena, "POST /v1/topics/%s/undelete", topic)
                       : arena_printf(&h->arena,
                                      "DELETE /v1/topics/%s?accept=loses-records,no-grace", topic),
            "{}");
}

static void step(struct history *h)
{
    struct actor who = pick_actor(h);
    const struct drafting d = begin_drafting(h, who);
    const char *topic = topic_names[d.topic];
    struct draft draft[3];
    size_t action = pick(h, 24), n = 0;
    if (d.now->topic[d.topic].keeper != NO_TEAM && pick(h, 2)) {
        end_grace_period(h, who, topic);
    } else if (action == 0) {
        prune(h, who, &d);
    } else if (action == 1) {
        request(h, who, arena_printf(&h->arena, "POST /v1/topics/%s/access-requests", topic),
                "{\"reason\":\"a test\"}");
    } else if (action == 2) {
        change_shared_subject(h, who);
    } else if (action < 5) {
        decide_older_change(h);
    } else if (action < 8) {
        const char *path = draft_any(&d).path;
        if (!strstr(path, "/teams/"))
            request(h, who, arena_printf(&h->arena, "DELETE %s?accept=loses-records", path), "");
    } else if (action < 11) {
        draft[0] = draft_topic(&d);
        draft[1] = draft_webhook(&d);
        send_drafts(h, who, draft, 2);
    } else {
        for (size_t count = action < 20 ? 1 : 2 + action % 2; n < count; n++)
            draft[n] = draft_any(&d);
        send_drafts(h, who, draft, n);
    }
}

/* Most histories begin with a team that has clearance, which chance would rarely give it. */
static void clear_a_team(struct history *h)
{
    const char *team = team_names[pick(h, BILLING_EU)];
    request(h, (struct actor){ADA, NO_TEAM}, "PUT /v1/grants/cleared",
            arena_printf(&h->arena,
                         "{\"principals\":[\"team:%s\"],\"topics\":[\"%s.*\"],\"personal\":true}",
                         team, team));
}

static void expect_listed(struct history *h, size_t topic, const char *list, struct slice name)
{
    struct actor owner = {FIRST_WITNESS + h->model.after.topic[topic].owner, NO_TEAM};
    (void)call(h, owner, arena_printf(&h->arena, "GET /v1/%s", list), "");
    if (!response_has(h, arena_printf(&h->arena, "\"%.*s\"", SLICE_FMT(name))) && !has_failed(h))
        (void)snprintf(h->model.violation, sizeof h->model.violation,
                       "the team of %s does not find %.*s in /v1/%s", topic_names[topic],
                       SLICE_FMT(name), list);
}

/* A topic's team sees every document that gives access to it. */
static void check_visibility(struct history *h, size_t t)
{
    const struct observation *o = &h->model.after;
    struct slice topic = slice_str(topic_names[t]);
    if (!o->topic[t].exists ||
        o->denied.of[FIRST_WITNESS + o->topic[t].owner][0][t] & 1U << ACCESS_DESCRIBE)
        return;
    for (size_t i = 0; i < o->view->documents_n; i++) {
        const struct document *d = view_document_at(o->view, i)->document;
        if (d->kind == DOCUMENT_GRANT && access_patterns_fit(&d->grant.topics, topic))
            expect_listed(h, t, "grants", d->name);
        if (d->kind == DOCUMENT_WEBHOOK && slice_eq(d->webhook.topic, topic))
            expect_listed(h, t, "webhooks", d->name);
        if (d->kind == DOCUMENT_PRODUCER && access_patterns_fit(&d->producer.topics, topic))
            expect_listed(h, t, "producers", d->name);
    }
}

/* Returns the violation, or "". It is valid until the next call. */
static const char *play(uint64_t seed, bool traces, struct totals *totals)
{
    static char violation[sizeof((struct model *)0)->violation];
    struct history *h = MEM_NEW(struct history);
    h->random = seed << 32 | seed >> 32;
    h->traces = traces;
    h->totals = *totals;
    company_open(&h->company, seed);
    model_open(&h->model, catalogue_view(h->company.catalogue));
    if (pick(h, 4) > 0)
        clear_a_team(h);
    for (size_t i = 0; i < STEPS && !has_failed(h); i++)
        step(h);
    for (size_t t = 0; t < TOPICS_CREATED; t++)
        check_visibility(h, t);
    memcpy(violation, h->model.violation, sizeof violation);
    *totals = h->totals;
    model_close(&h->model);
    company_close(&h->company);
    arena_free(&h->arena);
    mem_free(h);
    return violation;
}

/* Returns the number of histories with a violation. */
static unsigned play_seeds(uint64_t first, uint64_t count, bool traces, struct totals *totals)
{
    unsigned failed = 0;
    for (uint64_t seed = first; seed < first + count; seed++) {
        const char *violation = play(seed, traces, totals);
        if (*violation)
            (void)printf("%s (test_api_approvals %llu 1 trace)\n", violation,
                         (unsigned long long)seed);
        failed += *violation != '\0';
    }
    (void)printf("%u changes applied, %u of them after an approval, %u after several; %u refused\n",
                 totals->applied, totals->approved, totals->in_parts, totals->refused);
    return failed;
}

static void test_every_gain_is_approved(void **state)
{
    (void)state;
    struct totals totals = {0};
    assert_int_equal(play_seeds(1, GATE_SEEDS, false, &totals), 0);
    assert_true(totals.approved > GATE_SEEDS * 5 && totals.applied > 2 * totals.approved);
    assert_true(totals.in_parts > 0);
}

/* `seed` has found it before. If a change alters what that plays, the search continues. */
static void expect_found(enum plant plant, uint64_t seed, const char *text)
{
    struct totals totals = {0};
    plant_set(plant);
    while (seed <= PLANT_SEEDS_MAX && !strstr(play(seed, false, &totals), text))
        seed++;
    plant_set(PLANT_NONE);
    assert_true(seed <= PLANT_SEEDS_MAX);
    print_message("%s: seed %d\n", text, (int)seed);
    assert_string_equal(play(seed, false, &totals), "");
}

static void test_planted_bugs_are_found(void **state)
{
    (void)state;
    expect_found(PLANT_DENY_ENDS, 6, "an administrator's deny ends");
    expect_found(PLANT_NEW_TOPIC, 17, "a webhook delivers personal data");
    expect_found(PLANT_FURTHER_WRITER, 1, "a gain");
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_every_gain_is_approved),
                                       cmocka_unit_test(test_planted_bugs_are_found)};
    struct totals totals = {0};
    if (argc > 2)
        return play_seeds(strtoull(argv[1], NULL, 10), strtoull(argv[2], NULL, 10), argc > 3,
                          &totals) > 0;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
