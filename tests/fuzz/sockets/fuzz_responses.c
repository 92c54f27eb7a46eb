/* The framing of a foreign broker's responses. The first byte is the number of frames after
 * which the gateway closes the connection; 0: never. */
#include "stream.h"

#include "gateway/outbound.h"
#include "gateway/thread.h"
#include "policy/contract.h"

enum { FOREIGN_FRAME_MAX_BYTES = 256 << 20 }; /* as in gateway/upstream.c */

static struct gateway_thread thread;
static struct upstream *upstream;
static struct frame_stream stream;
static size_t frames_left;

__typeof__(socket) __wrap_socket;
int __wrap_connect(int fd, const struct sockaddr *address, socklen_t size);

/* The stream takes the place of the broker, and no connection is made. */
int __wrap_socket(int domain, int type, int protocol)
{
    int pair[2];
    (void)domain;
    ASSERT(socketpair(AF_UNIX, type, protocol, pair) == 0);
    stream.fd = pair[1];
    return pair[0];
}

int __wrap_connect(int fd, const struct sockaddr *address, socklen_t size)
{
    (void)fd, (void)address, (void)size;
    return 0;
}

static int64_t now_ms(const struct gateway *g)
{
    (void)g;
    return 0;
}

static void close_upstream(void)
{
    ASSERT(!stream.is_closed);
    upstream_close(upstream);
    stream.is_closed = true;
}

static void on_opened(void *arg)
{
    (void)arg;
}

static void on_frame(void *arg, struct buf *frame)
{
    (void)arg;
    stream_check_frame(&stream, buf_bytes(frame));
    stream.is_abandoned = --frames_left == 0;
    if (stream.is_abandoned)
        close_upstream();
}

static void on_failed(void *arg, enum upstream_failure cause, const char *why)
{
    (void)arg, (void)cause;
    ASSERT(why[0] != '\0');
    close_upstream();
}

static void run_receiver(void)
{
    gateway_fire_timers(&thread.core);
    uv_run(&thread.loop, UV_RUN_NOWAIT);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct gateway_io io = {.now_ms = now_ms};
    static const struct upstream_handler handler = {
        .opened = on_opened, .frame = on_frame, .failed = on_failed};
    static const struct link_tls tls = {.is_off = true};
    const struct foreign_broker broker = {.host = SLICE_LIT("127.0.0.1"), .port = 1, .tls = &tls};
    if (size == 0)
        return 0;
    frames_left = data[0] > 0 ? data[0] : SIZE_MAX;
    thread = (struct gateway_thread){.core.io = &io};
    stream =
        (struct frame_stream){.run_receiver = run_receiver, .most_bytes = FOREIGN_FRAME_MAX_BYTES};
    ASSERT(uv_loop_init(&thread.loop) == 0);
    upstream = upstream_open_foreign(&thread.core, &broker, &handler, NULL);
    run_receiver();

    stream_play(&stream, slice_of(data + 1, size - 1));

    uv_run(&thread.loop, UV_RUN_DEFAULT);
    ASSERT(uv_loop_close(&thread.loop) == 0);
    deadlines_free(&thread.core.timers);
    return 0;
}
