#include "net/filtered.h"

#include "base/check.h"
#include "base/mem.h"
#include "net/limits.h"
#include "net/tls.h"

#include <errno.h>
#include <sys/socket.h>

static void drop_front(struct bytes *b, size_t n)
{
    b->n -= n;
    if (b->n)
        memmove(b->p, b->p + n, b->n);
    else
        bytes_free(b);
}

/* ---- Output ---- */

/* Returns false, with errno, if something remains unsent. */
static bool flush(struct filtered *f)
{
    if (!f->unsent.n)
        return true;
    ssize_t sent = send(f->fd, f->unsent.p, f->unsent.n, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0)
        return false;
    drop_front(&f->unsent, (size_t)sent);
    errno = EAGAIN;
    return !f->unsent.n;
}

ssize_t filtered_resume(struct filtered *f)
{
    if (!flush(f))
        return -1;
    size_t n = f->encoded_bytes;
    f->encoded_bytes = 0;
    return (ssize_t)n;
}

ssize_t filtered_send(struct filtered *f, struct filtered_scratch *scratch, struct slice plain,
                      bool has_more)
{
    struct bytes *wire = &scratch->output;
    ASSERT(plain.n && plain.n <= NET_FILTER_BYTES && !f->encoded_bytes);
    bytes_clear(wire);
    if (!f->filter->methods->encode(f->filter, plain, wire)) {
        errno = EPROTO;
        return -1;
    }
    int flags = MSG_DONTWAIT | MSG_NOSIGNAL | (has_more ? MSG_MORE : 0);
    ssize_t sent = f->unsent.n ? 0 : send(f->fd, wire->p, wire->n, flags);
    if (sent == (ssize_t)wire->n)
        return (ssize_t)plain.n;
    if (sent < 0 && errno != EAGAIN && errno != EINTR)
        return -1;
    size_t taken = sent < 0 ? 0 : (size_t)sent;
    bytes_add(&f->unsent, wire->p + taken, wire->n - taken);
    f->encoded_bytes = plain.n;
    errno = EAGAIN;
    return -1;
}

void filtered_end(struct filtered *f)
{
    f->filter->methods->end(f->filter, &f->unsent);
    (void)flush(f);
}

/* ---- Input ---- */

/* Appends the plaintext to `plain`, and sends the filter's own messages, such as alerts. */
static void decode(struct filtered *f, struct slice in, struct bytes *plain)
{
    size_t unsent_bytes = f->unsent.n;
    f->input = f->filter->methods->decode(f->filter, in, plain, &f->unsent);
    if (f->unsent.n > unsent_bytes && !flush(f) && f->unsent.n > NET_FILTER_UNSENT_BYTES)
        f->input = FILTER_INPUT_FAILED;
    if (f->input != FILTER_INPUT_OPEN) /* so that poll reports it like the end of plaintext */
        shutdown(f->fd, SHUT_RD);
}

/* Copies to the parts, after their first `skip` bytes. Returns how many bytes fit. */
static size_t scatter(struct slice from, const struct iovec *part, int parts_n, size_t skip)
{
    size_t copied = 0;
    for (int i = 0; i < parts_n && copied < from.n; i++) {
        size_t at = skip < part[i].iov_len ? skip : part[i].iov_len;
        size_t room = part[i].iov_len - at;
        size_t n = from.n - copied < room ? from.n - copied : room;
        memcpy((uint8_t *)part[i].iov_base + at, from.p + copied, n);
        copied += n;
        skip -= at;
    }
    return copied;
}

/* An incomplete record counts until its plaintext follows. Small reads are cheap in any case. */
static void count_excess(struct filtered *f, size_t read_bytes, size_t plain_bytes)
{
    size_t sum = f->excess_bytes + (read_bytes > NET_FILTER_SMALL_BYTES ? read_bytes : 0);
    f->excess_bytes = sum > 2 * plain_bytes ? sum - 2 * plain_bytes : 0;
}

/* Reads once, a record more than is wanted, because only complete records yield plaintext. */
static struct slice read_socket(struct filtered *f, struct filtered_scratch *scratch, size_t wanted)
{
    size_t size = wanted + TLS_RECORD_BYTES;
    bytes_reserve(&scratch->input, size);
    bytes_clear(&scratch->output);
    ssize_t got = recv(f->fd, scratch->input.p, size, MSG_DONTWAIT);
    if (got > 0) {
        decode(f, slice_of(scratch->input.p, (size_t)got), &scratch->output);
        count_excess(f, (size_t)got, scratch->output.n);
    } else if (got == 0) {
        f->input = FILTER_INPUT_ENDED;
    } else if (errno != EAGAIN && errno != EINTR) {
        f->input = FILTER_INPUT_FAILED;
    }
    return bytes_slice(&scratch->output);
}

ssize_t filtered_receive(struct filtered *f, struct filtered_scratch *scratch,
                         const struct iovec *part, int parts_n)
{
    size_t room = 0;
    for (int i = 0; i < parts_n; i++)
        room += part[i].iov_len;
    size_t total = scatter(bytes_slice(&f->unread), part, parts_n, 0);
    drop_front(&f->unread, total);
    if (total < room && f->input == FILTER_INPUT_OPEN && !f->expired_ms) {
        struct slice plain = read_socket(f, scratch, room - total);
        size_t copied = scatter(plain, part, parts_n, total);
        if (copied < plain.n)
            bytes_add(&f->unread, plain.p + copied, plain.n - copied);
        total += copied;
    }
    if (total || f->input == FILTER_INPUT_ENDED)
        return (ssize_t)total;
    errno = f->input == FILTER_INPUT_OPEN ? EAGAIN : EPROTO;
    return -1;
}

/* ---- Lifecycle ---- */

struct filtered *filtered_new(struct filter *filter, int fd)
{
    struct filtered *f = MEM_NEW(struct filtered);
    f->filter = filter;
    f->fd = fd;
    decode(f, SLICE_NULL, &f->unread);
    return f;
}

void filtered_free(struct filtered *f)
{
    if (!f)
        return;
    filtered_end(f);
    filter_free(f->filter);
    bytes_free(&f->unread);
    bytes_free(&f->unsent);
    mem_free(f);
}

void filtered_scratch_free(struct filtered_scratch *scratch)
{
    bytes_free(&scratch->input);
    bytes_free(&scratch->output);
}
