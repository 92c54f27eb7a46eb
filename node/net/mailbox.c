#include "net/mailbox.h"

#include "base/mem.h"

#include <sys/eventfd.h>
#include <unistd.h>

void arrival_release(struct arrival a)
{
    buf_unref(a.frame);
    mem_free(a.notes);
}

struct mail *mail_add(struct mail_list *l, enum mail_kind kind, uint64_t conn)
{
    MEM_ROOM(l->v, l->n, l->cap, 64);
    l->v[l->n] = (struct mail){.kind = kind, .conn = conn};
    return &l->v[l->n++];
}

static void mail_clear(struct mail_list *l)
{
    l->n = 0;
    if (l->cap > NET_MAIL_KEPT) {
        mem_free(l->v);
        *l = (struct mail_list){0};
    }
}

static void mail_swap(struct mail_list *a, struct mail_list *b)
{
    struct mail_list first = *a;
    *a = *b;
    *b = first;
}

static void on_signal(uv_poll_t *h, int status, int events)
{
    const struct mailbox *b = h->data;
    eventfd_t count;
    (void)status, (void)events;
    eventfd_read(b->fd, &count);
}

bool mailbox_init(struct mailbox *b, uv_loop_t *loop)
{
    b->fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (b->fd < 0)
        return false;
    if (uv_poll_init(loop, &b->poll, b->fd)) {
        close(b->fd);
        return false;
    }
    pthread_mutex_init(&b->lock, NULL);
    b->poll.data = b;
    uv_poll_start(&b->poll, UV_READABLE, on_signal);
    return true;
}

void mailbox_post(struct mailbox *b, struct mail_list *l)
{
    struct mail_list *to = &b->posted;
    pthread_mutex_lock(&b->lock);
    if (!to->n)
        mail_swap(to, l);
    for (size_t i = 0; i < l->n; i++) {
        MEM_ROOM(to->v, to->n, to->cap, 64);
        to->v[to->n++] = l->v[i];
    }
    b->has_mail = true;
    pthread_mutex_unlock(&b->lock);
    mail_clear(l);
}

/* The sender sets has_mail and then reads asleep, and the receiver does the opposite, so at least
 * one of them notices the other. */
bool mailbox_wake(struct mailbox *b)
{
    if (!b->has_mail || !b->asleep || !atomic_exchange(&b->asleep, false))
        return false;
    eventfd_write(b->fd, 1);
    return true;
}

bool mailbox_sleep(struct mailbox *b)
{
    if (b->has_mail)
        return false;
    b->asleep = true;
    return !b->has_mail;
}

const struct mail_list *mailbox_take(struct mailbox *b)
{
    b->asleep = false;
    mail_clear(&b->taken);
    if (b->has_mail) {
        pthread_mutex_lock(&b->lock);
        mail_swap(&b->taken, &b->posted);
        b->has_mail = false;
        pthread_mutex_unlock(&b->lock);
    }
    return &b->taken;
}

void mailbox_free(struct mailbox *b)
{
    close(b->fd);
    mem_free(b->posted.v);
    mem_free(b->taken.v);
    pthread_mutex_destroy(&b->lock);
}
