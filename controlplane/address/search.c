/* Asynchronous name lookup. getaddrinfo cannot be cancelled, so its thread is never joined. The
 * shared state is freed by the thread or the caller, whichever finishes last. */
#include "address/address.h"

#include "base/mem.h"

#include <pthread.h>
#include <stdio.h>

enum { STACK_BYTES = 1 << 20 }; /* the system's resolver modules need stack space */

struct address_search {
    pthread_mutex_t lock;
    void (*wake)(void *arg); /* NULL: the lookup was dropped */
    void *arg;
    bool ended;
    int rc;
    struct err err;
    struct addresses found;
    int port;
    char host[256];
};

static void search_free(struct address_search *s)
{
    pthread_mutex_destroy(&s->lock);
    mem_free(s);
}

static void *search_main(void *arg)
{
    struct address_search *s = arg;
    s->rc = address_find(s->host, s->port, &s->found, &s->err);
    pthread_mutex_lock(&s->lock);
    s->ended = true;
    bool wanted = s->wake != NULL;
    if (wanted)
        s->wake(s->arg); /* under the lock: after a drop, the caller may be gone */
    pthread_mutex_unlock(&s->lock);
    if (!wanted)
        search_free(s);
    return NULL;
}

struct address_search *address_search_start(const char *host, int port, void (*wake)(void *arg),
                                            void *arg)
{
    struct address_search *s = MEM_NEW(struct address_search);
    pthread_attr_t attr;
    pthread_t thread;
    s->wake = wake;
    s->arg = arg;
    s->port = port;
    (void)snprintf(s->host, sizeof s->host, "%s", host);
    pthread_mutex_init(&s->lock, NULL);
    pthread_attr_init(&attr);
    (void)pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
    (void)pthread_attr_setstacksize(&attr, STACK_BYTES);
    int rc = pthread_create(&thread, &attr, search_main, s);
    pthread_attr_destroy(&attr);
    if (!rc)
        return s;
    search_free(s);
    return NULL;
}

bool address_search_ended(struct address_search *s)
{
    pthread_mutex_lock(&s->lock);
    bool ended = s->ended;
    pthread_mutex_unlock(&s->lock);
    return ended;
}

int address_search_take(struct address_search *s, struct addresses *out, struct err *err)
{
    int rc = s->rc;
    if (rc) {
        *err = s->err;
    } else {
        *out = s->found;
        address_remember(s->host, out);
    }
    search_free(s);
    return rc;
}

void address_search_drop(struct address_search *s)
{
    pthread_mutex_lock(&s->lock);
    s->wake = NULL;
    bool ended = s->ended;
    pthread_mutex_unlock(&s->lock);
    if (ended)
        search_free(s);
}
