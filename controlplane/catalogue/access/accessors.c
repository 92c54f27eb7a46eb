#include "catalogue/access/accessors.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/access/disclosure.h"
#include "catalogue/access/effective.h"
#include "catalogue/access/team_logins.h"
#include "catalogue/access/users.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/webhooks/webhooks.h"
#include "policy/access/host.h"
#include "policy/access/ownership.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- callers ---- */

/* Sets the caller that authentication would give the accessor. */
static void set_caller(const struct accessor *who, struct slice host, struct caller *c)
{
    ASSERT(who->kind != ACCESSOR_WEBHOOK);
    *c = (struct caller){.via = CALLER_CERTIFICATE, .principal = "*"};
    if (host.n > 0)
        (void)snprintf(c->address, sizeof c->address, "[%.*s]:0", SLICE_FMT(host));
    switch (who->kind) {
    case ACCESSOR_ROOT:
        c->via = CALLER_TOKEN;
        (void)snprintf(c->principal, sizeof c->principal, "%.*s", SLICE_FMT(who->name));
        break;
    case ACCESSOR_TOKEN:
        c->via = CALLER_NAMED_TOKEN;
        (void)snprintf(c->principal, sizeof c->principal, "%.*s", SLICE_FMT(who->token->principal));
        (void)snprintf(c->token, sizeof c->token, "%.*s", SLICE_FMT(who->name));
        break;
    case ACCESSOR_PRINCIPAL:
        (void)snprintf(c->principal, sizeof c->principal, "%.*s", SLICE_FMT(who->name));
        break;
    case ACCESSOR_TEAM_LOGINS:
        (void)snprintf(c->principal, sizeof c->principal, TEAM_LOGIN_PREFIX "%.*s/*",
                       SLICE_FMT(who->name));
        break;
    case ACCESSOR_GROUP:
        (void)issuer_groups_add(&c->groups, who->name);
        break;
    case ACCESSOR_WEBHOOK:
    case ACCESSOR_ANYBODY:
        break;
    }
}

struct access_question accessor_question(const struct view *v, const struct accessor *who,
                                         struct slice host, struct caller *caller)
{
    struct access_question q;
    set_caller(who, host, caller);
    bool exists = view_question_of(v, caller, &q);
    ASSERT(exists);
    return q;
}

const char *accessor_text(const struct view *v, const struct accessor *who, struct arena *a)
{
    switch (who->kind) {
    case ACCESSOR_ROOT:
        return "the admin token";
    case ACCESSOR_TOKEN:
        return arena_printf(a, "the token %.*s", SLICE_FMT(who->name));
    case ACCESSOR_WEBHOOK:
        return arena_printf(a, "the webhook %.*s", SLICE_FMT(who->name));
    case ACCESSOR_TEAM_LOGINS:
        return arena_printf(a, TEAM_LOGIN_PREFIX "%.*s/*", SLICE_FMT(who->name));
    case ACCESSOR_GROUP:
        return arena_printf(a, "whoever the issuer puts in the group %.*s", SLICE_FMT(who->name));
    case ACCESSOR_ANYBODY:
        return v->access ? "anybody else who can log in"
                         : "everyone, because access control is off";
    case ACCESSOR_PRINCIPAL:
        break;
    }
    return arena_strdup(a, who->name);
}

/* ---- addresses ---- */

struct host_set {
    struct arena *arena;
    struct map seen;
    struct slice *item; /* owned */
    size_t n, cap, steps;
};

static void add_address(struct host_set *s, struct slice address)
{
    if (address.n == 0 || map_put(&s->seen, address, s))
        return;
    MEM_ROOM(s->item, s->n, s->cap, 8);
    s->item[s->n++] = arena_copy(s->arena, address);
}

/* A decision can change only where a range begins or has just ended. */
static void add_range(void *arg, struct slice entry)
{
    struct host_set *s = arg;
    char room[HOST_TEXT_BYTES];
    struct host range;
    s->steps++;
    if (!host_parse(entry, &range))
        return;
    add_address(s, range.zone.n > 0 ? entry : host_first(&range, room));
    add_address(s, host_after(&range, room));
}

struct name_list accessor_hosts(const struct access_question *q, struct arena *a, size_t *steps)
{
    struct host_set s = {.arena = a};
    map_init(&s.seen, 0);
    access_visit_hosts(q, add_range, &s);
    struct name_list hosts = {arena_zalloc(a, s.n + 1, sizeof *hosts.item), s.n + 1};
    for (size_t i = 0; i < s.n; i++)
        hosts.item[i + 1] = s.item[i];
    *steps += s.steps;
    map_free(&s.seen);
    mem_free(s.item);
    return hosts;
}

/* ---- the enumeration ---- */

struct candidates {
    struct accessor *item; /* owned */
    size_t n, cap;
};

static void add(struct candidates *c, struct accessor who)
{
    MEM_ROOM(c->item, c->n, c->cap, 64);
    c->item[c->n++] = who;
}

/* "team:NAME" stands for the members and logins, which are listed with their Team. */
static void add_names(struct candidates *c, enum accessor_kind kind, struct name_list names)
{
    for (size_t i = 0; i < names.n; i++)
        if (kind == ACCESSOR_GROUP || caller_principal_ok(names.item[i]))
            add(c, (struct accessor){.kind = kind, .name = names.item[i]});
}

static void add_logins_of_document(struct candidates *c, const struct view *v,
                                   const struct document *d)
{
    if (d->kind == DOCUMENT_GRANT) {
        add_names(c, ACCESSOR_PRINCIPAL, d->grant.principals);
        add_names(c, ACCESSOR_GROUP, d->grant.issuer_groups);
    } else if (d->kind == DOCUMENT_PRODUCER) {
        add_names(c, ACCESSOR_PRINCIPAL, d->producer.principals);
    } else if (d->kind == DOCUMENT_TEAM) {
        add_names(c, ACCESSOR_PRINCIPAL, d->team.members);
        if (policy_allows_logins(v->policy, v->policies_n, d->name))
            add(c, (struct accessor){.kind = ACCESSOR_TEAM_LOGINS, .name = d->name});
    }
}

static void add_logins(struct candidates *c, const struct view *v)
{
    add(c, (struct accessor){.kind = ACCESSOR_PRINCIPAL, .name = SLICE_LIT("anonymous")});
    for (size_t i = 0; i < v->documents_n; i++)
        add_logins_of_document(c, v, view_document_at(v, i)->document);
    for (size_t i = 0; i < view_credentials_n(v); i++) {
        const struct slice user = view_credential_at(v, i)->user;
        const struct slice team = access_login_team(v->access, user);
        add(c, (struct accessor){.kind = ACCESSOR_PRINCIPAL, .name = user});
        if (team.n > 0)
            add(c, (struct accessor){.kind = ACCESSOR_TEAM_LOGINS, .name = team});
    }
}

static void add_candidates(struct candidates *c, const struct view *v, int64_t now_ms)
{
    size_t from = 0, webhooks_n = view_documents_of(v, DOCUMENT_WEBHOOK, &from);
    add(c, (struct accessor){.kind = ACCESSOR_ROOT, .name = SLICE_LIT("admin")});
    add(c, (struct accessor){.kind = ACCESSOR_ANYBODY, .name = SLICE_LIT("*")});
    for (const struct view_token *t = v->token; v->tokens_n > 0 && t < v->token + v->tokens_n; t++)
        if (view_token_is_good(t, now_ms))
            add(c, (struct accessor){.kind = ACCESSOR_TOKEN, .name = t->name, .token = t});
    for (size_t i = from; i < from + webhooks_n; i++) {
        const struct document *d = view_document_at(v, i)->document;
        add(c, (struct accessor){.kind = ACCESSOR_WEBHOOK, .name = d->name, .webhook = d});
    }
    if (v->access) /* otherwise names make no difference */
        add_logins(c, v);
}

static int compare_accessors(const void *a, const void *b)
{
    const struct accessor *x = a, *y = b;
    if (x->kind != y->kind)
        return (int)x->kind - (int)y->kind;
    return slice_cmp(x->name, y->name);
}

static const struct accessor *general_of(const struct accessors *all, const struct accessor *who)
{
    const struct accessor *anybody = &all->item[all->n - 1];
    ASSERT(anybody->kind == ACCESSOR_ANYBODY);
    if (who->kind == ACCESSOR_TEAM_LOGINS || who->kind == ACCESSOR_GROUP)
        return anybody;
    if (who->kind != ACCESSOR_PRINCIPAL)
        return NULL;
    const struct accessor key = {.kind = ACCESSOR_TEAM_LOGINS,
                                 .name = access_login_team(all->view->access, who->name)};
    const struct accessor *logins = bsearch(&key, all->item, all->n, sizeof key, compare_accessors);
    return logins ? logins : anybody;
}

static void find_hosts(struct accessors *all, struct arena *a)
{
    struct name_list any = {arena_zalloc(a, 1, sizeof *any.item), 1};
    size_t steps = 0;
    for (struct accessor *who = all->item; who < all->item + all->n; who++) {
        struct caller caller;
        who->hosts = any;
        all->is_complete &= 2 * steps < ACCESSOR_CHECKS_MAX;
        if (who->kind == ACCESSOR_WEBHOOK || !all->is_complete)
            continue;
        const struct access_question q = accessor_question(all->view, who, SLICE_NULL, &caller);
        who->hosts = accessor_hosts(&q, a, &steps);
    }
}

struct accessors accessors_of(const struct view *v, int64_t now_ms, struct arena *a)
{
    struct candidates c = {0};
    add_candidates(&c, v, now_ms);
    qsort(c.item, c.n, sizeof *c.item, compare_accessors);
    size_t n = 0;
    for (size_t i = 0; i < c.n; i++)
        if (n == 0 || compare_accessors(&c.item[n - 1], &c.item[i]) != 0)
            c.item[n++] = c.item[i];
    struct accessors all = {
        .view = v, .item = arena_zalloc(a, n, sizeof *all.item), .n = n, .is_complete = true};
    memcpy(all.item, c.item, n * sizeof *all.item);
    mem_free(c.item);
    for (size_t i = 0; i < n; i++)
        all.item[i].general = general_of(&all, &all.item[i]);
    find_hosts(&all, a);
    return all;
}

/* ---- the checks ---- */

/* A hold or a lost lease does not change who may read. Neither applies to a node, so one that reads
 * for others gets the result of the mask alone. */
static enum disclosure disclosure_without_clearance(const struct view *v,
                                                    const struct view_topic *t)
{
    const struct recipient to = {.is_node = true, .as_uncleared = true};
    return view_disclose(v, &to, t, PURPOSE_READ, VIEW_LEASE_VALID);
}

static enum disclosure disclosure_to(const struct view *v, const struct recipient *to,
                                     const struct view_topic *t)
{
    if (view_disclose(v, to, t, PURPOSE_COMPARE, VIEW_LEASE_VALID) == DISCLOSURE_REAL)
        return DISCLOSURE_REAL;
    return disclosure_without_clearance(v, t);
}

bool accessor_needs_clearance(const struct view *v, const struct view_topic *t)
{
    return disclosure_without_clearance(v, t) == DISCLOSURE_DENIED;
}

/* `permitted` has TOPIC_MAY_READ, TOPIC_MAY_COPY or both. A copy is never masked. */
static uint32_t left_by_mask(enum disclosure d, uint32_t permitted)
{
    ASSERT(permitted != 0 && d != DISCLOSURE_UNCONFIRMED);
    if (d == DISCLOSURE_REAL)
        return permitted | TOPIC_SEES_VALUES;
    if (d == DISCLOSURE_MASKED)
        return (permitted & TOPIC_MAY_READ) | TOPIC_LACKS_CLEARANCE;
    return TOPIC_LACKS_CLEARANCE;
}

static void check_webhook(const struct view *v, struct accessor *who, const struct view_topic *t)
{
    const struct webhook *w = &who->webhook->webhook;
    if (!slice_eq(w->topic, view_topic_name(t)) || !view_team_may_read(v, w->team, w->topic))
        return;
    who->permits.somewhere = who->permits.everywhere =
        left_by_mask(disclosure_to(v, &(struct recipient){.team = w->team}, t), TOPIC_MAY_READ);
}

/* Notes the reason for one decision, and returns `bit` if it allows. */
static uint32_t note(struct topic_permits *p, uint32_t bit, struct access_answer decision,
                     struct access_answer *reason)
{
    if (decision.allowed && !reason->allowed)
        *reason = decision;
    if (decision.allowed)
        return bit;
    if (decision.why == ACCESS_BY_GRANT && p->denied == 0)
        p->denial = decision;
    if (decision.why == ACCESS_BY_GRANT)
        p->denied |= bit;
    return 0;
}

/* For a login, the name of its team points into the caller, which does not outlive the check. */
static struct access_answer with_lasting_rule(const struct view *v, struct access_answer decision)
{
    if (decision.why != ACCESS_BY_TEAM)
        return decision;
    const struct view_document *team = view_document_by_name(v, DOCUMENT_TEAM, decision.rule);
    decision.rule = team ? team->name : SLICE_NULL;
    return decision;
}

static struct access_answer decide(struct access_question q, enum access_operation operation)
{
    q.need = (struct access_need){operation, ACCESS_TOPIC};
    return with_lasting_rule(q.view, effective_decide(&q));
}

static uint32_t check_from(const struct view *v, struct accessor *who, struct slice host,
                           const struct view_topic *t)
{
    struct topic_permits *p = &who->permits;
    struct caller caller;
    struct access_question q = accessor_question(v, who, host, &caller);
    q.name = view_topic_name(t);
    uint32_t gets = note(p, TOPIC_MAY_READ, decide(q, ACCESS_READ), &p->read);
    gets |= note(p, TOPIC_MAY_COPY, with_lasting_rule(v, effective_copy(&q)), &p->copy);
    uint32_t bits = note(p, TOPIC_MAY_WRITE, decide(q, ACCESS_WRITE), &p->write);
    bits |= note(p, TOPIC_MAY_ALTER, decide(q, ACCESS_ALTER), &p->alter);
    if (v->access && view_mask_origin(v, t)) {
        struct access_answer clearance;
        view_decide_clearance(&q, t, &clearance);
        bits |= note(p, TOPIC_IS_CLEARED, clearance, &p->clearance);
    }
    if (gets != 0)
        bits |= left_by_mask(disclosure_to(v, &(struct recipient){.caller = &caller}, t), gets);
    return bits;
}

void accessor_check(const struct view *v, struct accessor *who, const struct view_topic *t)
{
    ASSERT(who->hosts.n > 0);
    who->permits = (struct topic_permits){0};
    if (who->kind == ACCESSOR_WEBHOOK) {
        check_webhook(v, who, t);
        return;
    }
    who->permits.everywhere = UINT32_MAX;
    for (size_t i = 0; i < who->hosts.n; i++) {
        uint32_t bits = check_from(v, who, who->hosts.item[i], t);
        who->permits.somewhere |= bits;
        who->permits.everywhere &= bits;
    }
}

void accessors_check(struct accessors *all, const struct view_topic *t)
{
    for (size_t i = 0; i < all->n; i++) {
        accessor_check(all->view, &all->item[i], t);
        all->checks_n += all->item[i].hosts.n;
    }
}
