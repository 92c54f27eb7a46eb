/* What two sites tell each other about erasures. A standby says which it has finished, and which
 * the primary lacks. A primary hands its erasures to a deposed site. Each is a page of the request
 * Site. */
#ifndef CATALOGUE_ERASURE_SITE_H
#define CATALOGUE_ERASURE_SITE_H

#include "catalogue/erasure/erasures.h"

void erasure_site_write(const struct view *v, struct bytes *out);

struct erasure_site {
    int64_t sequence;  /* the standby has finished this site's steps up to it; 0: not known */
    struct slice list; /* for ERASURE_IMPORT; borrowed from the page; may be empty */
};
/* At the primary. A malformed page says nothing. */
struct erasure_site erasure_site_read(const struct view *v, struct slice page);

/* A pass sends the erasures that have a step after a sequence. One that gains a step meanwhile is
 * sent again by the next pass. */
struct update_cursor {
    int64_t after_sequence, next_sequence; /* of this pass and of the next */
    int64_t id;                            /* the next erasure; 0: the pass has not begun */
    uint64_t step;
};

/* At the primary: the erasures that follow the cursor, which is empty at first. */
void erasure_site_write_updates(const struct view *v, struct slice cursor, struct bytes *out);

struct erasure_updates { /* borrowed from the page */
    struct slice cursor; /* for the next request, also after the last page */
    bool is_last;
    struct slice list; /* for ERASURE_IMPORT; may be empty */
};
bool erasure_site_read_updates(struct slice page,
                               struct erasure_updates *out); /* false: malformed */

#endif
