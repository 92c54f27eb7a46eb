/* The needs of a plan, and which of them are approved. */
#include "decide/waiting_parts.h"

#include "access/rules.h"
#include "base/check.h"
#include "base/codec.h"
#include "decide/plan_audit.h"
#include "decide/plan_caller.h"
#include "decide/sponsors.h"

enum { TEAMS_LISTED_MAX_BYTES = 4096, TEAMS_NAMED_MAX_BYTES = 100, TOPICS_AUDITED_MAX = 1000 };

struct slice waiting_title(struct plan *p, enum document_kind kind, struct slice name)
{
    return slice_str(arena_printf(&p->arena, "%s %.*s", document_kind_name(kind), SLICE_FMT(name)));
}

struct slice waiting_digest(struct plan *p, struct bytes *text)
{
    uint8_t digest[DIGEST_BYTES];
    digest_of(bytes_slice(text), digest);
    bytes_clear(text);
    hex_add(text, slice_of(digest, CHANGE_DIGEST_CHARS / 2));
    struct slice hex = arena_copy(&p->arena, bytes_slice(text));
    bytes_free(text);
    return hex;
}

bool waiting_was_shown(struct plan *p, const struct view_change *v, struct slice digest)
{
    const struct slice lists[] = {v->effects, v->needs};
    bool first = mark_once(&p->knows_shown);
    for (size_t i = 0; first && i < sizeof lists / sizeof *lists; i++)
        for (size_t at = 0; at + CHANGE_DIGEST_CHARS <= lists[i].n; at += CHANGE_DIGEST_CHARS)
            marks_add(&p->marks, MARK_SHOWN, slice_of(lists[i].p + at, CHANGE_DIGEST_CHARS));
    return marks_have(&p->marks, MARK_SHOWN, digest);
}

int64_t waiting_topic_created_ms(struct plan *p, const struct view_topic *t)
{
    struct row row = row_new(TABLE_TOPIC);
    row.cell[TOPIC_NAME].b = t->name;
    return rows_get(&p->c->rows, &row, &p->c->scratch) ? row.cell[TOPIC_CREATED].i : 0;
}

/* --- approvals --- */

static bool is_approver(const struct plan *p, struct slice team)
{
    const struct consent *c = &p->r->consent;
    return c->change && (c->may_all || plan_is_member(p, team, c->principal));
}

static bool is_approved(struct plan *p, const struct need *n)
{
    if (!is_approver(p, n->team) || slice_eq(p->r->consent.principal, p->r->principal))
        return false;
    const char *conflict = sponsors_conflict(p, n->team, n->strict);
    if (conflict)
        p->no_second = conflict;
    return !conflict;
}

static struct slice take_line(struct slice *text)
{
    const uint8_t *end = slice_find(*text, '\n');
    struct slice line = end ? slice_of(text->p, (size_t)(end - text->p)) : *text;
    *text = slice_from(*text, line.n + (end != NULL));
    return line;
}

static bool has_line(struct slice text, const char *line)
{
    while (text.n > 0)
        if (slice_eq_str(take_line(&text), line))
            return true;
    return false;
}

/* An approval is stored among the needs, as a second digest. In one that a release before
 * 0.7.0 stored, `who` is empty. */
static struct slice approval_digest(struct plan *p, struct slice need, struct slice team,
                                    struct slice who)
{
    struct bytes text = {0};
    bytes_printf(&text, "approved %.*s", SLICE_FMT(need));
    bytes_add_slice(&text, team);
    if (who.n > 0)
        bytes_printf(&text, " %.*s", SLICE_FMT(who));
    return waiting_digest(p, &text);
}

/* An approval counts only while its author could give it again. A requester's text can imitate a
 * line of the summary, but not a digest. */
static struct slice earlier_approver(struct plan *p, const struct view_change *v, struct slice need,
                                     struct slice team)
{
    if (mark_once(&p->knows_approvers)) {
        const uint8_t *first = memmem(v->summary.p, v->summary.n, "\n" WAITING_APPROVED_BY,
                                      strlen("\n" WAITING_APPROVED_BY));
        if (first)
            p->approver_lines = slice_from(v->summary, (size_t)(first - v->summary.p) + 1);
    }
    for (struct slice lines = p->approver_lines; lines.n > 0;) {
        struct slice who = take_line(&lines);
        if (slice_take(&who, WAITING_APPROVED_BY) &&
            (!p->v->access || plan_is_member(p, team, who) ||
             access_administers(p->v->access, who)) &&
            (waiting_was_shown(p, v, approval_digest(p, need, team, who)) ||
             waiting_was_shown(p, v, approval_digest(p, need, team, SLICE_NULL))))
            return who;
    }
    return SLICE_NULL;
}

/* Returns whether the need has an approval. */
static bool keep_approval(struct plan *p, const struct view_change *v, const struct need *n,
                          struct slice digest)
{
    struct slice who = v && v->has_terms ? earlier_approver(p, v, digest, n->team) : SLICE_NULL;
    if (who.n == 0) {
        if (!is_approved(p, n))
            return false;
        who = p->r->consent.principal;
        p->approval_advances = true;
    }
    if (marks_add(&p->marks, MARK_APPROVER, who))
        plan_audit_add(&p->approvers, who);
    bytes_add_slice(&p->needs, approval_digest(p, digest, n->team, who));
    return true;
}

/* --- needs --- */

/* Open teams beyond the limit are listed once others have approved. */
static void note_team(struct plan *p, enum plan_mark mark, const char **list, struct slice team)
{
    if (team.n && (!*list || strlen(*list) < TEAMS_LISTED_MAX_BYTES) &&
        marks_add(&p->marks, mark, team))
        *list = arena_printf(&p->arena, "%s %.*s", *list ? *list : "", SLICE_FMT(team));
}

void waiting_need(struct plan *p, const struct need *n)
{
    const struct view_change *v = view_change_by_id(p->v, p->r->consent.change);
    const char *shown = n->shown ? n->shown : n->what;
    struct bytes text = {0};
    (void)work_spend(p->work, (uint64_t)4 * WORK_CHECK); /* it computes digests */
    bytes_add_str(&text, n->what);
    if (n->topic)
        bytes_add_be64(&text, (uint64_t)waiting_topic_created_ms(p, n->topic));
    struct slice digest = waiting_digest(p, &text);
    bytes_add_slice(&p->needs, digest);
    marks_add(&p->marks, MARK_NAMED, waiting_title(p, n->kind, n->name));
    if (n->topic && p->marks.set[MARK_NEED_TOPIC].n < TOPICS_AUDITED_MAX &&
        marks_add(&p->marks, MARK_NEED_TOPIC, view_topic_name(n->topic)))
        plan_audit_add(&p->need_topics, view_topic_name(n->topic));
    if (v && !p->not_shown &&
        (v->has_terms ? !waiting_was_shown(p, v, digest)
                      : n->topic && !has_line(v->summary, n->what)))
        p->not_shown = shown;
    if (n->is_collected)
        p->collects_approvals = true;
    if (keep_approval(p, v, n, digest)) {
        note_team(p, MARK_TEAM_APPROVED, &p->approved_teams, n->team);
        return;
    }
    note_team(p, MARK_TEAM, &p->open_teams, n->team);
    p->needs_administrator |= n->team.n == 0 && p->v->access;
    if (!marks_add(&p->marks, MARK_LINE, slice_str(shown)))
        return;
    bytes_printf(&p->waits, "%s%s", p->waits.n ? "\n" : "", shown);
    if (!p->waits_team.n)
        p->waits_team = n->team;
}

void waiting_prepend_line(struct plan *p, const char *line)
{
    struct slice rest = arena_copy(&p->arena, bytes_slice(&p->waits));
    bytes_clear(&p->waits);
    bytes_printf(&p->waits, "%s\n%.*s", line, SLICE_FMT(rest));
}

void waiting_add_remark(struct plan *p, const char *fmt, ...)
{
    ASSERT(p->waits.n > 0); /* otherwise the remark would make the plan wait */
    bytes_add_str(&p->waits, "\nalso: ");
    va_list ap;
    va_start(ap, fmt);
    bytes_vprintf(&p->waits, fmt, ap);
    va_end(ap);
}

void waiting_add_term(struct plan *p, struct slice term)
{
    bytes_add_slice(&p->needs, term);
}

void waiting_discard_approvers(struct plan *p)
{
    bytes_clear(&p->approvers);
}

/* --- who must approve --- */

bool waiting_collects(const struct plan *p)
{
    return p->collects_approvals || !p->no_second;
}

static bool are_several(struct slice teams)
{
    return teams.n > 0 && slice_find(slice_from(teams, 1), ' ') != NULL;
}

static const char *teams_text(struct plan *p, struct slice teams)
{
    if (teams.n == 0)
        return "someone else";
    if (!are_several(teams))
        return arena_printf(&p->arena, "the team%.*s", SLICE_FMT(teams));
    return teams.n > TEAMS_NAMED_MAX_BYTES ? "each affected team"
                                           : arena_printf(&p->arena, "each affected team (%.*s)",
                                                          SLICE_FMT(slice_from(teams, 1)));
}

const char *waiting_approvers(struct plan *p)
{
    struct slice teams = slice_str(p->open_teams);
    if (p->needs_administrator)
        return plan_by_administrator(p) ? "another administrator" : "an administrator";
    return teams_text(p, teams);
}

const char *waiting_approvers_of(struct plan *p, const struct view_change *v)
{
    if (v->needs_administrator)
        return "an administrator";
    return v->teams.n == 0 && v->team.n > 0
               ? arena_printf(&p->arena, "the team %.*s", SLICE_FMT(v->team))
               : teams_text(p, v->teams);
}

/* If one team decides alone, the cell CHANGE_TEAM says all. */
void waiting_write_teams(struct plan *p, struct slice own_team, struct bytes *out)
{
    struct slice open = slice_str(p->open_teams);
    if (p->collects_approvals || are_several(open) || p->needs_administrator || p->approved_teams)
        bytes_add_slice(out, open);
    bytes_printf(out, "\t%s\t%s\t%.*s", p->needs_administrator ? CHANGE_ADMINISTRATOR : "",
                 p->approved_teams ? p->approved_teams : "", SLICE_FMT(own_team));
}
