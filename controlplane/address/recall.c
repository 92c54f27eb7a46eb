#include "address/address.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

enum { NAMES_MAX = 64 }; /* more than a cluster has; the oldest is evicted */

static struct {
    pthread_mutex_t lock;
    struct {
        char host[256];
        struct addresses found;
    } name[NAMES_MAX];
    size_t next;
} memory = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* Returns NAMES_MAX if the host is not cached. */
static size_t find(const char *host)
{
    size_t i = 0;
    while (i < NAMES_MAX && strcmp(memory.name[i].host, host) != 0)
        i++;
    return i;
}

void address_remember(const char *host, const struct addresses *found)
{
    pthread_mutex_lock(&memory.lock);
    size_t i = find(host);
    if (i == NAMES_MAX) {
        i = memory.next++ % NAMES_MAX;
        (void)snprintf(memory.name[i].host, sizeof memory.name[i].host, "%s", host);
    }
    memory.name[i].found = *found;
    pthread_mutex_unlock(&memory.lock);
}

bool address_recall(const char *host, int port, struct addresses *out)
{
    pthread_mutex_lock(&memory.lock);
    size_t i = *host ? find(host) : NAMES_MAX;
    if (i < NAMES_MAX)
        *out = memory.name[i].found;
    pthread_mutex_unlock(&memory.lock);
    for (size_t k = 0; i < NAMES_MAX && k < out->n; k++)
        address_set_port(&out->v[k], port);
    return i < NAMES_MAX;
}
