/* Origins and options (origin.h) in responses, exports and saved catalogues. */
#ifndef CATALOGUE_ORIGIN_JSON_H
#define CATALOGUE_ORIGIN_JSON_H

#include "catalogue/editions/origin.h"

/* These write the member "behaviour" with the origin and the values in force, unless the object is
 * not from an earlier release and sets no option. */
void origin_put_topic(struct json_writer *w, const struct view *v, const struct view_topic *t);
void origin_put_webhook(struct json_writer *w, const struct view *v, const struct webhook *hook);
void origin_put_group(struct json_writer *w, const struct view *v, struct slice group,
                      bool is_from_earlier);
/* Reads an option from a response that may have that member. */
enum behaviour_choice origin_read(const struct json_doc *response, enum behaviour b);

/* Sets the options that a Topic or Webhook of the view owes to its origin in `copy`, a shallow copy
 * of its document. Returns whether there are any. */
bool origin_pin(const struct view *v, struct document *copy);

/* catalogue_export for a reader of this level, with origin_pin applied to each document if `pins`
 * is true. */
void catalogue_export_as(struct catalogue *c, enum view_level level, bool pins, struct bytes *out);

/* Appends a comma and the member ORIGIN_SAVED_GROUPS. */
void origin_save_groups(const struct view *v, struct bytes *out);

#endif
