/* The role of this cluster in a pair of sites. A cluster without a standby is a primary in term 0.
 * The numbers of the enumerations are stored, and sent between the sites. */
#ifndef CATALOGUE_SITE_H
#define CATALOGUE_SITE_H

#include <stdbool.h>
#include <stdint.h>

enum site_role {
    SITE_PRIMARY,
    /* The steps of a switchover at the primary: */
    SITE_PREPARING, /* it works as usual until the standby is close behind */
    SITE_DRAINING,  /* it accepts nothing new, and ends the open transactions */
    SITE_FROZEN,    /* no log grows, and the standby copies the rest */

    SITE_STANDBY,
    SITE_TAKING_OVER, /* a failover: nothing is copied, and the ends of the logs are collected */
    SITE_DEPOSED,     /* a former primary that has seen a higher term; it waits for a resync */
    SITE_ROLES
};

/* Whether a listener serves clients at a site that has handed over (site_addresses.h). */
enum after_handover {
    AFTER_HANDOVER_AUTO, /* unless both sites advertise one of its addresses */
    AFTER_HANDOVER_SERVE,
    AFTER_HANDOVER_REFUSE,
};

enum { SITE_PAUSE_DEFAULT_MS = 10000, SITE_PAUSE_MAX_MS = 24 * 3600 * 1000 };

/* The part that changes as a whole. */
struct site_status {
    enum site_role role;
    int64_t term;         /* rises with each change of the primary; a standby has its primary's */
    int64_t until_ms;     /* a switchover is given up at this Unix time */
    bool has_yielded;     /* a standby that was the primary of `term` and offers the next one */
    bool wants_to_lead;   /* a standby that asks its primary for a switchover, until until_ms */
    int64_t resynced_ms;  /* records that a change of history up to this time replaced are saved */
    int64_t max_pause_ms; /* for which a switchover may pause writes; 0: SITE_PAUSE_DEFAULT_MS */
};

struct view_site {
    struct site_status status;
    uint64_t version; /* the catalogue version that last changed `status` */
    int64_t changed_ms;
    uint64_t copied_version; /* of the primary's catalogue, in this term; 0: none yet */
    /* Hashes of that primary's cluster ID, and of its lineage at that version (site_rows.h). */
    uint64_t copied_from, copied_lineage;
    bool was_primary; /* use site_has_handed_over; earlier releases did not record this */
};

/* The primary, also during a switchover. */
static inline bool site_role_leads(enum site_role role)
{
    return role < SITE_STANDBY;
}

/* Unlike !site_role_leads, this is false during a failover. */
static inline bool site_role_has_other_primary(enum site_role role)
{
    return role == SITE_STANDBY || role == SITE_DEPOSED;
}

/* Has this site been the primary, and is it no longer? */
static inline bool site_has_handed_over(const struct view_site *s)
{
    return !site_role_leads(s->status.role) &&
           (s->was_primary || s->status.has_yielded || s->status.role == SITE_DEPOSED);
}

static inline int64_t site_max_pause_ms(const struct site_status *s)
{
    return s->max_pause_ms > 0 ? s->max_pause_ms : SITE_PAUSE_DEFAULT_MS;
}

/* May clients write, join groups, commit offsets and change what a standby copies? */
static inline bool site_accepts_writes(const struct view_site *s)
{
    return s->status.role <= SITE_PREPARING;
}

/* May the cluster itself add to its logs, or delete from them? */
static inline bool site_originates(const struct view_site *s)
{
    return s->status.role <= SITE_DRAINING;
}

static inline bool site_copies(const struct view_site *s)
{
    return s->status.role == SITE_STANDBY;
}

#endif
