/* The routes that connect to a link's source. Only administrators may call them. */
#ifndef API_LINK_CHECK_H
#define API_LINK_CHECK_H

#include "api/internal.h"

void api_check_link(struct api_ctx *x);
void api_get_link_histories(struct api_ctx *x);
void api_list_link_acls(struct api_ctx *x);

#endif
