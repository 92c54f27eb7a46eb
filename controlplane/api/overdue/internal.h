/* What the files of this directory share. */
#ifndef API_OVERDUE_INTERNAL_H
#define API_OVERDUE_INTERNAL_H

#include "api/bodies.h"
#include "api/overdue/overdue.h"
#include "api/visible.h"
#include "catalogue/replies/relations.h"

#define OVERDUE_PATH "/v1/overdue"

/* ---- pages.c ---- */

/* Sends each query to the node that checks its relation. p->on_gathered must be set. */
void overdue_gather_pages(struct api_ctx *x, struct api_pending *p,
                          struct body_overdue_node_request request);
/* Merges the responses. The result borrows from them. */
struct body_overdue_page overdue_merge_pages(struct api_ctx *x, const struct api_part *part,
                                             size_t n);
/* NULL: no node has reported on the relation. */
const struct body_overdue_status *overdue_find_status(const struct body_overdue_page *page,
                                                      uint64_t key);
struct slice overdue_encode(struct body_value body, struct arena *a);

/* ---- shown.c: what the caller may see ---- */

/* Empty: any. */
struct overdue_filter {
    struct slice service, topic;
};

bool overdue_sees_service(struct viewer *viewer, struct slice service);
bool overdue_matches(struct overdue_filter filter, const struct view_relation *r);
bool overdue_sees_counts(struct viewer *viewer, const struct view_relation *r);
bool overdue_sees_records(struct api_ctx *x, const struct viewer *viewer,
                          const struct view_relation *r);
void overdue_respond(struct api_ctx *x, struct overdue_filter filter,
                     const struct body_overdue_page *page);

#endif
