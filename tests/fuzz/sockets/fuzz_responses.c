/* The framing of a broker's responses to the gateway. The first byte is the number of frames after
 * which the gateway closes the connection; 0: never. */
#include "stream.h"

#include "gateway/outbound.h"
#include "gateway/thread.h"
#include "runtime/runtime.h"

static struct gateway_thread thread;
static struct upstream *upstream;
static struct frame_stream stream;
static size_t frames_left;

__typeof__(runtime_take_client) __wrap_runtime_take_client;

/* The stream takes the place of the node's own broker. */
void __wrap_runtime_take_client(struct runtime *rt, int fd, struct filter *filter,
                                struct slice peer, const struct broker_visitor *visitor)
{
    (void)rt, (void)filter, (void)peer, (void)visitor;
    stream.fd = fd;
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
    static struct gateway_threads all;
    if (size == 0)
        return 0;
    frames_left = data[0] > 0 ? data[0] : SIZE_MAX;
    thread = (struct gateway_thread){.core.io = &io, .all = &all};
    stream =
        (struct frame_stream){.run_receiver = run_receiver, .most_bytes = GATEWAY_FRAME_MAX_BYTES};
    ASSERT(uv_loop_init(&thread.loop) == 0);
    upstream = upstream_open(&thread.core, 0, &(struct caller){0}, 0, &handler, NULL);
    run_receiver();

    stream_play(&stream, slice_of(data + 1, size - 1));

    uv_run(&thread.loop, UV_RUN_DEFAULT);
    ASSERT(uv_loop_close(&thread.loop) == 0);
    deadlines_free(&thread.core.timers);
    return 0;
}
