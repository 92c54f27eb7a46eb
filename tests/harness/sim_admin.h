/* The admin API of the simulated nodes. The pure module `api` handles each call, and this file
 * stands in for its shell, node/admin. */
#ifndef HARNESS_SIM_ADMIN_H
#define HARNESS_SIM_ADMIN_H

#include "api/api.h"
#include "harness/sim_process.h"

struct admin_request {
    struct slice method, target, authorization, upgrade, body;
};

struct admin_result {
    struct api_response response; /* the caller frees it */
    /* If the connection changes to Kafka's protocol: */
    struct broker_visitor visitor; /* visitor.caller is NULL otherwise */
    int node;
};

/* Within a process, which it blocks. Returns false if the node has ended without a response. */
bool sim_admin_call(struct sim_node *n, const struct admin_request *request,
                    struct admin_result *out);
/* The holder of SIM_ADMIN_TOKEN. */
const struct caller *sim_admin_caller(void);
/* For cluster_control.c. Takes the result. */
void sim_admin_result(int number, struct result *result);

#endif
