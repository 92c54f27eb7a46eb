#include "disk/sync_order.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

int sync_order_sync(struct sync_order *order, int dir_fd, const char *path)
{
    int fd = openat(dir_fd, path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    pthread_mutex_lock(&order->lock);
    uint64_t number = order->begun++;
    pthread_mutex_unlock(&order->lock);
    int status = fdatasync(fd) < 0 ? -errno : 0;
    close(fd);
    pthread_mutex_lock(&order->lock);
    while (order->ended != number)
        pthread_cond_wait(&order->changed, &order->lock);
    status = order->status = order->status ? order->status : status;
    order->ended++;
    pthread_cond_broadcast(&order->changed);
    pthread_mutex_unlock(&order->lock);
    return status;
}
