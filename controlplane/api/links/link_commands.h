/* The handlers of /v1/links that read or change the catalogue. */
#ifndef API_LINK_COMMANDS_H
#define API_LINK_COMMANDS_H

#include "api/internal.h"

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

#endif
