#include "pair.h"

#include "base/codec.h"
#include "turns.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>

static void on_opened(void *arg, uint64_t conn, int32_t node, struct slice peer,
                      const struct broker_visitor *visitor)
{
    (void)visitor;
    struct side *s = arg;
    assert_true(peer.n > 0);
    s->opened++;
    s->node = node;
    s->conn = conn;
}

struct send_part pair_frame(size_t n, uint8_t seed)
{
    struct buf *b = buf_new(4 + n);
    be32_put(b->data, (uint32_t)n);
    for (size_t i = 0; i < n; i++)
        b->data[4 + i] = (uint8_t)(seed + i * 7 + (i >> 11));
    b->n = 4 + n;
    return (struct send_part){.buf = b, .bytes = buf_bytes(b)};
}

/* An answer whose middle is a range of the file "segment" (all of `filled` but for its head). */
static void answer_by_file(struct side *s, uint64_t conn)
{
    struct send_part part[2] = {pair_frame(16, 3), {.buf = NULL}};
    be32_put(part[0].buf->data, (uint32_t)s->answer_bytes);
    part[1].range = (struct plog_range){
        .path = "segment", .segment = 1, .position = 20, .size_bytes = s->answer_bytes + 4 - 20};
    net_send(s->net, conn, part, 2);
}

static void on_request(void *arg, uint64_t conn, struct buf *frame)
{
    struct side *s = arg;
    bytes_add(&s->got, frame->data, frame->n);
    buf_unref(frame);
    s->requests++;
    s->pending += s->counts_pending;
    if (!s->answer_bytes)
        return;
    if (s->answer_by_file) {
        answer_by_file(s, conn);
        return;
    }
    if (!s->ready || s->ready->n != 4 + s->answer_bytes) {
        buf_unref(s->ready);
        s->ready = pair_frame(s->answer_bytes, 3).buf;
    }
    struct send_part part = {.buf = buf_ref(s->ready), .bytes = buf_bytes(s->ready)};
    net_send(s->net, conn, &part, 1);
}

static void on_closed(void *arg, uint64_t conn)
{
    (void)conn;
    ((struct side *)arg)->closed++;
}

static uint32_t on_pending(void *arg, uint64_t conn)
{
    (void)conn;
    return ((struct side *)arg)->pending;
}

static void on_warm(void *arg, uint64_t conn, const char *path, uint64_t position, size_t n)
{
    struct side *s = arg;
    assert_string_equal(path, "segment");
    assert_true(s->warm_n == 0 && n > 0 && n <= NET_WARM_BYTES);
    s->warm_conn = conn;
    s->warm_from = position;
    s->warm_n = n;
    s->warms++;
}

static size_t on_tail(void *arg, const struct fdcache_file *file, uint64_t position, size_t *size,
                      struct slice *out, size_t out_max)
{
    const struct side *s = arg;
    size_t left = PAIR_PIECE_BYTES - position % PAIR_PIECE_BYTES;
    assert_true(file->tag == 1 && out_max > 0);
    if (!s->tail.n)
        return 0;
    left = left < *size ? left : *size;
    if (position / PAIR_PIECE_BYTES % 2) {
        *size = left;
        return 0;
    }
    out[0] = slice_of(s->tail.p + position, left);
    return 1;
}

static struct buf_slice on_tail_ref(void *arg, const struct fdcache_file *file, uint64_t position,
                                    size_t size)
{
    struct slice found;
    if (!on_tail(arg, file, position, &size, &found, 1))
        return (struct buf_slice){.bytes.n = size};
    struct buf *copy = buf_from(found.p, found.n);
    return (struct buf_slice){copy, buf_bytes(copy)};
}

/* What the reader thread does. */
static void warm(struct world *w, struct side *s)
{
    if (!s->warm_n)
        return;
    int fd = openat(w->dir_fd, "segment", O_RDONLY);
    uint8_t *p = mem_alloc(s->warm_n);
    assert_int_equal(pread(fd, p, s->warm_n, (off_t)s->warm_from), (ssize_t)s->warm_n);
    mem_free(p);
    close(fd);
    s->warm_n = 0;
    net_warmed(s->net, s->warm_conn);
}

static void on_response(void *arg, int32_t node, struct buf *frame)
{
    struct side *s = arg;
    assert_int_equal(node, OTHER);
    s->answers++;
    bytes_clear(&s->answer);
    bytes_add(&s->answer, frame->data, frame->n);
    buf_unref(frame);
}

static void on_receiving(void *arg, int32_t node)
{
    assert_int_equal(node, OTHER);
    ((struct side *)arg)->receiving++;
}

static void on_peer_closed(void *arg, int32_t node)
{
    assert_int_equal(node, OTHER);
    ((struct side *)arg)->peer_closed++;
}

static void on_wake(void *arg)
{
    (void)arg;
}

static struct tls *make_tls(const struct world *w, int32_t node)
{
    char name[40];
    struct certificate c;
    struct tls *tls = NULL;
    struct err err = {0};
    snprintf(name, sizeof name, "writ-node-%d", node);
    certificate_make(&c, &w->authority, name, 10);
    int rc = tls_new(&tls, w->authority.cert_pem, c.cert_pem, c.key_pem, node, &err);
    if (rc)
        print_message("%s\n", err.msg);
    assert_int_equal(rc, 0);
    certificate_free(&c);
    return tls;
}

static void make_side(struct world *w, struct side *s, int32_t node, uint32_t limit_ms)
{
    if (w->secure)
        s->tls = make_tls(w, node);
    budget_init(&s->budget, 4 << 20, on_wake, s);
    budget_init(&s->replica_budget, 4 << 20, on_wake, s);
    struct net_config config = {.max_connections = 4,
                                .max_frame_bytes = 1 << 20,
                                .max_pending = 8,
                                .max_out_bytes = 32 << 20,
                                .frame_timeout_ms = 60000,
                                .idle_timeout_ms = 60000,
                                .write_timeout_ms = 60000,
                                .connect_timeout_ms = limit_ms,
                                .handshake_timeout_ms = limit_ms,
                                .budget = &s->budget,
                                .replica_budget = &s->replica_budget,
                                .answer_max_bytes = ANSWER_MAX,
                                .tls = s->tls,
                                .threads = cores_loops(turns_cores()),
                                .dir_fd = w->dir_fd};
    struct net_handler handler = {.arg = s,
                                  .opened = on_opened,
                                  .request = on_request,
                                  .closed = on_closed,
                                  .pending = on_pending,
                                  .tail = on_tail,
                                  .tail_ref = on_tail_ref,
                                  .warm = on_warm,
                                  .response = on_response,
                                  .receiving = on_receiving,
                                  .peer_closed = on_peer_closed};
    net_new(&s->net, &w->loop, &config, &handler);
    assert_int_equal(net_listen(s->net, "127.0.0.1", 0, NULL), 0);
    assert_int_equal(net_listen_replicas(s->net, "127.0.0.1", 0, NULL), 0);
}

static void set_up(struct world *w, bool secure, uint32_t limit_ms)
{
    memset(w, 0, sizeof *w);
    w->secure = secure;
    signal(SIGPIPE, SIG_IGN);
    strcpy(w->dir, "/tmp/writ-peers-XXXXXX");
    assert_non_null(mkdtemp(w->dir));
    w->dir_fd = open(w->dir, O_RDONLY | O_DIRECTORY);
    uv_loop_init(&w->loop);
    if (secure)
        authority_make(&w->authority, "the authority");
    make_side(w, &w->a, ME, limit_ms);
    make_side(w, &w->b, OTHER, limit_ms);
}

void pair_set_up(struct world *w, bool secure)
{
    set_up(w, secure, 2 * PAIR_WAIT_MS);
}

void pair_set_up_timed(struct world *w, bool secure)
{
    set_up(w, secure, 0);
}

static void free_side(struct side *s)
{
    net_free(s->net);
    tls_free(s->tls);
    assert_int_equal(budget_used(&s->budget), 0);
    assert_int_equal(budget_used(&s->replica_budget), 0);
    buf_unref(s->ready);
    bytes_free(&s->got);
    bytes_free(&s->answer);
}

void pair_tear_down(struct world *w)
{
    net_shutdown(w->a.net);
    net_shutdown(w->b.net);
    uv_run(&w->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&w->loop), 0);
    free_side(&w->a);
    free_side(&w->b);
    if (w->secure)
        authority_free(&w->authority);
    close(w->dir_fd);
    char cmd[96];
    snprintf(cmd, sizeof cmd, "rm -rf %s", w->dir);
    assert_int_equal(system(cmd), 0);
}

void pair_spin(struct world *w)
{
    uv_run(&w->loop, UV_RUN_NOWAIT);
    warm(w, &w->b);
    int k = 0;
    for (bool more = true; more;) { /* both, each time */
        more = net_turn(w->a.net, !k);
        more |= net_turn(w->b.net, !k);
        more = more && ++k < 50;
    }
    if (cores_loops(turns_cores())) {
        turns_take(w->a.net);
        turns_take(w->b.net);
    }
}

void pair_send_to(struct world *w, const char *host, int port, size_t n)
{
    struct send_part part = pair_frame(n, (uint8_t)n);
    net_peer_send(w->a.net, OTHER, slice_str(host), port, &part, 1, true);
}

void pair_ask(struct world *w, size_t n)
{
    pair_send_to(w, "127.0.0.1", net_replica_port(w->b.net), n);
}

void pair_check_answer(const struct side *s, size_t n)
{
    struct send_part want = pair_frame(n, 3);
    assert_int_equal(s->answer.n, n);
    assert_memory_equal(s->answer.p, want.buf->data + 4, n);
    buf_unref(want.buf);
}
