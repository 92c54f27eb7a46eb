/* The node of writ dev, which is a child process. It stops when its parent exits in any way, and
 * then removes a temporary directory. */
#ifndef MAIN_DEV_PROCESS_H
#define MAIN_DEV_PROCESS_H

#include "catalogue/development.h"
#include "main/dev/directory.h"

#include <cjson/cJSON.h>
#include <sys/types.h>

enum {
    DEV_PORT = 9092,
    DEV_ADMIN_OFFSET = 100, /* from the port for Kafka */
    DEV_EVENTS_OFFSET = 400,
};

struct dev_process {
    pid_t pid; /* 0: it is not running */
    char data[DEV_PATH_BYTES + 8];
};

/* `port` is the one for Kafka, or 0 for free ports. The caller must have no other threads. */
int dev_process_start(struct dev_process *p, struct dev_directory *directory, int port,
                      const struct development *development, struct err *err);
bool dev_process_runs(struct dev_process *p);
/* The node's status, which the caller frees, or NULL if the node is not ready. */
cJSON *dev_process_ready(const struct dev_process *p);
/* `keeps_data`: shut down cleanly instead of at once. */
void dev_process_stop(struct dev_process *p, bool keeps_data);

#endif
