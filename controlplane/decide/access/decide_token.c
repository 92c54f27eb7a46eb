/* Adds and revokes named tokens of the admin API. */
#include "base/codec.h"
#include "catalogue/access/part_tokens.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/team_rights.h"
#include "decide/access/access.h"
#include "decide/decisions.h"
#include "decide/sponsors.h"
#include "policy/access/caller.h"
#include "policy/access/ownership.h"
#include "policy/access/unknown_groups.h"

enum { TOKEN_TOPICS_MAX = 100 };

static struct slice setting(const struct request *r, const char *name)
{
    for (size_t i = 0; i < r->token.config_n; i++)
        if (slice_eq_str(r->token.config[i].name, name))
            return r->token.config[i].value;
    return SLICE_LIT("");
}

static bool refuse(struct plan *p, const char *why)
{
    outcome_set(p->out, ERR_INVALID, "value.invalid", "%s", why);
    return false;
}

static bool topics_ok(struct slice text)
{
    size_t lines = 1;
    for (size_t i = 0; i < text.n; i++)
        lines += text.p[i] == '\n';
    if (lines > TOKEN_TOPICS_MAX)
        return false;
    for (size_t i = 0; i < text.n; i++)
        if ((text.p[i] < '!' && text.p[i] != '\n') || text.p[i] > '~')
            return false;
    return true;
}

static bool refuse_role(struct plan *p, struct slice given)
{
    struct bytes list = {0};
    for (int r = ACCESS_ROLE_NONE + 1; r < ACCESS_ROLE_END; r++)
        bytes_printf(&list, "%s%s", r > ACCESS_ROLE_NONE + 1 ? ", " : "",
                     access_role_name((enum access_role)r));
    outcome_set(p->out, ERR_INVALID, "value.invalid", "there is no role \"%.*s\"; the roles are %s",
                (int)(given.n > 64 ? 64 : given.n), (const char *)given.p, bytes_cstr(&list));
    bytes_free(&list);
    return false;
}

/* The part of the name after team/TEAM/, or all of it. */
static struct slice own_part(struct slice name)
{
    struct slice team = team_login_team(name);
    return team.n ? slice_from(name, sizeof TEAM_LOGIN_PREFIX + team.n) : name;
}

static bool token_ok(struct plan *p)
{
    const struct request *r = p->r;
    enum access_role role;
    char why[128];
    struct slice team = team_login_team(r->name);
    if (!plan_name_ok(own_part(r->name), why) || (team.n && !plan_name_ok(team, why)) ||
        r->name.n > CALLER_TOKEN_MAX)
        return refuse(p, team.n ? "the name team/TEAM/NAME has at most 63 characters, and NAME "
                                  "only A-Z a-z 0-9 . _ -"
                                : "a token's name has 1 to 63 of the characters A-Z a-z 0-9 . _ -");
    if (!caller_name_ok(setting(r, TOKEN_SET_PRINCIPAL)))
        return refuse(p, "the token's principal is not a valid name");
    if (!access_role_parse(setting(r, TOKEN_SET_ROLE), &role))
        return refuse_role(p, setting(r, TOKEN_SET_ROLE));
    if (!topics_ok(setting(r, TOKEN_SET_TOPICS)))
        return refuse(p, "a token can list at most 100 topic names or prefixes");
    if (r->token.digest.n != VIEW_TOKEN_DIGEST_BYTES || r->token.lifetime_ms < 0)
        return refuse(p, "a token needs a digest and an expiry time in the future");
    if (role == ACCESS_ROLE_STANDBY && setting(r, TOKEN_SET_TOPICS).n)
        return refuse(p, "a standby copies everything, so its token cannot be limited to topics");
    return true;
}

/* A token has no groups, so it would escape such a Grant. */
static bool is_denied_by_issuer_group(const struct plan *p)
{
    struct slice groups = issuer_groups_digests(&p->r->caller.groups);
    size_t from = 0, n = groups.n ? view_documents_of(p->v, DOCUMENT_GRANT, &from) : 0;
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(p->v, i)->document->grant;
        if (g->deny && (g->role != ACCESS_ROLE_NONE || g->operations) &&
            grant_applies_to_issuer_groups(g, groups))
            return true;
    }
    return false;
}

static bool team_token_ok(struct plan *p, struct slice team)
{
    const struct request *r = p->r;
    struct slice principal = setting(r, TOKEN_SET_PRINCIPAL);
    if (!slice_eq_nocase(setting(r, TOKEN_SET_ROLE), SLICE_LIT("owner")) ||
        setting(r, TOKEN_SET_TOPICS).n)
        return refuse(p, "a team's token has the role owner, and no prefixes");
    if (r->owner_checked && !slice_eq(principal, r->principal))
        outcome_set(p->out, ERR_DENIED, "access.denied",
                    "a team's token acts as the member who creates it");
    else if (r->owner_checked && is_denied_by_issuer_group(p))
        outcome_set(p->out, ERR_DENIED, "access.denied",
                    "a Grant denies something to an issuer's group of %.*s, so another member "
                    "must create the token",
                    SLICE_FMT(r->principal));
    else if (!view_team_has_member(p->v, team, principal))
        outcome_set(p->out, ERR_INVALID, "value.invalid",
                    "%.*s is not a member of the team %.*s: give a member as the token's principal",
                    SLICE_FMT(principal), SLICE_FMT(team));
    else if (!p->v->access)
        outcome_set(p->out, ERR_DENIED, "access.denied", "a team's token needs access control");
    return p->out->code == ERR_OK;
}

static bool may_manage(struct plan *p)
{
    return team_manages_token(p->v, &p->r->caller, p->r->name) || plan_owner(p, -1, SLICE_NULL);
}

static void about_token(struct plan *p, const char *action)
{
    plan_set_action(p, action);
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Token/%.*s", SLICE_FMT(p->r->name))));
}

/* The tokens that count towards one limit. */
struct pool {
    size_t n;
    const struct view_token *over; /* the one that ended first; NULL: all are valid */
};

static void pool_add(struct pool *pool, const struct view_token *t, int64_t now_ms)
{
    pool->n++;
    if (!view_token_is_good(t, now_ms) && (!pool->over || t->expires_ms < pool->over->expires_ms))
        pool->over = t;
}

static bool evict(struct plan *p, const struct pool *pool, const char *what)
{
    if (!pool->over) {
        outcome_set(p->out, ERR_LIMIT, "limit.tokens", "more than %zu %s", pool->n, what);
        return false;
    }
    struct row row = row_new(TABLE_ACCESS_TOKEN);
    row.cell[ACCESS_TOKEN_NAME].b = pool->over->name;
    facts_delete(&p->facts, &row, rows_rev(&p->c->rows, &row));
    sponsors_forget_token(p, pool->over->name);
    return true;
}

/* A team reuses its own places first, so that it cannot displace the revocations of others. */
static bool make_room(struct plan *p)
{
    struct slice team = team_login_team(p->r->name);
    struct pool all = {0}, of_teams = {0}, own = {0};
    for (size_t i = 0; i < p->v->tokens_n; i++) {
        const struct view_token *t = &p->v->token[i];
        pool_add(&all, t, p->r->now_ms);
        if (team.n && t->bounds.team.n)
            pool_add(&of_teams, t, p->r->now_ms);
        if (team.n && slice_eq(t->bounds.team, team))
            pool_add(&own, t, p->r->now_ms);
    }
    if (own.n >= CATALOGUE_TEAM_TOKENS_MAX)
        return evict(p, &own, "tokens of one team");
    if (of_teams.n >= CATALOGUE_ALL_TEAM_TOKENS_MAX)
        return evict(p, &of_teams, "tokens of teams");
    return all.n < CATALOGUE_ACCESS_TOKENS_MAX || evict(p, &all, "named tokens");
}

/* Returns false if the request was rejected. At the limit, an expired or revoked token is
 * evicted. */
static bool is_free(struct plan *p)
{
    const struct request *r = p->r;
    const struct view_token *old = view_token_by_name(p->v, r->name);
    const struct view_token *same = view_token_by_digest(p->v, r->token.digest.p);
    if (same && view_token_is_revoked(same)) { /* resubmitted from a backup */
        outcome_set(p->out, ERR_CONFLICT, "token.revoked", "the token %.*s was revoked on %s",
                    SLICE_FMT(same->name), TIME_TEXT(same->expires_ms));
        return false;
    }
    if (old && view_token_is_good(old, r->now_ms)) {
        outcome_set(p->out, ERR_CONFLICT, "token.exists",
                    "a token named %.*s already exists: choose another name, or revoke that one",
                    SLICE_FMT(r->name));
        return false;
    }
    return old || make_room(p);
}

/* A token needs no Grant, so no other audit record tells what it permits. */
static void add_token_detail(struct plan *p, const struct view_token *t)
{
    struct json_writer w;
    plan_add_detail(p, ",\"token\":");
    plan_detail_writer(p, &w);
    json_begin_object(&w);
    json_member_text(&w, "principal", t->principal);
    json_member_cstr(&w, "role", access_role_name(t->bounds.role));
    if (t->bounds.team.n > 0) /* it only applies that team's documents */
        json_member_text(&w, "team", t->bounds.team);
    json_name(&w, "topics");
    json_begin_array(&w);
    for (size_t i = 0; i < t->bounds.topics_n; i++)
        json_put_string(&w, t->bounds.topics[i]);
    json_end_array(&w);
    json_member_time_if(&w, "expires_at", t->expires_ms > 0, t->expires_ms);
    json_end_object(&w);
}

void decide_token_add(struct plan *p)
{
    const struct request *r = p->r;
    about_token(p, "token.add");
    struct slice team = team_login_team(r->name);
    if (!may_manage(p) || !token_ok(p) || (team.n && !team_token_ok(p, team)) || !is_free(p))
        return;
    enum access_role role = ACCESS_ROLE_NONE;
    (void)access_role_parse(setting(r, TOKEN_SET_ROLE), &role);
    struct row row = row_new(TABLE_ACCESS_TOKEN);
    row.cell[ACCESS_TOKEN_NAME].b = r->name;
    uint64_t rev = p->c->rows.newer ? rows_rev(&p->c->rows, &row) : 0;
    row.cell[ACCESS_TOKEN_SHA256].b = r->token.digest;
    row.cell[ACCESS_TOKEN_PRINCIPAL].b = setting(r, TOKEN_SET_PRINCIPAL);
    row.cell[ACCESS_TOKEN_ROLE].b = slice_str(access_role_name(role));
    row.cell[ACCESS_TOKEN_TOPICS].b = setting(r, TOKEN_SET_TOPICS);
    row.cell[ACCESS_TOKEN_CREATED].i = r->now_ms;
    row.cell[ACCESS_TOKEN_EXPIRES].i = r->token.lifetime_ms ? r->now_ms + r->token.lifetime_ms : 0;
    row.cell[ACCESS_TOKEN_BY].b = r->principal;
    facts_put(&p->facts, &row, rev);
    sponsors_note_token(p, r->name);

    struct slice topics[TOKEN_TOPICS_MAX];
    struct view_token made = {.principal = row.cell[ACCESS_TOKEN_PRINCIPAL].b,
                              .bounds = {.role = role, .topics = topics, .team = team},
                              .expires_ms = row.cell[ACCESS_TOKEN_EXPIRES].i};
    made.bounds.topics_n = token_topics_split(row.cell[ACCESS_TOKEN_TOPICS].b, topics);
    add_token_detail(p, &made);
}

/* The row remains without a role, so that a client presenting the token learns that it was
 * revoked, and no backup can restore it. */
void decide_token_revoke(struct plan *p)
{
    const struct request *r = p->r;
    about_token(p, "token.revoke");
    if (!may_manage(p))
        return;
    const struct view_token *t = view_token_by_name(p->v, r->name);
    if (!t || view_token_is_revoked(t)) {
        outcome_set(p->out, ERR_NOT_FOUND, "token.unknown", "there is no token %.*s",
                    SLICE_FMT(r->name));
        return;
    }
    plan_revoke_token(p, t);
    add_token_detail(p, t);
}

void plan_revoke_token(struct plan *p, const struct view_token *t)
{
    const struct request *r = p->r;
    struct row row = row_new(TABLE_ACCESS_TOKEN);
    row.cell[ACCESS_TOKEN_NAME].b = t->name;
    uint64_t rev = rows_rev(&p->c->rows, &row);
    row.cell[ACCESS_TOKEN_SHA256].b = slice_of(t->sha256, sizeof t->sha256);
    row.cell[ACCESS_TOKEN_PRINCIPAL].b = t->principal;
    row.cell[ACCESS_TOKEN_ROLE].b = SLICE_LIT("");
    row.cell[ACCESS_TOKEN_TOPICS].b = SLICE_LIT("");
    row.cell[ACCESS_TOKEN_CREATED].i = t->created_ms;
    row.cell[ACCESS_TOKEN_EXPIRES].i = r->now_ms;
    row.cell[ACCESS_TOKEN_BY].b = r->principal;
    facts_put(&p->facts, &row, rev);
    sponsors_forget_token(p, t->name);
}
