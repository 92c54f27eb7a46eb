#include "kafka/metadata/metadata_partitions.h"
#include "broker/sessions/isolation.h"
#include "broker/sessions/off_primary.h"
#include "kafka/restoring.h"

#include "base/codec.h"
#include "wire/array_writer.h"

enum {
    VERSION_OFFLINE = 5, /* of Metadata: the first with these fields (wire/def/metadata.def) */
    VERSION_EPOCH = 7,
    FIXED_BYTES = 32, /* of an encoded partition without its node IDs, at most */
    ONLINE_SLOTS = 128,
    NODES_MAX =
        126, /* in a list: more than the catalogue allows, and its compact count is one byte */
};

struct metadata_partitions {
    const struct broker *b;
    struct request_row *row;
    bool hides_epochs;
    /* IDs of nodes that are not fenced, at ID modulo the size. Other IDs need a search. */
    int32_t online[ONLINE_SLOTS];
};

struct topic_writer {
    struct wire_array_writer array;
    const struct metadata_partitions *m;
    const struct view_topic *topic;
};

struct metadata_partitions *metadata_partitions_new(const struct broker *b, struct request_row *row)
{
    struct metadata_partitions *m = arena_alloc(&row->arena, sizeof *m);
    m->b = b;
    m->row = row;
    m->hides_epochs = conn_leader_epoch(b, row->conn, 0) < 0;
    memset(m->online, 0xff, sizeof m->online);
    for (size_t i = 0; i < b->view->nodes_n; i++) {
        const struct view_node *n = &b->view->node[i];
        if (!n->fenced)
            m->online[(uint32_t)n->id % ONLINE_SLOTS] = n->id;
    }
    return m;
}

static bool is_online(const struct metadata_partitions *m, int32_t id)
{
    if (m->online[(uint32_t)id % ONLINE_SLOTS] == id)
        return true;
    const struct view_node *node = view_node_by_id(m->b->view, id);
    return node && !node->fenced;
}

static uint8_t *put_int32(uint8_t *at, int32_t value)
{
    be32_put(at, (uint32_t)value);
    return at + 4;
}

static uint8_t *put_nodes(uint8_t *at, bool flexible, const int32_t *id, int32_t n)
{
    if (flexible)
        *at++ = (uint8_t)(n + 1);
    else
        at = put_int32(at, n);
    for (int32_t i = 0; i < n; i++)
        at = put_int32(at, id[i]);
    return at;
}

static uint8_t *put_offline(uint8_t *at, bool flexible, const struct metadata_partitions *m,
                            const struct view_partition *p)
{
    int32_t offline[NODES_MAX];
    int32_t n = 0;
    for (int32_t i = 0; i < p->replicas_n; i++)
        if (!is_online(m, p->replicas[i]))
            offline[n++] = p->replicas[i];
    return put_nodes(at, flexible, offline, n);
}

static void write_partitions(const struct wire_array_writer *self, bool flexible, struct bytes *out)
{
    const struct topic_writer *w = (const struct topic_writer *)self;
    const struct metadata_partitions *m = w->m;
    const struct view_topic *t = w->topic;
    int16_t version = m->row->header.api_version;
    bool may_hide = t->history || view_topic_is_closed(m->b->view, t);
    bool is_diverted = conn_is_diverted(m->b, m->row->conn);
    for (int32_t i = 0; i < t->partitions_n; i++) {
        const struct view_partition *p = &t->partition[i];
        bool hidden = may_hide && restore_hides(m->b, m->row, t, i);
        int32_t leader = hidden ? -1 : p->leader;
        if (is_diverted && !hidden)
            leader = isolation_diverted_leader(m->b, m->row->conn, p);
        /* librdkafka validates its position only if the leader appears with a new epoch. */
        int32_t epoch = p->leader_epoch - (hidden && p->leader_epoch > 0);
        ASSERT(p->replicas_n <= NODES_MAX && p->isr_n <= NODES_MAX);
        bytes_reserve(out, FIXED_BYTES + sizeof(int32_t) * (size_t)(2 * p->replicas_n + p->isr_n));
        uint8_t *at = out->p + out->n;
        be16_put(at, leader < 0 ? WIRE_E_LEADER_NOT_AVAILABLE : 0);
        at = put_int32(put_int32(at + 2, i), leader);
        if (version >= VERSION_EPOCH)
            at = put_int32(at, m->hides_epochs ? -1 : epoch);
        at = put_nodes(at, flexible, p->replicas, p->replicas_n);
        at = put_nodes(at, flexible, p->isr, p->isr_n);
        if (version >= VERSION_OFFLINE)
            at = put_offline(at, flexible, m, p);
        if (flexible)
            *at++ = 0; /* no tagged fields */
        out->n = (size_t)(at - out->p);
    }
}

void metadata_partitions_set(const struct metadata_partitions *m, const struct view_topic *t,
                             struct wire_metadata_response_topic *out)
{
    struct topic_writer *w = arena_alloc(&m->row->arena, sizeof *w);
    *w = (struct topic_writer){{t->partitions_n, write_partitions}, m, t};
    out->name = t->name;
    out->is_internal = t->internal;
    memcpy(out->topic_id, t->id.bytes, sizeof out->topic_id);
    out->partitions = (void *)w;
    out->partitions_n = WIRE_ARRAY_WRITTEN;
}
