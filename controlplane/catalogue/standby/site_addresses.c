#include "catalogue/standby/site_addresses.h"

#include "catalogue/links/link_rows.h"
#include "catalogue/links/links.h"
#include "policy/webhooks/destination.h"

#include <stdio.h>

#define CLIENT_LINE "client "
#define LINK_LINE   "link "
#define EVENTS_NAME "/events" /* in view_node.listeners */

enum { HOST_MAX_BYTES = 255 };

/* HOST:PORT in lower case and without a final dot, so that equal names compare equal. It is empty
 * if there is no valid address. */
struct site_address {
    char text[HOST_MAX_BYTES + sizeof "[]:-2147483648"];
};

/* ---- Addresses and lists ---- */

static struct site_address address_of_host(struct slice host, int32_t port)
{
    struct site_address a = {{0}};
    if (host.n > 0 && host.p[host.n - 1] == '.')
        host.n--;
    if (host.n == 0 || host.n > HOST_MAX_BYTES || port <= 0)
        return a;
    bool is_ipv6 = slice_find(host, ':') != NULL;
    (void)snprintf(a.text, sizeof a.text, "%s%.*s%s:%d", is_ipv6 ? "[" : "", SLICE_FMT(host),
                   is_ipv6 ? "]" : "", port);
    for (char *c = a.text; *c; c++)
        if (*c >= 'A' && *c <= 'Z')
            *c = (char)(*c - 'A' + 'a');
    return a;
}

static struct site_address address_of_url(struct slice text)
{
    struct destination_url url;
    return destination_parse(text, &url) ? (struct site_address){{0}}
                                         : address_of_host(url.host, url.port);
}

static bool addresses_are_equal(struct site_address a, struct slice b)
{
    return b.n > 0 && slice_eq_str(b, a.text);
}

static bool take_list_line(struct slice *list, struct slice *line)
{
    const uint8_t *end = slice_find(*list, '\n');
    if (!end)
        return false;
    *line = slice_of(list->p, (size_t)(end - list->p));
    *list = slice_from(*list, line->n + 1);
    return true;
}

static bool take_listed_address(struct slice *list, const char *kind, struct slice *address)
{
    while (take_list_line(list, address))
        if (slice_take(address, kind))
            return true;
    return false;
}

bool site_addresses_take_client(struct slice *list, struct slice *address)
{
    return take_listed_address(list, CLIENT_LINE, address);
}

static bool list_has_address(struct slice list, const char *kind, struct slice address)
{
    for (struct slice listed; take_listed_address(&list, kind, &listed);)
        if (slice_eq(listed, address))
            return true;
    return false;
}

/* Returns false if the address is left out. The other site may have sent any bytes. */
static bool list_add_address(struct bytes *list, const char *kind, struct slice address)
{
    for (size_t i = 0; i < address.n; i++)
        if (address.p[i] <= ' ' || address.p[i] > '~')
            return false;
    if (address.n == 0 || address.n >= sizeof(struct site_address) ||
        list->n + strlen(kind) + address.n >= SITE_ADDRESSES_MAX_BYTES ||
        list_has_address(bytes_slice(list), kind, address))
        return false;
    bytes_printf(list, "%s%.*s\n", kind, SLICE_FMT(address));
    return true;
}

struct slice view_site_addresses(const struct view *v)
{
    return link_meta_content(v, META_KEY_LINK_ADDRESSES, SLICE_LIT(SITE_ADDRESSES_ROW));
}

/* ---- What this site advertises ---- */

/* Visits every listener for clients on every node. It begins zeroed, except for the view. */
struct listener_walk {
    const struct view *view;
    size_t next_node;
    struct slice lines; /* the rest of the current node's listeners */
    struct slice name;
    struct site_address address;
};

static bool walk_listeners(struct listener_walk *w)
{
    struct slice line;
    if (take_list_line(&w->lines, &line)) {
        const uint8_t *space = slice_find(line, ' ');
        w->name = slice_of(line.p, space ? (size_t)(space - line.p) : line.n);
        line = slice_from(line, w->name.n + (space != NULL));
        int32_t port = (int32_t)slice_take_int(&line, UINT16_MAX);
        (void)slice_take(&line, " ");
        w->address =
            slice_eq_str(w->name, EVENTS_NAME) ? address_of_url(line) : address_of_host(line, port);
        return true;
    }
    while (w->next_node < w->view->nodes_n) {
        const struct view_node *node = &w->view->node[w->next_node++];
        if (view_node_is_gone(node))
            continue;
        w->lines = node->listeners;
        w->name = SLICE_LIT("");
        w->address = address_of_host(node->kafka_host, node->kafka_port);
        return true;
    }
    return false;
}

static bool is_admin_address(const struct view *v, struct slice address)
{
    for (size_t i = 0; i < v->nodes_n; i++)
        if (!view_node_is_gone(&v->node[i]) &&
            addresses_are_equal(address_of_url(v->node[i].admin_url), address))
            return true;
    return false;
}

static struct name_list site_link_servers(const struct view *v)
{
    const struct view_document *link = view_site_link(v);
    return link ? link->document->link.source.servers : (struct name_list){0};
}

static bool is_link_server(const struct view *v, struct slice address)
{
    struct name_list servers = site_link_servers(v);
    for (size_t i = 0; i < servers.n; i++)
        if (addresses_are_equal(address_of_url(servers.item[i]), address))
            return true;
    return false;
}

/* ---- Between the sites ---- */

/* A Link loses its secret when its servers change, and nobody has confirmed the new ones then. */
void site_addresses_describe(const struct view *v, struct bytes *out)
{
    const struct view_document *link = view_site_link(v);
    struct name_list servers = site_link_servers(v);
    bool is_in_use = link && view_link_of(v, link->name).secret.n > 0;
    for (size_t i = 0; is_in_use && i < servers.n; i++) {
        struct site_address server = address_of_url(servers.item[i]);
        (void)list_add_address(out, LINK_LINE, slice_str(server.text));
    }
    for (struct listener_walk w = {.view = v}; walk_listeners(&w);)
        (void)list_add_address(out, CLIENT_LINE, slice_str(w.address.text));
}

/* Earlier servers are kept, because an old export may name them. */
void site_addresses_compare(const struct view *v, struct slice described, struct bytes *out)
{
    if (described.n > SITE_ADDRESSES_MAX_BYTES)
        described.n = SITE_ADDRESSES_MAX_BYTES;
    struct slice newest_first[] = {described, view_site_addresses(v)}, server;
    size_t servers_n = 0;
    for (size_t i = 0; i < sizeof newest_first / sizeof *newest_first; i++)
        while (servers_n < SITE_LINK_ADDRESSES_MAX &&
               take_listed_address(&newest_first[i], LINK_LINE, &server))
            if (!is_admin_address(v, server) && !is_link_server(v, server))
                servers_n += list_add_address(out, LINK_LINE, server);
    for (struct listener_walk w = {.view = v}; walk_listeners(&w);)
        if (list_has_address(described, CLIENT_LINE, slice_str(w.address.text)))
            (void)list_add_address(out, CLIENT_LINE, slice_str(w.address.text));
}

/* ---- Listeners ---- */

/* One shared address closes the listener on all nodes, because each node tells its clients the
 * addresses of the others. */
bool site_refuses_kafka(const struct view *v, enum after_handover option, struct slice listener)
{
    if (!site_has_handed_over(&v->site))
        return false;
    if (option != AFTER_HANDOVER_AUTO)
        return option == AFTER_HANDOVER_REFUSE;
    struct slice stored = view_site_addresses(v);
    for (struct listener_walk w = {.view = v}; stored.n > 0 && walk_listeners(&w);)
        if (slice_eq(w.name, listener) &&
            list_has_address(stored, CLIENT_LINE, slice_str(w.address.text)))
            return true;
    return false;
}

bool site_refuses_events(const struct view *v, enum after_handover option, struct slice url)
{
    if (!site_has_handed_over(&v->site))
        return false;
    if (option != AFTER_HANDOVER_AUTO)
        return option == AFTER_HANDOVER_REFUSE;
    struct site_address a = address_of_url(url);
    return list_has_address(view_site_addresses(v), CLIENT_LINE, slice_str(a.text));
}

/* ---- The servers of Links ---- */

bool site_has_admin_address(const struct view *v, struct slice url)
{
    struct site_address a = address_of_url(url);
    return is_admin_address(v, slice_str(a.text));
}

bool site_is_reached_by(const struct view *v, struct slice url)
{
    struct site_address a = address_of_url(url);
    return list_has_address(view_site_addresses(v), LINK_LINE, slice_str(a.text));
}

bool site_link_has_server(const struct view *v, struct slice url)
{
    struct site_address a = address_of_url(url);
    return is_link_server(v, slice_str(a.text));
}
