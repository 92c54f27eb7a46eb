#include "decide/access/approval.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/access/authors.h"
#include "policy/access/ownership.h"

#include <ctype.h>

/* A row exists exactly for the documents that are marked as a team's, so it is written only when
 * the mark changes. */
void approval_note_author(struct plan *p, const struct document *d, bool is_by_team)
{
    if (is_by_team == view_is_by_team(p->v, d->kind, d->name))
        return;
    struct row row = team_author_row(d->kind, d->name, &p->arena);
    (void)marks_add(&p->marks, MARK_AUTHOR_REVERSED, row.cell[META_NAME].b);
    if (is_by_team)
        facts_put_any(&p->facts, &row);
    else
        facts_delete_any(&p->facts, &row);
}

/* A deny is a team's if a member writes it. An administrator's deny stays one when a member adds to
 * it. */
static bool is_deny_of_team(const struct plan *p, const struct document *was,
                            const struct document *now)
{
    if (!now || !now->grant.deny || !p->r->owner_checked || !p->v->access)
        return false;
    bool was_deny = was && was->grant.deny;
    return !was_deny || view_is_by_team(p->v, DOCUMENT_GRANT, was->name);
}

/* The generated name of an access request's Grant ends with a dot and a digest. */
static bool ends_with_digest(struct slice name)
{
    size_t n = 0;
    while (n < name.n && isxdigit(name.p[name.n - 1 - n]))
        n++;
    return n == 2 * (size_t)ACCESS_REQUEST_DIGEST_BYTES && n < name.n &&
           name.p[name.n - 1 - n] == '.';
}

/* The Grant of an access request stays one when it is edited, or is created again from its text
 * with the generated name. An edit makes no other Grant into one. */
static bool is_grant_of_request(const struct plan *p, const struct document *was,
                                const struct document *now)
{
    if (!now || !grant_is_requested(&now->grant))
        return false;
    if (p->r->kind == REQUEST_APPLY && p->apply->requests_access)
        return true;
    return was ? view_grant_is_requested(p->v, &was->grant) : ends_with_digest(now->name);
}

static void copy_names(struct arena *a, struct name_list *list)
{
    const struct name_list was = *list;
    list->item = arena_zalloc(a, was.n + 1, sizeof *was.item);
    for (size_t i = 0; i < was.n; i++)
        list->item[i] = arena_copy(a, was.item[i]);
}

/* The Grant of a Kafka ACL is freed before the plan is settled. */
static const struct document *keep_document(struct plan *p, const struct document *d)
{
    struct document *copy = arena_alloc(&p->arena, sizeof *copy);
    struct grant *g = &copy->grant;
    *copy = *d;
    if (d->kind != DOCUMENT_GRANT || p->r->kind == REQUEST_APPLY)
        return copy;
    struct name_list *lists[] = {&g->principals, &g->issuer_groups,     &g->topics,
                                 &g->groups,     &g->transactional_ids, &g->hosts};
    for (size_t i = 0; i < sizeof lists / sizeof(struct name_list *); i++)
        copy_names(&p->arena, lists[i]);
    copy->name = g->name = arena_copy(&p->arena, d->name);
    return copy;
}

void approval_note(struct plan *p, const struct document *was, const struct document *now)
{
    ASSERT(was || now);
    ASSERT(!was || !now || was->kind == now->kind);
    const struct document *d = now ? now : was;
    if (d->kind == DOCUMENT_GRANT)
        approval_note_author(p, d,
                             is_deny_of_team(p, was, now) || is_grant_of_request(p, was, now));
    /* Other requests change a Producer's keys, or act for a Policy or Link of an administrator. */
    if (p->r->kind != REQUEST_APPLY && p->r->kind != REQUEST_DELETE && p->r->kind != REQUEST_GRANTS)
        return;
    struct document_change c = {.kind = d->kind, .name = d->name, .was = was};
    if (now) {
        c.now = keep_document(p, now);
        c.name = c.now->name;
    }
    MEM_ROOM(p->changed, p->changed_n, p->changed_cap, 8);
    p->changed[p->changed_n++] = c;
}
