/* Rows for documents other than topics. Kinds added after the first release share one table.
 * Internal to this module. */
#ifndef CATALOGUE_DOCUMENT_ROW_H
#define CATALOGUE_DOCUMENT_ROW_H

#include "catalogue/rows.h"
#include "policy/contract.h"

/* Returns a row with its key set. The cell after the key is the update time, and the last cell
 * is the text. */
struct row document_row(enum document_kind kind, struct slice name);
/* If r is such a row, sets the document's kind and name and returns true. */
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
