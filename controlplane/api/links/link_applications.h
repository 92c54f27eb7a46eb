/* GET /v1/links/{name}/applications: which groups and producers have moved, for each team. */
#ifndef API_LINK_APPLICATIONS_H
#define API_LINK_APPLICATIONS_H

struct api_ctx;

void api_get_link_applications(struct api_ctx *x);

#endif
