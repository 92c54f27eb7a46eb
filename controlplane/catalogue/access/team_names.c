#include "catalogue/access/team_names.h"

#include "catalogue/groups/view_groups.h"
#include "catalogue/internal.h"
#include "policy/access/ownership.h"
#include "policy/limits.h"
#include "policy/name_list.h"
#include "policy/webhooks/webhook_group.h"

bool team_has_member(const struct team *t, struct slice principal)
{
    return t && name_list_has(t->members, principal);
}

bool view_team_has_member(const struct view *v, struct slice team, struct slice principal)
{
    const struct view_document *d = team.n ? view_document_by_name(v, DOCUMENT_TEAM, team) : NULL;
    return d && (team_has_member(&d->document->team, principal) ||
                 (slice_take(&principal, TEAM_ANY_MEMBER) && slice_eq(principal, team)));
}

const struct team *team_of_name(const struct view *v, struct slice name)
{
    for (; name.n; name.n--) {
        const struct view_document *d = view_document_by_name(v, DOCUMENT_TEAM, name);
        if (d)
            return &d->document->team;
    }
    return NULL;
}

struct slice team_named_by(const struct view *v, struct slice name)
{
    const struct team *t =
        team_of_name(v, slice_of(name.p, name.n < POLICY_NAME_MAX ? name.n : POLICY_NAME_MAX));
    if (!t || webhook_name_of_group(name).n > 0 ||
        (name.n > t->name.n && !slice_find(SLICE_LIT("-._"), (char)name.p[t->name.n])))
        return SLICE_NULL;
    return t->name;
}

const struct team *team_with_prefix(const struct view *v, struct slice prefix, size_t i)
{
    const struct view_document key = {.kind = DOCUMENT_TEAM, .name = prefix};
    i += sorted_find(&full_of(v)->parts.documents->by_name, kind_document.compare, &key);
    const struct view_document *d = i < v->documents_n ? view_document_at(v, i) : NULL;
    return d && d->kind == DOCUMENT_TEAM && slice_starts(d->name, prefix) ? &d->document->team
                                                                          : NULL;
}

/* Each of the teams follows a space. */
static bool is_in_any(const struct view *v, struct slice teams, struct slice principal)
{
    for (size_t from = 1, to = 1; from < teams.n; from = ++to) {
        while (to < teams.n && teams.p[to] != ' ')
            to++;
        if (view_team_has_member(v, slice_of(teams.p + from, to - from), principal))
            return true;
    }
    return false;
}

bool view_change_asks(const struct view *v, const struct view_change *c, struct slice principal)
{
    return is_in_any(v, c->teams, principal) || is_in_any(v, c->approved_teams, principal) ||
           view_team_has_member(v, c->team, principal);
}

const struct view_document *view_group_webhook(const struct view *v, struct slice group,
                                               struct slice topic)
{
    struct slice name = webhook_name_of_group(group);
    const struct view_document *d =
        name.n ? view_document_by_name(v, DOCUMENT_WEBHOOK, name) : NULL;
    return d && slice_eq(d->document->webhook.topic, topic) ? d : NULL;
}
