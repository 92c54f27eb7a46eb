/* One consumer group, copied on the data thread and written as JSON. */
#include "control/group_describe.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/json.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "group/share.h"
#include "wire/error.h"

#include <stdlib.h>

enum { PROTOCOL_NEWEST = 3, ASSIGNMENTS_MAX_BYTES = 64 << 20 };

struct group_tell *group_tell_new(struct slice id, int32_t node)
{
    struct group_tell *t = MEM_NEW(struct group_tell);
    arena_init(&t->arena, 0);
    t->id = arena_copy(&t->arena, id);
    t->node = node;
    return t;
}

void group_tell_free(struct group_tell *t)
{
    if (!t)
        return;
    arena_free(&t->arena);
    mem_free(t->reader);
    if (t->view)
        view_unref(t->view);
    mem_free(t);
}

/* ---- on the data thread ---- */

static enum control_group_error error_of(int16_t code)
{
    if (code == WIRE_E_COORDINATOR_LOAD_IN_PROGRESS)
        return CONTROL_GROUP_LOADS;
    return code == WIRE_E_INVALID_GROUP_ID ? CONTROL_GROUP_UNKNOWN : CONTROL_GROUP_ELSEWHERE;
}

static struct slice copy(struct group_tell *t, struct slice s)
{
    return s.p ? arena_copy(&t->arena, s) : SLICE_NULL;
}

static void copy_members(struct group_tell *t)
{
    struct wire_describe_groups_response_group *g = &t->group;
    for (int32_t i = 0; i < g->members_n; i++) {
        struct wire_describe_groups_response_group_member *m = &g->members[i];
        m->member_id = copy(t, m->member_id);
        m->group_instance_id = copy(t, m->group_instance_id);
        m->client_id = copy(t, m->client_id);
        m->client_host = copy(t, m->client_host);
        m->member_metadata = SLICE_NULL;
        m->member_assignment = copy(t, m->member_assignment);
    }
}

const struct group_shard *group_tell_begin(struct group_tell *t, struct broker *b,
                                           struct group_fact *fact)
{
    const struct group_shard *shard;
    int16_t code = broker_group(b, t->id, &shard);
    if (code) {
        t->error = error_of(code);
        return NULL;
    }
    if (!group_find_fact(shard, t->id, fact)) {
        t->error = CONTROL_GROUP_UNKNOWN;
        return NULL;
    }
    t->error = CONTROL_GROUP_FOUND;
    if (!t->view)
        t->view = view_ref(broker_view(b));
    group_describe(shard, t->id, &t->arena, &t->group);
    copy_members(t);
    t->fact = *fact;
    t->fact.id = t->id;
    t->fact.protocol_type = copy(t, fact->protocol_type);
    t->fact.protocol = copy(t, fact->protocol);
    return shard;
}

void group_tell_reader(struct group_tell *t, const struct lag *l, const struct group_offset_fact *o)
{
    MEM_ROOM(t->reader, t->readers_n, t->readers_cap, 64);
    t->reader[t->readers_n++] = (struct group_reader){.member_id = copy(t, o->member_id),
                                                      .client_id = copy(t, o->client_id),
                                                      .metadata = copy(t, o->metadata),
                                                      .leader_epoch = o->leader_epoch,
                                                      .front = o->front,
                                                      .unfinished = o->unfinished,
                                                      .waiting = o->waiting,
                                                      .ordered = o->ordered};
    ASSERT(t->readers_n == l->rows_n);
}

/* ---- as JSON ---- */

/* What a consumer was assigned; null where that cannot be read (other protocols' bytes). */
static void put_assignment(struct json_writer *w, const struct group_tell *t, struct slice in)
{
    const struct wire_consumer_protocol_assignment *assigned;
    struct arena a;
    void *out;
    json_name(w, "assignment");
    if (in.n < 2 ||
        !(slice_eq_str(t->fact.protocol_type, "consumer") || group_fact_is_share(&t->fact))) {
        json_put_null(w);
        return;
    }
    int16_t version = (int16_t)(in.p[0] << 8 | in.p[1]);
    if (version < 0 || version > PROTOCOL_NEWEST)
        version = PROTOCOL_NEWEST;
    arena_init(&a, ASSIGNMENTS_MAX_BYTES);
    if (wire_decode_data(WIRE_DATA_consumer_protocol_assignment, version,
                         slice_of(in.p + 2, in.n - 2), &a, &out, NULL)) {
        json_put_null(w);
        arena_free(&a);
        return;
    }
    assigned = out;
    json_begin_array(w);
    for (int32_t i = 0; i < assigned->assigned_partitions_n; i++) {
        json_begin_object(w);
        json_member_text(w, "topic", assigned->assigned_partitions[i].topic);
        json_name(w, "partitions");
        json_begin_array(w);
        for (int32_t k = 0; k < assigned->assigned_partitions[i].partitions_n; k++)
            json_put_int(w, assigned->assigned_partitions[i].partitions[k]);
        json_end_array(w);
        json_end_object(w);
    }
    json_end_array(w);
    arena_free(&a);
}

static void put_members(struct json_writer *w, const struct group_tell *t)
{
    json_name(w, "members");
    json_begin_array(w);
    for (int32_t i = 0; i < t->group.members_n; i++) {
        const struct wire_describe_groups_response_group_member *m = &t->group.members[i];
        struct slice host = m->client_host;
        if (host.n && host.p[0] == '/') /* as Java prints an address */
            host = slice_of(host.p + 1, host.n - 1);
        json_begin_object(w);
        json_member_text(w, "id", m->member_id);
        json_member_text(w, "instance", m->group_instance_id);
        json_member_text(w, "client_id", m->client_id);
        json_member_text(w, "host", host);
        put_assignment(w, t, m->member_assignment);
        json_end_object(w);
    }
    json_end_array(w);
}

struct order {
    struct slice topic;
    int32_t partition;
    size_t row;
};

static int by_partition(const void *a, const void *b)
{
    const struct order *x = a, *y = b;
    int order = slice_cmp(x->topic, y->topic);
    return order ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

static void put_offset(struct json_writer *w, const struct lag *l, size_t i, int64_t now_ms,
                       const struct group_reader *reader)
{
    const struct lag_row *r = &l->row[i];
    json_begin_object(w);
    json_member_text(w, "topic", l->topic[r->topic].name);
    json_member_known(w, "partition", r->partition);
    json_member_known(w, "committed", r->offset);
    json_member_known(w, "leader_epoch", reader->leader_epoch);
    json_member_known(w, "start", r->known ? r->start : -1);
    json_member_known(w, "end", r->known ? r->end : -1);
    json_member_known(w, "lag", lag_records(r));
    json_member_seconds(w, "lag_seconds", lag_ms(r, now_ms));
    json_member_time_if(w, "committed_at", r->committed_ms > 0, r->committed_ms);
    json_member_text(w, "metadata", reader->metadata);
    json_member_text(w, "member", reader->member_id);
    json_member_text(w, "client_id", reader->client_id);
    if (r->is_queue) {
        json_member_int(w, "front", reader->front);
        json_member_int(w, "unfinished", reader->unfinished);
        json_member_int(w, "waiting", reader->waiting);
    }
    json_end_object(w);
}

/* A partition with neither a commit nor a member counts only in the sums. */
static bool is_listed(const struct group_tell *t, const struct lag_row *r)
{
    return r->offset >= 0 || r->is_queue || t->fact.members_n > 0;
}

static void put_offsets(struct json_writer *w, const struct group_tell *t, const struct lag *l,
                        int64_t now_ms)
{
    struct order *order = mem_zalloc(l->rows_n + 1, sizeof *order);
    for (size_t i = 0; i < l->rows_n; i++)
        order[i] = (struct order){l->topic[l->row[i].topic].name, l->row[i].partition, i};
    qsort(order, l->rows_n, sizeof *order, by_partition);
    json_name(w, "offsets");
    json_begin_array(w);
    for (size_t i = 0; i < l->rows_n; i++)
        if (is_listed(t, &l->row[order[i].row]))
            put_offset(w, l, order[i].row, now_ms, &t->reader[order[i].row]);
    json_end_array(w);
    mem_free(order);
}

static void put_sums(struct json_writer *w, const struct group_tell *t, const struct lag *l,
                     int64_t now_ms)
{
    struct lag_sums sums = {0};
    if (l->groups_n)
        sums = lag_sum(l, &l->group[0], now_ms);
    lag_put_sums(w, &sums);
    json_member_known(w, "lag_unknown", (int64_t)sums.unknown);
    health_put(w, "health", lag_health(&sums, t->fact.state, t->fact.members_n, t->has_controller));
}

static void put_queue_sums(struct json_writer *w, const struct group_tell *t)
{
    int64_t unfinished = 0, waiting = 0;
    bool ordered = false;
    for (size_t i = 0; i < t->readers_n; i++) {
        unfinished += t->reader[i].unfinished;
        waiting += t->reader[i].waiting;
        ordered |= t->reader[i].ordered;
    }
    json_member_int(w, "unfinished", unfinished);
    json_member_int(w, "waiting", waiting);
    json_member_cstr(w, "ordering", ordered ? "key" : "none");
}

void group_tell_end(const struct group_tell *t, const struct lag *l, int64_t now_ms,
                    struct bytes *out)
{
    struct json_writer w;
    if (t->error)
        return;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_text(&w, "name", t->id);
    json_name(&w, "state");
    json_put_cstr(&w, t->fact.state);
    json_name(&w, "group_protocol");
    json_put_cstr(&w, t->fact.type);
    json_member_text(&w, "protocol_type", t->fact.protocol_type);
    json_member_text(&w, "protocol", t->fact.protocol);
    json_member_known(&w, "generation", t->fact.generation);
    json_member_known(&w, "coordinator", t->node);
    put_sums(&w, t, l, now_ms);
    if (group_fact_is_share(&t->fact))
        put_queue_sums(&w, t);
    put_members(&w, t);
    put_offsets(&w, t, l, now_ms);
    json_end_object(&w);
}
