/* HTTP workers count as running for a while after they have stopped. A command that deletes or
 * renames their group waits for that time, unless they make another request. */
#ifndef CLI_WORKERS_WAIT_H
#define CLI_WORKERS_WAIT_H

#include <stdbool.h>
#include <stdint.h>

struct workers_wait {
    int64_t until_ms; /* zero-initialize it */
};

/* `left_ms` is for how much longer the cluster counts them as running. Returns true after a pause,
 * if the command should repeat its request. */
bool workers_wait_pause(struct workers_wait *w, int64_t left_ms);

#endif
