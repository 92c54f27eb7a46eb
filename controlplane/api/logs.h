/* GET /v1/logs. */
#ifndef API_LOGS_H
#define API_LOGS_H

#include "api/internal.h"

void api_list_logs(struct api_ctx *x);

#endif
