#include "control/lag_flows.h"

#include "base/mem.h"
#include "base/saturate.h"
#include "broker/broker.h"
#include "flows/flows.h"

struct measurement {
    struct flow_id id;
    struct flow_lag lag;
    int64_t committed_ms;
    bool uncertain; /* the lag of some partition is not known */
    bool untimed;   /* nor the age of some unread record */
};

struct lag_flows {
    struct arena arena;
    struct measurement *all;
    size_t n, cap;
    int64_t measured_ms;
};

static void add_row(struct measurement *m, const struct lag_row *r, bool has_members,
                    int64_t now_ms)
{
    int64_t records = lag_records(r), ms = lag_ms(r, now_ms);
    int64_t seen_ms = r->offset < 0 && has_members ? now_ms : r->committed_ms;
    if (r->is_queue) /* it has no commits, but has read all that was written before this */
        seen_ms = ms > 0 ? now_ms - ms : now_ms;
    m->committed_ms = seen_ms > m->committed_ms ? seen_ms : m->committed_ms;
    if (r->offset >= 0) {
        m->lag.offsets += (uint64_t)lag_consumed(r);
        m->lag.partitions++;
    }
    m->lag.records = saturated_sum(m->lag.records, records > 0 ? records : 0);
    m->lag.ms = ms > m->lag.ms ? ms : m->lag.ms;
    m->uncertain |= records < 0 && (!r->known || lag_uncommitted(r) > 0);
    m->untimed |= records > 0 && ms < 0;
}

struct lag_flows *lag_flows_new(const struct lag *l, int64_t now_ms)
{
    struct lag_flows *f = MEM_NEW(struct lag_flows);
    size_t *place = mem_zalloc(l->topics_n + 1, sizeof *place); /* by topic: its index + 1 */
    arena_init(&f->arena, 0);
    f->measured_ms = now_ms;
    for (const struct lag_group *g = l->group; l->groups_n && g < l->group + l->groups_n; g++) {
        if (g->is_dormant)
            continue;
        size_t first = f->n;
        struct slice name = arena_copy(&f->arena, g->id);
        for (uint32_t i = g->first_row; i < g->first_row + g->rows_n; i++) {
            const struct lag_row *r = &l->row[i];
            const struct lag_topic *t = &l->topic[r->topic];
            if (place[r->topic] <= first) {
                MEM_ROOM(f->all, f->n, f->cap, 16);
                f->all[f->n++] = (struct measurement){
                    .id = {.kind = FLOW_GROUP,
                           .topic = arena_copy(&f->arena, t->name),
                           .topic_id = arena_copy(&f->arena, slice_of(t->id, sizeof t->id)).p,
                           .name = name},
                    .lag.measured_ms = now_ms};
                place[r->topic] = f->n;
            }
            add_row(&f->all[place[r->topic] - 1], r, g->members > 0, now_ms);
        }
    }
    mem_free(place);
    return f;
}

void lag_flows_apply(void *flows, struct broker *b)
{
    struct lag_flows *f = flows;
    for (size_t i = 0; b && i < f->n; i++) {
        struct measurement *m = &f->all[i];
        if (m->uncertain && m->lag.records == 0)
            m->lag.records = -1;
        if ((m->uncertain || m->untimed) && m->lag.ms == 0)
            m->lag.ms = -1;
        flows_measure(broker_flows(b), &m->id, &m->lag, m->committed_ms);
    }
    if (b)
        flows_end_round(broker_flows(b), f->measured_ms);
    arena_free(&f->arena);
    mem_free(f->all);
    mem_free(f);
}
