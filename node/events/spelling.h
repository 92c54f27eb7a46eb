/* Avro and Protobuf records are shown in one of the spellings that their senders may use. These
 * functions let a filter use the others: a time with another precision or zone, and for Protobuf
 * the name in the .proto file, a 64-bit integer as a number, and an omitted zero. The records of
 * other formats are shown as they were sent, and are compared exactly. So are the keys of maps.
 * `schema` may be NULL. */
#ifndef EVENTS_SPELLING_H
#define EVENTS_SPELLING_H

#include "base/json.h"
#include "schema/schema.h"

/* Like json_at from the root. */
uint32_t spelling_find(const struct schema *schema, const struct json_doc *shown,
                       struct slice pointer);
/* Is the string at `node` another spelling of the time in `text`? */
bool spelling_is_time(const struct schema *schema, const struct json_doc *shown, uint32_t node,
                      struct slice text);
/* Is the value at `node` the number in `text`, which may also be written as 007, +5 or .5? */
bool spelling_is_number(const struct schema *schema, const struct json_doc *shown, uint32_t node,
                        struct slice text);
/* Is the value at `node`, which `pointer` names, another spelling of the whole document `given`? */
bool spelling_is_value(const struct schema *schema, const struct json_doc *shown, uint32_t node,
                       struct slice pointer, const struct json_doc *given);

#endif
