/* The JSON form of a report about a topic's accessors. */
#ifndef API_TOPIC_PERMISSIONS_H
#define API_TOPIC_PERMISSIONS_H

#include "api/internal.h"
#include "catalogue/access/access_report.h"

/* Writes the members that say whom a row lists, and under which conditions. */
void api_put_report_row(struct api_ctx *x, struct json_writer *w, const struct report_row *row);
/* Writes the member `name`, with a phrase for what the report leaves out, or null. */
void api_put_report_omissions(struct api_ctx *x, struct json_writer *w, const char *name,
                              const struct accessors *all, const struct access_report *report);

#endif
