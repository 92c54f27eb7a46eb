/* The one decision whether a recipient gets the real data of a topic, masked data, or nothing.
 * Everything that returns or quotes records takes its result (docs/internals/erasure.md). The
 * permission to read is checked separately. */
#ifndef CATALOGUE_DISCLOSURE_H
#define CATALOGUE_DISCLOSURE_H

#include "catalogue/view.h"
#include "policy/access/caller.h"

enum disclosure {
    DISCLOSURE_REAL,
    DISCLOSURE_MASKED,
    DISCLOSURE_DENIED,      /* it needs clearance, because it cannot be masked */
    DISCLOSURE_UNCONFIRMED, /* the view may be outdated; the recipient can try again later */
};

enum disclosure_purpose {
    PURPOSE_READ,       /* whole records */
    PURPOSE_COPY,       /* whole records, which must be the real ones */
    PURPOSE_ATTACHMENT, /* the objects that records name */
    PURPOSE_QUOTE,      /* parts of records in traces, rejections and the reasons of queues */
    PURPOSE_EVIDENCE,   /* proofs and samples, which must be about the real records */
    PURPOSE_EXPORT,     /* a person's records; this needs clearance even without a mask */
    /* No record leaves, but the outcome can confirm a guess of its content. The result is REAL or
     * DENIED, and depends only on clearance. */
    PURPOSE_COMPARE,
    /* Whole records, or else blank ones (admit/mask.h). MASKED stands for those. */
    PURPOSE_RESTORE,
};

/* With neither a caller nor a team, it has no clearance. */
struct recipient {
    const struct caller *caller;
    struct slice team; /* as whose webhook it reads */
    bool is_node;      /* a replica; only the listener decides this */
    bool is_link;      /* a standby */
    bool backs_up;
    bool administers;
    bool as_uncleared; /* it reads for others who have no clearance */
};

/* Which leases confirm this node's view at the moment. */
struct view_lease {
    bool node; /* from the controller */
    bool site; /* from the primary; only a standby needs it */
};
#define VIEW_LEASE_VALID ((struct view_lease){true, true}) /* if another step checks the leases */

/* `t` may be deleted, or NULL for a topic that does not exist. */
enum disclosure view_disclose(const struct view *v, const struct recipient *to,
                              const struct view_topic *t, enum disclosure_purpose purpose,
                              struct view_lease lease);
/* For a search of all topics, before the decision about each: is none of them unconfirmed, apart
 * from those that a restore has added beside others? */
bool view_confirms_search(const struct view *v, const struct recipient *to,
                          struct view_lease lease);
/* Can this site know that the caller's credential and permissions are current? If not, it serves
 * only its own admin token. `c` may be NULL. The lease of the node is checked separately. */
bool view_confirms_caller(const struct view *v, const struct caller *c, struct view_lease lease);
/* Without its lease, a node may have missed a revocation, or a resync that replaced its records. */
bool view_reads_need_lease(const struct view *v);
/* Why a result was DISCLOSURE_UNCONFIRMED, as a static sentence. */
const char *view_unconfirmed_reason(const struct view *v, struct view_lease lease);

/* Does a Grant that denies reading the topic stop a backup's fetch? Jobs, which have API tokens,
 * are exempt. So are the emergency operations that use such a connection: an administrator's
 * restore, and the saving of a deposed site's surplus. */
bool view_backup_obeys_denies(const struct view *v, struct slice topic, bool has_token,
                              bool administers);

/* A caller of the admin API. */
struct recipient recipient_of_api(const struct view *v, const struct caller *c);
/* PURPOSE_COMPARE for a caller. */
bool view_lacks_clearance(const struct view *v, const struct caller *c, const struct view_topic *t);

/* A primary decides the rules. A standby knows them only while it has the primary's lease. */
static inline bool view_site_is_confirmed(const struct view *v, struct view_lease lease)
{
    return site_role_leads(v->site.status.role) ||
           (site_copies(&v->site) && v->site.copied_version > 0 && lease.site);
}

/* While this holds, decisions change only with the view. */
static inline bool view_lease_is_whole(const struct view *v, struct view_lease lease)
{
    return lease.node && view_site_is_confirmed(v, lease);
}

#endif
