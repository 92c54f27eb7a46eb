#include "commands/recover/survivor_plan.h"

#include "base/mem.h"
#include "log/reconstruct.h"

#include <stdio.h>
#include <stdlib.h>

void survivor_list_members(struct survivor *s, const struct view *v)
{
    s->member = mem_zalloc(v->nodes_n + 1, sizeof *s->member);
    for (const struct view_node *n = v->node; n < v->node + v->nodes_n; n++) {
        if (view_node_is_gone(n))
            continue;
        struct survivor_member *m = &s->member[s->members_n++];
        *m = (struct survivor_member){
            .id = n->id, .is_voter = slice_eq_str(n->role, "voter"), .raft_id = n->raft_id};
        (void)snprintf(m->peer_address, sizeof m->peer_address, "%.*s", SLICE_FMT(n->peer_address));
    }
}

int survivor_list_replicas(struct survivor *s, struct disk *disk, struct store_config config,
                           int64_t now_ms, bool advises, struct err *err)
{
    struct store *store = NULL;
    size_t cap = 0;
    config.repairs_missing = true;
    int rc = store_open_with(&store, disk, &config, now_ms, advises, err);
    for (struct plog *p = rc ? NULL : store_next(store, NULL); p; p = store_next(store, p)) {
        int64_t start = plog_start_offset(p), end = plog_end_offset(p);
        int64_t watermark = plog_high_watermark(p);
        MEM_ROOM(s->replica, s->replicas_n, cap, 64);
        struct recover_replica *x = &s->replica[s->replicas_n++];
        *x =
            (struct recover_replica){.partition = plog_id(p)->partition,
                                     .epoch = end > start ? plog_epoch_at(p, end - 1) : -1,
                                     .last_epoch = plog_last_epoch(p),
                                     .start = start,
                                     .end = end,
                                     .unconfirmed = watermark >= 0 ? end - watermark : end - start};
        memcpy(x->topic.bytes, plog_id(p)->topic, sizeof x->topic.bytes);
    }
    if (s->replicas_n)
        qsort(s->replica, s->replicas_n, sizeof *s->replica, recover_replica_compare);
    if (!rc)
        store_close(store);
    return rc;
}

/* A total order, so every survivor makes the same choice regardless of the order of the files. */
static bool is_newer(const struct survivor *a, const struct survivor *b)
{
    if (a->version != b->version)
        return a->version > b->version;
    return a->last_term != b->last_term ? a->last_term > b->last_term : a->id < b->id;
}

static bool is_member(const struct survivor *newest, const struct survivor *s)
{
    for (const struct survivor_member *m = newest->member; m < newest->member + newest->members_n;
         m++)
        if (m->id == s->id)
            return !m->raft_id || m->raft_id == s->raft_id;
    return false;
}

const struct survivor *survivors_plan(const struct survivor *all, size_t n,
                                      struct recover_node *node, struct recovery *plan)
{
    const struct survivor *first = all;
    for (size_t i = 0; i < n; i++) {
        node[i] = (struct recover_node){all[i].id, all[i].replica, all[i].replicas_n};
        plan->has_damage |= all[i].damaged;
        first = is_newer(&all[i], first) ? &all[i] : first;
    }
    plan->survivor = node;
    plan->survivors_n = n;
    plan->first_voter = first->id;
    return first;
}

const struct survivor *survivors_stranger(const struct survivor *newest, const struct survivor *all,
                                          size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!is_member(newest, &all[i]))
            return &all[i];
    return NULL;
}
