/* What teams use, and who may know it. Internal to the module. */
#ifndef API_TEAM_USAGE_H
#define API_TEAM_USAGE_H

#include "api/internal.h"

void api_list_usage(struct api_ctx *x);

#endif
