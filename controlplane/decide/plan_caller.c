#include "decide/plan_caller.h"

#include "access/rules.h"
#include "catalogue/access/view_permits.h"
#include "policy/access/ownership.h"

const struct view_token *plan_token(const struct plan *p)
{
    const struct caller *c = &p->r->caller;
    return c->via == CALLER_NAMED_TOKEN ? view_token_by_name(p->v, slice_str(c->token)) : NULL;
}

static bool token_holds(struct plan *p, struct slice name)
{
    if (name.n == 0) /* no named token was used */
        return true;
    const struct view_token *t = view_token_by_name(p->v, name);
    if (t && !view_token_is_revoked(t))
        return true;
    outcome_set(p->out, ERR_DENIED, "access.denied", "the token %.*s was revoked", SLICE_FMT(name));
    return false;
}

bool plan_token_holds(struct plan *p)
{
    const struct request *r = p->r;
    if (request_is_bookkeeping(r) || r->kind == REQUEST_DAMAGE)
        return true;
    return token_holds(p, slice_str(r->caller.token)) && token_holds(p, r->consent.token);
}

struct slice plan_token_team(const struct plan *p)
{
    const struct caller *c = &p->r->caller;
    return c->via == CALLER_NAMED_TOKEN ? team_login_team(slice_str(c->token)) : SLICE_NULL;
}

struct viewer *plan_viewer(struct plan *p)
{
    if (p->viewer)
        return p->viewer;
    const struct view_token *t = plan_token(p);
    const struct access_question q = {.principal = p->r->principal,
                                      .issuer_groups = issuer_groups_digests(&p->r->caller.groups),
                                      .host = access_host(slice_str(p->r->caller.address)),
                                      .root = caller_is_root(&p->r->caller),
                                      .bounds = t ? &t->bounds : NULL,
                                      .rules = p->v->access,
                                      .view = p->v};
    p->viewer = arena_alloc(&p->arena, sizeof *p->viewer);
    *p->viewer = viewer_of(&q, view_permits_api, &p->arena);
    return p->viewer;
}

bool plan_by_developer(const struct plan *p)
{
    return p->v->development && caller_is_root(&p->r->caller);
}

bool plan_by_administrator(struct plan *p)
{
    return !p->r->owner_checked &&
           viewer_may(plan_viewer(p), (struct access_need){ACCESS_ALTER, ACCESS_POLICY},
                      SLICE_NULL);
}

bool plan_shows_topic(struct plan *p, struct slice name)
{
    (void)work_spend(p->work, p->v->access ? WORK_CHECK / 2 : WORK_COMPARISON);
    if (slice_eq(name, p->r->name) || viewer_sees_topic(plan_viewer(p), name))
        return true;
    uint8_t key[1 + TOPIC_NAME_MAX_BYTES] = {
        DOCUMENT_TOPIC}; /* same key format as plan.documents */
    if (name.n == 0 || name.n > TOPIC_NAME_MAX_BYTES)
        return true; /* no topic has such a name */
    memcpy(key + 1, name.p, name.n);
    return map_get(&p->documents, slice_of(key, name.n + 1)) != NULL;
}
