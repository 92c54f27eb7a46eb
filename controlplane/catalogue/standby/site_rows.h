/* How the catalogue stores and sends the state of a site (site.h). */
#ifndef CATALOGUE_SITE_ROWS_H
#define CATALOGUE_SITE_ROWS_H

#include "catalogue/internal.h"
#include "catalogue/pack.h"

/* With s->version 0, the status counts as changed by the entry that writes the row. */
struct row site_row(const struct view_site *s, enum view_level level, struct arena *a);
struct view_site site_read(struct catalogue *c);

/* Might another site copy this catalogue? */
bool view_has_partner(const struct view *v);

/* After a recovery or a disk snapshot, catalogue versions are used again. Both involve a restart,
 * so each restart stores a random number with its version. The lineage of a version is the last
 * such number up to it. */
struct row lineage_next_row(struct catalogue *c, uint64_t random, struct arena *a);
/* Returns false if the version is too old for its lineage to be known. */
bool lineage_at(struct catalogue *c, uint64_t version, uint64_t *out);

#endif
