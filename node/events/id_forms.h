/* Recognizes the forms in which records hold IDs. Internal to record_ids.c. */
#ifndef EVENTS_ID_FORMS_H
#define EVENTS_ID_FORMS_H

#include "base/json.h"

enum { UUID_BYTES = 16 };

struct slice id_uuid_text(struct arena *a, const uint8_t *p);
/* Returns false unless the text is the JSON form of 16 binary bytes. */
bool id_read_binary_uuid(struct slice text, uint8_t out[UUID_BYTES]);
/* The member whose name differs at most in case and separators, or JSON_NONE. */
uint32_t id_member_like(const struct json_doc *doc, uint32_t node, struct slice name);
/* Is it a Protobuf Any that is shown as bytes, because the schema lacks its type? */
bool id_is_in_undecoded_any(const struct json_doc *doc, uint32_t node);

#endif
