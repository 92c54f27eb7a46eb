/* A stream of frames, each after its length, that is written to a socket in pieces. The receiver
 * must get every complete frame before the first invalid length, and nothing else. */
#ifndef FUZZ_SOCKETS_STREAM_H
#define FUZZ_SOCKETS_STREAM_H

#include "../steps.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/minmax.h"
#include "threads/thread.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

enum { STREAM_FRAME_MAX_BYTES = 300000, STREAM_MAX_BYTES = 1 << 20, STREAM_PATIENCE_S = 50 };

enum stream_step {
    STREAM_ADD_BYTES,
    STREAM_ADD_FRAME, /* the payload has its size, and its first bytes */
    STREAM_WRITE,     /* the payload has the number of bytes; the receiver then has a turn */
    STREAM_STEPS,
};

struct frame_stream {
    int fd;
    void (*run_receiver)(void);
    size_t least_bytes, most_bytes; /* of a valid frame */
    bool is_closed;                 /* by the receiver */
    bool is_abandoned;              /* it wants no further frame */
    struct bytes bytes;
    size_t written_bytes, received_bytes;
    uint64_t deadline_ns;
};

/* Takes a number of at most three bytes. */
static inline size_t stream_take_number(struct slice *in)
{
    size_t n = min_u64(in->n, 3), number = 0;
    for (size_t i = 0; i < n; i++)
        number = number << 8 | in->p[i];
    *in = slice_from(*in, n);
    return number;
}

static inline void stream_add_frame(struct frame_stream *s, struct slice in)
{
    size_t size = stream_take_number(&in) % (STREAM_FRAME_MAX_BYTES + 2);
    bytes_add_be32(&s->bytes, (uint32_t)size);
    size_t start = s->bytes.n, end = start + size;
    bytes_add(&s->bytes, in.p, min_u64(in.n, size));
    bytes_reserve(&s->bytes, size);
    /* The rest repeats with an odd period, so that misplaced bytes are noticed. */
    while (s->bytes.n < min_u64(end, start + 251))
        bytes_add_u8(&s->bytes, (uint8_t)s->bytes.n);
    while (s->bytes.n < end)
        bytes_add(&s->bytes, s->bytes.p + start, min_u64(s->bytes.n - start, end - s->bytes.n));
}

static inline void stream_run_receiver(struct frame_stream *s)
{
    ASSERT(thread_clock_ns() < s->deadline_ns);
    s->run_receiver();
}

static inline void stream_write(struct frame_stream *s, size_t most_bytes)
{
    size_t end = min_u64(s->bytes.n, s->written_bytes + most_bytes);
    while (s->written_bytes < end && !s->is_closed) {
        ssize_t n = send(s->fd, s->bytes.p + s->written_bytes, end - s->written_bytes,
                         MSG_DONTWAIT | MSG_NOSIGNAL);
        ASSERT(n > 0 || errno == EAGAIN || errno == EPIPE || errno == ECONNRESET);
        s->written_bytes += n > 0 ? (size_t)n : 0;
        stream_run_receiver(s);
    }
}

/* The frame that the receiver must get next. */
static inline bool stream_peek(const struct frame_stream *s, struct slice *frame)
{
    size_t left = s->bytes.n - s->received_bytes;
    if (left < 4 || s->is_abandoned)
        return false;
    const uint8_t *p = s->bytes.p + s->received_bytes;
    *frame = slice_of(p + 4, be32_get(p));
    return frame->n >= s->least_bytes && frame->n <= s->most_bytes && frame->n <= left - 4;
}

static inline void stream_check_frame(struct frame_stream *s, struct slice got)
{
    struct slice expected;
    ASSERT(!s->is_closed && stream_peek(s, &expected) && slice_eq(got, expected));
    s->received_bytes += 4 + got.n;
}

/* The socket is shut down only after the last frame has arrived, because a node drops a large
 * request whose client has left. */
static inline void stream_finish(struct frame_stream *s)
{
    stream_write(s, s->bytes.n);
    for (struct slice awaited; stream_peek(s, &awaited); stream_run_receiver(s))
        ASSERT(!s->is_closed);
    ASSERT(shutdown(s->fd, SHUT_WR) == 0);
    while (!s->is_closed)
        stream_run_receiver(s);
    ASSERT(close(s->fd) == 0);
    bytes_free(&s->bytes);
}

static inline void stream_play(struct frame_stream *s, struct slice in)
{
    s->deadline_ns = thread_clock_ns() + STREAM_PATIENCE_S * UINT64_C(1000000000);
    for (struct fuzz_step step; s->bytes.n < STREAM_MAX_BYTES && fuzz_take_step(&in, &step);) {
        if (step.kind % STREAM_STEPS == STREAM_ADD_BYTES)
            bytes_add_slice(&s->bytes, step.payload);
        else if (step.kind % STREAM_STEPS == STREAM_ADD_FRAME)
            stream_add_frame(s, step.payload);
        else
            stream_write(s, stream_take_number(&step.payload));
    }
    stream_finish(s);
}

#endif
