/* The JSON string forms of Timestamp, Duration and FieldMask. */
#ifndef PROTOBUF_KNOWN_H
#define PROTOBUF_KNOWN_H

#include "protobuf/internal.h"

#define KNOWN_TEXT_SIZE 48

/* These return false if the value is out of the type's range. */
bool known_timestamp_text(int64_t seconds, int64_t nanos, char out[KNOWN_TEXT_SIZE]);
bool known_duration_text(int64_t seconds, int64_t nanos, char out[KNOWN_TEXT_SIZE]);
/* Appends "user.displayName" for "user.display_name". Returns false if the conversion would not
 * be reversible. */
bool known_mask_put(struct slice path, struct bytes *out);

bool known_timestamp_read(struct slice text, int64_t *seconds, int32_t *nanos);
bool known_duration_read(struct slice text, int64_t *seconds, int32_t *nanos);
/* Appends "user.display_name" for "user.displayName". */
bool known_mask_read(struct slice path, struct bytes *out);

#endif
