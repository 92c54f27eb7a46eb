/* Masks for the formats that a JSON Schema describes (base/mask_plan.h). */
#ifndef JSON_MASK_H
#define JSON_MASK_H

#include "base/mask_plan.h"

extern const struct mask_format json_mask_format;

/* Its functions that do not depend on the syntax. Replacements are JSON texts. */
bool json_mask_outline(const void *program, struct outliner *o);
void json_mask_release(void *context);
enum mask_replacement json_mask_replace(const void *context, const struct mask_target *target,
                                        struct bytes *out);
struct mask_id_fit json_mask_fit_ids(const void *context, const struct mask_target *target);
bool json_mask_complete(const void *context, const struct mask_edge *root, struct slice masked,
                        struct bytes *out);
/* The digits of a JSON number that is an integer, so 42 for 42.0; else SLICE_NULL. */
struct slice json_mask_integer(struct slice number, uint8_t room[MASK_ID_TEXT_SIZE]);

#endif
