/* The view that a change would produce, so that a plan can put to it the same questions about
 * access as the brokers will. Only documents, and the contracts and teams of topics, are updated.
 */
#ifndef CATALOGUE_SUPPOSED_H
#define CATALOGUE_SUPPOSED_H

#include "catalogue/view.h"

struct supposition {
    enum document_kind kind;
    struct slice name;
    const struct document *now; /* NULL: it is deleted, unless it gets an `internal_team` */
    struct slice internal_team; /* of a topic */
    bool is_kept;               /* a deleted topic can be brought back */
    bool reverses_author;       /* see authors.h */
};

/* Each name occurs at most once. `before` must have access control. It and the documents are
 * borrowed for the life of the result, which is not for view_ref. */
const struct view *view_suppose(const struct view *before, const struct supposition *s, size_t n);
void view_supposed_free(const struct view *v);

#endif
