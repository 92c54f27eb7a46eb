/* The API thread with its HTTP server: probes are answered while another request is being worked
 * on, however long that takes. */
#include "admin/internal.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

void __real_api_call(struct api *a, const struct view *view, const struct api_call *call,
                     struct api_outcome *out);
void __wrap_api_call(struct api *a, const struct view *view, const struct api_call *call,
                     struct api_outcome *out);
int32_t __wrap_control_controller(struct control *c);
bool __wrap_runtime_runs(const struct runtime *r);

static sem_t has_begun, may_end;
static char body_seen[16];

/* A POST takes as long as the test wants. */
void __wrap_api_call(struct api *a, const struct view *view, const struct api_call *call,
                     struct api_outcome *out)
{
    if (slice_eq_str(call->method, "POST")) {
        sem_post(&has_begun);
        sem_wait(&may_end);
        (void)snprintf(body_seen, sizeof body_seen, "%.*s", SLICE_FMT(call->body));
    }
    __real_api_call(a, view, call, out);
}

int32_t __wrap_control_controller(struct control *c)
{
    (void)c;
    return 1;
}

bool __wrap_runtime_runs(const struct runtime *r)
{
    (void)r;
    return false;
}

static void no_metrics(void *arg, struct metric_set *out)
{
    (void)arg, (void)out;
}

static void no_text(void *arg, struct bytes *out)
{
    (void)arg, (void)out;
}

static void no_note(void *arg, char out[IDENTITY_NOTE_BYTES])
{
    (void)arg;
    out[0] = 0;
}

/* The API serves only probes before the catalogue has a version. */
static const struct view *first_view(void)
{
    struct catalogue *catalogue;
    assert_int_equal(catalogue_open(&catalogue, NULL), 0);
    const struct view *view = catalogue_view(catalogue);
    catalogue_close(catalogue);
    ((struct view *)(uintptr_t)view)->version = 1;
    return view;
}

static int send_with_fields(const struct admin *a, const char *line, const char *fields,
                            const char *body)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)admin_port(a)),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct timeval limit = {.tv_sec = 60};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit), 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    assert_true(dprintf(fd, "%s HTTP/1.1\r\nHost: n\r\n%sContent-Length: %zu\r\n\r\n%s", line,
                        fields, strlen(body), body) > 0);
    return fd;
}

static int send_request(const struct admin *a, const char *line, const char *body)
{
    return send_with_fields(a, line, "", body);
}

static void expect_status(int fd, const char *status)
{
    char head[13] = {0};
    assert_int_equal(recv(fd, head, sizeof head - 1, MSG_WAITALL), sizeof head - 1);
    assert_string_equal(head + strlen("HTTP/1.1 "), status);
    close(fd);
}

static void test_probes_do_not_wait_for_other_requests(void **state)
{
    (void)state;
    static struct folder folder = {.node_id = 1, .token = "secret", .path = "probes-XXXXXX"};
    static char cert[LINK_PEM_MAX], key[LINK_PEM_MAX];
    struct admin *a;
    struct err err;
    assert_non_null(mkdtemp(folder.path));
    folder.dir_fd = open(folder.path, O_RDONLY | O_DIRECTORY);
    assert_int_equal(link_authority_make("cluster", cert, key, &err), 0);
    struct admin_config config = {
        .listen = "127.0.0.1:0",
        .folder = &folder,
        .admin_sha256 = (const uint8_t[32]){1},
        .ca_cert_pem = cert,
        .cert_pem = cert,
        .catch_up_ms = 3600000,
        .hooks = {.reasons = no_text, .note = no_note, .metrics = no_metrics}};
    sem_init(&has_begun, 0, 0);
    sem_init(&may_end, 0, 0);
    assert_int_equal(admin_open(&a, &config, &err), 0);
    admin_set_view(a, first_view());
    assert_int_equal(admin_run(a, &err), 0);

    expect_status(send_request(a, "GET /subjects", ""), "503"); /* the view may be an old one */
    expect_status(send_request(a, "GET /healthz", ""), "200");
    const char *const login = "Authorization: Bearer revoked\r\n";
    expect_status(send_with_fields(a, "GET /v1/status", login, ""), "503");
    expect_status(send_with_fields(a, "GET /v1/status", "Cookie: writ_session_c=1\r\n", ""), "503");
    expect_status(send_with_fields(a, "GET /v1/status", "Cookie: balancer=1\r\n", ""), "401");
    assert_false(admin_may_answer(a, SLICE_LIT("/subjects"))); /* nor for other nodes */
    admin_set_registered(a);

    int slow = send_request(a, "POST /subjects/s/unknown", "the schema");
    sem_wait(&has_begun);
    int behind = send_request(a, "GET /schemas", "");
    admin_renew(a, cert, cert);
    expect_status(send_request(a, "GET /healthz", ""), "200");
    close(slow); /* the server frees the request while it is being worked on */
    expect_status(send_request(a, "GET /readyz", ""), "200");
    expect_status(send_request(a, "GET /metrics", ""), "200");
    expect_status(send_request(a, "GET /subjects", ""), "200"); /* lookups have their own thread */
    sem_post(&may_end);
    expect_status(behind, "200");
    assert_string_equal(body_seen, "the schema");

    admin_stop(a, 0);
    admin_free(a);
    unlinkat(folder.dir_fd, "status.sock", 0);
    close(folder.dir_fd);
    assert_int_equal(rmdir(folder.path), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_probes_do_not_wait_for_other_requests),
    };
    (void)signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
