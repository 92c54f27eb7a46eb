/* What the site's role means for the broker as a whole (docs/internals/standby.md). */
#ifndef BROKER_SITE_H
#define BROKER_SITE_H

#include "broker/state.h"

/* As site_accepts_writes and site_originates, but false while the role is in doubt. */
static inline bool broker_accepts_writes(const struct broker *b)
{
    return site_accepts_writes(&b->view->site) && !b->site.holds_writes;
}

static inline bool broker_originates(const struct broker *b)
{
    return site_originates(&b->view->site) && !b->site.holds_writes;
}

/* After the partitions have switched to the view. `before` is NULL for the first one. */
void broker_site_view_moved(struct broker *b, const struct view_site *before);
void broker_site_step(struct broker *b);
void broker_site_hold(struct broker *b, int64_t hold_ms); /* 0 ends the hold */
/* The other site has this term. A primary of a lower one stops at once, and is then deposed. */
void broker_site_hear_term(struct broker *b, int64_t term);

#endif
