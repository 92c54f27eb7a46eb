/* The routes that show, export and import erasures. */
#ifndef API_ERASURES_H
#define API_ERASURES_H

#include "api/bodies.h"

void api_list_erasures(struct api_ctx *x);
void api_get_erasure(struct api_ctx *x);
void api_export_erasures(struct api_ctx *x);
void api_import_erasures(struct api_ctx *x);

/* erasure_reach.c: the member "out_of_reach". */
void api_add_out_of_reach(struct api_ctx *x, body_out_of_reach_t *out,
                          const struct view_erasure *e);
/* The same for a search: only the topics in which no person can be found. */
void api_add_unsearchable(struct api_ctx *x, body_out_of_reach_t *out);
/* Whether the search has met records that were skipped or could not be read. */
bool api_erasure_has_unread_records(const struct view_erasure *e);

#endif
