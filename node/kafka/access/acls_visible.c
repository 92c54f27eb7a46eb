#include "kafka/access/checks.h"

#include "access/rules.h"
#include "kafka/access/access.h"

/* Topics are sorted by name. */
static bool covers_visible_topic(const struct broker *b, const struct request_row *row,
                                 struct slice prefix)
{
    for (size_t from = view_topic_find(b->view, prefix); from < b->view->topics_n; from++) {
        const struct view_topic *t = view_topic_at(b->view, from);
        if (!slice_starts(t->name, prefix))
            break;
        if (!t->deleted && access_may_list(b, row, false, ACCESS_TOPIC, t->name))
            return true;
    }
    return false;
}

/* A group or transactional ID belongs to the team with the longest name that prefixes it. */
static bool belongs_to(const struct view *v, struct slice name, struct slice team)
{
    const struct team *owner = team_of_name(v, name);
    return owner && slice_eq(owner->name, team);
}

static bool names_principal(const struct acl *acl, struct slice type, struct slice name)
{
    return slice_starts(acl->principal, type) &&
           slice_eq(slice_of(acl->principal.p + type.n, acl->principal.n - type.n), name);
}

static bool is_own(const struct view *v, struct slice principal, const struct acl *acl)
{
    struct slice team;
    for (size_t i = 0; (team = access_team(v->access, principal, i)).p; i++)
        if (names_principal(acl, SLICE_LIT("Team:"), team) ||
            ((acl->resource == ACCESS_GROUP || acl->resource == ACCESS_TRANSACTIONAL_ID) &&
             belongs_to(v, acl->name, team)))
            return true;
    return names_principal(acl, SLICE_LIT("User:"), principal);
}

bool acl_is_visible(const struct broker *b, const struct request_row *row, bool all,
                    const struct acl *acl)
{
    const struct conn *c = row->conn;
    bool of_cluster = acl->resource == ACCESS_CLUSTER;
    /* Only a rule for all topics matches the empty name. */
    if (all || slice_eq_str(acl->name, "*") ||
        access_may_list(b, row, false,
                        of_cluster ? ACCESS_TOPIC : (enum access_resource)acl->resource,
                        of_cluster ? SLICE_LIT("") : acl->name))
        return true;
    if (acl->resource == ACCESS_TOPIC && acl->pattern == ACL_PATTERN_PREFIXED &&
        covers_visible_topic(b, row, acl->name))
        return true;
    return c && c->caller.via != CALLER_NAMED_TOKEN && is_own(b->view, conn_principal(c), acl);
}
