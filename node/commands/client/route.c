#include "commands/client/route.h"

#include "base/codec.h"
#include "os/clock.h"

#include <cjson/cJSON.h>
#include <errno.h>
#include <stdio.h>

enum { PROBE_TIMEOUT_MS = 5000, FRAME_MAX_BYTES = 128 << 20 };

static bool receive_all(struct stream *s, uint8_t *to, size_t n, int64_t deadline_ms)
{
    while (n > 0) {
        ssize_t got = stream_read(s, to, n, deadline_ms);
        if (got <= 0)
            return false;
        to += got;
        n -= (size_t)got;
    }
    return true;
}

bool route_exchange(struct stream *s, struct slice request, int64_t timeout_ms,
                    struct bytes *response)
{
    int64_t deadline_ms = clock_monotonic_ms() + timeout_ms;
    uint8_t head[4];
    errno = 0;
    if (!stream_write(s, request, deadline_ms) || !receive_all(s, head, sizeof head, deadline_ms))
        return false;
    uint32_t size = be32_get(head);
    if (size > FRAME_MAX_BYTES)
        return false;
    bytes_clear(response);
    bytes_reserve(response, size + 1);
    response->n = size;
    return receive_all(s, response->p, size, deadline_ms);
}

static int upgrade(const struct kafka *k, struct kafka_node *n, const struct client_target *server,
                   struct client_upgraded *got, struct err *err)
{
    char path[64];
    (void)snprintf(path, sizeof path, "/v1/kafka?node=%d%s", n->id,
                   k->backs_up ? "&purpose=backup" : "");
    bool lacks_tls = false;
    struct client_target target = *server;
    target.lacks_tls = &lacks_tls;
    int rc = client_upgrade(&target, path, "kafka", got, err);
    if (rc == ERR_UNAVAILABLE && lacks_tls)
        return err_set(
            err, ERR_DENIED, /* no retry helps */
            "node %d does not accept TLS on %s port %s, and a command that uses https:// "
            "sends nothing in plain text: set admin-tls on that node",
            n->id, server->host, server->port);
    return rc;
}

/* A server accepts the upgrade before it has connected to the other node. An ApiVersions request
 * (version 0, no client ID) shows whether it could. */
static bool responds(struct stream *s)
{
    static const uint8_t request[] = {0, 0, 0, 10, 0, WIRE_API_VERSIONS, 0, 0, 0, 0, 0, 0, 0, 0};
    struct bytes response = {0};
    bool ok = route_exchange(s, slice_of(request, sizeof request), PROBE_TIMEOUT_MS, &response);
    bytes_free(&response);
    return ok;
}

/* Connects through one server. Unless that is the node itself, it relays the connection. A node's
 * own address can lead to another one too, as with a load balancer. */
static int connect_through(const struct kafka *k, struct kafka_node *n,
                           const struct client_target *server, bool *is_down, struct err *err)
{
    struct client_upgraded got;
    int rc = upgrade(k, n, server, &got, err);
    if (rc != 0)
        return rc;
    if (got.node >= 0 && got.node != n->id && !responds(got.stream)) {
        *is_down = true;
        rc = err_set(err, ERR_UNAVAILABLE, "node %d cannot reach it", got.node);
    }
    if (rc == 0)
        n->stream = got.stream;
    else
        stream_close(got.stream);
    return rc;
}

/* Returns the ID of the node that responds at the server's address, or -1. */
static int32_t identify(const struct client_target *server)
{
    struct client_target alone = *server;
    struct bytes body = {0};
    struct err err;
    int status = 0;
    alone.others[0] = '\0';
    alone.answer_timeout_ms = PROBE_TIMEOUT_MS;
    (void)client_call(&alone, "GET", "/healthz", NULL, &status, &body, &err);
    cJSON *json = status == 200 ? cJSON_ParseWithLength((const char *)body.p, body.n) : NULL;
    const cJSON *node = cJSON_GetObjectItemCaseSensitive(json, "node");
    int32_t id = cJSON_IsNumber(node) ? (int32_t)node->valuedouble : -1;
    cJSON_Delete(json);
    bytes_free(&body);
    return id;
}

static bool is_same_address(const struct client_target *a, const struct client_target *b)
{
    return strcmp(a->host, b->host) == 0 && strcmp(a->port, b->port) == 0;
}

/* Prefers a server that is the node itself. Otherwise the first server that responds relays the
 * connection. */
static int connect_given(const struct kafka *k, struct kafka_node *n, bool *is_down,
                         struct err *err)
{
    struct client_target server = *k->cluster.target, relay;
    size_t count = client_target_count(&server);
    bool has_relay = false;
    for (size_t i = 0; i < count; i++, (void)client_target_next(&server)) {
        int32_t id = is_same_address(&server, &n->target) ? -1 : identify(&server);
        if (id == n->id)
            return connect_through(k, n, &server, is_down, err);
        if (id >= 0 && !has_relay)
            relay = server;
        has_relay |= id >= 0;
    }
    if (has_relay)
        return connect_through(k, n, &relay, is_down, err);
    return err_set(err, ERR_NOT_FOUND, "no other server responds");
}

int route_connect(struct kafka *k, struct kafka_node *n, struct err *err)
{
    struct err given = {0};
    bool is_down = false;
    bool given_first = k->prefers_given && !n->is_given;
    n->no_route[0] = '\0';
    if (given_first && connect_given(k, n, &is_down, &given) == 0)
        return 0;
    int rc = connect_through(k, n, &n->target, &is_down, err);
    if (rc == 0 || rc == ERR_DENIED) /* another route must not hide a wrong certificate */
        return rc;
    if (!given_first && connect_given(k, n, &is_down, &given) == 0) {
        k->prefers_given |= !n->is_given; /* the other nodes' addresses are probably internal too */
        return 0;
    }
    if (given.code == ERR_NOT_FOUND || rc != ERR_UNAVAILABLE)
        return rc;
    if (given.code == ERR_DENIED) {
        *err = given;
        return ERR_DENIED;
    }
    struct err direct = *err;
    (void)err_set(err, ERR_UNAVAILABLE, "node %d: %s, and %s", n->id, direct.msg, given.msg);
    if (!is_down)
        (void)snprintf(n->no_route, sizeof n->no_route, "%s", err->msg);
    return ERR_UNAVAILABLE;
}
