#include "catalogue/access/disclosure.h"

#include "access/rules.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/restore/view_hold.h"
#include "catalogue/standby/site_rows.h"

/* ---- Is the view confirmed? ---- */

bool view_reads_need_lease(const struct view *v)
{
    return v->access || view_has_partner(v);
}

static bool is_root(const struct recipient *to)
{
    return to->caller && caller_is_root(to->caller);
}

/* A node without its lease may have missed a revocation, a mask or a resync. No revocation affects
 * the admin token, but a resync does. */
static bool lacks_needed_lease(const struct view *v, const struct recipient *to,
                               enum disclosure_purpose purpose, struct view_lease lease)
{
    if (lease.node)
        return false;
    if (!is_root(to))
        return view_reads_need_lease(v);
    bool is_whole = purpose == PURPOSE_READ || purpose == PURPOSE_COPY ||
                    purpose == PURPOSE_ATTACHMENT || purpose == PURPOSE_RESTORE;
    return is_whole && view_has_partner(v);
}

/* This must not depend on whether the view has masks or access control, because an outdated view
 * does not know of later ones. */
bool view_confirms_caller(const struct view *v, const struct caller *c, struct view_lease lease)
{
    if (c && caller_is_root(c))
        return true;
    return view_site_is_confirmed(v, lease) && !(c && view_hold_doubts_caller(v, c));
}

/* A site that has yielded in a switchover has the rules that its successor begins with, and the
 * successor may still need its records. */
static bool confirms_link(const struct view *v, const struct recipient *to, struct view_lease lease)
{
    if (v->site.status.has_yielded)
        return !(to->caller && view_hold_doubts_caller(v, to->caller));
    return view_confirms_caller(v, to->caller, lease);
}

/* `t` NULL: only the hold of the whole cluster counts. A restore in progress has not been confirmed
 * either. */
static bool is_held(const struct view *v, const struct view_topic *t)
{
    if (v->hold.cluster != HOLD_NOTHING || v->restore == RESTORE_ALONE)
        return true;
    return t && (view_restored_topic_hold(v, t) != HOLD_NOTHING || view_topic_is_restoring(v, t));
}

static bool is_confirmed(const struct view *v, const struct recipient *to,
                         const struct view_topic *t, enum disclosure_purpose purpose,
                         struct view_lease lease)
{
    if (to->is_node)
        return true;
    if (to->is_link)
        return confirms_link(v, to, lease);
    if (!view_confirms_caller(v, to->caller, lease))
        return false;
    /* A backup copies the rules with the records, and must be possible without a majority. */
    if (to->administers && to->backs_up)
        return true;
    if (lacks_needed_lease(v, to, purpose, lease))
        return false;
    return to->administers || !is_held(v, t);
}

bool view_confirms_search(const struct view *v, const struct recipient *to, struct view_lease lease)
{
    return is_confirmed(v, to, NULL, PURPOSE_QUOTE, lease);
}

const char *view_unconfirmed_reason(const struct view *v, struct view_lease lease)
{
    if (!lease.node && view_has_partner(v))
        return "this node has lost contact with the controller and cannot confirm its records";
    if (!lease.node)
        return "this node has lost contact with the controller and cannot confirm permissions";
    if (!view_site_is_confirmed(v, lease))
        return "this site cannot confirm with its primary that masks, permissions and erasures are "
               "current; read at the primary, or fail over and run writ restore --open";
    return "after a failover, a restore or a recovery, masks and permissions may be outdated; "
           "records are held until writ restore --open is run with the admin token";
}

/* ---- What may the recipient see? ---- */

static bool has_clearance(const struct view *v, const struct recipient *to,
                          const struct view_topic *t)
{
    if (to->as_uncleared)
        return false;
    return to->is_node || (to->caller ? view_is_cleared(v, to->caller, t)
                                      : to->team.n > 0 && view_team_is_cleared(v, to->team, t));
}

static enum disclosure disclose_uncleared(const struct recipient *to, const struct view_topic *t,
                                          const struct view_topic *origin,
                                          enum disclosure_purpose purpose)
{
    if (purpose == PURPOSE_RESTORE)
        return DISCLOSURE_MASKED;
    bool is_whole = purpose == PURPOSE_READ || purpose == PURPOSE_COPY;
    if (purpose == PURPOSE_ATTACHMENT || (is_whole && view_is_object_store(t)))
        return personal_marks_attachments(&origin->contract->personal) ? DISCLOSURE_DENIED
                                                                       : DISCLOSURE_REAL;
    bool accepts_masked = (purpose == PURPOSE_READ && !to->backs_up) || purpose == PURPOSE_QUOTE;
    /* The records of a quarantine do not follow the schema that locates the fields. */
    return accepts_masked && !view_is_quarantine(t) ? DISCLOSURE_MASKED : DISCLOSURE_DENIED;
}

enum disclosure view_disclose(const struct view *v, const struct recipient *to,
                              const struct view_topic *t, enum disclosure_purpose purpose,
                              struct view_lease lease)
{
    if (purpose != PURPOSE_COMPARE && !is_confirmed(v, to, t, purpose, lease))
        return DISCLOSURE_UNCONFIRMED;
    if (purpose == PURPOSE_EXPORT)
        return t && has_clearance(v, to, t) ? DISCLOSURE_REAL : DISCLOSURE_DENIED;
    const struct view_topic *origin = view_mask_origin(v, t);
    return !origin || has_clearance(v, to, t) ? DISCLOSURE_REAL
                                              : disclose_uncleared(to, t, origin, purpose);
}

bool view_lacks_clearance(const struct view *v, const struct caller *c, const struct view_topic *t)
{
    return view_disclose(v, &(struct recipient){.caller = c}, t, PURPOSE_COMPARE,
                         VIEW_LEASE_VALID) != DISCLOSURE_REAL;
}

bool view_backup_obeys_denies(const struct view *v, struct slice topic, bool has_token,
                              bool administers)
{
    return !has_token && !administers && !view_name_internal(topic) &&
           v->site.status.role != SITE_DEPOSED;
}

struct recipient recipient_of_api(const struct view *v, const struct caller *c)
{
    struct recipient to = {.caller = c};
    struct access_question q;
    /* Only a hold and a restore make a difference for administrators. */
    if ((hold_exists(&v->hold) || v->restore != RESTORE_NONE) && view_question_of(v, c, &q)) {
        q.need = (struct access_need){ACCESS_ALTER, ACCESS_POLICY};
        to.administers = !(q.bounds && q.bounds->topics_n) && access_allows(&q);
    }
    return to;
}
