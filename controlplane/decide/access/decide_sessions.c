/* Browser sessions: signing out, using a sign-in link, and the audit entry for reading records. */
#include "catalogue/access/sessions.h"
#include "decide/decisions.h"
#include "decide/plan.h"

static uint64_t id_of(struct slice text)
{
    int64_t id = slice_to_int(text, INT64_MAX);
    return id < 0 ? 0 : (uint64_t)id;
}

void decide_session_end(struct plan *p)
{
    const struct request *r = p->r;
    bool is_link = r->kind == REQUEST_LINK_USE;
    struct sessions_ended ended = {0};
    struct bytes ids = {0};
    struct row now;
    plan_set_action(p, is_link ? "session.begin" : "session.end");
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Session/%.*s", SLICE_FMT(r->name))));
    bool found = meta_get(p->c, meta_name(META_KEY_SESSIONS_ENDED), &now);
    if (found)
        ended =
            (struct sessions_ended){(uint64_t)now.cell[META_NUMBER].i, now.cell[META_CONTENT].b};
    if (sessions_have_ended(ended, id_of(r->name))) {
        if (is_link)
            outcome_set(p->out, ERR_CONFLICT, "link.used", "the link has already been used");
        return;
    }
    uint64_t floor = sessions_end(ended, id_of(r->name), r->now_ms, &ids);
    struct row row =
        meta_row(META_KEY_SESSIONS_ENDED, (int64_t)floor, arena_copy(&p->arena, bytes_slice(&ids)));
    facts_put(&p->facts, &row, found ? now.rev : 0);
    bytes_free(&ids);
}

void decide_records_read(struct plan *p)
{
    struct row now;
    plan_set_action(p, "records.read");
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Topic/%.*s", SLICE_FMT(p->r->name))));
    /* An entry without a fact would not be audited. */
    bool found = meta_get(p->c, meta_name(META_KEY_AUDITED), &now);
    struct row row = meta_row(META_KEY_AUDITED, p->r->now_ms, slice_str(p->action));
    facts_put(&p->facts, &row, found ? now.rev : 0);
}
