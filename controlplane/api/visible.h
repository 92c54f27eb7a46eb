/* Responses without the names that the caller may not see. Internal to the module. */
#ifndef API_VISIBLE_H
#define API_VISIBLE_H

#include "api/internal.h"
#include "catalogue/access/viewer.h"

/* bounds.c. The result is valid while the request is being handled. */
struct viewer api_viewer(const struct api_ctx *x);
/* A document that does not exist counts as wholly visible. Not for topics. */
enum visibility api_sees_named(struct viewer *s, enum document_kind kind, struct slice name);
/* resource.c: the document as a resource, without the names that are hidden from the viewer. */
void api_write_visible(struct json_writer *w, struct viewer *s, const struct view_document *d);
/* access.c. Administrators and API tokens that view the whole cluster get its
 * metrics, exports and backups despite denies of single names, which any team can write. */
bool api_oversees_cluster(const struct api_ctx *x);
/* Checks an export, which cannot omit anything. Returns false after responding with 403. */
bool api_may_see_documents(struct api_ctx *x);

/* Those who may look at the whole cluster see what all teams use, and members what theirs does. */
bool api_sees_all_usage(const struct api_ctx *x);
bool api_sees_usage_of(const struct api_ctx *x, struct slice team);

/* Copies a JSON value that the node has written. Hidden topics are replaced in its alarms and
 * messages, and array elements whose "topic" is hidden are left out. So are the alarms about
 * a team whose usage is hidden. */
void api_put_without_topics(struct api_ctx *x, struct json_writer *w, struct slice json);

#endif
