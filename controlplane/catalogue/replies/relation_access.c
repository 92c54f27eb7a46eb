#include "catalogue/replies/relation_access.h"

#include "access/rules.h"
#include "catalogue/access/disclosure.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/internal.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/replies/relations.h"
#include "policy/limits.h"
#include "policy/masks/hidden_headers.h"
#include "policy/replies/reply_fields.h"

#include <stdio.h>

const char *relation_topic_obstacle(const struct view_topic *t)
{
    if (t->internal || view_is_of_application(t))
        return "is an internal topic, which holds state and neither requests nor replies";
    return view_is_derived(t) ? "is derived from another topic; name that one instead" : NULL;
}

bool relation_team_reads(const struct reader_access *access, const struct producer *service,
                         struct slice topic, struct slice owner)
{
    char team[sizeof "team:" + POLICY_NAME_MAX];
    (void)snprintf(team, sizeof team, "team:%.*s", SLICE_FMT(service->team));
    /* The Grant is usually not among the files of writ dev. */
    return access->view->development || reader_may_read(access, slice_str(team), topic, owner);
}

bool relation_principal_reads(const struct reader_access *access, const struct producer *service,
                              struct slice principal, struct slice topic)
{
    if (!access->rules)
        return true;
    bool has_team = slice_starts(principal, SLICE_LIT("team:")) ||
                    access_login_team(access->rules, principal).n > 0 ||
                    access_team(access->rules, principal, 0).p;
    return (!has_team || team_includes(access->view, service->team, principal)) &&
           reader_may_read(access, principal, topic, SLICE_NULL);
}

bool relation_may_read(const struct reader_access *access, const struct producer *service,
                       struct slice topic, struct slice owner)
{
    bool may = relation_team_reads(access, service, topic, owner);
    for (size_t i = 0; !may && i < service->principals.n; i++)
        may = relation_principal_reads(access, service, service->principals.item[i], topic);
    return may;
}

static bool is_hidden(const struct view_mask *mask, struct slice place)
{
    struct slice name = place;
    if (place.p[0] == '/')
        return view_mask_hides_from_filter(mask, place);
    if (slice_take(&name, "header:") &&
        (header_confirms_guess(view_mask_contract(mask), name) || header_may_quote_record(name)))
        return true;
    return slice_eq_str(place, REPLY_ALL_HEADERS) || view_mask_hides_item(mask, place);
}

struct slice relation_hidden_place(const struct reply *r, size_t i, const struct view_mask *mask,
                                   struct arena *a)
{
    struct name_list places = reply_places(r, i, a);
    for (size_t k = 0; k < places.n; k++)
        if (is_hidden(mask, places.item[k]))
            return places.item[k];
    return SLICE_NULL;
}

bool relation_condition_is_hidden(const struct reply *r, const struct view_mask *mask,
                                  struct arena *a)
{
    struct reply without_id = *r;
    without_id.id = SLICE_NULL;
    struct name_list places = reply_places(&without_id, 0, a);
    for (size_t k = 1; k < places.n; k++)
        if (is_hidden(mask, places.item[k]))
            return true;
    return false;
}

static int check_topic(const struct view *v, const struct view_relation *r, size_t i,
                       struct arena *a, struct err *err)
{
    const struct reader_access plain = {.view = v, .rules = v->access, .hosts_n = 1};
    struct slice name = reply_topic_at(r->reply, i).topic, team = r->service->team;
    const struct view_topic *t = view_topic_live(v, name);
    if (!t)
        return err_set(err, ERR_NOT_FOUND, "there is no topic %.*s; create it, or change replies",
                       SLICE_FMT(name));
    /* The second attempt visits every Grant, for those that name hosts. */
    if (!relation_may_read(&plain, r->service, name, view_topic_team(v, t)) &&
        !relation_may_read(reader_access_new(v, v->access, a), r->service, name,
                           view_topic_team(v, t)))
        return err_set(
            err, ERR_DENIED,
            "the team %.*s lacks the permission to read %.*s; it needs a Grant to team:%.*s",
            SLICE_FMT(team), SLICE_FMT(name), SLICE_FMT(team));
    if (relation_topic_obstacle(t))
        return err_set(err, ERR_INVALID, "%.*s %s", SLICE_FMT(name), relation_topic_obstacle(t));
    if (view_disclose(v, &(struct recipient){.team = team}, t, PURPOSE_COMPARE, VIEW_LEASE_VALID) ==
        DISCLOSURE_REAL)
        return 0;
    struct view_mask *mask = view_mask_open(v, t);
    struct slice hidden = relation_hidden_place(r->reply, i, mask, a);
    view_mask_close(mask);
    if (hidden.n > 0)
        return err_set(err, ERR_DENIED,
                       "%.*s of %.*s is masked; change replies, or give team:%.*s a Grant with "
                       "personal: true",
                       SLICE_FMT(hidden), SLICE_FMT(name), SLICE_FMT(team));
    return 0;
}

int view_relation_check(const struct view *v, const struct view_relation *r, struct err *err)
{
    struct arena a = {0};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i <= r->reply->with.n; i++)
        rc = check_topic(v, r, i, &a, err);
    arena_free(&a);
    return rc;
}

/* Can a principal have clearance that its name does not show? `is_anybody` counts every Grant, and
 * otherwise only those count that depend on how a client connects. */
static bool may_have_clearance(const struct view *v, struct slice topic, bool is_anybody)
{
    size_t from = 0, n = view_documents_of(v, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(v, i)->document->grant;
        if ((is_anybody || g->issuer_groups.n > 0 || g->hosts.n > 0) &&
            access_grants_clearance(g, topic))
            return true;
    }
    return false;
}

static bool reads_masked(const struct view *v, const struct view_topic *t, struct slice principal)
{
    struct caller c = {.via = CALLER_PLAIN};
    (void)snprintf(c.principal, sizeof c.principal, "%.*s", SLICE_FMT(principal));
    return access_login_team(v->access, principal).n > 0 ||
           (view_lacks_clearance(v, &c, t) &&
            !may_have_clearance(v, t->name, slice_eq_str(principal, "*")));
}

/* `holder` is a principal, "*" or "team:NAME". */
static bool all_read_masked(const struct view *v, const struct view_topic *t, struct slice holder)
{
    if (!slice_take(&holder, "team:"))
        return reads_masked(v, t, holder);
    const struct view_document *d = view_document_by_name(v, DOCUMENT_TEAM, holder);
    for (size_t i = 0; d && i < d->document->team.members.n; i++)
        if (!reads_masked(v, t, d->document->team.members.item[i]))
            return false;
    return true;
}

bool relation_is_masked(const struct view *v, const struct view_relation *r)
{
    const struct view_topic *t = view_topic_live(v, r->reply->to);
    const struct name_list principals = r->service->principals;
    bool is_masked = v->access && t && view_mask_origin(v, t) && principals.n > 0;
    for (size_t i = 0; is_masked && i < principals.n; i++)
        is_masked = all_read_masked(v, t, principals.item[i]);
    return is_masked;
}
