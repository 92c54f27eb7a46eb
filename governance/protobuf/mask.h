/* Masks for Protobuf (base/mask_plan.h). The `source` of a root is its struct proto_message. */
#ifndef PROTOBUF_MASK_H
#define PROTOBUF_MASK_H

#include "base/mask_plan.h"

#define PROTO_REDACT_TAG "debug_redact" /* selects the fields that have this option */

enum { PROTO_MASK_GIVEN_MAX = 64 }; /* given replacements in one message */

extern const struct mask_format proto_mask_format;

/* For mask.c. The context is a bool: can a valid value have unknown fields? */
bool proto_mask_outline(const void *root, struct outliner *o);
enum mask_replacement proto_mask_replace(const void *context, const struct mask_target *target,
                                         struct bytes *out);

#endif
