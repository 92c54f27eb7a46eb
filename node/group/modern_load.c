/* Loads the members of KIP-848 groups from the log. Targets are not stored: the next coordinator
 * computes them, in a new epoch, from what the members hold. */
#include "group/modern.h"

#include "base/codec.h"

/* The latest record for a member's key. */
struct aside {
    size_t record_bytes, n;
    uint8_t value[]; /* without the version prefix */
};

enum { ASIDE_BYTES = 64 + sizeof(struct aside) }; /* with its entry in the map */

/* ---- while the log is read ---- */

static bool parts_are_sound(const struct wire_group_member_value_topic *t, int32_t n)
{
    for (int32_t i = 0; i < n; i++) {
        if (t[i].name.n > GROUP_TOPIC_MAX_BYTES || t[i].partitions_n != t[i].epochs_n)
            return false;
        for (int32_t k = 0; k < t[i].partitions_n; k++)
            if (t[i].partitions[k] < 0 || t[i].partitions[k] == INT32_MAX)
                return false;
    }
    return true;
}

static bool is_sound(const struct wire_group_member_key *key,
                     const struct wire_group_member_value *v)
{
    return v->member_id.n > 0 && v->member_id.n <= GROUP_MEMBER_ID_MAX_BYTES &&
           (key->is_static || slice_eq(key->name, v->member_id)) &&
           v->client_id.n <= GROUP_MEMBER_ID_MAX_BYTES &&
           v->client_host.n <= GROUP_MEMBER_ID_MAX_BYTES && v->protocols_n <= GROUP_PROTOCOLS_MAX &&
           v->assignor >= 0 && v->assignor < ASSIGNORS && v->epoch >= 0 &&
           parts_are_sound(v->assigned, v->assigned_n) &&
           parts_are_sound(v->revoking, v->revoking_n);
}

static void forget(struct store *st, struct slice key)
{
    struct aside *old = map_remove(&st->aside, key);
    if (old)
        st->aside_bytes -= ASIDE_BYTES + key.n + old->n;
    mem_free(old);
}

static void put_aside(struct store *st, struct slice key, struct slice value, size_t record_bytes)
{
    forget(st, key);
    struct aside *a = mem_alloc(sizeof *a + value.n);
    a->record_bytes = record_bytes;
    a->n = value.n;
    memcpy(a->value, value.p, value.n);
    map_put(&st->aside, key, a);
    st->aside_bytes += ASIDE_BYTES + key.n + value.n;
}

int modern_load_record(struct group_shard *s, const struct wire_record *r, struct err *err)
{
    struct arena *a = &s->store->arena;
    void *decoded, *value;
    int rv = wire_decode_data(WIRE_DATA_group_member_key, 0, slice_of(r->key.p + 2, r->key.n - 2),
                              a, &decoded, err);
    if (rv != 0)
        return rv;
    const struct wire_group_member_key *key = decoded;
    if (key->group.n > GROUP_ID_MAX_BYTES || key->name.n == 0 ||
        key->name.n > GROUP_MEMBER_ID_MAX_BYTES)
        return err_set(err, ERR_INVALID, "a member with a name that is empty or too long");
    if (r->value.p == NULL) {
        forget(s->store, r->key);
        return 0;
    }
    if (r->value.n < 2)
        return err_set(err, ERR_INVALID, "a member of %zu bytes", r->value.n);
    if (be16_get(r->value.p) != MEMBER_VERSION) {
        s->stats.records_skipped++;
        return 0;
    }
    struct slice body = slice_of(r->value.p + 2, r->value.n - 2);
    rv = wire_decode_data(WIRE_DATA_group_member_value, MEMBER_VERSION, body, a, &value, err);
    if (rv != 0)
        return rv;
    if (!is_sound(key, value))
        return err_set(err, ERR_INVALID, "group %.*s: an invalid member", SLICE_FMT(key->group));
    put_aside(s->store, r->key, body, r->bytes.n);
    return 0;
}

void modern_load_free(struct store *st)
{
    for (struct map_iter it = {0}; map_next(&st->aside, &it);)
        mem_free(it.value);
    map_free(&st->aside);
    st->aside_bytes = 0;
}

/* ---- after the whole log is read ---- */

static void load_parts(struct member *m, const struct wire_group_member_value_topic *list,
                       int32_t n, bool revoking)
{
    for (const struct wire_group_member_value_topic *v = list; v < list + n; v++) {
        struct group_topic fact = {.name = v->name};
        memcpy(fact.id, v->topic_id, sizeof fact.id);
        for (int32_t k = 0; k < v->partitions_n; k++)
            if (v->partitions[k] >= fact.partitions_n)
                fact.partitions_n = v->partitions[k] + 1;
        struct modern_topic *t = modern_topic_of(m->group, &fact, true);
        for (int32_t k = 0; t && k < v->partitions_n; k++)
            if (t->slot[v->partitions[k]].owner == NULL)
                ownership_give(m, (struct part){t, v->partitions[k]}, v->epochs[k], revoking);
    }
}

static void load_state(struct member *m, const struct wire_group_member_value *v)
{
    struct modern_member *mm = m->modern;
    mm->epoch = v->epoch;
    mm->known_epoch = v->known_epoch;
    mm->away = v->away && m->instance_id.p && !member_is_classic(m);
    modern_member_prefer(m, (enum assignor)v->assignor);
    modern_member_rack(m, v->rack_id);
    if (v->assigned_n > 0)
        load_parts(m, v->assigned, v->assigned_n, false);
    if (v->revoking_n > 0)
        load_parts(m, v->revoking, v->revoking_n, true);
    ownership_keep(m);
    subscription_presume(m->group, mm->subscription, &mm->held);
    if (mm->revoking_n > 0)
        reconcile_await(m);
    session_restart(m);
}

static bool load_member(struct group *g, const struct wire_group_member_key *key,
                        const struct wire_group_member_value *v, size_t record_bytes)
{
    struct wire_join_group_request_protocol offer[GROUP_PROTOCOLS_MAX];
    struct wish wish = {v->topics, (size_t)v->topics_n, v->regex, v->principal};
    struct subscription *sub;
    const char *why;
    if (map_get(&g->members, v->member_id) ||
        (key->is_static && map_get(&g->instances, key->name)) ||
        subscription_take(g, &wish, true, &sub, &why) != 0)
        return false;
    int32_t session_ms =
        v->protocols_n > 0 ? v->session_timeout : modern_timing(g).session_timeout_ms;
    struct member *m =
        member_add(g, &(struct member_about){.id = v->member_id,
                                             .instance_id = key->is_static ? key->name : SLICE_NULL,
                                             .client_id = v->client_id,
                                             .client_host = v->client_host,
                                             .session_timeout_ms = session_ms,
                                             .rebalance_timeout_ms = v->rebalance_timeout});
    for (int32_t i = 0; i < v->protocols_n; i++)
        offer[i] = (struct wire_join_group_request_protocol){v->protocols[i].name,
                                                             v->protocols[i].metadata};
    if (v->protocols_n > 0)
        member_offer(m, offer, v->protocols_n);
    modern_member_written(modern_member_begin(m, sub), 0, record_bytes);
    load_state(m, v);
    return true;
}

/* A member record of a classic group is left over from a protocol change that is only partly in
 * the log. It is deleted, or it would take effect after the next change. */
static void load_aside(struct group_shard *s, struct slice key_bytes, const struct aside *aside)
{
    void *key, *value;
    arena_reset(&s->arena);
    int rv = wire_decode_data(WIRE_DATA_group_member_key, 0,
                              slice_of(key_bytes.p + 2, key_bytes.n - 2), &s->arena, &key, NULL);
    ASSERT(rv == 0);
    rv = wire_decode_data(WIRE_DATA_group_member_value, MEMBER_VERSION,
                          slice_of(aside->value, aside->n), &s->arena, &value, NULL);
    ASSERT(rv == 0);
    struct group *g = group_find(s, ((const struct wire_group_member_key *)key)->group);
    if (g && g->modern && load_member(g, key, value, aside->record_bytes))
        return;
    bytes_clear(&s->store->key);
    bytes_add_slice(&s->store->key, key_bytes);
    write_plain(s, SLICE_NULL);
}

void modern_loaded(struct group_shard *s)
{
    for (struct map_iter it = {0}; map_next(&s->store->aside, &it);)
        load_aside(s, it.key, it.value);
    modern_load_free(s->store);
    for (struct group *g = s->first; g; g = g->next) {
        if (g->modern == NULL || (g->members_n == 0 && g->state == GROUP_EMPTY))
            continue;
        modern_changed(g);
        modern_refresh(g, NULL, NULL);
    }
}
