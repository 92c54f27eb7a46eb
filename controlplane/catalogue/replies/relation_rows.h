/* The rows of relations (relations.h) and their part of a view, for the catalogue and its
 * decisions. */
#ifndef CATALOGUE_RELATION_ROWS_H
#define CATALOGUE_RELATION_ROWS_H

#include "catalogue/internal.h"
#include "catalogue/replies/relations.h"

uint64_t relation_key(struct slice service, const struct reply *r); /* never 0 */

/* The row with the stored part of `r`. Its cells are in the arena. */
struct row relation_row(const struct view_relation *r, struct arena *a);
/* Sets the stored part of *r, apart from the serial, with copies in the arena. If the content is
 * malformed, returns false and leaves *r as it was. */
bool relation_read_content(struct slice content, struct arena *a, struct view_relation *r);

/* The number of the service's relations, which begin at the index *from. */
size_t view_relations_of(const struct view *v, struct slice service, size_t *from);
uint64_t view_relation_rev(const struct view_relation *r); /* of its row; 0: it has none */
/* Does the Producer declare a relation that the view lacks? */
bool relations_are_added(const struct view *v, const struct producer *p);

/* The relations of `old`, with the touched ones read again. `now` has its documents. NULL: there
 * are none. */
struct part_relations *relations_build(struct catalogue *c, const struct view_full *old,
                                       const struct view *now, const struct touched *t);
/* Asserts that the view's relations match their rows, and returns the number of those rows. */
size_t relations_check_rows(struct catalogue *c);

#endif
