/* The framing of a Kafka client's requests. The first byte, modulo 4, is the number of frames that
 * its login takes. */
#include "stream.h"

#include "broker/limits.h"
#include "net/net.h"

enum { REQUEST_HEADER_BYTES = 8, BUDGET_BYTES = 1 << 20, TIMEOUT_MS = 600000 };

static uv_loop_t loop;
static struct net *net;
static struct frame_stream stream;
static unsigned login_frames_left;

static void set_valid_sizes(void)
{
    bool is_login = login_frames_left > 0;
    stream.least_bytes = is_login ? 0 : REQUEST_HEADER_BYTES;
    stream.most_bytes = is_login ? BROKER_LOGIN_FRAME_MAX : (size_t)STREAM_FRAME_MAX_BYTES;
}

static void on_opened(void *arg, uint64_t conn, int32_t node, struct slice peer,
                      const struct broker_visitor *visitor)
{
    (void)arg, (void)conn, (void)node, (void)peer, (void)visitor;
}

static void on_request(void *arg, uint64_t conn, struct buf *frame)
{
    (void)arg;
    stream_check_frame(&stream, buf_bytes(frame));
    buf_unref(frame);
    if (login_frames_left > 0 && --login_frames_left == 0)
        net_admit(net, conn);
    set_valid_sizes();
}

static void on_closed(void *arg, uint64_t conn)
{
    (void)arg, (void)conn;
    stream.is_closed = true;
}

static uint32_t count_pending(void *arg, uint64_t conn)
{
    (void)arg, (void)conn;
    return 0;
}

static void on_budget_returned(void *arg)
{
    (void)arg;
}

static void run_receiver(void)
{
    uv_run(&loop, UV_RUN_NOWAIT);
    net_turn(net, true);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct net_handler handler = {
        .opened = on_opened, .request = on_request, .closed = on_closed, .pending = count_pending};
    struct budget budget;
    int pair[2];
    if (size == 0)
        return 0;
    login_frames_left = data[0] % 4;
    budget_init(&budget, BUDGET_BYTES, on_budget_returned, NULL);
    ASSERT(uv_loop_init(&loop) == 0);
    net_new(&net, &loop,
            &(struct net_config){.max_connections = 1,
                                 .max_frame_bytes = STREAM_FRAME_MAX_BYTES,
                                 .max_pending = 1,
                                 .max_out_bytes = BUDGET_BYTES,
                                 .frame_timeout_ms = TIMEOUT_MS,
                                 .idle_timeout_ms = TIMEOUT_MS,
                                 .write_timeout_ms = TIMEOUT_MS,
                                 .budget = &budget,
                                 .replica_budget = &budget,
                                 .dir_fd = -1},
            &handler);
    ASSERT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) == 0);
    stream = (struct frame_stream){.fd = pair[1], .run_receiver = run_receiver};
    set_valid_sizes();
    ASSERT(net_adopt(net, pair[0], NULL, SLICE_LIT("fuzzer"),
                     &(struct broker_visitor){.login_needed = login_frames_left > 0}) != 0);

    stream_play(&stream, slice_of(data + 1, size - 1));

    net_shutdown(net);
    uv_run(&loop, UV_RUN_DEFAULT);
    ASSERT(uv_loop_close(&loop) == 0);
    net_free(net);
    ASSERT(budget_used(&budget) == 0);
    return 0;
}
