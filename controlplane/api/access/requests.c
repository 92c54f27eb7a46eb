/* POST /v1/topics/{name}/access-requests. The handler composes a Grant and applies it in the
 * caller's name, so that it waits for the topic's team. An approval runs the handler again. */
#include "api/access/self_service.h"

#include "access/rules.h"
#include "api/handlers.h"
#include "api/reason.h"
#include "base/codec.h"
#include "base/json_value.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_names.h"
#include "policy/access/ownership.h"

#include <openssl/sha.h>

enum {
    REQUEST_TEAMS_MAX = 16,     /* whose groups one Grant lists */
    REQUEST_TOPIC_BYTES = 48,   /* of the topic's name in that of the Grant */
    REQUEST_GRANTEE_BYTES = 24, /* likewise */
    REQUEST_GROUP_STEM_BYTES = 128,
};

struct wanted_grant {
    struct slice name, topic, approver, grantee, reason;
    struct slice group[2 * REQUEST_TEAMS_MAX];
    size_t groups_n;
};

/* ---- the Grant ---- */

static void add_group(struct arena *a, struct wanted_grant *g, struct slice stem, const char *end)
{
    g->group[g->groups_n++] = slice_str(arena_printf(a, "%.*s%s", SLICE_FMT(stem), end));
}

/* Only names that belong to the team, so that no other team has to approve. */
static void add_groups_of_team(const struct view *v, struct arena *a, struct wanted_grant *g,
                               struct slice team)
{
    bool is_alone = team_with_prefix(v, team, 1) == NULL;
    add_group(a, g, team, is_alone ? "*" : "");
    if (!is_alone && !team_with_prefix(v, slice_str(arena_printf(a, "%.*s.", SLICE_FMT(team))), 0))
        add_group(a, g, team, ".*");
}

/* The groups are named after the principal. No team's name begins with '@'. */
static void add_groups_of_principal(const struct view *v, struct arena *a, struct wanted_grant *g,
                                    struct slice digest)
{
    struct slice stem = g->grantee;
    if (stem.n > REQUEST_GROUP_STEM_BYTES || slice_find(stem, '*') || stem.p[0] == '@')
        stem = slice_str(arena_printf(a, "@@%.*s", SLICE_FMT(digest)));
    else if (team_of_name(v, stem) || team_with_prefix(v, stem, 0))
        stem = slice_str(arena_printf(a, "@%.*s", SLICE_FMT(stem)));
    add_group(a, g, stem, "");
    add_group(a, g, stem, ".*");
}

static struct slice digest_of_request(struct arena *a, const struct wanted_grant *g)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    struct bytes hex = {0};
    struct slice text =
        slice_str(arena_printf(a, "%.*s %.*s", SLICE_FMT(g->topic), SLICE_FMT(g->grantee)));
    SHA256(text.p, text.n, digest);
    hex_add(&hex, slice_of(digest, ACCESS_REQUEST_DIGEST_BYTES));
    text = arena_copy(a, bytes_slice(&hex));
    bytes_free(&hex);
    return text;
}

/* The same topic and grantee always give the same name. */
static struct slice name_of_grant(struct arena *a, const struct wanted_grant *g, struct slice who,
                                  struct slice digest)
{
    char *name = arena_printf(
        a, "access.%.*s.%.*s.%.*s", (int)min_i64((int64_t)g->topic.n, REQUEST_TOPIC_BYTES),
        (const char *)g->topic.p, (int)min_i64((int64_t)who.n, REQUEST_GRANTEE_BYTES),
        (const char *)who.p, SLICE_FMT(digest));
    for (char *c = name; *c; c++)
        if (!strchr("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._", *c))
            *c = '-';
    return slice_str(name);
}

/* team: may be empty. Then the Grant is for the caller's only team, or else for the caller. */
static void compose_grant(struct api_ctx *x, struct arena *a, struct slice team,
                          struct wanted_grant *g)
{
    const struct access_rules *rules = x->view->access;
    if (team.n == 0 && !access_team(rules, x->principal, 1).p)
        team = access_team(rules, x->principal, 0);
    g->grantee = team.n ? slice_str(arena_printf(a, "team:%.*s", SLICE_FMT(team)))
                        : arena_copy(a, x->principal);
    struct slice digest = digest_of_request(a, g);
    g->name = name_of_grant(a, g, team.n ? team : x->principal, digest);
    if (team.n)
        add_groups_of_team(x->view, a, g, team);
    for (size_t i = 0; !team.n && i < REQUEST_TEAMS_MAX && access_team(rules, x->principal, i).p;
         i++)
        add_groups_of_team(x->view, a, g, access_team(rules, x->principal, i));
    if (g->groups_n == 0)
        add_groups_of_principal(x->view, a, g, digest);
    /* Another reason alone must not make a Grant that exists wait again. */
    const struct view_document *old = view_document_by_name(x->view, DOCUMENT_GRANT, g->name);
    if (old && old->document->grant.description.n > 0 &&
        access_patterns_fit(&old->document->grant.topics, g->topic))
        g->reason = old->document->grant.description;
}

static void put_strings(struct json_writer *w, const char *name, const struct slice *item, size_t n)
{
    json_name(w, name);
    json_begin_array(w);
    for (size_t i = 0; i < n; i++)
        json_put_string(w, item[i]);
    json_end_array(w);
}

static bool prepare_grant(struct api_ctx *x, const struct wanted_grant *g,
                          struct request_document *out)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_cstr(&w, "kind", "Grant");
    json_member_string(&w, "name", g->name);
    json_member_string(&w, "description", g->reason);
    put_strings(&w, "principals", &g->grantee, 1);
    json_member_cstr(&w, "role", "consumer");
    put_strings(&w, "topics", &g->topic, 1);
    put_strings(&w, "groups", g->group, g->groups_n);
    json_end_object(&w);
    bool is_valid = json_parse(&doc, bytes_slice(&text), NULL, NULL) == 0 &&
                    api_prepare_document(x, &doc, 0, "", out, &errors);
    if (!is_valid) {
        api_problem_list(x, 422, "document.refused", "no Grant can be made for this caller",
                         &errors);
        document_free(out->document);
    }
    document_errors_free(&errors);
    json_free(&doc);
    bytes_free(&text);
    return is_valid;
}

/* ---- the request ---- */

static void on_access_requested(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    const struct wanted_grant *g = p->state;
    bool is_pending = r->waiting_change > 0;
    struct json_writer w;
    if (r->code && !is_pending) {
        api_problem_result(x, r);
        return;
    }
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_member_cstr(&w, "state", is_pending ? "pending" : "granted");
    json_member_known(&w, "change", is_pending ? r->waiting_change : -1);
    json_member_text(&w, "team", g->approver);
    json_member_string(&w, "grant", g->name);
    json_member_string(&w, "topic", g->topic);
    json_member_string(&w, "principal", g->grantee);
    put_strings(&w, "groups", g->group, g->groups_n);
    json_end_object(&w);
}

/* Returns false after responding. */
static bool read_access_request(struct api_ctx *x, struct slice *reason, struct slice *team)
{
    static const char *const members[] = {"reason", "team"};
    struct json_doc doc = {0};
    bool is_valid = api_body(x, &doc) && api_known_members(x, &doc, 0, members, 2);
    if (is_valid) {
        *reason = json_get_text(&doc, 0, "reason", x->arena);
        *team = json_get_string(&doc, 0, "team", x->arena);
        is_valid =
            api_is_reason(*reason) && (team->n > 0 || json_get(&doc, 0, "team") == JSON_NONE);
        if (!api_is_reason(*reason))
            api_problem(x, 422, "reason.missing",
                        "\"reason\" must tell the topic's team why you need access, in one line of "
                        "at most %d characters",
                        API_REASON_MAX);
        else if (!is_valid)
            api_problem(x, 422, "value.invalid", "\"team\" must be the name of a team");
    }
    json_free(&doc);
    return is_valid;
}

/* Returns false after responding. */
static bool may_request(struct api_ctx *x, const struct view_topic *t, struct slice team)
{
    const struct access_need grants = {ACCESS_ALTER, ACCESS_GRANT};
    const struct access_question read =
        api_access_question(x, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, t->name);
    const struct access_question grant = api_access_question(x, grants, SLICE_NULL);
    const char *of_token = x->token ? api_denial(x, grants, SLICE_NULL) : NULL;
    if (!x->view->access || caller_is_root(&x->caller))
        api_problem(x, 409, "request.needless", "no Grant is needed: %s",
                    x->view->access ? "the admin token may read every topic"
                                    : "access control is off");
    else if (t->internal || view_is_derived(t))
        api_problem(x, 409, "request.derived",
                    "%.*s is an internal or derived topic: request access to the topic that it "
                    "belongs to",
                    SLICE_FMT(t->name));
    else if (view_is_of_application(t))
        api_problem(x, 409, "request.derived",
                    "%.*s is an internal topic of the team %.*s, which no Grant opens: ask that "
                    "team for a topic with a contract",
                    SLICE_FMT(t->name), SLICE_FMT(t->internal_team));
    else if (of_token)
        api_problem(x, 403, "access.denied", "%s", of_token);
    else if (!caller_has_entered(&x->caller) || access_login_team(x->view->access, x->principal).n)
        api_problem(x, 403, "access.denied",
                    "%.*s cannot request access: sign in under your own name",
                    SLICE_FMT(x->principal));
    else if (access_denies(&read) || access_denies(&grant))
        api_problem(x, 403, "access.denied",
                    "a Grant denies this to %.*s, and an approval would not override it",
                    SLICE_FMT(x->principal));
    else if (team.n && !view_team_has_member(x->view, team, x->principal))
        api_problem(x, 403, "access.denied", "%.*s is not a member of that team",
                    SLICE_FMT(x->principal));
    else
        return true;
    return false;
}

void api_request_access(struct api_ctx *x)
{
    struct slice reason = SLICE_NULL, team = SLICE_NULL;
    struct request_document prepared = {0};
    const struct view_topic *t =
        read_access_request(x, &reason, &team) ? api_topic_or_404(x) : NULL;
    if (!t || !may_request(x, t, team))
        return;
    struct api_pending *p = api_pending_new(x);
    struct wanted_grant *g = p->state = arena_zalloc(&p->arena, 1, sizeof *g);
    g->topic = arena_copy(&p->arena, t->name);
    g->approver = arena_copy(&p->arena, view_topic_team(x->view, t));
    g->reason = reason;
    compose_grant(x, &p->arena, team, g);
    if (!prepare_grant(x, g, &prepared)) {
        api_pending_free(p);
        return;
    }
    struct request *r = api_request_new(x, REQUEST_APPLY);
    r->apply.documents = MEM_NEW(struct request_document);
    r->apply.documents[0] = prepared;
    r->apply.documents_n = 1;
    r->apply.requests_access = true;
    r->idempotency_key = SLICE_NULL; /* the request is idempotent without one */
    r->reason = arena_copy(&r->arena, reason);
    p->on_result = on_access_requested;
    p->reports_waiting = true;
    api_ask_catalogue(x, r, p);
}
