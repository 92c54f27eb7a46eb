/* What a standby tells its primary about erasures: which it has finished, and which the primary
 * lacks. It is the page of the request Site. */
#ifndef CATALOGUE_ERASURE_SITE_H
#define CATALOGUE_ERASURE_SITE_H

#include "catalogue/erasures.h"

void erasure_site_write(const struct view *v, struct bytes *out);

struct erasure_site {
    int64_t sequence;  /* the standby has finished this site's steps up to it; 0: not known */
    struct slice list; /* for ERASURE_IMPORT; borrowed from the page; may be empty */
};
/* At the primary. A malformed page says nothing. */
struct erasure_site erasure_site_read(const struct view *v, struct slice page);

#endif
