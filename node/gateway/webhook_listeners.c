#include "gateway/webhook_listeners.h"

#include "base/mem.h"

#include <dirent.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <unistd.h>

enum { REFRESH_MS = 30000, ADDRESSES_MAX = 4096, PORTS_MAX = 4096 };

struct listener_set {
    struct host *address;
    uint16_t *port;
    size_t addresses_n, addresses_cap, ports_n, ports_cap;
};

struct listeners {
    struct listener_set own;   /* the ports of this process; found once */
    struct listener_set known; /* what `cluster` points to */
    struct listener_set found; /* by the background work */
    struct destination_cluster cluster;
    const struct view *view; /* a reference: the one that was or is being looked at */
    int64_t refresh_ms;
    bool is_known, is_working, has_unresolved;
};

static bool host_of_sockaddr(const struct sockaddr *address, struct host *out, uint16_t *port)
{
    *out = (struct host){.byte = {[10] = 0xff, [11] = 0xff}, .bits = HOST_BITS};
    if (address != NULL && address->sa_family == AF_INET) {
        const struct sockaddr_in *v4 = (const void *)address;
        memcpy(out->byte + 12, &v4->sin_addr, 4);
        *port = ntohs(v4->sin_port);
        return true;
    }
    if (address == NULL || address->sa_family != AF_INET6)
        return false;
    const struct sockaddr_in6 *v6 = (const void *)address;
    memcpy(out->byte, &v6->sin6_addr, sizeof out->byte);
    *port = ntohs(v6->sin6_port);
    return true;
}

static void add_port(struct listener_set *s, long port)
{
    for (size_t i = 0; i < s->ports_n; i++)
        if (s->port[i] == port)
            return;
    if (port <= 0 || port > UINT16_MAX || s->ports_n == PORTS_MAX)
        return;
    MEM_ROOM(s->port, s->ports_n, s->ports_cap, 16);
    s->port[s->ports_n++] = (uint16_t)port;
}

static void add_address(struct listener_set *s, const struct host *address)
{
    for (size_t i = 0; i < s->addresses_n; i++)
        if (memcmp(s->address[i].byte, address->byte, sizeof address->byte) == 0)
            return;
    if (s->addresses_n == ADDRESSES_MAX)
        return;
    MEM_ROOM(s->address, s->addresses_n, s->addresses_cap, 16);
    s->address[s->addresses_n++] = *address;
}

static void set_free(struct listener_set *s)
{
    mem_free(s->address);
    mem_free(s->port);
    *s = (struct listener_set){0};
}

/* ---- In the background ---- */

static void add_host(struct listeners *l, struct slice host, long port)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *list = NULL;
    struct host address;
    uint16_t unused;
    add_port(&l->found, port);
    if (host.n == 0)
        return;
    char *name = mem_strndup((const char *)host.p, host.n);
    l->has_unresolved |= getaddrinfo(name, NULL, &hints, &list) != 0;
    for (const struct addrinfo *a = list; a != NULL; a = a->ai_next)
        if (host_of_sockaddr(a->ai_addr, &address, &unused))
            add_address(&l->found, &address);
    if (list != NULL)
        freeaddrinfo(list);
    mem_free(name);
}

/* A URL, or "HOST:PORT". */
static void add_url(struct listeners *l, struct slice text)
{
    struct destination_url url;
    struct bytes whole = {0};
    bytes_printf(&whole, "%s%.*s", slice_find(text, '/') ? "" : "http://", SLICE_FMT(text));
    if (destination_parse(bytes_slice(&whole), &url) == NULL)
        add_host(l, url.host, url.port);
    bytes_free(&whole);
}

/* Each line is "NAME PORT HOST", or "NAME 0 URL". */
static void add_further(struct listeners *l, struct slice lines)
{
    for (const uint8_t *end; (end = slice_find(lines, '\n')) != NULL;) {
        char *line = mem_strndup((const char *)lines.p, (size_t)(end - lines.p));
        char *rest = line + strcspn(line, " ");
        long port = strtol(rest, &rest, 10);
        rest += strspn(rest, " ");
        if (port != 0)
            add_host(l, slice_str(rest), port);
        else
            add_url(l, slice_str(rest));
        mem_free(line);
        lines = slice_of(end + 1, (size_t)(slice_end(lines) - end - 1));
    }
}

/* Advertised ports may differ from the bound ones, and some belong to libraries. */
static void find_own_ports(struct listener_set *s)
{
    DIR *descriptors = opendir("/proc/self/fd");
    for (const struct dirent *e; descriptors != NULL && (e = readdir(descriptors)) != NULL;) {
        struct sockaddr_storage bound = {0};
        struct host address;
        uint16_t port;
        int fd = (int)strtol(e->d_name, NULL, 10), listens = 0;
        socklen_t size = sizeof listens, bound_size = sizeof bound;
        if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) == 0 && listens &&
            getsockname(fd, (struct sockaddr *)&bound, &bound_size) == 0 &&
            host_of_sockaddr((struct sockaddr *)&bound, &address, &port))
            add_port(s, port);
    }
    if (descriptors != NULL)
        closedir(descriptors);
}

static void find(void *arg)
{
    struct listeners *l = arg;
    l->has_unresolved = false;
    if (l->own.ports_n == 0)
        find_own_ports(&l->own);
    for (size_t i = 0; i < l->own.ports_n; i++)
        add_port(&l->found, l->own.port[i]);
    for (size_t i = 0; i < l->view->nodes_n; i++) {
        const struct view_node *n = &l->view->node[i];
        if (view_node_is_gone(n))
            continue;
        add_host(l, n->kafka_host, n->kafka_port);
        add_host(l, n->replica_host, n->replica_port);
        add_url(l, n->admin_url);
        add_url(l, n->peer_address);
        add_further(l, n->listeners);
    }
}

/* ---- On the gateway thread ---- */

static void on_found(void *arg)
{
    struct listeners *l = arg;
    for (size_t i = 0; l->has_unresolved && i < l->known.addresses_n; i++)
        add_address(&l->found, &l->known.address[i]);
    set_free(&l->known);
    l->known = l->found;
    l->found = (struct listener_set){0};
    l->cluster = (struct destination_cluster){l->known.address, l->known.addresses_n, l->known.port,
                                              l->known.ports_n};
    l->is_known = true;
    l->is_working = false;
}

static void *open_listeners(struct gateway *g)
{
    (void)g;
    return MEM_NEW(struct listeners);
}

static void close_listeners(void *state)
{
    struct listeners *l = state;
    set_free(&l->own);
    set_free(&l->known);
    if (l->view != NULL)
        view_unref(l->view);
    mem_free(l);
}

static const struct gateway_service service = {.open = open_listeners, .close = close_listeners};

bool cluster_listeners_are_known(struct gateway *g)
{
    struct listeners *l = gateway_service(g, &service);
    const struct view *v = gateway_view(g);
    if (!l->is_working &&
        (l->view == NULL || l->view->node != v->node || gateway_now_ms(g) >= l->refresh_ms)) {
        if (l->view != NULL)
            view_unref(l->view);
        l->view = view_ref(v);
        l->refresh_ms = gateway_now_ms(g) + REFRESH_MS;
        l->is_working = true;
        gateway_work(g, find, on_found, l);
    }
    return l->is_known;
}

/* An address is this machine's if a socket can be bound to it. Listing the interfaces would need
 * netlink, which the systemd unit forbids. */
static bool is_local(const struct sockaddr *address)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    bool is_v4 = address->sa_family == AF_INET;
    if (is_v4)
        v4.sin_addr = ((const struct sockaddr_in *)(const void *)address)->sin_addr;
    else
        v6.sin6_addr = ((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
    int fd = socket(address->sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return true;
    int rc = is_v4 ? bind(fd, (struct sockaddr *)&v4, sizeof v4)
                   : bind(fd, (struct sockaddr *)&v6, sizeof v6);
    bool local = rc == 0 || errno != EADDRNOTAVAIL;
    close(fd);
    return local;
}

enum destination_verdict cluster_check_destination(struct gateway *g,
                                                   const struct destination_rules *rules,
                                                   struct slice text, const struct sockaddr *to)
{
    const struct listeners *l = gateway_service(g, &service);
    struct destination_url url;
    struct host address;
    if (destination_parse(text, &url) != NULL || !host_of_sockaddr(to, &address, &url.port))
        return DESTINATION_UNLISTED;
    enum destination_verdict verdict = destination_check(rules, &l->cluster, &url, &address);
    for (size_t i = 0; verdict == DESTINATION_ALLOWED && i < l->known.ports_n; i++)
        if (l->known.port[i] == url.port && is_local(to))
            verdict = DESTINATION_CLUSTER;
    return verdict;
}
