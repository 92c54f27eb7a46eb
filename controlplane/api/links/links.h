/* The routes of Links. */
#ifndef API_LINKS_LINKS_H
#define API_LINKS_LINKS_H

#include "api/internal.h"
#include "bodies/bodies.h"
#include "catalogue/links/links.h"

/* ---- link_applications.c: GET /v1/links/{name}/applications: which groups and producers have
 * moved, for each team. */
struct api_ctx;

void api_get_link_applications(struct api_ctx *x);

/* ---- link_check.c: The routes that connect to a link's source. Only administrators may call
 * them. */
void api_check_link(struct api_ctx *x);
void api_get_link_histories(struct api_ctx *x);
void api_list_link_acls(struct api_ctx *x);

/* ---- link_commands.c: The handlers of /v1/links that read or change the catalogue. */
void api_list_links(struct api_ctx *x);
void api_get_link(struct api_ctx *x);
void api_put_link(struct api_ctx *x);
void api_delete_link(struct api_ctx *x);
void api_put_link_secret(struct api_ctx *x);
void api_promote_link(struct api_ctx *x);
void api_revert_link(struct api_ctx *x);
void api_switch_over(struct api_ctx *x);
void api_fail_over(struct api_ctx *x);
void api_resync_link(struct api_ctx *x);

/* ---- link_gaps.c: The member "gaps" of a topic in the status of a link. */
struct body_link_gaps link_describe_gaps(const struct topic_link *l, struct arena *a);

/* ---- link_status.c: GET /v1/links/{name}/status: the states in the catalogue, merged with what
 * each node reports. */
struct api_ctx;

void api_get_link_status(struct api_ctx *x);

#endif
