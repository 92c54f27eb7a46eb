/* Handlers of routes, and parts of their responses. */
#ifndef API_HANDLERS_H
#define API_HANDLERS_H

#include "api/internal.h"
#include "catalogue/view_defaults.h"

/* ---- actions.c: GET /v1/access/action: may the caller perform an action? An action can need
 * several permissions and the membership of a team. The response is advice; every request is still
 * authorized. */
/* The checks that it shares with the routes. A denial is a reason in x->arena, or NULL. */

/* actions.c: may the caller act for the team of this Producer? */
const char *api_producer_denial(struct api_ctx *x, struct slice name);
/* access.c */
const char *api_lacks(struct api_ctx *x, struct access_need need, struct slice name);
const char *api_denial(struct api_ctx *x, struct access_need need, struct slice name);
bool api_is_unchanged(struct api_ctx *x, const struct document *d);
/* registry.c: is the call about a file that a contract imports, from a producer of its topic, or
 * about a version that a schema of the caller refers to? */
bool api_registry_admits(struct api_ctx *x);
/* change.c: may the caller change only what its teams own? */
bool api_checks_owner(const struct api_ctx *x);
/* waiting.c */
const char *api_decision_denial(struct api_ctx *x, struct slice id, bool accepts);

/* ---- connection.c: GET /v1/connection: how clients connect to the cluster
 * (clientconfig/description.h). */
/* Asks every node for its own description. p->on_gathered must be set. */
void api_connection_gather(struct api_ctx *x, struct api_pending *p);
/* Appends the cluster's description, as one line of JSON. */
void api_connection_write(struct api_ctx *x, const struct api_part *part, size_t n,
                          struct bytes *out);

/* ---- command_version.c: Rejects the requests of a writ command that would give a wrong result.
 * The release comes from User-Agent, so this prevents mistakes and is not access control. */
/* Responds with command.older and returns false if the route is closed to this command. */
bool api_command_is_recent(struct api_ctx *x);

/* ---- policy_defaults.c: The defaults that complete the contracts of a request
 * (policy/defaults.h). */
/* The defaults of the Policies as they will be after the request. Parses the valid Policies among
 * `documents` into their places in `apply`. */
struct defaults_source api_defaults_after(struct api_ctx *x, const struct json_doc *doc,
                                          uint32_t documents, struct request_apply *apply);

/* api_prepare_document with these defaults. */
bool api_prepare_with(struct api_ctx *x, const struct json_doc *doc, uint32_t node,
                      const char *prefix, const struct defaults_source *defaults,
                      struct request_document *out, struct document_errors *errors);

#endif
