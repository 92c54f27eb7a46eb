/* The groups that this node coordinates, for GET /v1/groups: collected on the data thread, one
 * coordinator in each turn; on the control thread joined with how far they were behind at the last
 * look. */
#include "broker/broker.h"
#include "control/internal.h"

#include "base/json.h"
#include "base/mem.h"
#include "control/lag.h"

enum { LIST_MAX_BYTES = 64 << 20 };

struct listed {
    struct slice id, protocol_type, protocol;
    const char *type, *state;
    int32_t generation;
    size_t members_n, offsets_n;
};

struct list {
    struct control *control;
    struct broker_walk walk;
    struct arena arena;
    struct listed *group; /* owned */
    size_t n, cap;
    control_group_done done;
    void *arg;
};

static void list_free(struct list *l)
{
    arena_free(&l->arena);
    mem_free(l->group);
    mem_free(l);
}

static void list_group(void *arg, const struct group_fact *g)
{
    struct list *l = arg;
    MEM_ROOM(l->group, l->n, l->cap, 64);
    l->group[l->n++] = (struct listed){.id = arena_copy(&l->arena, g->id),
                                       .protocol_type = arena_copy(&l->arena, g->protocol_type),
                                       .protocol = arena_copy(&l->arena, g->protocol),
                                       .type = g->type,
                                       .state = g->state,
                                       .generation = g->generation,
                                       .members_n = g->members_n,
                                       .offsets_n = g->offsets_n};
}

static void put_group(struct json_writer *w, const struct listed *g, int32_t node,
                      const struct lag_sums *sums)
{
    json_begin_object(w);
    json_name(w, "name");
    json_put_string(w, g->id);
    json_name(w, "state");
    json_put_cstr(w, g->state);
    json_name(w, "group_protocol");
    json_put_cstr(w, g->type);
    json_member_text(w, "protocol_type", g->protocol_type);
    json_member_text(w, "protocol", g->protocol);
    json_name(w, "generation");
    json_put_int(w, g->generation);
    json_name(w, "members");
    json_put_int(w, (int64_t)g->members_n);
    json_name(w, "offsets");
    json_put_int(w, (int64_t)g->offsets_n);
    lag_put_sums(w, sums);
    json_name(w, "coordinator");
    json_put_int(w, node);
    json_end_object(w);
}

static void listed(struct control *c, void *arg)
{
    struct list *l = arg;
    struct bytes text = {0};
    struct json_writer w;
    struct map sums;
    map_init(&sums, 0);
    struct lag_sums *sum = lag_last_sums(c, &sums);
    json_writer_init(&w, &text);
    json_begin_array(&w);
    for (size_t i = 0; i < l->n && text.n < LIST_MAX_BYTES; i++)
        put_group(&w, &l->group[i], control_self(c), map_get(&sums, l->group[i].id));
    json_end_array(&w);
    l->done(l->arg, c->stopping ? CONTROL_GROUP_STARTS : CONTROL_GROUP_FOUND, bytes_slice(&text));
    bytes_free(&text);
    map_free(&sums);
    mem_free(sum);
    list_free(l);
}

static void list_step(void *arg, struct broker *b)
{
    struct list *l = arg;
    struct control *c = l->control;
    if (!b)
        list_free(l);
    else if (broker_groups_next(b, &l->walk, list_group, l))
        c->config.hooks.with_broker(c->config.hooks.arg, list_step, l);
    else
        control_task(c, listed, l);
}

static void list_begin(struct control *c, void *arg)
{
    struct list *l = arg;
    if (!c->stopping && c->data_runs) {
        c->config.hooks.with_broker(c->config.hooks.arg, list_step, l);
        return;
    }
    l->done(l->arg, CONTROL_GROUP_STARTS, SLICE_NULL);
    list_free(l);
}

void control_groups(struct control *c, control_group_done done, void *arg)
{
    struct list *l = MEM_NEW(struct list);
    *l = (struct list){.control = c, .done = done, .arg = arg};
    arena_init(&l->arena, 0);
    control_task(c, list_begin, l);
}
