/* Makes overlapping syncs of one file safe. The kernel does not report a write error through a
 * descriptor that was opened after another sync had reported it. A sync therefore returns only
 * after all that began before it, and fails if one of them has failed. */
#ifndef DISK_SYNC_ORDER_H
#define DISK_SYNC_ORDER_H

#include <pthread.h>
#include <stdint.h>

struct sync_order {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    uint64_t begun, ended;
    int status; /* -errno of the first failure */
};

#define SYNC_ORDER_INIT                                                                            \
    ((struct sync_order){.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER})

/* Opens and syncs a file below dir_fd. Returns 0 or -errno. */
int sync_order_sync(struct sync_order *order, int dir_fd, const char *path);

#endif
