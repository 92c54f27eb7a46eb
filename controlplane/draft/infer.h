/* Describes sample records by a JSON Schema under which each of them is valid.
 *
 * Samples may be real, and contracts are widely read. The schema therefore has no value of a
 * sample: no enum, bound or example. Member names that look like data are left out too. */
#ifndef DRAFT_INFER_H
#define DRAFT_INFER_H

#include "base/json.h"

/* The root of `samples` is an array that is not empty. With `is_table` they are the rows of CSV.
 * Appends the schema, and to *personal the pointers of fields that look personal. */
void infer_schema(const struct json_doc *samples, bool is_table, struct bytes *schema,
                  struct bytes *personal);
/* The same for records that nobody has chosen as samples, the oldest first. A name is left out
 * unless it recurs as the name of a field does, so that the keys of maps stay out whatever they
 * look like. */
void infer_schema_of_topic(const struct json_doc *samples, struct bytes *schema);
/* Is it more probably an address, an ID or a date than the name of a field? */
bool infer_name_is_data(struct slice name);

#endif
