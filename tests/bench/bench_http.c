/* A load generator for events over HTTP, on one thread. The server is on 127.0.0.1, and each mode
 * prints one JSON line.
 *
 *   send PORT PATH TYPE BODY_FILE CONNECTIONS WARM SECS
 *       Each connection posts the body again as soon as it has a response. Any response that does
 *       not report stored records ends the run. The first WARM seconds are not counted.
 *   streams PORT PATH STREAMS RATE SECS PID plain|tls
 *       Opens streams of Server-Sent Events, and then posts RATE records of 100 B a second, whether
 *       or not earlier ones have a response. Latency runs from the time at which a record was due
 *       until a stream has it; the first tenth of the records is not counted. PID is the server's
 *       process, whose memory is reported for each stream. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

enum {
    BUFFER_BYTES = 1 << 16,
    EVENTS_MAX = 256,
    SENDERS = 64,
    VALUE_BYTES = 100,
    TIME_DIGITS = 20,
    SILENCE_MS = 60000,
    NAP_US = 1000,
};

struct connection {
    int fd;
    SSL *ssl;       /* NULL: plaintext */
    char *response; /* a sender's buffer; NULL for a stream */
    size_t response_n;
    bool busy;
    int digits_left; /* of the time that a stream is in the middle of */
    uint64_t due_ns;
};

struct deliveries {
    uint64_t counted_from_ns;
    size_t received, counted, most;
    uint32_t *us;
};

static int port, poller;
static SSL_CTX *tls;

static void require(bool holds, const char *what)
{
    if (holds)
        return;
    (void)fprintf(stderr, "bench_http: %s (last error: %s)\n", what, strerror(errno));
    exit(1);
}

static void *allocate(size_t n, size_t size)
{
    void *p = calloc(n, size);
    require(p != NULL, "out of memory");
    return p;
}

static uint64_t clock_ns(clockid_t clock)
{
    struct timespec t;
    clock_gettime(clock, &t);
    return (uint64_t)t.tv_sec * 1000000000U + (uint64_t)t.tv_nsec;
}

static void watch(int fd, void *owner)
{
    struct epoll_event e = {.events = EPOLLIN, .data.ptr = owner};
    require(epoll_ctl(poller, EPOLL_CTL_ADD, fd, &e) == 0, "cannot watch a socket");
}

static int await(struct epoll_event ready[EVENTS_MAX])
{
    int n = epoll_wait(poller, ready, EVENTS_MAX, SILENCE_MS);
    require(n != 0, "the server is silent");
    return n;
}

static void dial(struct connection *c)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct timeval patience = {.tv_sec = SILENCE_MS / 1000};
    int on = 1;
    c->fd = socket(AF_INET, SOCK_STREAM, 0);
    require(c->fd >= 0, "cannot create a socket");
    require(connect(c->fd, (struct sockaddr *)&to, sizeof to) == 0, "cannot connect");
    setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(c->fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    watch(c->fd, c);
    if (!tls)
        return;
    c->ssl = SSL_new(tls);
    require(c->ssl && SSL_set_fd(c->ssl, c->fd) && SSL_connect(c->ssl) == 1, "no TLS handshake");
}

static void put(struct connection *c, const char *data, size_t n)
{
    ssize_t written = c->ssl ? SSL_write(c->ssl, data, (int)n) : write(c->fd, data, n);
    require(written == (ssize_t)n, "cannot send a request");
    c->busy = true;
}

/* Reads what is there, at least one byte, and terminates it with a zero. */
static size_t get(const struct connection *c, char *to, size_t room)
{
    ssize_t n = c->ssl ? SSL_read(c->ssl, to, (int)room - 1) : read(c->fd, to, room - 1);
    require(n > 0, "the server closed a connection");
    to[n] = 0;
    return (size_t)n;
}

static struct connection *open_senders(size_t n)
{
    struct connection *senders = allocate(n, sizeof *senders);
    for (size_t i = 0; i < n; i++) {
        senders[i].response = allocate(BUFFER_BYTES, 1);
        dial(&senders[i]);
    }
    return senders;
}

static void close_all(struct connection *c, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        SSL_free(c[i].ssl);
        close(c[i].fd);
        free(c[i].response);
    }
    free(c);
}

/* Returns true when the response is complete. */
static bool take_response(struct connection *c)
{
    c->response_n += get(c, c->response + c->response_n, BUFFER_BYTES - c->response_n);
    const char *body = strstr(c->response, "\r\n\r\n");
    if (!body)
        return false;
    const char *length = strcasestr(c->response, "\ncontent-length:");
    require(length != NULL, c->response);
    if (strlen(body + 4) < strtoul(strchr(length, ':') + 1, NULL, 10))
        return false;
    require(strncmp(c->response, "HTTP/1.1 200", 12) == 0 && strstr(body, "\"offset\""),
            c->response);
    c->response_n = 0;
    c->busy = false;
    return true;
}

static size_t write_post(char *to, const char *path, const char *type, const char *body)
{
    int n = snprintf(to, BUFFER_BYTES,
                     "POST %s HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: %s\r\n"
                     "Content-Length: %zu\r\n\r\n%s",
                     path, type, strlen(body), body);
    require(n < BUFFER_BYTES, "the request is too large");
    return (size_t)n;
}

static void run_send(char **word)
{
    static char body[BUFFER_BYTES], request[BUFFER_BYTES];
    int file = open(word[2], O_RDONLY);
    require(file >= 0 && read(file, body, sizeof body - 1) > 0, "cannot read the body");
    close(file);
    size_t request_n = write_post(request, word[0], word[1], body), responses = 0;
    size_t senders_n = strtoul(word[3], NULL, 10);
    struct connection *senders = open_senders(senders_n);
    double warm_ns = strtod(word[4], NULL) * 1e9, counted_ns = strtod(word[5], NULL) * 1e9;
    uint64_t start_ns = clock_ns(CLOCK_MONOTONIC) + (uint64_t)warm_ns;
    uint64_t end_ns = start_ns + (uint64_t)counted_ns;
    for (size_t i = 0; i < senders_n; i++)
        put(&senders[i], request, request_n);
    for (size_t in_flight = senders_n; in_flight > 0;) {
        struct epoll_event ready[EVENTS_MAX];
        for (int i = await(ready) - 1; i >= 0; i--) {
            if (!take_response(ready[i].data.ptr))
                continue;
            uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
            responses += now_ns >= start_ns && now_ns < end_ns;
            if (now_ns < end_ns)
                put(ready[i].data.ptr, request, request_n);
            else
                in_flight--;
        }
    }
    printf("{\"mode\":\"send\",\"requests\":%zu,\"requests_per_s\":%.0f,\"client_cores\":%.2f}\n",
           responses, (double)responses * 1e9 / counted_ns,
           (double)clock_ns(CLOCK_PROCESS_CPUTIME_ID) / (warm_ns + counted_ns));
    close_all(senders, senders_n);
}

static long private_bytes(const char *pid)
{
    char path[64], text[128] = "", *rest = NULL;
    (void)snprintf(path, sizeof path, "/proc/%s/statm", pid);
    int file = open(path, O_RDONLY);
    require(file >= 0 && read(file, text, sizeof text - 1) > 0, "cannot read the server's memory");
    close(file);
    (void)strtol(text, &rest, 10);
    long resident = strtol(rest, &rest, 10), of_files = strtol(rest, NULL, 10);
    return (resident - of_files) * sysconf(_SC_PAGESIZE);
}

static void open_stream(struct connection *c, const char *path)
{
    char text[BUFFER_BYTES];
    int n =
        snprintf(text, sizeof text,
                 "GET %s HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: text/event-stream\r\n\r\n", path);
    dial(c);
    put(c, text, (size_t)n);
    get(c, text, sizeof text);
    require(strncmp(text, "HTTP/1.1 200", 12) == 0, text);
}

/* A value is "@", the time at which it was due, and padding. Nothing else in a stream has "@". */
static void post_record(struct connection *c, const char *path, uint64_t due_ns)
{
    char value[VALUE_BYTES + 1], request[BUFFER_BYTES];
    (void)snprintf(value, sizeof value, "@%0*" PRIu64 "%*s", TIME_DIGITS, due_ns,
                   VALUE_BYTES - 1 - TIME_DIGITS, "");
    put(c, request, write_post(request, path, "application/octet-stream", value));
}

static void take_events(struct connection *c, struct deliveries *d)
{
    char text[BUFFER_BYTES];
    size_t n = get(c, text, sizeof text);
    for (size_t i = 0; i < n; i++) {
        if (text[i] == '@') {
            c->digits_left = TIME_DIGITS;
            c->due_ns = 0;
        } else if (c->digits_left > 0) {
            c->due_ns = c->due_ns * 10 + (uint64_t)(text[i] - '0');
            if (--c->digits_left > 0)
                continue;
            require(d->received++ < d->most, "a record arrived twice");
            if (c->due_ns >= d->counted_from_ns)
                d->us[d->counted++] = (uint32_t)((clock_ns(CLOCK_MONOTONIC) - c->due_ns) / 1000);
        }
    }
}

static struct timespec timespec_of(uint64_t ns)
{
    return (struct timespec){(time_t)(ns / 1000000000U), (long)(ns % 1000000000U)};
}

static void deliver(const char *path, size_t records, uint64_t step_ns, struct deliveries *d)
{
    /* The server closes a connection that stays unused, so a low rate gets few of them. */
    size_t senders_n = step_ns * SENDERS > 1000000000U ? 2 : SENDERS;
    struct connection *senders = open_senders(senders_n);
    uint64_t start_ns = clock_ns(CLOCK_MONOTONIC) + step_ns, due = 0;
    struct itimerspec schedule = {timespec_of(step_ns), timespec_of(start_ns)};
    int timer = timerfd_create(CLOCK_MONOTONIC, 0);
    require(timerfd_settime(timer, TFD_TIMER_ABSTIME, &schedule, NULL) == 0, "no timer");
    watch(timer, NULL);
    d->counted_from_ns = start_ns + records / 10 * step_ns;
    for (size_t sent = 0; d->received < d->most;) {
        struct epoll_event ready[EVENTS_MAX];
        int ready_n = await(ready);
        for (int i = 0; i < ready_n; i++) {
            struct connection *c = ready[i].data.ptr;
            uint64_t ticks = 0;
            if (!c)
                require(read(timer, &ticks, sizeof ticks) > 0, "cannot read the timer");
            else if (c->response)
                (void)take_response(c);
            else
                take_events(c, d);
            due += ticks;
        }
        for (; sent < due && sent < records && !senders[sent % senders_n].busy; sent++)
            post_record(&senders[sent % senders_n], path, start_ns + sent * step_ns);
        require(due <= records + SILENCE_MS * 1000000ULL / step_ns, "records did not arrive");
        /* On loopback, the server would pay for waking this thread once for each stream. */
        if (d->most > records && ready_n < EVENTS_MAX)
            usleep(NAP_US);
    }
    close(timer);
    close_all(senders, senders_n);
}

static int by_value(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

static void run_streams(char **word)
{
    size_t streams_n = strtoul(word[1], NULL, 10);
    double rate = strtod(word[2], NULL);
    size_t records = (size_t)(rate * strtod(word[3], NULL));
    require(streams_n > 0 && records > 0, "nothing to measure");
    if (strcmp(word[5], "tls") == 0)
        tls = SSL_CTX_new(TLS_client_method());
    struct deliveries d = {.most = streams_n * records};
    d.us = allocate(d.most, sizeof *d.us);
    struct connection *streams = allocate(streams_n, sizeof *streams);
    open_stream(&streams[0], word[0]);
    long before = private_bytes(word[4]);
    for (size_t i = 1; i < streams_n; i++)
        open_stream(&streams[i], word[0]);
    deliver(word[0], records, (uint64_t)(1e9 / rate), &d);
    qsort(d.us, d.counted, sizeof *d.us, by_value);
    uint32_t p50_us = d.us[d.counted / 2], p99_us = d.us[d.counted * 99 / 100];
    printf("{\"mode\":\"streams\",\"streams\":%zu,\"received\":%zu,\"bytes_each\":%ld,"
           "\"p50_ms\":%.3f,\"p99_ms\":%.3f,\"max_ms\":%.3f}\n",
           streams_n, d.received, (private_bytes(word[4]) - before) / (long)streams_n, p50_us / 1e3,
           p99_us / 1e3, d.us[d.counted - 1] / 1e3);
    close_all(streams, streams_n);
    free(d.us);
}

int main(int argc, char **argv)
{
    bool sends = argc == 9 && strcmp(argv[1], "send") == 0;
    if (!sends && (argc != 9 || strcmp(argv[1], "streams") != 0)) {
        (void)fprintf(stderr, "bench_http: see the head of tests/bench/bench_http.c\n");
        return 2;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    port = (int)strtol(argv[2], NULL, 10);
    poller = epoll_create1(0);
    (sends ? run_send : run_streams)(argv + 3);
    return 0;
}
