#include "clientconfig/merge.h"

/* One line of view_node.listeners. */
struct advertised {
    struct slice name, host; /* of a Kafka listener */
    int32_t port;
    struct slice url; /* of an events listener; otherwise empty */
};

struct merging {
    struct connect_description all;
    struct bytes authorities;
    struct arena *arena;
    size_t nodes_n;
};

/* One node of the view. */
struct merged_node {
    const struct view_node *row;
    const struct connect_description *own; /* NULL: it did not describe itself */
};

static bool take_advertised(struct slice *rest, struct advertised *out)
{
    const uint8_t *end = slice_find(*rest, '\n');
    if (!end)
        return false;
    struct slice line = slice_of(rest->p, (size_t)(end - rest->p));
    *rest = slice_from(*rest, line.n + 1);
    *out = (struct advertised){0};
    const uint8_t *space = slice_find(line, ' ');
    if (slice_take(&line, CONNECT_EVENTS_LINE)) {
        out->url = line;
    } else if (space) {
        struct slice name = slice_of(line.p, (size_t)(space - line.p));
        line = slice_from(line, name.n + 1);
        out->port = (int32_t)slice_take_int(&line, UINT16_MAX);
        if (out->port > 0 && slice_take(&line, " "))
            *out = (struct advertised){.name = name, .host = line, .port = out->port};
    }
    return true;
}

static const struct connect_listener *find_own(const struct connect_description *own,
                                               struct slice name)
{
    for (size_t i = 0; own && i < own->listeners_n; i++)
        if (slice_eq_str(name, own->listener[i].name) && own->listener[i].is_known)
            return &own->listener[i];
    return NULL;
}

/* `security` is NULL if the node has not described the listener. */
static struct connect_listener *entry_for(struct merging *m, struct slice name,
                                          const struct connect_security *security)
{
    struct connect_description *d = &m->all;
    for (size_t i = 0; i < d->listeners_n; i++) {
        struct connect_listener *l = &d->listener[i];
        if (!slice_eq_str(name, l->name) ||
            (security && l->is_known && !connect_security_eq(l->security, *security)))
            continue;
        if (security) {
            l->is_known = true;
            l->security = *security;
        }
        return l;
    }
    struct connect_listener *l = &d->listener[d->listeners_n++];
    *l = (struct connect_listener){.name = arena_strdup(m->arena, name),
                                   .is_known = security != NULL,
                                   .security = security ? *security : (struct connect_security){0},
                                   .address =
                                       arena_zalloc(m->arena, m->nodes_n, sizeof *l->address)};
    return l;
}

static void add_kafka_address(struct merging *m, int32_t node, const struct advertised *at,
                              const struct connect_security *security, bool is_primary)
{
    struct connect_listener *l = entry_for(m, at->name, security);
    bool is_ipv6 = slice_find(at->host, ':') != NULL;
    if (l->addresses_n == m->nodes_n) /* only if a node has registered a name twice */
        return;
    l->address[l->addresses_n++] = (struct connect_address){
        .node = node,
        .address = arena_printf(m->arena, is_ipv6 ? "[%.*s]:%d" : "%.*s:%d", SLICE_FMT(at->host),
                                at->port),
        .is_primary = is_primary};
}

/* With kafka-listen: off, a node registers the address of its first listener as its own. A node
 * without other Kafka listeners cannot have turned it off. */
static bool add_first_listener(struct merging *m, struct merged_node n)
{
    static const struct connect_security open = {0};
    const struct advertised first = {.name = SLICE_LIT(CONNECT_FIRST_LISTENER),
                                     .host = n.row->kafka_host,
                                     .port = n.row->kafka_port};
    struct advertised at;
    bool has_others = false, is_repeated = false;
    for (struct slice rest = n.row->listeners; take_advertised(&rest, &at);) {
        has_others |= at.name.n > 0;
        is_repeated |= at.name.n && at.port == first.port;
    }
    if (n.own ? !find_own(n.own, first.name) : is_repeated)
        return false;
    add_kafka_address(m, n.row->id, &first, n.own || !has_others ? &open : NULL, true);
    return true;
}

static struct connect_http http_entry(struct merging *m, int32_t node, struct slice url,
                                      const struct connect_http *own, size_t own_n)
{
    struct connect_http out = {.tls = slice_starts(url, SLICE_LIT("https://"))};
    for (size_t i = 0; i < own_n; i++)
        if (slice_eq_str(url, own[i].url))
            out = own[i];
    out.node = node;
    out.url = arena_strdup(m->arena, url);
    return out;
}

static void add_listeners(struct merging *m, struct merged_node n)
{
    const struct connect_description none = connect_empty(), *own = n.own ? n.own : &none;
    struct connect_description *d = &m->all;
    int32_t id = n.row->id;
    struct advertised at;
    bool has_primary = add_first_listener(m, n);
    for (struct slice rest = n.row->listeners; take_advertised(&rest, &at);) {
        const struct connect_listener *l = find_own(n.own, at.name);
        if (at.url.n) {
            d->events[d->events_n++] = http_entry(m, id, at.url, own->events, own->events_n);
        } else if (at.name.n) {
            add_kafka_address(m, id, &at, l ? &l->security : NULL, !has_primary);
            has_primary = true;
        }
    }
    if (n.row->admin_url.n)
        d->registry[d->registry_n++] =
            http_entry(m, id, n.row->admin_url, own->registry, own->registry_n);
}

static void add_credentials(struct merging *m, const struct connect_description *own)
{
    struct connect_description *d = &m->all;
    d->trust = own->trust > d->trust ? own->trust : d->trust;
    if (!strstr(bytes_cstr(&m->authorities), own->authorities))
        bytes_add_str(&m->authorities, own->authorities);
    if (!*d->issuer) {
        d->issuer = own->issuer;
        d->audience = own->audience;
        d->scope = own->scope;
    }
    if (!*d->token_endpoint && strcmp(d->issuer, own->issuer) == 0)
        d->token_endpoint = own->token_endpoint;
}

static struct merged_node node_at(const struct view *v, size_t at, const struct connect_part *part,
                                  size_t parts_n)
{
    struct merged_node n = {.row = &v->node[at]};
    for (size_t i = 0; i < parts_n; i++)
        if (part[i].node == n.row->id)
            n.own = &part[i].own;
    return n;
}

static bool has_addresses(const struct view_node *n)
{
    return n->kafka_host.n && !view_node_is_gone(n) && !view_node_is_awaited(n);
}

static void reserve_lists(struct merging *m, const struct view *v)
{
    size_t most = v->nodes_n + 1;
    struct advertised at;
    for (size_t i = 0; i < v->nodes_n; i++)
        for (struct slice rest = v->node[i].listeners; take_advertised(&rest, &at);)
            most++;
    m->all.listener = arena_zalloc(m->arena, most, sizeof *m->all.listener);
    m->all.events = arena_zalloc(m->arena, most, sizeof *m->all.events);
    m->all.registry = arena_zalloc(m->arena, most, sizeof *m->all.registry);
    m->all.missing = arena_zalloc(m->arena, most, sizeof *m->all.missing);
}

struct connect_description connect_merge(const struct view *v, const struct connect_part *part,
                                         size_t parts_n, struct arena *a)
{
    struct merging m = {.all = connect_empty(), .arena = a, .nodes_n = v->nodes_n};
    m.all.defaults_to_murmur2 = v->upgraded_ms == 0;
    reserve_lists(&m, v);
    for (size_t i = 0; i < v->nodes_n; i++) {
        struct merged_node n = node_at(v, i, part, parts_n);
        if (!n.own || !has_addresses(n.row))
            continue;
        add_listeners(&m, n);
        add_credentials(&m, n.own);
        connect_lower_limit(&m.all.request_bytes, n.own->request_bytes);
    }
    for (size_t i = 0; i < v->nodes_n; i++) {
        struct merged_node n = node_at(v, i, part, parts_n);
        if (n.own || !has_addresses(n.row))
            continue;
        add_listeners(&m, n);
        m.all.missing[m.all.missing_n++] = n.row->id;
    }
    m.all.authorities = arena_strdup(a, slice_str(bytes_cstr(&m.authorities)));
    bytes_free(&m.authorities);
    return m.all;
}
