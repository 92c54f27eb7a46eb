/* Builds a view_node from its row. */
#include "base/mem.h"
#include "catalogue/access/node_keys.h"
#include "catalogue/internal.h"

static uint64_t served_epoch(const struct row *r)
{
    int64_t fenced = r->cell[NODE_FENCED].i;
    return (uint64_t)(r->cell[NODE_BROKER_EPOCH].i - (fenced ? fenced - 1 : 0));
}

struct view_node node_of(const struct row *r, struct arena *a)
{
    struct view_node n = {
        .id = (int32_t)r->cell[NODE_ID].i,
        .kafka_host = arena_copy(a, r->cell[NODE_KAFKA_HOST].b),
        .kafka_port = (int32_t)r->cell[NODE_KAFKA_PORT].i,
        .admin_url = arena_copy(a, r->cell[NODE_ADMIN_URL].b),
        .rack = arena_copy(a, r->cell[NODE_RACK].b),
        .role = arena_copy(a, r->cell[NODE_ROLE].b),
        .fenced = r->cell[NODE_FENCED].i != 0,
        .draining = r->cell[NODE_DRAINING].i != 0,
        .removing = r->cell[NODE_REMOVING].i != 0,
        .broker_epoch = (uint64_t)r->cell[NODE_BROKER_EPOCH].i,
        .served_epoch = served_epoch(r),
        .raft_id = (uint64_t)r->cell[NODE_RAFT_ID].i,
        .incarnation = (uint64_t)r->cell[NODE_INCARNATION].i,
        .peer_address = arena_copy(a, r->cell[NODE_PEER_ADDRESS].b),
        .replica_host = arena_copy(a, r->cell[NODE_REPLICA_HOST].b),
        .replica_port = (int32_t)r->cell[NODE_REPLICA_PORT].i,
    };
    struct slice phase = r->cell[NODE_PHASE].b;
    n.state = !slice_eq_str(phase, "member") ? arena_copy(a, phase)
              : n.fenced                     ? SLICE_LIT("fenced")
              : n.draining                   ? SLICE_LIT("draining")
                                             : SLICE_LIT("active");
    if (r->cell[NODE_LINK_KEY].b.n == sizeof n.link_key)
        memcpy(n.link_key, r->cell[NODE_LINK_KEY].b.p, sizeof n.link_key);
    return n;
}

struct part_nodes *build_nodes(struct catalogue *c)
{
    struct part_nodes *p = MEM_NEW(struct part_nodes);
    atomic_init(&p->refs, 1);
    arena_init(&p->arena, 0);
    size_t cap = 0;
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM node ORDER BY id");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_NODE, &r);
        MEM_ROOM(p->node, p->n, cap, 4);
        p->node[p->n++] = node_of(&r, &p->arena);
    }
    sqlite3_finalize(st);
    for (size_t i = 0; i < p->n; i++) {
        struct row r;
        if (meta_get(c, arena_printf(&p->arena, META_LISTENERS "%d", p->node[i].id), &r))
            p->node[i].listeners = arena_copy(&p->arena, r.cell[META_CONTENT].b);
        p->node[i].keys = node_keys_read(c, &p->node[i], &p->arena);
    }
    return p;
}
