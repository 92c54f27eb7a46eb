/* The member `registry` of struct gateway_io. */
#ifndef GATEWAY_REGISTRY_GET_H
#define GATEWAY_REGISTRY_GET_H

#include "events/loop/io.h"

struct registry_get *registry_get_start(struct gateway *g, const struct registry_request *r,
                                        registry_get_done *done, void *arg);
void registry_get_cancel(struct registry_get *get);

#endif
