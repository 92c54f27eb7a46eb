/* The view that a change would produce, so that a plan can put to it the same questions about
 * access as the brokers will. Only documents, and the contracts and teams of topics, are updated.
 */
#ifndef CATALOGUE_PREVIEW_H
#define CATALOGUE_PREVIEW_H

#include "catalogue/view.h"

struct preview_change {
    enum document_kind kind;
    struct slice name;
    const struct document *now; /* NULL: it is deleted, unless it gets an `internal_team` */
    struct slice internal_team; /* of a topic */
    bool is_kept;               /* a deleted topic can be brought back */
    bool reverses_author;       /* see authors.h */
};

/* Each name occurs at most once. `before` must have access control. It and the documents are
 * borrowed for the life of the result, which is not for view_ref. */
const struct view *view_preview(const struct view *before, const struct preview_change *s,
                                size_t n);
void view_preview_free(const struct view *v);

#endif
