/* The nodes of the cluster, as clients are told of them. */
#include "broker/sessions/nodes.h"
#include "broker/sessions/conn.h"
#include "catalogue/view_defaults.h"

void nodes_note_left(struct broker *b, const struct view *next)
{
    for (size_t i = 0; b->view && i < next->nodes_n; i++) {
        const struct view_node *node = &next->node[i];
        const struct view_node *before = view_node_by_id(b->view, node->id);
        if (!node->fenced || !before || before->fenced)
            continue;
        b->sessions.left[b->sessions.left_at] = (struct node_left){node->id, b->now_ms};
        b->sessions.left_at = (b->sessions.left_at + 1) % BROKER_LEFT_NODES;
    }
}

static bool left_lately(const struct broker *b, int32_t id)
{
    for (size_t i = 0; i < BROKER_LEFT_NODES; i++)
        if (b->sessions.left[i].id == id &&
            b->now_ms - b->sessions.left[i].ms < BROKER_LEFT_TOLD_MS)
            return true;
    return false;
}

/* This node, by the listener; NULL: the first one. */
static struct node_address own_address(const struct broker *b, const struct broker_listener *l)
{
    const struct broker_config *c = &b->config;
    return (struct node_address){.id = c->node_id,
                                 .host = l ? l->host : c->advertised_host,
                                 .port = l ? l->port : c->advertised_port};
}

/* Of another node: by view_node.listeners. False: it has no such listener. */
static bool find_address(const struct view_node *node, const struct broker_listener *l,
                         struct node_address *out)
{
    *out =
        (struct node_address){.id = node->id, .host = node->kafka_host, .port = node->kafka_port};
    for (struct slice rest = node->listeners; l;) {
        const uint8_t *end = slice_find(rest, '\n');
        if (!end)
            return false;
        struct slice line = slice_of(rest.p, (size_t)(end - rest.p));
        rest = slice_of(end + 1, rest.n - line.n - 1);
        if (line.n <= l->name.n || line.p[l->name.n] != ' ' || !slice_starts(line, l->name))
            continue;
        line = slice_from(line, l->name.n + 1);
        out->port = (int32_t)slice_take_int(&line, INT32_MAX);
        out->host = slice_take(&line, " ") ? line : SLICE_NULL;
        return true;
    }
    return true;
}

size_t nodes_told(const struct broker *b, struct request_row *row, bool left_too,
                  struct node_address **out)
{
    const struct view *v = b->view;
    /* What asks for no answer stands in no line. */
    const struct conn *c = row->conn ? row->conn : idmap_get(&b->sessions.conns, row->conn_id);
    const struct broker_listener *l = c ? conn_listener(b, c) : NULL;
    size_t n = 0;
    *out = arena_alloc(&row->arena, (v->nodes_n + 1) * sizeof **out);
    bool self = false;
    for (size_t i = 0; i < v->nodes_n; i++) {
        const struct view_node *node = &v->node[i];
        bool me = node->id == b->config.node_id;
        if (node->fenced && !me && !(left_too && left_lately(b, node->id)))
            continue;
        self |= me;
        if (me)
            (*out)[n] = own_address(b, l);
        else if (!find_address(node, l, &(*out)[n]))
            continue;
        (*out)[n++].rack = node->rack.n ? node->rack : SLICE_NULL;
    }
    if (!self) /* this node's registration is not in the view yet */
        (*out)[n++] = own_address(b, l);
    return n;
}

const struct node_address *nodes_find(const struct node_address *node, size_t n, int32_t id)
{
    for (size_t i = 0; i < n; i++)
        if (node[i].id == id)
            return &node[i];
    return NULL;
}

bool nodes_reached(const struct broker *b, const struct conn *c, const struct view_node *node)
{
    struct node_address address;
    return find_address(node, conn_listener(b, c), &address);
}

int32_t controller_told(const struct broker *b)
{
    const struct view_node *node = view_node_by_id(b->view, b->view->controller);
    return node && !node->fenced ? node->id : b->config.node_id;
}

size_t nodes_members(const struct broker *b)
{
    size_t n = 0;
    for (size_t i = 0; i < b->view->nodes_n; i++)
        n += !view_node_is_gone(&b->view->node[i]) &&
             !slice_eq_str(b->view->node[i].state, "joining");
    return n ? n : 1;
}

int32_t default_replicas(const struct broker *b)
{
    size_t n = nodes_members(b), most = BROKER_DEFAULT_REPLICAS_MAX;
    if (b->config.default_replicas > 0)
        most = (size_t)b->config.default_replicas;
    /* The smaller site of a pair asks for what the other can hold (placing_replicas_here). */
    for (size_t i = 0; b->view->site.status.term > 0 && n < most && i < b->view->topics_all_n; i++)
        if ((size_t)view_topic_at(b->view, i)->replicas_wanted > n)
            n = (size_t)view_topic_at(b->view, i)->replicas_wanted;
    return (int32_t)(n < most ? n : most);
}

bool default_replicas_may_grow(const struct broker *b, struct slice topic)
{
    int32_t configured = b->config.default_replicas;
    return (configured == 0 || configured >= DEFAULT_REPLICAS) &&
           view_default_count(b->view, topic, "replicas", 0) == 0;
}

int32_t replicas_offline(const struct broker *b, const struct view_partition *p, struct arena *a,
                         int32_t **out)
{
    int32_t n = 0;
    *out = NULL;
    for (int32_t i = 0; i < p->replicas_n; i++) {
        const struct view_node *node = view_node_by_id(b->view, p->replicas[i]);
        if (node && !node->fenced)
            continue;
        if (!*out)
            *out = arena_alloc(a, (size_t)p->replicas_n * sizeof **out);
        (*out)[n++] = p->replicas[i];
    }
    return n;
}
