/* Answers out: memory and ranges of files, plain or through TLS. */
#include "net/split.h"

#include "base/check.h"
#include "base/mem.h"
#include "threads/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

static void count_sent(struct conn *c, bool file, size_t n)
{
    struct net_stats *s = &c->net->stats;
    if (!file)
        c->out_bytes -= n;
    if (c->kind != CONN_CLIENT) {
        s->replica_out_bytes += n;
        return;
    }
    if (!file)
        s->queued_bytes -= n;
    *(file ? &s->file_bytes : &s->out_bytes) += n;
}

/* Takes n sent bytes off the head of the queue. */
static void sent(struct conn *c, size_t n)
{
    while (n) {
        struct out_part *o = conn_out(c, 0);
        size_t take = n < o->n ? n : o->n;
        count_sent(c, o->file != NULL, take);
        if (o->file)
            o->position += take;
        if (o->buf)
            o->p += take;
        o->n -= take;
        n -= take;
        if (!o->n)
            conn_pop(c);
    }
}

/* Whether a part of a file can be sent without waiting for the disk: looks at single bytes with
 * RWF_NOWAIT. What cannot be known (a file system without it) counts as there. */
static bool resident(int fd, uint64_t position, size_t n)
{
    for (size_t i = 0; i < n; i += NET_WARM_STRIDE_BYTES) {
        uint8_t byte;
        struct iovec iov = {&byte, 1};
        if (preadv2(fd, &iov, 1, (off_t)(position + i), RWF_NOWAIT) < 0 && errno == EAGAIN)
            return false;
    }
    return true;
}

/* The kernel may read ahead for who reads on and on, while nobody else needs the disk. */
static void advise(struct net *net, struct fdcache_file *f, uint64_t position)
{
    const struct net_handler *h = &net->handler;
    bool random = position >= f->cold_to ||
                  !(net->self ? net->threads->disk_is_idle : h->idle && h->idle(h->arg));
    if (random != f->random && atomic_exchange(&f->random, random) != random)
        posix_fadvise(f->fd, 0, 0, random ? POSIX_FADV_RANDOM : POSIX_FADV_NORMAL);
}

/* Calls net_handler.warm or net_handler.follow for the next n bytes, on the data thread. */
static void tell_reader(struct conn *c, enum mail_kind kind, const struct out_part *o, size_t n)
{
    const struct net_handler *h = &c->net->handler;
    if (c->half == HALF_SOCKET) {
        struct mail *m = split_mail(c, kind);
        m->part = (struct out_part){.file = fdcache_ref(o->file), .position = o->position, .n = n};
        m->cold_ns = c->cold_ns;
    } else if (kind == MAIL_WARM) {
        h->warm(h->arg, c->id, o->file->path, o->position, n);
    } else if (h->follow) {
        h->follow(h->arg, o->file->path, o->position, n);
    }
}

/* Looks for the next bytes of a file range in memory, as net_handler.tail does. */
static size_t find_in_tail(const struct conn *c, const struct out_part *o, size_t *size,
                           struct slice *out, size_t out_max)
{
    const struct net_handler *h = &c->net->handler;
    return h->tail ? h->tail(h->arg, o->file, o->position, size, out, out_max) : 0;
}

/* True: the next part of the head of the queue may be sent. False: the reader thread has been asked
 * to bring it into the page cache, so that a cold disk does not hold the loop. */
static bool warm(struct conn *c, struct out_part *o, size_t size)
{
    if (o->position < o->warm_to)
        return true;
    size_t n = size < NET_WARM_BYTES ? size : NET_WARM_BYTES;
    o->warm_to = o->position + n;
    struct net *net = c->net;
    struct fdcache_file *f = o->file;
    advise(net, f, o->position);
    bool there = resident(f->fd, o->position, n);
    uint64_t cold_to = f->cold_to;
    /* Said twice in what is read ahead, so that the disk does not stand still between two. */
    bool follows =
        there && o->position < cold_to && cold_to - o->position < NET_FOLLOW_BYTES / 2 + n;
    if (!there || follows)
        f->cold_to = o->warm_to + NET_FOLLOW_BYTES;
    if (follows)
        tell_reader(c, MAIL_FOLLOW, o, n);
    if (there)
        return true;
    c->warming = true;
    if (!c->cold_ns)
        c->cold_ns = thread_clock_ns();
    net->stats.warmed_bytes += n;
    tell_reader(c, MAIL_WARM, o, n);
    return false;
}

/* Copying a small range costs less than the probe, the sendfile and the packets that it saves. A
 * range that is being read from the disk is left to warm(), which paces such reads. */
static bool read_if_cached(const struct conn *c, const struct out_part *o, const struct iovec *to)
{
    struct slice found;
    size_t size = o->n;
    return size && o->file->random && o->position >= o->file->cold_to &&
           !find_in_tail(c, o, &size, &found, 1) && size == o->n &&
           preadv2(o->file->fd, to, 1, (off_t)o->position, RWF_NOWAIT) == (ssize_t)size;
}

static ssize_t send_bytes(struct conn *c)
{
    struct iovec iov[NET_OUT_IOV];
    uint32_t k = 0;
    uint8_t copy[NET_OUT_COPY_BYTES];
    for (size_t copied = 0; k < NET_OUT_IOV && k < c->out_n; k++) {
        const struct out_part *o = conn_out(c, k);
        iov[k] = (struct iovec){o->buf ? (void *)(uintptr_t)o->p : copy + copied, o->n};
        if (!o->buf && (o->n > sizeof copy - copied || !read_if_cached(c, o, &iov[k])))
            break;
        copied += o->buf ? 0 : o->n;
    }
    struct msghdr msg = {.msg_iov = iov, .msg_iovlen = k};
    /* A range of a file follows its response's head: let them share a packet. */
    int more = k < c->out_n ? MSG_MORE : 0;
    return sendmsg(c->fd, &msg, MSG_DONTWAIT | MSG_NOSIGNAL | more);
}

static ssize_t send_slices(struct conn *c, const struct slice *v, size_t n)
{
    struct iovec iov[NET_OUT_IOV];
    size_t size = 0;
    for (size_t i = 0; i < n; i++) {
        iov[i] = (struct iovec){(void *)(uintptr_t)v[i].p, v[i].n};
        size += v[i].n;
    }
    struct msghdr msg = {.msg_iov = iov, .msg_iovlen = n};
    int more = size < conn_out(c, 0)->n ? MSG_MORE : 0;
    return sendmsg(c->fd, &msg, MSG_DONTWAIT | MSG_NOSIGNAL | more);
}

/* Sends from the file range at the head of the queue. As sendmsg; EINTR if it is being warmed. */
static ssize_t send_range(struct conn *c)
{
    struct out_part *o = conn_out(c, 0);
    struct slice found[NET_OUT_IOV];
    size_t size = o->n, n = find_in_tail(c, o, &size, found, NET_OUT_IOV);
    if (n)
        return send_slices(c, found, n);
    if (!warm(c, o, size)) {
        errno = EINTR;
        return -1;
    }
    off_t position = (off_t)o->position;
    return sendfile(c->fd, o->file->fd, &position, o->warm_to - o->position);
}

/* Copies at most `most` bytes from the start of a file range. Returns their number, 0 if the range
 * is being warmed, or -1 if the file no longer has them. */
static ssize_t copy_range(struct conn *c, struct out_part *o, uint8_t *to, size_t most)
{
    struct slice found;
    size_t size = o->n;
    if (find_in_tail(c, o, &size, &found, 1)) {
        size = found.n < most ? found.n : most;
        memcpy(to, found.p, size);
        return (ssize_t)size;
    }
    if (o->n <= most && read_if_cached(c, o, &(struct iovec){to, o->n}))
        return (ssize_t)o->n;
    if (!warm(c, o, size))
        return 0;
    size = most < o->warm_to - o->position ? most : o->warm_to - o->position;
    ssize_t got = pread(o->file->fd, to, size, (off_t)o->position);
    return got > 0 ? got : -1;
}

/* Fills a buffer from the head of the queue, memory and files alike. 0: a cold range is first, or
 * a file has no more; *gone says which. */
static size_t fill_buffer(struct conn *c, uint8_t *p, size_t cap, bool *gone)
{
    size_t n = 0;
    *gone = false;
    for (uint32_t i = 0; i < c->out_n && n < cap; i++) {
        struct out_part *o = conn_out(c, i);
        size_t take = o->n < cap - n ? o->n : cap - n;
        if (!take)
            continue;
        if (o->buf) {
            memcpy(p + n, o->p, take);
            n += take;
            continue;
        }
        ssize_t got = copy_range(c, o, p + n, take);
        *gone = got < 0;
        if (got <= 0)
            break;
        n += (size_t)got;
        if ((size_t)got < o->n)
            break;
    }
    return n;
}

/* Sends one record. As sendmsg; 0 when a file range is not there any more. */
static ssize_t send_record(struct conn *c)
{
    struct tls_session *s = c->tls;
    struct out_part *o = conn_out(c, 0);
    bool gone = false;
    if (s->retry)
        return tls_send(s, s->retry, s->retry_n);
    if (!o->file && o->n >= TLS_RECORD_BYTES)
        return tls_send(s, o->p, TLS_RECORD_BYTES);
    size_t n = fill_buffer(c, s->stage, TLS_RECORD_BYTES, &gone);
    if (n)
        return tls_send(s, s->stage, n);
    errno = EINTR; /* the loop looks again, and sees that it is being warmed */
    return gone ? 0 : -1;
}

static bool has_queued_more_than(struct conn *c, size_t n)
{
    size_t queued = 0;
    for (uint32_t i = 0; i < c->out_n && queued <= n; i++)
        queued += conn_out(c, i)->n;
    return queued > n;
}

/* Like send_record, for a client. Bytes stay in the queue until their ciphertext has been sent, so
 * the limits and timeouts of the queue cover that too. */
static ssize_t send_filtered(struct conn *c)
{
    struct filtered_scratch *scratch = &c->net->filtering;
    const struct out_part *o = conn_out(c, 0);
    bool gone = false;
    if (c->filtered->encoded_bytes)
        return filtered_resume(c->filtered);
    struct slice plain = {o->p, NET_FILTER_BYTES};
    if (!o->buf || o->n < NET_FILTER_BYTES) {
        bytes_reserve(&scratch->input, NET_FILTER_BYTES);
        plain.p = scratch->input.p;
        plain.n = fill_buffer(c, scratch->input.p, NET_FILTER_BYTES, &gone);
    }
    /* What precedes a cold range must not wait for the disk. */
    if (plain.n)
        return filtered_send(c->filtered, scratch, plain,
                             !c->warming && has_queued_more_than(c, plain.n));
    errno = EINTR;
    return gone ? 0 : -1;
}

/* Sends something of the head of the queue. As sendmsg. */
static ssize_t send_some(struct conn *c)
{
    if (c->tls)
        return send_record(c);
    if (c->filtered)
        return send_filtered(c);
    return conn_out(c, 0)->buf ? send_bytes(c) : send_range(c);
}

static void finish(struct conn *c)
{
    if (c->closing && !c->draining) {
        /* Our side ends; what the peer still sends is thrown away until it closes, or its unread
         * bytes would make the kernel reset the connection and eat the last answer. */
        if (c->tls)
            tls_end(c->tls);
        if (c->filtered)
            filtered_end(c->filtered);
        shutdown(c->fd, SHUT_WR);
        c->draining = true;
        c->active_ms = uv_now(c->net->loop);
    }
}

void conn_write(struct conn *c)
{
    size_t total = 0, unsent = c->out_bytes;
    c->blocked = false;
    while (c->out_n && !c->dead && !c->warming && !c->connecting && !c->proving) {
        if (!conn_out(c, 0)->n) { /* an empty part: nothing to send */
            conn_pop(c);
            continue;
        }
        if (total >= (c->tls || c->filtered ? NET_TLS_PER_TURN_BYTES : NET_OUT_PER_TURN_BYTES)) {
            c->blocked = true; /* others first; the socket is writable, so poll comes back */
            break;
        }
        ssize_t got = send_some(c);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) {
            c->blocked = true;
            break;
        }
        if (got <= 0) {
            /* sendfile gives 0 at the end of the file: a range that is not there any more. */
            conn_kill(c, got == 0 ? "file range is gone" : c->tls ? c->tls->why : NULL);
            return;
        }
        sent(c, (size_t)got);
        total += (size_t)got;
        c->active_ms = c->progress_ms = uv_now(c->net->loop);
    }
    if (c->dead)
        return;
    if (c->half == HALF_SOCKET && c->out_bytes < unsent)
        split_note_written(c, unsent - c->out_bytes);
    if (!c->out_n)
        c->cold_ns = 0;
    if (!c->out_n && !c->connecting && !c->proving)
        finish(c);
    conn_arm(c);
}
