/* POST /v1/topics/{name}/cut */
#ifndef API_CUT_H
#define API_CUT_H

#include "api/internal.h"

void api_cut_topic(struct api_ctx *x);

#endif
