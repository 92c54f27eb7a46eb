/* Converts the JSON of senders by one schema. converter.h chooses the schema and adds the frame. */
#ifndef SCHEMA_FROM_JSON_H
#define SCHEMA_FROM_JSON_H

#include "base/conversion.h"
#include "schema/schema.h"

/* `type` is the contract's, for a schema that was compiled without it. The message index is first
 * appended to *index, which may be c->out or NULL. The result is not validated. */
enum schema_verdict schema_from_json(const struct schema *s, struct slice type, struct bytes *index,
                                     const struct conversion *c);
/* What `newer` does to JSON that was written for `older`, beyond what it does to payloads. */
struct conversion_difference schema_compare_json(const struct schema *newer,
                                                 const struct schema *older);
/* Does JSON that was written for `sent` mean the same under `stored`? Only Avro's JSON depends on
 * its schema in this way. */
bool schema_json_agrees(const struct schema *stored, const struct schema *sent, struct slice json,
                        struct schema_problem *problem);
/* schema_takes, with `type` as above for `older`. */
bool schema_takes_typed(const struct schema *newer, const struct schema *older, struct slice type);

#endif
