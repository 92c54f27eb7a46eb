/* Further kinds of members for the JSON writer: a name and its value at once. */
#ifndef BASE_JSON_WRITE_H
#define BASE_JSON_WRITE_H

#include "base/json.h"

/* Unlike json_member_text, these write an empty text as "". */
void json_member_string(struct json_writer *w, const char *name, struct slice s);
void json_member_hex(struct json_writer *w, const char *name, const void *p, size_t n);
void json_member_base64url(struct json_writer *w, const char *name, const void *p, size_t n);

/* Writes null unless the value is known. */
void json_member_string_if(struct json_writer *w, const char *name, bool known, struct slice s);
/* Writes milliseconds as seconds with a fraction, or null if they are negative. */
void json_member_seconds(struct json_writer *w, const char *name, int64_t ms);

#endif
