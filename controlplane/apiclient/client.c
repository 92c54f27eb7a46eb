#include "apiclient/client.h"

#include "apiclient/limits.h"
#include "apiclient/request_id.h"
#include "base/base64.h"
#include "base/codec.h"
#include "base/uri_parts.h"
#include "base/version.h"
#include "httpclient/response.h"
#include "httpclient/url.h"
#include "os/clock.h"

#include <cjson/cJSON.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void (*wait_hook)(int64_t since_ms, bool ended);
static char request_id_field[128];

void client_set_request_id(struct slice id)
{
    (void)snprintf(request_id_field, sizeof request_id_field, "X-Request-Id: %.*s\r\n",
                   (int)(id.n < 64 ? id.n : 64), (const char *)id.p);
}

void client_set_wait_hook(void (*hook)(int64_t since_ms, bool ended))
{
    wait_hook = hook;
}

static int parse_one(struct client_target *t, const char *server, struct err *err)
{
    struct web_url u;
    if (web_url_parse(&u, server, err) != 0)
        return err_set(err, ERR_INVALID, "%s (try http://127.0.0.1:9192)", err->msg);
    if (*u.path != '\0' && strcmp(u.path, "/") != 0)
        return err_set(err, ERR_INVALID,
                       "a server must be given as http://host:port, without a path: %s", server);
    t->tls = u.tls;
    t->name[0] = '\0';
    (void)snprintf(t->host, sizeof t->host, "%s", u.host);
    (void)snprintf(t->port, sizeof t->port, "%s", *u.port != '\0' ? u.port : "9192");
    return 0;
}

static bool is_stopped(const struct client_target *t)
{
    return t->stopped != NULL && t->stopped(t->arg);
}

/* The i-th of a list, alone; false: there are fewer. */
static bool list_item(const char *list, size_t i, char *out, size_t size)
{
    for (; i > 0; i--) {
        list += strcspn(list, ",");
        if (*list++ == '\0')
            return false;
    }
    (void)snprintf(out, size, "%.*s", (int)strcspn(list, ","), list);
    return true;
}

int client_target_parse(struct client_target *t, const char *server, struct err *err)
{
    char one[400];
    struct client_target further;
    bool tls = strncmp(server, "https://", 8) == 0;
    size_t n = 0;
    if (strlen(server) >= sizeof t->others)
        return err_set(err, ERR_LIMIT, "the list of servers is too long");
    t->others[0] = '\0';
    for (size_t i = 1; list_item(server, i, one, sizeof one); i++) {
        if (i >= CLIENT_SERVERS_MAX)
            return err_set(err, ERR_LIMIT, "more than %d servers", CLIENT_SERVERS_MAX);
        if (parse_one(&further, one, err) != 0)
            return err->code;
        tls |= further.tls;
        n += (size_t)snprintf(t->others + n, sizeof t->others - n, "%s%s%s", i > 1 ? "," : "",
                              tls && strstr(one, "://") == NULL ? "https://" : "", one);
        if (n >= sizeof t->others)
            return err_set(err, ERR_LIMIT, "the list of servers is too long");
    }
    (void)list_item(server, 0, one, sizeof one);
    return parse_one(t, one, err);
}

/* "http://host:port" */
static const char *where(const struct client_target *t, char out[400])
{
    (void)snprintf(out, 400, strchr(t->host, ':') != NULL ? "%s://[%s]:%s" : "%s://%s:%s",
                   t->tls ? "https" : "http", t->host, t->port);
    return out;
}

static const char *host_field(const struct client_target *t, char out[400])
{
    return (const char *)uri_parse(slice_str(where(t, out))).authority.p;
}

/* The header line by which the server knows the caller; none: "". No token has a colon. */
static void add_authorization(const struct client_target *t, struct bytes *out)
{
    bool pair = strchr(t->token, ':') != NULL;
    if (t->token[0] == '\0')
        return;
    bytes_add_str(out, pair ? "Authorization: Basic " : "Authorization: Bearer ");
    if (pair)
        base64_add_secret(out, slice_str(t->token));
    else
        bytes_add_str(out, t->token);
    bytes_add_str(out, "\r\n");
}

static bool uses_socket(const struct client_target *t)
{
    char url[400];
    return t->socket[0] != '\0' && strcmp(where(t, url), t->socket_for) == 0;
}

static int unreachable(const struct client_target *t, const char *why, struct err *err)
{
    char name[400];
    return err_set(err, ERR_UNAVAILABLE, "cannot reach %s: %s",
                   uses_socket(t) ? t->socket : where(t, name), why);
}

static int open_stream(const struct client_target *t, struct stream **out, struct err *err)
{
    bool local = uses_socket(t);
    struct stream_to to = {.host = local ? t->socket : t->host,
                           .port = t->port,
                           .tls = t->tls && !local,
                           .more_authorities = t->authorities[0] == '\0' ? t->node_chain : NULL,
                           .pin = t->pin,
                           .pins_n = t->pins_n,
                           .name = t->name,
                           .authorities = t->authorities,
                           .certificate = t->certificate,
                           .password_file = t->password_file,
                           .lacks_tls = t->lacks_tls,
                           .timeout_ms = CLIENT_CONNECT_TIMEOUT_MS,
                           .stopped = t->stopped,
                           .arg = t->arg};
    return stream_open(&to, out, err);
}

static int connect_to(const struct client_target *t, struct stream **out, struct err *err)
{
    char name[400];
    bool local = uses_socket(t);
    int rc = open_stream(t, out, err);
    if (rc == ERR_DENIED && !local) { /* it may have joined, or renewed its certificate */
        struct client_target again = *t;
        if (client_learn_pins(&again))
            rc = open_stream(&again, out, err);
    }
    if (rc == ERR_DENIED && t->authorities[0] == '\0') {
        struct err why = *err;
        (void)err_set(err, ERR_DENIED, "%s; for a private authority, set WRIT_CA or --ca", why.msg);
    }
    return rc != 0 ? err_wrap(err, "cannot reach %s", local ? t->socket : where(t, name)) : 0;
}

bool client_target_use_socket(struct client_target *t, const char *directory)
{
    struct stream *s;
    struct err err;
    (void)snprintf(t->socket, sizeof t->socket, "%s/admin.sock", directory);
    (void)where(t, t->socket_for);
    if (connect_to(t, &s, &err) != 0)
        t->socket[0] = '\0';
    stream_close(s);
    return t->socket[0] != '\0';
}

const char *client_proxy_hint(int status)
{
    if (status == 426)
        return "; a proxy must use HTTP/1.1 and pass on the headers Upgrade and Connection";
    if (status == 413)
        return "; a proxy may limit the size of requests (nginx: client_max_body_size)";
    if (status == 502 || status == 504)
        return "; a proxy cannot reach the node, or has not waited for its response";
    return status / 100 == 3 ? "; redirects are not followed: check the scheme and the port" : "";
}

static int send_all(const struct client_target *t, struct stream *s, struct slice text,
                    int64_t deadline_ms, struct err *err)
{
    /* The server may have answered and closed already. */
    if (stream_write(s, text, deadline_ms) || errno == EPIPE || errno == ECONNRESET)
        return 0;
    return unreachable(
        t, errno == ETIMEDOUT ? "timed out while sending the request" : stream_why(s), err);
}

static int receive_all(const struct client_target *t, struct stream *s, int64_t deadline_ms,
                       struct bytes *out, struct err *err)
{
    int64_t since_ms = clock_monotonic_ms();
    int rc = 0;
    while (rc == 0) {
        int64_t step = clock_monotonic_ms() + CLIENT_STEP_MS;
        if (wait_hook != NULL)
            wait_hook(since_ms, false);
        bytes_reserve(out, 65536);
        ssize_t n = stream_read(s, out->p + out->n, 65536, step < deadline_ms ? step : deadline_ms);
        if (n > 0) {
            out->n += (size_t)n;
            if (out->n > CLIENT_ANSWER_MAX_BYTES + CLIENT_ANSWER_HEAD_MAX_BYTES)
                rc = err_set(err, ERR_LIMIT, "the response is larger than %d MiB",
                             CLIENT_ANSWER_MAX_BYTES >> 20);
        } else if (n == 0 || (errno == ECONNRESET && out->n > 0)) {
            break;
        } else if (errno != ETIMEDOUT) {
            rc = unreachable(t, stream_why(s), err);
        } else if (clock_monotonic_ms() >= deadline_ms || is_stopped(t)) {
            rc = unreachable(
                t, "timed out waiting for the response; the request may still take effect", err);
        }
    }
    if (wait_hook != NULL)
        wait_hook(since_ms, true);
    return rc;
}

/* The whole answer in raw -> its status and body. */
static int take_answer(const struct client_target *t, const struct bytes *raw, int *status,
                       struct bytes *answer, struct err *err)
{
    char name[400];
    if (raw->n == 0)
        return unreachable(t, "the server closed the connection without a response", err);
    enum response_state state = response_decode(bytes_slice(raw), true, status, answer);
    if (state == RESPONSE_MALFORMED)
        return err_set(err, ERR_CORRUPT,
                       "%s does not respond like a Writ node; check that this is the admin address",
                       where(t, name));
    return state == RESPONSE_TRUNCATED ? unreachable(t, "the response was truncated", err) : 0;
}

/* The kernel takes connections for a stopped process, too: the server must say that it lives. With
 * TLS it has done so. */
static int connect_living(const struct client_target *t, struct stream **out, struct err *err)
{
    static const char question[] = "GET /healthz HTTP/1.1\r\nHost: w\r\nConnection: close\r\n\r\n";
    char byte;
    int rc = connect_to(t, out, err);
    if (rc != 0 || (t->tls && !uses_socket(t)))
        return rc;
    int64_t deadline_ms = clock_monotonic_ms() + CLIENT_CONNECT_TIMEOUT_MS;
    errno = 0;
    bool lives = stream_write(*out, slice_of(question, sizeof question - 1), deadline_ms) &&
                 (stream_read(*out, &byte, 1, deadline_ms) >= 0 || errno != ETIMEDOUT);
    stream_close(*out);
    *out = NULL;
    return lives ? connect_to(t, out, err)
                 : unreachable(t, "the node does not respond; its process may be suspended", err);
}

size_t client_target_count(const struct client_target *t)
{
    size_t n = 1 + (t->others[0] != '\0');
    for (const char *p = t->others; *p != '\0'; p++)
        n += *p == ',';
    return n;
}

bool client_target_next(struct client_target *t)
{
    char first[400], one[400], rest[sizeof t->others];
    struct err err;
    if (t->others[0] == '\0')
        return false;
    (void)list_item(t->others, 0, one, sizeof one);
    const char *comma = strchr(t->others, ',');
    int n = snprintf(rest, sizeof rest, "%s%s%s", comma != NULL ? comma + 1 : "",
                     comma != NULL ? "," : "", where(t, first));
    if (n < 0 || (size_t)n >= sizeof rest || parse_one(t, one, &err) != 0)
        return false;
    memcpy(t->others, rest, sizeof rest);
    return true;
}

/* The first of the servers that lives comes first in *t from then on. */
static int connect_any(struct client_target *t, struct stream **out, struct err *err)
{
    struct client_target at = *t;
    struct err further;
    int rc = connect_living(&at, out, err);
    for (size_t left = client_target_count(t); rc != 0 && --left > 0 && client_target_next(&at);)
        rc = connect_living(&at, out, &further);
    if (rc == 0)
        *t = at;
    return rc;
}

static void note_standby_version(struct client_target *t, struct bytes *raw)
{
    static const char field[] = "\r\nStandby-Version:";
    const char *head = bytes_cstr(raw), *end = strstr(head, "\r\n\r\n");
    const char *at = strcasestr(head, field);
    if (at != NULL && end != NULL && at < end)
        t->standby_version = strtoull(at + sizeof field - 1, NULL, 10);
}

int client_call(struct client_target *t, const char *method, const char *path,
                const struct bytes *body, int *status, struct bytes *answer, struct err *err)
{
    struct bytes head = {0}, raw = {0};
    char host[400];
    struct stream *s = NULL;
    int rc = connect_any(t, &s, err);
    t->connected = rc == 0;
    if (rc != 0)
        return rc;
    int64_t deadline_ms =
        clock_monotonic_ms() +
        (t->answer_timeout_ms > 0 ? t->answer_timeout_ms : CLIENT_ANSWER_TIMEOUT_MS);
    bytes_printf(&head,
                 "%s %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n"
                 "Accept: application/json\r\nUser-Agent: writ/%s\r\n",
                 method, path, host_field(t, host), writ_version);
    add_authorization(t, &head);
    bytes_add_str(&head, request_id_field);
    if (t->reason[0] != '\0')
        bytes_printf(&head, "X-Writ-Reason: %s\r\n", t->reason);
    if (body != NULL)
        bytes_printf(&head, "Content-Type: application/json\r\nContent-Length: %zu\r\n", body->n);
    else if (strcmp(method, "GET") != 0)
        bytes_add_str(&head, "Content-Length: 0\r\n");
    bytes_add_str(&head, "\r\n");
    rc = send_all(t, s, bytes_slice(&head), deadline_ms, err);
    if (rc == 0 && body != NULL)
        rc = send_all(t, s, bytes_slice(body), deadline_ms, err);
    if (rc == 0)
        rc = receive_all(t, s, deadline_ms, &raw, err);
    if (rc == 0)
        rc = take_answer(t, &raw, status, answer, err);
    if (rc == 0 && strcmp(method, "GET") != 0)
        note_standby_version(t, &raw);
    stream_close(s);
    bytes_free(&head);
    bytes_free(&raw);
    return rc;
}

/* The head of the answer and nothing behind it. */
static int receive_head(const struct client_target *t, struct stream *s, struct bytes *out,
                        struct err *err)
{
    int64_t deadline_ms = clock_monotonic_ms() + CLIENT_CONNECT_TIMEOUT_MS;
    while (out->n < 4 || memcmp(out->p + out->n - 4, "\r\n\r\n", 4) != 0) {
        uint8_t byte;
        ssize_t n = stream_read(s, &byte, 1, deadline_ms);
        if (n < 0 && errno == ETIMEDOUT)
            return unreachable(t, "timed out waiting for the response", err);
        if (n != 1 || out->n > CLIENT_ANSWER_HEAD_MAX_BYTES)
            return unreachable(t, "the server closed the connection", err);
        bytes_add_u8(out, byte);
    }
    return 0;
}

/* The "detail" of the problem document that follows the head in *raw; "" if there is none. */
static void receive_detail(struct stream *s, struct bytes *raw, char *out, size_t size)
{
    struct bytes body = {0};
    int64_t deadline_ms = clock_monotonic_ms() + CLIENT_CONNECT_TIMEOUT_MS;
    int status;
    for (ssize_t n = 1;
         response_decode(bytes_slice(raw), n <= 0, &status, &body) == RESPONSE_TRUNCATED && n > 0 &&
         raw->n < 2 * CLIENT_ANSWER_HEAD_MAX_BYTES;) {
        bytes_reserve(raw, 4096);
        n = stream_read(s, raw->p + raw->n, 4096, deadline_ms);
        raw->n += n > 0 ? (size_t)n : 0;
    }
    cJSON *json = cJSON_ParseWithLength((const char *)body.p, body.n);
    const char *detail = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(json, "detail"));
    (void)snprintf(out, size, "%s", detail != NULL ? detail : "");
    cJSON_Delete(json);
    bytes_free(&body);
}

/* The server has responded to a request for an upgrade with this head, and not with 101. */
static int not_upgraded(const struct client_target *t, const char *path, struct stream *s,
                        struct bytes *raw, int status, struct err *err)
{
    char name[400], detail[sizeof err->msg] = "";
    if (status == 401 || status == 403) {
        receive_detail(s, raw, detail, sizeof detail);
        return err_set(err, ERR_DENIED, "%s", detail[0] != '\0' ? detail : "permission denied");
    }
    if (status == 503)
        receive_detail(s, raw, detail, sizeof detail);
    if (detail[0] != '\0')
        return err_set(err, ERR_UNAVAILABLE, "%s responded: %s", where(t, name), detail);
    /* A proxy responds with 502 or 504 while the node restarts. */
    return err_set(err, status >= 502 && status <= 504 ? ERR_UNAVAILABLE : ERR_DENIED,
                   "%s returned status %d for %s%s", where(t, name), status, path,
                   client_proxy_hint(status));
}

int client_upgrade(const struct client_target *t, const char *path, const char *protocol,
                   struct client_upgraded *out, struct err *err)
{
    static const char node_field[] = "\r\nWrit-Node:";
    struct bytes head = {0}, answer = {0};
    char host[400];
    struct stream *s;
    *out = (struct client_upgraded){.node = -1};
    int rc = connect_living(t, &s, err);
    if (rc != 0)
        return rc;
    bytes_printf(&head,
                 "POST %s HTTP/1.1\r\nHost: %s\r\nContent-Length: 0\r\nConnection: "
                 "Upgrade\r\nUpgrade: %s\r\n"
                 "User-Agent: writ/%s\r\n",
                 path, host_field(t, host), protocol, writ_version);
    add_authorization(t, &head);
    bytes_add_str(&head, request_id_field);
    bytes_add_str(&head, "\r\n");
    rc = send_all(t, s, bytes_slice(&head), clock_monotonic_ms() + CLIENT_CONNECT_TIMEOUT_MS, err);
    if (rc == 0)
        rc = receive_head(t, s, &answer, err);
    int status = rc == 0 && answer.n > 12 ? atoi(bytes_cstr(&answer) + 9) : 0;
    if (rc == 0 && status != 101)
        rc = not_upgraded(t, path, s, &answer, status, err);
    const char *node = rc == 0 ? strcasestr(bytes_cstr(&answer), node_field) : NULL;
    if (node != NULL)
        out->node = (int32_t)strtol(node + sizeof node_field - 1, NULL, 10);
    if (rc == 0)
        out->stream = s;
    else
        stream_close(s);
    bytes_free(&head);
    bytes_free(&answer);
    return rc;
}

int client_status(const char *folder, struct bytes *answer, struct err *err)
{
    char path[4096];
    struct client_target t = {.host = "status.sock"};
    struct stream *s;
    (void)snprintf(path, sizeof path, "%s/status.sock", folder);
    struct stream_to to = {.host = path, .timeout_ms = CLIENT_CONNECT_TIMEOUT_MS};
    int rc = stream_open(&to, &s, err);
    if (rc == ERR_UNAVAILABLE)
        return err_wrap(err, "no node is running on %s", folder);
    if (rc != 0)
        return err_wrap(err, "%s", folder);
    rc = receive_all(&t, s, clock_monotonic_ms() + CLIENT_CONNECT_TIMEOUT_MS, answer, err);
    if (rc == ERR_UNAVAILABLE)
        (void)err_set(err, rc, "the node on %s does not respond; its process may be suspended",
                      folder);
    stream_close(s);
    return rc;
}
