/* What the catalogue knows about a Link besides its document and its topics (topic_link.h). */
#ifndef CATALOGUE_LINKS_H
#define CATALOGUE_LINKS_H

#include "catalogue/view.h"
#include "policy/links/link.h"

enum { LINKS_MAX = 16, LINK_SECRET_MAX_BYTES = 32768 };

struct view_link {
    struct slice secret;     /* empty: none has been set */
    struct slice cluster_id; /* of the source; empty: not pinned yet */
    struct slice name;       /* as it was given to view_link_of */
};

struct view_link view_link_of(const struct view *v, struct slice name); /* of any name */
/* The node that supervises the link; -1 if all are fenced. */
int32_t view_link_node(const struct view *v, struct slice name);
/* Was this linked topic deleted here? The link does not create it again. */
bool view_link_skips(const struct view *v, struct slice name, struct slice topic);

/* The Link to the other site, or NULL. */
const struct view_document *view_site_link(const struct view *v);
bool view_has_standby_token(const struct view *v);
const char *site_role_name(enum site_role role); /* "taking-over" */
/* Why this site accepts no writes, and where the primary is. */
const char *view_site_rejection(const struct view *v, struct arena *a);

struct topic_gaps {
    int64_t n, offsets_n; /* in all partitions */
    int32_t partition;    /* that has the latest gap; -1: there is none */
};
struct topic_gaps link_topic_gaps(const struct topic_link *l);

const char *link_state_name(enum link_state state); /* "following" */
const char *link_cause_code(enum link_cause cause); /* "link.truncated" */
/* A sentence that says what has happened, and where. The status must have a cause. */
const char *link_cause_text(const struct link_status *s, struct arena *a);

enum { SITE_EPOCH_JUMP = 65536 }; /* a new primary raises all leader epochs by this much */

#endif
