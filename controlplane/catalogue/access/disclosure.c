#include "catalogue/access/disclosure.h"

#include "access/rules.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/standby/site_rows.h"

/* ---- Is the view confirmed? ---- */

bool view_topic_refuses_stale(const struct view *v, const struct view_topic *t)
{
    if (t->internal)
        return false;
    const struct view_topic *origin = view_contract_origin(v, t);
    struct slice name = view_is_derived(t) ? t->parent.topic : view_topic_name(t);
    return (origin && origin->contract->stale == STALE_REFUSE) ||
           policy_stale(v->policy, v->policies_n, name) == STALE_REFUSE;
}

bool view_refuses_stale(const struct view *v)
{
    for (size_t i = 0; i < v->policies_n; i++)
        if (v->policy[i]->stale == STALE_REFUSE)
            return true;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct contract *k = view_topic_at(v, i)->contract;
        if (k && k->stale == STALE_REFUSE)
            return true;
    }
    return false;
}

static bool has_masked_topic(const struct view *v)
{
    for (size_t i = 0; i < v->topics_all_n; i++)
        if (view_mask_origin(v, view_topic_at(v, i)))
            return true;
    return false;
}

bool view_reads_need_lease(const struct view *v)
{
    return v->access || view_has_partner(v);
}

/* The rule without `stale: refuse`. A node that lacks a needed lease serves no records, and quotes
 * none if any topic has a mask. No revocation affects the admin token, but a resync does. */
static bool lacks_needed_lease(const struct view *v, const struct recipient *to,
                               enum disclosure_purpose purpose, struct view_lease lease)
{
    if (lease.node)
        return false;
    bool is_whole =
        purpose == PURPOSE_READ || purpose == PURPOSE_COPY || purpose == PURPOSE_ATTACHMENT;
    if (to->caller && caller_is_root(to->caller))
        return is_whole && view_has_partner(v);
    return view_reads_need_lease(v) && (is_whole || has_masked_topic(v));
}

/* `t` NULL: the hold of the whole cluster. A restore in progress has not been confirmed either. */
static enum hold_scope hold_for(const struct view *v, const struct recipient *to,
                                const struct view_topic *t)
{
    if (to->administers)
        return HOLD_NOTHING;
    enum hold_scope own = t ? view_restored_topic_hold(v, t) : HOLD_NOTHING;
    enum hold_scope scope = own > v->hold.cluster ? own : v->hold.cluster;
    bool is_restoring = v->restore == RESTORE_ALONE || (t && view_topic_is_restoring(v, t));
    return scope == HOLD_NOTHING && is_restoring ? HOLD_REFUSING : scope;
}

/* `stale: refuse` must not depend on whether the view has masks, because an outdated view does not
 * know of later ones. With `is_search`, `t` is NULL and stands for any topic. */
static bool is_confirmed(const struct view *v, const struct recipient *to,
                         const struct view_topic *t, bool is_search,
                         enum disclosure_purpose purpose, struct view_lease lease)
{
    /* These copy the rules with the records. A backup must be possible without a majority. */
    if (to->is_node || to->is_link || (to->administers && to->backs_up))
        return true;
    if (lacks_needed_lease(v, to, purpose, lease))
        return false;
    enum hold_scope hold = hold_for(v, to, t);
    if (hold == HOLD_NOTHING && view_lease_is_whole(v, lease))
        return true;
    if (hold == HOLD_ALL)
        return false;
    return !(is_search ? view_refuses_stale(v) : t && view_topic_refuses_stale(v, t));
}

bool view_confirms_search(const struct view *v, const struct recipient *to, struct view_lease lease)
{
    return is_confirmed(v, to, NULL, true, PURPOSE_QUOTE, lease);
}

const char *view_unconfirmed_reason(const struct view *v, struct view_lease lease)
{
    if (!lease.node && view_has_partner(v))
        return "this node has lost contact with the controller and cannot confirm its records";
    if (!lease.node)
        return "this node has lost contact with the controller and cannot confirm permissions";
    if (!view_lease_is_whole(v, lease))
        return "this site cannot confirm with its primary that masks and permissions are current, "
               "which \"stale: refuse\" requires; read at the primary, or fail over";
    return "after a failover, a restore or a recovery, masks and permissions may be outdated; "
           "records are held until an administrator runs writ restore --open";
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
    if (purpose != PURPOSE_COMPARE && !is_confirmed(v, to, t, false, purpose, lease))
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
