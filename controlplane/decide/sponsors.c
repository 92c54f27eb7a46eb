/* A set of sponsors is a meta row with one sponsor per line: "m NAME" acted as a team member, "a
 * NAME" acted as an administrator, "r" is root, and "x" means that there are too many to store.
 * An identity without a row, such as one from an earlier release, has root as its only sponsor. */
#include "decide/sponsors.h"

#include "access/rules.h"
#include "catalogue/access/team_names.h"
#include "decide/plan_caller.h"

enum { SPONSORS_MAX = 64 };

struct sponsors {
    struct slice line[SPONSORS_MAX]; /* in the plan's arena */
    size_t n;
};

#define ROOT     SLICE_LIT("r")
#define TOO_MANY SLICE_LIT("x")

static bool has(const struct sponsors *s, struct slice line)
{
    for (size_t i = 0; i < s->n; i++)
        if (slice_eq(s->line[i], line))
            return true;
    return false;
}

static void add(struct sponsors *s, struct slice line)
{
    if (has(s, line))
        return;
    if (s->n < SPONSORS_MAX)
        s->line[s->n++] = line;
    else
        s->line[s->n - 1] = TOO_MANY;
}

static struct slice line_of(struct plan *p, bool administrator, struct slice principal)
{
    return slice_str(
        arena_printf(&p->arena, "%c %.*s", administrator ? 'a' : 'm', SLICE_FMT(principal)));
}

/* --- rows --- */

static const char *row_name(struct plan *p, const char *kind, struct slice name)
{
    return arena_printf(&p->arena, "%s%s/%.*s", meta_name(META_KEY_SPONSORS), kind,
                        SLICE_FMT(name));
}

static const char *member_row(struct plan *p, struct slice team, struct slice principal)
{
    return row_name(p, arena_printf(&p->arena, "member/%.*s", SLICE_FMT(team)), principal);
}

static const char *issuer_group_row(struct plan *p, const uint8_t *digest)
{
    char text[ISSUER_GROUPS_TEXT_BYTES];
    issuer_groups_write(slice_of(digest, ISSUER_GROUP_BYTES), text);
    return row_name(p, "issuer-group", slice_str(text));
}

/* Returns false if there is no such row. */
static bool load(struct plan *p, const char *name, struct sponsors *s)
{
    struct row row;
    if (!meta_get(p->c, name, &row))
        return false;
    struct slice text = arena_copy(&p->arena, row.cell[META_CONTENT].b);
    for (const uint8_t *end; text.n && (end = slice_find(text, '\n'));) {
        size_t n = (size_t)(end - text.p);
        add(s, slice_of(text.p, n));
        text = slice_of(end + 1, text.n - n - 1);
    }
    return true;
}

static void forget(struct plan *p, const char *name)
{
    struct row row = meta_row_named(name, 0, SLICE_LIT(""));
    if (rows_rev(&p->c->rows, &row))
        facts_delete_any(&p->facts, &row);
}

static bool is_only_root(const struct sponsors *s)
{
    return s->n == 1 && has(s, ROOT);
}

static void store(struct plan *p, const char *name, const struct sponsors *s)
{
    if (is_only_root(s)) {
        forget(p, name);
        return;
    }
    struct bytes text = {0};
    for (size_t i = 0; i < s->n; i++)
        bytes_printf(&text, "%.*s\n", SLICE_FMT(s->line[i]));
    struct row row = meta_row_named(name, 0, bytes_slice(&text));
    facts_put_any(&p->facts, &row);
    bytes_free(&text);
}

/* --- the sponsors of a caller --- */

static bool has_password(const struct view *v, struct slice user)
{
    return view_credential(v, user, SCRAM_SHA_256) || view_credential(v, user, SCRAM_SHA_512);
}

static void add_of_password(struct plan *p, struct slice user, struct sponsors *s)
{
    if (has_password(p->v, user) && !load(p, row_name(p, "user", user), s))
        add(s, ROOT);
}

/* token: the name of the principal's named token; empty if the principal logs in directly. */
static void add_of_login(struct plan *p, struct slice principal, struct slice token,
                         struct slice groups, struct sponsors *s)
{
    const struct view_token *t = token.n ? view_token_by_name(p->v, token) : NULL;
    if (!t) {
        add_of_password(p, principal, s);
        (void)load(p, row_name(p, "administrator", principal), s);
        for (size_t at = 0; at < groups.n; at += ISSUER_GROUP_BYTES)
            (void)load(p, issuer_group_row(p, groups.p + at), s);
    } else if (!load(p, row_name(p, "token", token), s)) {
        add(s, slice_eq_str(t->created_by, "admin") ? ROOT : line_of(p, true, t->created_by));
    }
}

/* Adds the sponsors of what the request creates. team: the team for which the caller may be
 * acting. */
static void add_of_request(struct plan *p, struct slice team, struct sponsors *s)
{
    const struct caller *c = &p->r->caller;
    bool administrator = plan_by_administrator(p);
    /* Without a login this is possible only while access is off, which is root's decision. */
    if (administrator && (caller_is_root(c) || !caller_has_entered(c))) {
        add(s, ROOT);
        return;
    }
    add(s, line_of(p, administrator, p->r->principal));
    add_of_login(p, p->r->principal, slice_str(c->token), issuer_groups_digests(&c->groups), s);
    if (!administrator && team.n && !load(p, member_row(p, team, p->r->principal), s))
        add(s, ROOT);
}

/* --- changes --- */

void sponsors_note_team(struct plan *p, const struct team *was, const struct team *now)
{
    struct sponsors s = {0};
    for (size_t i = 0; was && i < was->members.n; i++)
        if (!team_has_member(now, was->members.item[i]))
            forget(p, member_row(p, was->name, was->members.item[i]));
    for (size_t i = 0; now && i < now->members.n; i++) {
        if (team_has_member(was, now->members.item[i]))
            continue;
        if (!s.n)
            add_of_request(p, now->name, &s);
        store(p, member_row(p, now->name, now->members.item[i]), &s);
    }
}

/* Records the sponsors of a principal that becomes an administrator through this request. */
static void note_administrator(struct plan *p, struct slice principal, const struct sponsors *s)
{
    if (p->v->access && !access_administers(p->v->access, principal))
        store(p, row_name(p, "administrator", principal), s);
}

void sponsors_note_grant(struct plan *p, const struct grant *g)
{
    const struct slice prefix = SLICE_LIT("team:");
    struct sponsors s = {0};
    if (!access_makes_administrators(g))
        return;
    add_of_request(p, SLICE_NULL, &s);
    for (size_t i = 0; p->v->access && i < g->issuer_groups.n; i++) {
        uint8_t digest[ISSUER_GROUP_BYTES];
        issuer_group_digest(g->issuer_groups.item[i], digest);
        if (!access_group_administers(p->v->access, g->issuer_groups.item[i]))
            store(p, issuer_group_row(p, digest), &s);
    }
    for (size_t i = 0; i < g->principals.n; i++) {
        struct slice who = g->principals.item[i];
        if (!slice_starts(who, prefix)) {
            note_administrator(p, who, &s);
            continue;
        }
        const struct view_document *d = view_document_by_name(
            p->v, DOCUMENT_TEAM, slice_of(who.p + prefix.n, who.n - prefix.n));
        for (size_t k = 0; d && k < d->document->team.members.n; k++)
            note_administrator(p, d->document->team.members.item[k], &s);
    }
}

/* Earlier sponsors remain, because the old password may have been used to set the new one. */
void sponsors_note_password(struct plan *p, struct slice user)
{
    struct sponsors s = {0};
    add_of_password(p, user, &s);
    add_of_request(p, SLICE_NULL, &s);
    store(p, row_name(p, "user", user), &s);
}

/* Does the request come from one of these sponsors, or from an identity that one has sponsored? */
static bool is_requested_by(struct plan *p, const struct sponsors *s)
{
    struct sponsors caller = {0};
    add_of_request(p, SLICE_NULL, &caller);
    for (size_t i = 0; i < caller.n; i++)
        if (!slice_eq(caller.line[i], ROOT) && has(s, caller.line[i]))
            return true;
    return has(&caller, TOO_MANY) || (has(s, TOO_MANY) && !is_only_root(&caller));
}

/* A principal that remains an administrator may still log in with a certificate. Its sponsors must
 * not be able to erase their record by giving it a password and removing that again. */
void sponsors_forget_user(struct plan *p, struct slice user)
{
    const char *role = row_name(p, "administrator", user);
    struct sponsors s = {0};
    bool administers = p->v->access && access_administers(p->v->access, user);
    if (load(p, role, &s) && !(administers && is_requested_by(p, &s)))
        forget(p, role);
    forget(p, row_name(p, "user", user));
}

void sponsors_note_token(struct plan *p, struct slice name)
{
    struct sponsors s = {0};
    add_of_request(p, SLICE_NULL, &s);
    store(p, row_name(p, "token", name), &s);
}

void sponsors_forget_token(struct plan *p, struct slice name)
{
    forget(p, row_name(p, "token", name));
}

/* --- approval --- */

static bool names(struct plan *p, const struct sponsors *s, struct slice principal)
{
    return has(s, line_of(p, true, principal)) || has(s, line_of(p, false, principal));
}

static void add_of_approver(struct plan *p, struct slice team, bool strict, struct sponsors *s)
{
    const struct consent *c = &p->r->consent;
    add_of_login(p, c->principal, c->token, c->issuer_groups, s);
    if (!c->may_all && !load(p, member_row(p, team, c->principal), s))
        add(s, ROOT);
    /* The approver may be an administrator through any of its teams. */
    struct slice each;
    for (size_t i = 0;
         c->may_all && strict && (each = access_team(p->v->access, c->principal, i)).p; i++)
        (void)load(p, member_row(p, each, c->principal), s);
}

/* The member who added both to the team; empty if there is none. */
static struct slice common_member(const struct sponsors *a, const struct sponsors *b)
{
    for (size_t i = 0; i < a->n; i++)
        if (slice_starts(a->line[i], SLICE_LIT("m ")) && has(b, a->line[i]))
            return slice_of(a->line[i].p + 2, a->line[i].n - 2);
    return SLICE_NULL;
}

static const char *tell(struct plan *p, struct slice sponsor, struct slice identity)
{
    return arena_printf(&p->arena, "%.*s created, added or authorized %.*s, directly or indirectly",
                        SLICE_FMT(sponsor), SLICE_FMT(identity));
}

const char *sponsors_conflict(struct plan *p, struct slice team, bool strict)
{
    const struct request *r = p->r;
    const struct consent *c = &r->consent;
    struct sponsors approver = {0}, requester = {0};
    bool administrator = plan_by_administrator(p);
    if (c->root || (administrator && !strict))
        return NULL;
    add_of_approver(p, team, strict, &approver);
    if (administrator && caller_is_root(&r->caller))
        return has(&approver, ROOT) || has(&approver, TOO_MANY)
                   ? tell(p, SLICE_LIT("root"), c->principal)
                   : NULL;
    if (names(p, &approver, r->principal))
        return tell(p, r->principal, c->principal);
    if (c->may_all && !strict)
        return NULL;
    add_of_login(p, r->principal, slice_str(r->caller.token),
                 issuer_groups_digests(&r->caller.groups), &requester);
    (void)load(p, member_row(p, team, r->principal), &requester);
    if (strict ? names(p, &requester, c->principal)
               : has(&requester, line_of(p, false, c->principal)))
        return tell(p, c->principal, r->principal);
    if (has(&approver, TOO_MANY) || has(&requester, TOO_MANY))
        return "too many principals took part in adding one of the two to tell them apart";
    struct slice common = c->may_all ? SLICE_NULL : common_member(&requester, &approver);
    return common.n ? arena_printf(&p->arena, "%.*s added both to the team", SLICE_FMT(common))
                    : NULL;
}
