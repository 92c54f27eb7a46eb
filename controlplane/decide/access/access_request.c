#include "decide/access/access.h"

#include "decide/decisions.h"
#include "decide/plan_caller.h"
#include "decide/plan_waiting.h"
#include "policy/access/ownership.h"

/* The Grant's name identifies the topic and the grantee, and is the only name among the changes. */
static const struct view_change *find_pending(struct plan *p, const struct grant *g)
{
    const char *member = arena_printf(&p->arena, "\"name\":\"%.*s\"", SLICE_FMT(g->name));
    for (size_t i = 0; i < view_changes_n(p->v); i++) {
        const struct view_change *c = view_change_at(p->v, i);
        if (c->requests_access && memmem(c->changes.p, c->changes.n, member, strlen(member)))
            return c;
    }
    return NULL;
}

static bool has_room_for_request(struct plan *p)
{
    size_t own = 0;
    for (size_t i = 0; i < view_changes_n(p->v); i++) {
        const struct view_change *c = view_change_at(p->v, i);
        own += c->requests_access && slice_eq(c->principal, p->r->principal);
    }
    if (p->r->call.n == 0 || p->r->call.n > CATALOGUE_ACCESS_REQUEST_MAX_BYTES)
        outcome_set(p->out, ERR_LIMIT, "limit.changes",
                    "an access request has at most %d bytes, including its headers",
                    CATALOGUE_ACCESS_REQUEST_MAX_BYTES);
    else if (own >= CATALOGUE_OWN_ACCESS_REQUESTS_MAX)
        outcome_set(p->out, ERR_LIMIT, "limit.changes",
                    "%.*s has %zu pending access requests: wait for a decision, or withdraw one "
                    "with writ change refuse",
                    SLICE_FMT(p->r->principal), own);
    else if (view_changes_are_full(p->v, true))
        outcome_set(p->out, ERR_LIMIT, "limit.changes",
                    "%d access requests are already pending: their teams must accept or reject "
                    "some",
                    CATALOGUE_ACCESS_REQUESTS_MAX);
    return p->out->code == ERR_OK;
}

/* Lists of changes show the beginning of the summary. */
static void put_reason_first(struct plan *p, const struct grant *g)
{
    waiting_prepend_line(p, arena_printf(&p->arena, "request to let %.*s read %.*s: %.*s",
                                         SLICE_FMT(g->principals.item[0]),
                                         SLICE_FMT(g->topics.item[0]), SLICE_FMT(g->description)));
}

bool access_request_is_own(const struct plan *p, const struct grant *g)
{
    if (!grant_is_requested(g) ||
        !policy_is_discoverable(p->policy, p->policies_n, g->topics.item[0]))
        return false;
    struct slice who = g->principals.item[0];
    return slice_take(&who, "team:") ? plan_is_member(p, who, p->r->principal)
                                     : slice_eq(who, p->r->principal) && !plan_token_team(p).n;
}

/* Called after the whole request is planned. If the same Grant is pending already, the result has
 * the reason "request.pending" and that change's ID. */
void access_request_settle(struct plan *p)
{
    if (!p->apply->requests_access || p->waits.n == 0 || p->r->consent.change ||
        p->out->code != ERR_OK || p->out->violations.n)
        return;
    const struct grant *g = &p->apply->documents[0].document->grant;
    const struct view_change *same = find_pending(p, g);
    if (same) {
        outcome_set(p->out, ERR_CONFLICT, "request.pending", "this is pending as change %d",
                    same->id);
        p->out->waiting_change = same->id;
    } else if (has_room_for_request(p)) {
        plan_set_action(p, CHANGE_ACCESS_REQUEST);
        put_reason_first(p, g);
    }
}
