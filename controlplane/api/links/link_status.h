/* GET /v1/links/{name}/status: the states in the catalogue, merged with what each node reports. */
#ifndef API_LINK_STATUS_H
#define API_LINK_STATUS_H

struct api_ctx;

void api_get_link_status(struct api_ctx *x);

#endif
