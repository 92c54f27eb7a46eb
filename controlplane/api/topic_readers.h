/* GET /v1/topics/{name}/readers: the services that declare to rely on a topic. */
#ifndef API_TOPIC_READERS_H
#define API_TOPIC_READERS_H

#include "api/internal.h"

void api_list_topic_readers(struct api_ctx *x);

#endif
