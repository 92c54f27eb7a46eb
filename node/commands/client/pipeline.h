/* Sends many requests to one node before it waits for the first response. */
#ifndef KAFKACLIENT_PIPELINE_H
#define KAFKACLIENT_PIPELINE_H

#include "commands/client/kafka.h"

/* Set `k`, `node`, `api` and `version`, and zero the rest. Either the requests or the responses
 * must be small enough for the buffers of a socket, because all are written before any is read. */
struct pipeline {
    struct kafka *k;
    int32_t node;
    int16_t api, version;
    struct bytes frames;
    size_t n;
};

void pipeline_add(struct pipeline *p, const void *request);
/* Makes one attempt on the connection that the node already has, and frees the requests. Calls
 * `take` with the number and the response of each, until the connection breaks. `take` must send
 * nothing. */
void pipeline_run(struct pipeline *p, void (*take)(void *arg, size_t i, const void *response),
                  void *arg);

#endif
