#include "threads/inbox.h"

#include "base/check.h"
#include "base/mem.h"
#include "threads/limits.h"
#include "threads/thread.h"

#include <errno.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

static void on_wake(uv_poll_t *h, int status, int events)
{
    struct inbox *b = h->data;
    eventfd_t count;
    (void)status, (void)events;
    eventfd_read(b->wake_fd, &count);
    inbox_drain(b);
}

int inbox_init(struct inbox *b, uv_loop_t *loop,
               void (*receive)(void *arg, const struct inbox_message *m), void *arg)
{
    memset(b, 0, sizeof *b);
    pthread_mutex_init(&b->lock, NULL);
    b->receive = receive;
    b->arg = arg;
    b->wake.data = b;
    b->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (b->wake_fd < 0)
        return uv_translate_sys_error(errno);
    int rc = uv_poll_init(loop, &b->wake, b->wake_fd);
    if (rc)
        close(b->wake_fd);
    return rc ? rc : uv_poll_start(&b->wake, UV_READABLE, on_wake);
}

static int loop_error(int rc, struct err *err)
{
    return err_set(err, ERR_IO, "cannot create an event loop: %s", strerror(-rc));
}

int loop_open(uv_loop_t *loop, struct err *err)
{
    int rc = uv_loop_init(loop);
    return rc ? loop_error(rc, err) : 0;
}

int inbox_open(struct inbox *b, uv_loop_t *loop,
               void (*receive)(void *arg, const struct inbox_message *m), void *arg,
               struct err *err)
{
    int rc = loop_open(loop, err);
    if (rc)
        return rc;
    rc = inbox_init(b, loop, receive, arg);
    if (!rc)
        return 0;
    (void)uv_loop_close(loop);
    return loop_error(rc, err);
}

void inbox_post(struct inbox *b, const struct inbox_message *m, size_t n)
{
    pthread_mutex_lock(&b->lock);
    if (b->n + n > b->cap) {
        while (b->n + n > b->cap)
            b->cap = b->cap ? 2 * b->cap : 64;
        b->v = mem_realloc(b->v, b->cap * sizeof *b->v);
    }
    memcpy(b->v + b->n, m, n * sizeof *m);
    bool first = b->n == 0;
    b->n += n;
    pthread_mutex_unlock(&b->lock);
    if (first)
        eventfd_write(b->wake_fd, 1);
}

void inbox_send(struct inbox *b, int kind, uint64_t id, void *p)
{
    inbox_post(b, &(struct inbox_message){.kind = kind, .id = id, .p = p}, 1);
}

void inbox_drain(struct inbox *b)
{
    pthread_mutex_lock(&b->lock);
    struct inbox_message *v = b->v;
    size_t n = b->n, cap = b->cap;
    b->v = b->taken;
    b->cap = b->taken_cap;
    b->n = 0;
    b->taken = NULL;
    b->taken_cap = 0;
    pthread_mutex_unlock(&b->lock);
    for (size_t i = 0; i < n; i++)
        b->receive(b->arg, &v[i]);
    if (cap > INBOX_MESSAGES_KEPT) {
        mem_free(v);
        return;
    }
    /* Only this thread touches `taken` outside the lock's swap, and a nested drain may have put
     * its own array there. */
    mem_free(b->taken);
    b->taken = v;
    b->taken_cap = cap;
}

static void *run_loop(void *loop)
{
    uv_run(loop, UV_RUN_DEFAULT);
    return NULL;
}

int inbox_run(struct inbox *b, pthread_t *out, const char *name, struct err *err)
{
    return thread_start(out, name, run_loop, b->wake.loop, err);
}

void inbox_end(struct inbox *b)
{
    uv_loop_t *loop = b->wake.loop;
    uv_close((uv_handle_t *)&b->wake, NULL);
    while (uv_run(loop, UV_RUN_DEFAULT))
        ;
    int rc = uv_loop_close(loop);
    ASSERT(rc == 0);
    close(b->wake_fd);
    mem_free(b->v);
    mem_free(b->taken);
    pthread_mutex_destroy(&b->lock);
}
