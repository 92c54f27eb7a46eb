#include "decide/key_retirement.h"

#include "access/rules.h"
#include "catalogue/proofs/retired_keys.h"
#include "decide/plan_caller.h"

static sqlite3_stmt *keys_like(struct plan *p, const struct producer_key *k, int state)
{
    sqlite3_stmt *st =
        rows_query(&p->c->rows, "SELECT * FROM producer_key WHERE public_key=? AND state=?");
    rows_bind_slice(st, 1, slice_of(k->public_key, sizeof k->public_key), false);
    (void)sqlite3_bind_int(st, 2, state);
    return st;
}

/* Could the caller revoke this Producer's keys by naming them? */
static bool may_revoke_keys_of(const struct plan *p, const struct producer *of)
{
    const struct view_token *t = plan_token(p);
    if (t && t->bounds.topics_n && !(of->team.n && access_bounds_cover(&t->bounds, &of->topics)))
        return false;
    return !p->r->owner_checked || plan_is_member(p, of->team, p->r->principal);
}

void retirement_revoke_same(struct plan *p, struct slice team, const struct producer_key *k,
                            struct slice reason)
{
    sqlite3_stmt *st = keys_like(p, k, KEY_ROW_RETIRED);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_KEY, &r);
        const struct view_key *same = view_retired_key(p->v, r.cell[KEY_KID].b);
        if (!same || !may_revoke_keys_of(p, same->producer) ||
            (same->producer->team.n && !slice_eq(same->producer->team, team)))
            continue;
        r.cell[KEY_STATE].i |= KEY_ROW_REVOKED;
        r.cell[KEY_REVOKED_AT].i = p->r->now_ms;
        r.cell[KEY_REASON].b = reason.p ? reason : SLICE_LIT("");
        key_row_end(&r, p->r->now_ms);
        facts_put(&p->facts, &r, r.rev);
        plan_impact(p, IMPACT_KEY_REVOKED, DOCUMENT_PRODUCER, r.cell[KEY_PRODUCER].b, -1,
                    "the retired key %.*s is revoked: %.*s", SLICE_FMT(r.cell[KEY_KID].b),
                    SLICE_FMT(r.cell[KEY_REASON].b));
    }
    (void)sqlite3_finalize(st);
}

/* Revoking only the retired ID would leave a stolen key working. An ID that the caller cannot
 * revoke is no obstacle. */
static bool is_active_elsewhere(struct plan *p, const struct view_key *k)
{
    sqlite3_stmt *st = keys_like(p, k->key, 0);
    bool found = false;
    while (!found && rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_KEY, &r);
        const struct view_key *active = view_key_by_id(p->v, r.cell[KEY_KID].b);
        found = active && may_revoke_keys_of(p, active->producer);
        if (found)
            outcome_set(p->out, ERR_CONFLICT, "key.public-key-used",
                        "the same key is active as %.*s: revoke that one first",
                        SLICE_FMT(active->kid));
    }
    (void)sqlite3_finalize(st);
    return found;
}

bool retirement_revoke(struct plan *p)
{
    const char *kid =
        arena_printf(&p->arena, "%.*s/%.*s", SLICE_FMT(p->r->name), SLICE_FMT(p->r->key.id));
    const struct view_key *k = view_retired_key(p->v, slice_str(kid));
    if (!k)
        return false;
    const struct view_document *now = view_document_by_name(p->v, DOCUMENT_PRODUCER, p->r->name);
    if (!plan_condition(p, now ? now->version : 0) || !plan_owner(p, -1, k->producer->team) ||
        k->key->state == KEY_REVOKED || is_active_elsewhere(p, k))
        return true;
    retirement_revoke_same(p, k->producer->team, k->key, p->r->key.reason);
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Key/%s", kid)));
    return true;
}
