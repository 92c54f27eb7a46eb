/* GET /v1/topics/{name}/rules: the rules of a topic's Policies and contract. */
#ifndef API_TOPIC_RULES_H
#define API_TOPIC_RULES_H

#include "api/internal.h"

void api_list_topic_rules(struct api_ctx *x);

#endif
