/* The end of a pending change. Its requester cannot read the audit log, so the catalogue remembers
 * the outcome. */
#include "decide/waiting_parts.h"

#include "base/codec.h"
#include "decide/plan_audit.h"

enum { SUMMARY_KEPT_MAX_BYTES = 200 };

static struct slice first_line(struct slice text)
{
    const uint8_t *end = slice_find(text, '\n');
    text.n = end ? (size_t)(end - text.p) : text.n;
    text.n = text.n < SUMMARY_KEPT_MAX_BYTES ? text.n : SUMMARY_KEPT_MAX_BYTES;
    while (text.n > 0 && !utf8_valid(text))
        text.n--;
    return text;
}

static struct slice decision_reason(const struct request *r, const struct view_change *v)
{
    if (r->kind == REQUEST_CHANGE_REFUSE)
        return r->reason;
    return r->consent.change == v->id ? r->consent.reason : SLICE_NULL;
}

void waiting_end(struct plan *p, const struct view_change *v, const char *outcome)
{
    struct row row = row_new(TABLE_CHANGE);
    row.cell[CHANGE_ID].i = v->id;
    facts_delete(&p->facts, &row, v->rev);
    struct ended_change e = {.was = *v,
                             .outcome = slice_str(outcome),
                             .reason = decision_reason(p->r, v),
                             .ended_ms = p->r->now_ms};
    struct bytes content = {0};
    e.was.summary = first_line(v->summary);
    ended_change_write(&e, &content);
    row = meta_row_named(arena_printf(&p->arena, "%s%d", meta_name(META_KEY_ENDED_CHANGE),
                                      v->id % ENDED_CHANGES_MAX),
                         v->id, bytes_slice(&content));
    facts_put_any(&p->facts, &row);
    bytes_free(&content);
}

void waiting_drop(struct plan *p, const struct view_change *v, const char *outcome)
{
    plan_audit_ended_change(p, v->id);
    waiting_end(p, v, outcome);
}

/* Allowed for the requester, the approving teams and administrators. */
void decide_change_refuse(struct plan *p)
{
    const struct view_change *v = view_change_by_id(p->v, p->r->change.id);
    plan_set_action(p, "change.refuse");
    if (!v) {
        outcome_set(p->out, ERR_NOT_FOUND, "change.unknown", "there is no change %d",
                    p->r->change.id);
        return;
    }
    bool is_own = slice_eq(v->principal, p->r->principal);
    if (!is_own && !view_change_asks(p->v, v, p->r->principal))
        plan_owner(p, -1, v->team);
    waiting_end(p, v,
                arena_printf(&p->arena, "%.*s %s it", SLICE_FMT(p->r->principal),
                             is_own ? "withdrew" : "refused"));
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Change/%d", v->id)));
}

void changes_expire(struct plan *p)
{
    for (size_t i = 0; i < view_changes_n(p->v); i++)
        if (view_change_at(p->v, i)->expires_ms <= p->r->now_ms)
            waiting_drop(p, view_change_at(p->v, i), "it expired");
}
