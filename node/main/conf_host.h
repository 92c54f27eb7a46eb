/* The settings that come from the node's surroundings: the environment, the host name and the
 * limits of its control group. Only `writ serve` and `writ check-config` use them. */
#ifndef MAIN_CONF_HOST_H
#define MAIN_CONF_HOST_H

#include "identity/discovery.h"
#include "main/conf.h"
#include "usage/memory_plan.h"

struct conf_host {
    char *(*variable)(const char *name); /* as getenv */
    char name[256];
    int64_t memory_limit_bytes; /* 0: none */
};

struct conf_host conf_this_host(void);

/* Derives the defaults that follow from other keys and from the host. Called by conf_variables.c.
 */
int conf_derive(struct config *c, const struct conf_host *host, struct err *err);

/* The settings that must fit into memory-limit. */
struct memory_settings conf_memory_settings(const struct config *c);
int conf_check_memory(const struct config *c, struct err *err);
void conf_memory_warnings(const struct config *c, struct bytes *out);

/* Validates cluster-nodes and the settings that go with it. */
int conf_check_formation(const struct config *c, struct err *err);
/* Fills in *out, which borrows from c. The configuration must be valid and have cluster-nodes. */
void conf_discovery(const struct config *c, struct discovery_config *out);
/* Appends a line for each file with a secret that cannot be used. */
void conf_secret_warnings(const struct config *c, struct bytes *out);

#endif
