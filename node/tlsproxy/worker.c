#include "tlsproxy/worker.h"

#include "base/check.h"
#include "base/mem.h"
#include "threads/thread.h"
#include "tlsproxy/limits.h"
#include "tlsproxy/trust.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

static void unlink_passage(struct carrier *c, struct passage *s)
{
    TAILQ_REMOVE(&c->passages, s, link);
    atomic_fetch_sub(&c->passages_n, 1);
}

/* The connection is freed later, after the current epoll events have been handled. */
static void end(struct carrier *c, struct passage *s)
{
    if (s->state != PASSAGE_OPEN && c->failed)
        c->failed(c->arg, s);
    passage_leave(s);
    unlink_passage(c, s);
    s->dead = true;
    TAILQ_INSERT_HEAD(&c->dead, s, link);
}

void carrier_end(struct carrier *c, struct passage *s, const char *why)
{
    if (!*s->why)
        (void)snprintf(s->why, sizeof s->why, "%s", why);
    end(c, s);
}

static void free_passages(struct passages *list)
{
    for (struct passage *s; (s = TAILQ_FIRST(list));) {
        TAILQ_REMOVE(list, s, link);
        passage_free(s);
    }
}

static void after(struct carrier *c, struct passage *s, bool lives)
{
    if (!lives) {
        end(c, s);
    } else if (s->state == PASSAGE_HEARD || (s->state == PASSAGE_SILENT && c->proven)) {
        passage_leave(s);
        unlink_passage(c, s);
        (s->state == PASSAGE_HEARD ? c->heard : c->proven)(c->arg, s);
    }
}

/* Revalidates a few certificates per iteration, so that clients are still served meanwhile. */
static void judge(struct carrier *c)
{
    int left = TLSPROXY_JUDGED_PER_TURN;
    uint32_t ended = 0;
    c->doubts = false;
    for (struct passage *s = TAILQ_FIRST(&c->passages), *next; s; s = next) {
        next = TAILQ_NEXT(s, link);
        if (s->edition >= c->trust.edition)
            continue;
        if (!left--) {
            c->doubts = true;
            break;
        }
        s->edition = c->trust.edition;
        if (!trust_holds(c->trust.store, s->ssl)) {
            passage_finish(s);
            end(c, s);
            ended++;
        }
    }
    trust_log_ended(ended);
}

static void join(struct carrier *c, struct passage *s)
{
    TAILQ_INSERT_TAIL(&c->passages, s, link);
    if (!s->deadline_ms)
        s->deadline_ms = c->scratch.now_ms + TLSPROXY_HANDSHAKE_MS;
    c->doubts |= s->edition < c->trust.edition;
    after(c, s, passage_join(s, &c->scratch));
}

void carrier_take_own(struct carrier *c, struct passage *s)
{
    atomic_fetch_add(&c->passages_n, 1);
    join(c, s);
}

/* Returns false if the thread must exit. */
static bool receive(struct carrier *c)
{
    uint64_t count;
    ssize_t got = read(c->wake_fd, &count, sizeof count);
    (void)got;
    pthread_mutex_lock(&c->lock);
    struct passages arrived = TAILQ_HEAD_INITIALIZER(arrived);
    bool ending = c->ending;
    TAILQ_CONCAT(&arrived, &c->arriving, link);
    if (c->new_trust.store) {
        X509_STORE_free(c->trust.store);
        c->trust = c->new_trust;
        c->new_trust.store = NULL;
        c->doubts = true;
    }
    pthread_mutex_unlock(&c->lock);
    for (struct passage *s; (s = TAILQ_FIRST(&arrived));) {
        TAILQ_REMOVE(&arrived, s, link);
        join(c, s);
    }
    return !ending;
}

static bool is_in_the_way(const struct carrier *c, const struct passage *s)
{
    return s->state == PASSAGE_SILENT &&
           c->scratch.now_ms >= s->began_ms + TLSPROXY_SILENT_PRESSED_MS &&
           door_lacks_descriptors(s->door);
}

static void sweep(struct carrier *c)
{
    if (c->scratch.now_ms - c->swept_ms < TLSPROXY_SWEEP_MS)
        return;
    c->swept_ms = c->scratch.now_ms;
    for (struct passage *s = TAILQ_FIRST(&c->passages), *next; s; s = next) {
        next = TAILQ_NEXT(s, link);
        if (s->until_ms && c->scratch.now_ms >= s->until_ms && !s->leaves)
            passage_dismiss(s);
        if (!s->deadline_ms || (c->scratch.now_ms < s->deadline_ms && !is_in_the_way(c, s)))
            continue;
        if (s->leaves)
            passage_finish(s);
        carrier_end(c, s,
                    s->state == PASSAGE_HANDSHAKE ? "the handshake timed out" : "it sent no data");
    }
}

static void *run(void *arg)
{
    struct carrier *c = arg;
    struct epoll_event event[TLSPROXY_EVENTS];
    bool goes_on = true;
    if (c->yields)
        thread_yield_to_others();
    while (goes_on) {
        int n = epoll_wait(c->scratch.epoll_fd, event, TLSPROXY_EVENTS,
                           c->doubts ? 0 : TLSPROXY_SWEEP_MS);
        c->scratch.now_ms = thread_clock_ns() / 1000000;
        for (int i = 0; i < n; i++) {
            struct side *side = event[i].data.ptr;
            if (side == &c->wake)
                goes_on = receive(c);
            else if (!side->passage)
                c->other(c->arg, side);
            else if (!side->passage->dead)
                after(c, side->passage, passage_ready(side->passage, side, event[i].events));
        }
        free_passages(&c->dead);
        if (c->doubts)
            judge(c);
        sweep(c);
        free_passages(&c->dead);
        if (c->round)
            c->round(c->arg);
    }
    for (struct passage *s = TAILQ_FIRST(&c->passages); s; s = TAILQ_NEXT(s, link))
        passage_finish(s);
    return NULL;
}

int carrier_start(struct carrier *c, const char *name, struct err *err)
{
    struct epoll_event ev = {.events = EPOLLIN, .data.ptr = &c->wake};
    pthread_mutex_init(&c->lock, NULL);
    TAILQ_INIT(&c->arriving);
    TAILQ_INIT(&c->passages);
    TAILQ_INIT(&c->dead);
    c->scratch.epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    c->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    c->scratch.cipher = mem_alloc(TLSPROXY_CHUNK_MOST_BYTES);
    c->scratch.plain = mem_alloc(2 * (size_t)TLSPROXY_CHUNK_MOST_BYTES);
    if (c->scratch.epoll_fd < 0 || c->wake_fd < 0 ||
        epoll_ctl(c->scratch.epoll_fd, EPOLL_CTL_ADD, c->wake_fd, &ev) < 0)
        return err_set(err, ERR_IO, "cannot create a TLS thread: %s", strerror(errno));
    int rc = thread_start(&c->thread, name, run, c, err);
    c->started = rc == 0;
    return rc;
}

void carrier_trust(struct carrier *c, X509_STORE *store, uint64_t edition)
{
    X509_STORE_up_ref(store);
    pthread_mutex_lock(&c->lock);
    X509_STORE_free(c->new_trust.store);
    c->new_trust = (struct trust){store, edition};
    pthread_mutex_unlock(&c->lock);
    carrier_wake(c);
}

void carrier_wake(struct carrier *c)
{
    uint64_t one = 1;
    ssize_t put = write(c->wake_fd, &one, sizeof one);
    (void)put;
}

void carrier_take(struct carrier *c, struct passage *s)
{
    atomic_fetch_add(&c->passages_n, 1);
    pthread_mutex_lock(&c->lock);
    bool first = TAILQ_EMPTY(&c->arriving);
    TAILQ_INSERT_TAIL(&c->arriving, s, link);
    pthread_mutex_unlock(&c->lock);
    if (first)
        carrier_wake(c);
}

void carrier_stop(struct carrier *c)
{
    if (c->started) {
        pthread_mutex_lock(&c->lock);
        c->ending = true;
        pthread_mutex_unlock(&c->lock);
        carrier_wake(c);
        pthread_join(c->thread, NULL);
    }
    free_passages(&c->arriving);
    free_passages(&c->passages);
    free_passages(&c->dead);
    X509_STORE_free(c->trust.store);
    X509_STORE_free(c->new_trust.store);
    if (c->scratch.epoll_fd > 0)
        close(c->scratch.epoll_fd);
    if (c->wake_fd > 0)
        close(c->wake_fd);
    mem_free(c->scratch.cipher);
    mem_free(c->scratch.plain);
    bytes_free(&c->scratch.sealed);
}
