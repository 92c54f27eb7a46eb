/* What the routes of erasures share (docs/internals/erasure.md). Internal to the module. */
#ifndef API_ERASURE_HANDLERS_H
#define API_ERASURE_HANDLERS_H

#include "api/bodies.h"
#include "api/internal.h"

struct erase_call;

/* erase_submit.c */
/* Why the caller may not erase records of the topic, or NULL. */
const char *erase_denial(struct api_ctx *x, const struct view_topic *t);
/* Handles ERASE_ENDS and ERASE_SUBMIT. */
void erase_submit(struct api_ctx *x, struct erase_call *c);

/* last_search.c: handles ERASE_LAST. */
void last_search_gather(struct api_ctx *x, const struct erase_call *c);

/* erasure_reach.c: the member "out_of_reach". */
void api_add_out_of_reach(struct api_ctx *x, body_out_of_reach_t *out,
                          const struct view_erasure *e);
/* The same for a search: only the topics in which no person can be found. */
void api_add_unsearchable(struct api_ctx *x, body_out_of_reach_t *out);
/* Whether the search has met records that were skipped or could not be read. */
bool api_erasure_has_unread_records(const struct view_erasure *e);

#endif
