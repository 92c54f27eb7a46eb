/* Documents that are no topics, as rows. Kinds that came after the first release share one table.
 * Internal to the room. */
#ifndef CATALOGUE_DOCUMENT_ROW_H
#define CATALOGUE_DOCUMENT_ROW_H

#include "catalogue/rows.h"
#include "policy/contract.h"

/* A row with its key. Behind the key stands when it was changed; last the text. */
struct row document_row(enum document_kind kind, struct slice name);
/* Is it such a row? Then which document's. */
bool document_row_of(const struct row *r, enum document_kind *kind, struct slice *name);

static inline struct cell *document_row_updated(struct row *r)
{
    return &r->cell[r->table->keys_n];
}
static inline struct cell *document_row_text(struct row *r)
{
    return &r->cell[r->table->cells_n - 1];
}

#endif
