/* The catalogue in a backup. Internal to the module.
 *
 * state.def says which rows are saved. Each is a unit, except that a topic's unit contains the rows
 * that are deleted with it, and a Producer's its keys. subject_export.c saves the registry.
 *
 * A unit is {"table": name, "row": [cells], part table: [[cells], ...], ...}, with blobs in
 * base64url. That of a topic also has "partitions" and "replicas".
 *
 * Erasures are saved beside the units, as an array "erasures" of lists (erasure_list.h). Each is
 * restored after the topics, as the only unit of a request: {"erasures": list}. */
#ifndef CATALOGUE_SAVED_H
#define CATALOGUE_SAVED_H

#include "base/json.h"
#include "catalogue/rows.h"

/* The table that a unit names, or NULL. */
const struct table *saved_table_of(const struct json_doc *d, uint32_t unit);
/* Reads an array of cells; blobs and escaped texts go into the arena. False: it is malformed. */
bool saved_row_read(const struct json_doc *d, uint32_t cells, enum table_id id, struct arena *a,
                    struct row *out);
void saved_row_write(struct json_writer *w, const struct row *r);
/* Opens the object of a unit and writes its row; the caller adds parts and closes it. */
void saved_unit_begin(struct json_writer *w, const struct row *r);

/* Whether a document's stored text, which may be cut, has a field that release 0.7.0 rejects. */
bool saved_text_has_access(struct slice text);

#endif
