#include "modern_world.h"

#include "store_log.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/random.h"
#include "wire/error.h"

#include <stdio.h>
#include <stdlib.h>

enum { CLIENTS = 6, NAMES = 3, IDS = 8, WIDTH = 8 }; /* a partition is a bit: its id's byte */
enum { STEP_MS = 50, STEPS = 1500, END_STEPS = 2000, SESSION_MS = 8000, REBALANCE_MS = 12000 };

enum doing { NOTHING, BEATS, JOINS, SYNCS };

struct client {
    bool classic, is_static;
    char id[GROUP_MEMBER_ID_MAX_BYTES + 1], instance[4];
    unsigned wants; /* a bit for each name */
    bool by_pattern;
    int32_t epoch;
    uint64_t owns, told;
    bool says_all, acks;
    enum doing next, asked;
    uint64_t request;
    int64_t at_ms; /* of the next request */
    int64_t stalled_until_ms;
    struct arena arena; /* of the answer that is under way */
    struct wire_consumer_group_heartbeat_response beat;
    int32_t old_epoch; /* and what it had then */
    uint64_t old_owns;
    struct wire_sync_group_request_assignment *dealt; /* by a leader */
    int32_t dealt_n;
};

struct world {
    uint64_t seed, rng;
    struct slice choices;
    struct modern_counts *counts;
    bool mixed, cooperative, calm, ending, ranges;
    struct group_config config;
    struct group_shard *s;
    struct group_out out;
    struct arena a;
    struct test_log log;
    int64_t now_ms, log_stalls_until_ms;
    uint64_t requests, version, lives;
    struct {
        int id, partitions_n;
        bool lives;
    } topic[NAMES];
    int ids;
    struct client client[CLIENTS];
    int32_t taken_in[64]; /* the last epoch in which a partition changed hands */
    bool was_modern;
};

static const char *const NAME[NAMES] = {"a", "b", "c"};

static void holds(const struct world *w, bool condition, const char *what)
{
    if (condition)
        return;
    (void)fprintf(stderr, "seed %llu at %lld ms: not %s\n", (unsigned long long)w->seed,
                  (long long)w->now_ms, what);
    abort();
}
#define HOLDS(w, condition) holds(w, condition, #condition)

static unsigned choose(struct world *w, unsigned n)
{
    if (w->choices.n == 0)
        return (unsigned)random_below(&w->rng, n);
    unsigned byte = w->choices.p[0];
    w->choices = slice_of(w->choices.p + 1, w->choices.n - 1);
    return byte % n;
}

/* ---- topics ---- */

static void tell_topic(const struct world *w, int name, struct group_topic *out)
{
    *out = (struct group_topic){.name = slice_str(NAME[name]),
                                .id = {(uint8_t)w->topic[name].id},
                                .partitions_n = w->topic[name].partitions_n};
}

static uint64_t topics_version(const void *arg)
{
    return ((const struct world *)arg)->version;
}

static bool topics_find(const void *arg, struct slice name, struct group_topic *out)
{
    const struct world *w = arg;
    tell_topic(w, name.p[0] - 'a', out);
    return w->topic[name.p[0] - 'a'].lives;
}

static size_t topics_count(const void *arg)
{
    size_t n = 0;
    for (int i = 0; i < NAMES; i++)
        n += ((const struct world *)arg)->topic[i].lives;
    return n;
}

static void topics_at(const void *arg, size_t at, struct group_topic *out)
{
    const struct world *w = arg;
    for (int i = 0; i < NAMES; i++)
        if (w->topic[i].lives && at-- == 0)
            tell_topic(w, i, out);
}

/* Classic members know topics by name only: for them topics stay. */
static void topic_changes(struct world *w)
{
    int name = (int)choose(w, NAMES);
    w->version++;
    if (w->topic[name].lives && (w->mixed || choose(w, 2))) {
        w->topic[name].partitions_n += w->topic[name].partitions_n < WIDTH;
    } else if (w->topic[name].lives) {
        w->topic[name].lives = false;
    } else {
        w->topic[name].lives = true; /* brought back, or made again */
        if (w->ids < IDS && choose(w, 2))
            w->topic[name].id = w->ids++;
    }
    for (int i = 0; i < CLIENTS; i++) /* one of them may lead */
        w->client[i].acks = w->client[i].acks || w->client[i].classic;
}

static uint64_t partitions_of(const struct world *w, unsigned names)
{
    uint64_t bits = 0;
    for (int i = 0; i < NAMES; i++)
        if (names >> i & 1 && w->topic[i].lives)
            bits |= ((UINT64_C(1) << w->topic[i].partitions_n) - 1) << (WIDTH * w->topic[i].id);
    return bits;
}

static int32_t list_of(struct arena *a, uint64_t bits, int id, int32_t **out)
{
    int32_t n = 0;
    *out = arena_alloc(a, WIDTH * sizeof **out);
    for (int32_t p = 0; p < WIDTH; p++)
        if (bits >> (WIDTH * id + p) & 1)
            (*out)[n++] = p;
    return n;
}

static uint64_t bits_of(int id, const int32_t *partition, int32_t n)
{
    uint64_t bits = 0;
    for (int32_t i = 0; i < n; i++)
        bits |= UINT64_C(1) << (WIDTH * id + partition[i]);
    return bits;
}

/* ---- what must hold ---- */

static bool is_member(struct world *w, const struct client *c)
{
    struct wire_describe_groups_response_group g;
    group_describe(w->s, SLICE_LIT("g"), &w->a, &g);
    for (int32_t i = 0; i < g.members_n; i++)
        if (slice_eq_str(g.members[i].member_id, c->id))
            return true;
    return false;
}

static void takes(struct world *w, struct client *c, uint64_t bits)
{
    uint64_t fresh = bits & ~c->owns;
    for (const struct client *other = w->client; other < w->client + CLIENTS; other++)
        if (other != c && other->owns & fresh)
            HOLDS(w, !is_member(w, other) || !is_member(w, c));
    for (int p = 0; p < 64; p++)
        if (fresh >> p & 1 && c->epoch > w->taken_in[p])
            w->taken_in[p] = c->epoch;
    w->counts->taken += fresh != 0;
    c->owns = bits;
}

/* As a commit that was long on its way. */
static void commits_late(struct world *w, struct client *c)
{
    int p = (int)choose(w, 64);
    if (!(c->old_owns >> p & 1) || c->old_epoch >= c->epoch || w->mixed || w->ids > NAMES)
        return;
    struct group_commit_item item = {.topic = slice_str(NAME[p / WIDTH]), .partition = p % WIDTH};
    struct group_commit commit = {.group_id = SLICE_LIT("g"),
                                  .member_id = slice_str(c->id),
                                  .generation = c->old_epoch,
                                  .item = &item,
                                  .items_n = 1};
    struct group_out out = {0};
    group_offset_commit(w->s, &(struct group_call){.version = 9}, &commit, w->now_ms, &out);
    bool lost = !(c->owns >> p & 1) && w->taken_in[p] > c->old_epoch;
    for (const struct client *other = w->client; other < w->client + CLIENTS && lost; other++)
        if (other->owns >> p & 1 && is_member(w, other)) {
            HOLDS(w, out.n == 1 && out.reply[0].error != 0);
            w->counts->late_commits++;
        }
    group_out_free(&out);
}

/* ---- a client's life ---- */

static struct slice instance_of(const struct client *c)
{
    return c->is_static ? slice_str(c->instance) : SLICE_NULL;
}

static void loses_all(struct client *c)
{
    c->owns = c->told = 0;
    c->epoch = 0;
    c->next = c->classic ? JOINS : BEATS;
}

static bool goes_classic(const struct world *w)
{
    return w->mixed && w->now_ms / 20000 % 2;
}

static void starts(struct world *w, struct client *c)
{
    c->classic = w->mixed && choose(w, 4) < (goes_classic(w) ? 4u : 1u);
    c->by_pattern = !c->classic && choose(w, 3) == 0;
    c->id[0] = 0;
    if (!c->classic)
        (void)snprintf(c->id, sizeof c->id, "life-%llu", (unsigned long long)++w->lives);
    c->asked = NOTHING;
    c->old_owns = 0;
    c->at_ms = w->now_ms + STEP_MS * (int64_t)choose(w, 20);
    loses_all(c);
}

static struct group_call call_of(struct world *w, struct client *c, enum doing what,
                                 int16_t version)
{
    c->asked = what;
    c->request = ++w->requests;
    return (struct group_call){.request = c->request,
                               .version = version,
                               .client_id = slice_str(c->instance),
                               .client_host = SLICE_LIT("/::1"),
                               .principal = slice_str(c->is_static ? "ann" : "bob")};
}

static int32_t names_of(struct world *w, unsigned wants, struct slice **out)
{
    int32_t n = 0;
    *out = arena_alloc(&w->a, NAMES * sizeof **out);
    for (int i = 0; i < NAMES; i++)
        if (wants >> i & 1)
            (*out)[n++] = slice_str(NAME[i]);
    return n;
}

/* ---- of the new protocol ---- */

static void beats(struct world *w, struct client *c, int32_t epoch)
{
    struct wire_consumer_group_heartbeat_request req =
        wire_consumer_group_heartbeat_request_default;
    struct wire_consumer_group_heartbeat_request_topic owned[IDS] = {0};
    struct group_call call = call_of(w, c, BEATS, 1);
    bool all = c->says_all || epoch == 0;
    req.group_id = SLICE_LIT("g");
    req.member_id = slice_str(c->id);
    req.member_epoch = epoch;
    req.instance_id = instance_of(c);
    req.subscribed_topic_names_n = req.topic_partitions_n = -1;
    if (all) {
        req.rebalance_timeout_ms = REBALANCE_MS;
        req.server_assignor = w->ranges && c->is_static ? SLICE_LIT("range") : SLICE_NULL;
        if (c->by_pattern)
            req.subscribed_topic_regex =
                slice_str(arena_printf(&w->a, "[z%s%s%s]", c->wants & 1 ? "a" : "",
                                       c->wants & 2 ? "b" : "", c->wants & 4 ? "c" : ""));
        else
            req.subscribed_topic_names_n = names_of(w, c->wants, &req.subscribed_topic_names);
    }
    if (all || c->acks) {
        req.topic_partitions = owned;
        req.topic_partitions_n = epoch == 0 ? 0 : IDS;
        for (int id = 0; id < IDS; id++) {
            owned[id].topic_id[0] = (uint8_t)id;
            owned[id].partitions_n = list_of(&w->a, c->owns, id, &owned[id].partitions);
        }
    }
    c->says_all = c->acks = false;
    arena_reset(&c->arena);
    group_consumer_heartbeat(w->s, &call, &req, w->now_ms, &c->arena, &c->beat, &w->out);
}

static void hears_beat(struct world *w, struct client *c, int16_t error)
{
    const struct wire_consumer_group_heartbeat_response_assignment *a = c->beat.assignment;
    if (error == WIRE_E_FENCED_INSTANCE_ID || error == WIRE_E_UNRELEASED_INSTANCE_ID) {
        starts(w, c);
    } else if (error == WIRE_E_UNKNOWN_MEMBER_ID || error == WIRE_E_FENCED_MEMBER_EPOCH) {
        HOLDS(w, !w->calm);
        w->counts->fenced++;
        loses_all(c);
    } else if (error) {
        HOLDS(w, error == WIRE_E_NOT_COORDINATOR || error == WIRE_E_COORDINATOR_NOT_AVAILABLE);
        c->says_all = true;
    } else {
        if (c->beat.member_epoch != c->epoch && (c->old_owns == 0 || choose(w, 3) == 0)) {
            c->old_epoch = c->epoch;
            c->old_owns = c->owns;
        }
        c->epoch = c->beat.member_epoch;
        c->at_ms = w->now_ms + c->beat.heartbeat_interval_ms;
        c->told = a ? 0 : c->told;
        for (int32_t i = 0; a && i < a->topic_partitions_n; i++)
            c->told |=
                bits_of(a->topic_partitions[i].topic_id[0], a->topic_partitions[i].partitions,
                        a->topic_partitions[i].partitions_n);
        c->acks = c->acks || (c->told & ~c->owns);
        takes(w, c, c->owns | c->told); /* to give back takes its time */
    }
}

/* ---- of the classic protocol ---- */

static struct slice opaque(struct arena *a, enum wire_data kind, const void *message)
{
    struct bytes out = {0};
    bytes_add_be16(&out, 1);
    ASSERT(wire_encode_data(kind, 1, message, &out) == 0);
    struct slice copy = arena_copy(a, bytes_slice(&out));
    bytes_free(&out);
    return copy;
}

static void *opened(struct world *w, enum wire_data kind, struct slice s)
{
    void *out;
    ASSERT(wire_decode_data(kind, (int16_t)be16_get(s.p), slice_of(s.p + 2, s.n - 2), &w->a, &out,
                            NULL) == 0);
    return out;
}

static void joins(struct world *w, struct client *c)
{
    struct wire_consumer_protocol_subscription sub = wire_consumer_protocol_subscription_default;
    struct wire_consumer_protocol_subscription_owned owned[NAMES];
    struct wire_join_group_request req = wire_join_group_request_default;
    struct group_call call = call_of(w, c, JOINS, 5);
    c->owns = w->cooperative ? c->owns : 0;
    c->acks = c->is_static && !c->id[0]; /* its first join is no rebalance, whatever it wants */
    sub.topics_n = names_of(w, c->wants, &sub.topics);
    sub.owned_partitions = owned;
    sub.owned_partitions_n = NAMES;
    sub.user_data = slice_of(&w->requests, sizeof w->requests); /* so each join is a rebalance */
    for (int i = 0; i < NAMES; i++) {
        owned[i].topic = slice_str(NAME[i]);
        owned[i].partitions_n = list_of(&w->a, c->owns, i, &owned[i].partitions);
    }
    struct wire_join_group_request_protocol offer = {
        SLICE_LIT("deal"), opaque(&w->a, WIRE_DATA_consumer_protocol_subscription, &sub)};
    req.group_id = SLICE_LIT("g");
    req.member_id = slice_str(c->id);
    req.group_instance_id = instance_of(c);
    req.session_timeout_ms = SESSION_MS;
    req.rebalance_timeout_ms = REBALANCE_MS;
    req.protocol_type = SLICE_LIT("consumer");
    req.protocols = &offer;
    req.protocols_n = 1;
    group_join(w->s, &call, &req, w->now_ms, &w->out);
}

/* A leader gives each partition to the first who owns and wants it, or if nobody owns it, wants it.
 */
static void deals(struct world *w, struct client *c, const struct wire_join_group_response *r)
{
    uint64_t *wants = arena_zalloc(&w->a, (size_t)r->members_n + 1, sizeof *wants), owned = 0;
    uint64_t *owns = arena_zalloc(&w->a, (size_t)r->members_n + 1, sizeof *owns), given = 0;
    arena_reset(&c->arena);
    c->dealt_n = r->members_n;
    c->dealt = arena_zalloc(&c->arena, (size_t)r->members_n + 1, sizeof *c->dealt);
    for (int32_t i = 0; i < r->members_n; i++) {
        const struct wire_consumer_protocol_subscription *sub =
            opened(w, WIRE_DATA_consumer_protocol_subscription, r->members[i].metadata);
        for (int32_t k = 0; k < sub->topics_n; k++)
            wants[i] |= partitions_of(w, 1u << (sub->topics[k].p[0] - 'a'));
        for (int k = 0; k < NAMES; k++)
            owns[i] |= bits_of(k, sub->owned_partitions[k].partitions,
                               sub->owned_partitions[k].partitions_n);
        owned |= owns[i];
    }
    for (int32_t i = 0; i < r->members_n; i++) {
        struct wire_consumer_protocol_assignment_topic t[NAMES];
        struct wire_consumer_protocol_assignment all = {.assigned_partitions = t,
                                                        .assigned_partitions_n = NAMES};
        uint64_t gets = wants[i] & (owns[i] | ~owned) & ~given;
        given |= gets;
        for (int k = 0; k < NAMES; k++) {
            t[k].topic = slice_str(NAME[k]);
            t[k].partitions_n = list_of(&w->a, gets, k, &t[k].partitions);
        }
        c->dealt[i].member_id = arena_copy(&c->arena, r->members[i].member_id);
        c->dealt[i].assignment = opaque(&c->arena, WIRE_DATA_consumer_protocol_assignment, &all);
    }
}

static void syncs(struct world *w, struct client *c)
{
    struct wire_sync_group_request req = wire_sync_group_request_default;
    struct group_call call = call_of(w, c, SYNCS, 3);
    req.group_id = SLICE_LIT("g");
    req.member_id = slice_str(c->id);
    req.group_instance_id = instance_of(c);
    req.generation_id = c->epoch;
    req.assignments = c->dealt;
    req.assignments_n = c->dealt_n;
    group_sync(w->s, &call, &req, w->now_ms, &w->out);
}

static void classic_refused(struct world *w, struct client *c, int16_t error)
{
    c->next = JOINS;
    if (error == WIRE_E_FENCED_INSTANCE_ID)
        starts(w, c);
    if (error == WIRE_E_UNKNOWN_MEMBER_ID)
        c->id[0] = 0;
    if (error == WIRE_E_UNKNOWN_MEMBER_ID || error == WIRE_E_ILLEGAL_GENERATION)
        loses_all(c);
}

static void hears_join(struct world *w, struct client *c, const struct wire_join_group_response *r)
{
    if (r->error_code == 0 || r->error_code == WIRE_E_MEMBER_ID_REQUIRED)
        (void)snprintf(c->id, sizeof c->id, "%.*s", SLICE_FMT(r->member_id));
    if (r->error_code) {
        classic_refused(w, c, r->error_code);
        return;
    }
    c->epoch = r->generation_id;
    c->next = SYNCS;
    deals(w, c, r);
}

static void hears_sync(struct world *w, struct client *c, const struct wire_sync_group_response *r)
{
    uint64_t gets = 0;
    if (r->error_code) {
        classic_refused(w, c, r->error_code);
        return;
    }
    const struct wire_consumer_protocol_assignment *all =
        r->assignment.n ? opened(w, WIRE_DATA_consumer_protocol_assignment, r->assignment) : NULL;
    for (int32_t i = 0; all && i < all->assigned_partitions_n; i++)
        gets |= bits_of(all->assigned_partitions[i].topic.p[0] - 'a',
                        all->assigned_partitions[i].partitions,
                        all->assigned_partitions[i].partitions_n);
    c->next = c->owns & ~gets ? JOINS : BEATS;
    takes(w, c, gets);
}

static void classic_beats(struct world *w, struct client *c)
{
    struct wire_heartbeat_request req = wire_heartbeat_request_default;
    req.group_id = SLICE_LIT("g");
    req.member_id = slice_str(c->id);
    req.group_instance_id = instance_of(c);
    req.generation_id = c->epoch;
    c->at_ms = w->now_ms + SESSION_MS / 10;
    int16_t error = group_heartbeat(w->s, &req, w->now_ms);
    if (error || c->acks)
        classic_refused(w, c, error);
}

/* ---- all together ---- */

static void hear(struct world *w)
{
    for (const struct group_reply *r = w->out.reply; r && r < w->out.reply + w->out.n; r++)
        for (struct client *c = w->client; c < w->client + CLIENTS; c++) {
            enum doing asked = c->asked;
            if (asked == NOTHING || c->request != r->request)
                continue;
            c->asked = NOTHING;
            if (asked == JOINS)
                hears_join(w, c, r->response);
            else if (asked == SYNCS)
                hears_sync(w, c, r->response);
            else /* or the answer is lost */
                hears_beat(w, c,
                           !w->ending && choose(w, 16) == 1 ? WIRE_E_NOT_COORDINATOR : r->error);
        }
    group_out_clear(&w->out);
    group_shard_check_invariants(w->s);
}

static void closes(struct world *w, struct client *c)
{
    struct wire_leave_group_request req = {.group_id = SLICE_LIT("g"),
                                           .member_id = slice_str(c->id)};
    struct wire_leave_group_response resp;
    c->owns = 0;
    if (!c->classic)
        beats(w, c, c->is_static ? -2 : -1);
    else if (!c->is_static)
        group_leave(w->s, &(struct group_call){0}, &req, w->now_ms, &w->a, &resp, &w->out);
    starts(w, c);
}

static void befalls(struct world *w, struct client *c)
{
    unsigned fate = choose(w, 8);
    if (fate == 0) {
        starts(w, c); /* it has crashed */
    } else if (fate == 1 && !w->calm && !c->classic) {
        c->stalled_until_ms = w->now_ms + SESSION_MS / 4 * (int64_t)choose(w, 8);
    } else if (fate == 2) {
        c->wants = choose(w, 8);
        c->says_all = c->acks = true;
    } else if (fate <= 5) {
        closes(w, c);
    }
}

static void client_step(struct world *w, struct client *c)
{
    if (w->now_ms < c->stalled_until_ms)
        return;
    if (!c->classic && c->owns != c->told && choose(w, 4) == 0) {
        c->owns &= c->told;
        c->acks = true;
    }
    if (!c->classic && !w->ending)
        commits_late(w, c);
    if (c->asked || (w->now_ms < c->at_ms && (c->classic || !c->acks)))
        return;
    if (!c->classic)
        beats(w, c, c->epoch);
    else if (c->next == JOINS)
        joins(w, c);
    else if (c->next == SYNCS)
        syncs(w, c);
    else
        classic_beats(w, c);
}

static void log_step(struct world *w)
{
    struct test_log *l = &w->log;
    for (int round = 0; round < (w->ending ? 8 : 3); round++) {
        while (log_pull(l, w->s, w->now_ms))
            continue;
        if (w->now_ms < w->log_stalls_until_ms || l->high_watermark == l->end)
            break;
        size_t last = l->n - 1;
        bool one = last > 0 && l->batch[last].base > l->high_watermark && choose(w, 2);
        l->high_watermark = one ? l->batch[last].base : l->end;
        group_shard_committed(w->s, l->high_watermark, w->now_ms, &w->out);
        hear(w);
    }
    int64_t start = group_shard_rewritten(w->s);
    w->counts->rewrites += start >= 0;
    l->start = start > l->start ? start : l->start;
}

static void fails_over(struct world *w)
{
    struct test_log *l = &w->log;
    group_shard_resign(w->s, &w->out);
    group_shard_free(w->s);
    while (l->end > l->high_watermark && choose(w, 2))
        log_cut(l, l->batch[l->n - 1].base);
    l->high_watermark = l->end;
    w->config.seed++;
    w->s = log_load(l, &w->config, l->start, l->end, w->now_ms);
    w->counts->failovers++;
}

static void fault(struct world *w)
{
    unsigned what = choose(w, 128);
    if (what >= 120)
        befalls(w, &w->client[choose(w, CLIENTS)]);
    else if (what == 119)
        topic_changes(w);
    else if (what == 118 || what == 117)
        fails_over(w);
    else if (what == 116)
        group_shard_rewrite(w->s);
    else if (what == 115 && w->now_ms > w->log_stalls_until_ms + SESSION_MS)
        w->log_stalls_until_ms = w->now_ms + STEP_MS * (int64_t)choose(w, 40);
    struct client *c = &w->client[what % CLIENTS];
    if (what >= 96 && what < 114 && goes_classic(w) && !c->classic)
        closes(w, c);
    hear(w);
}

static void step(struct world *w)
{
    struct group_fact fact;
    w->now_ms += STEP_MS;
    arena_reset(&w->a);
    if (group_shard_deadline_ms(w->s) <= w->now_ms)
        group_shard_tick(w->s, w->now_ms, &w->out);
    hear(w);
    for (struct client *c = w->client; c < w->client + CLIENTS; c++) {
        client_step(w, c);
        if (w->out.n > 0)
            hear(w);
    }
    if (!w->ending)
        fault(w);
    log_step(w);
    if (!group_find_fact(w->s, SLICE_LIT("g"), &fact) || fact.members_n == 0)
        return;
    bool modern = strcmp(fact.type, "consumer") == 0;
    w->counts->upgrades += modern && !w->was_modern && w->mixed;
    w->counts->downgrades += !modern && w->was_modern;
    w->was_modern = modern;
}

static bool is_settled(struct world *w)
{
    struct group_fact fact;
    uint64_t wanted = 0, owned = 0;
    bool classic = true;
    for (const struct client *c = w->client; c < w->client + CLIENTS; c++) {
        if (c->owns & (owned | ~partitions_of(w, c->wants)) || !is_member(w, c))
            return false;
        wanted |= partitions_of(w, c->wants);
        owned |= c->owns;
        classic = classic && c->classic;
    }
    return owned == wanted && group_find_fact(w->s, SLICE_LIT("g"), &fact) &&
           fact.members_n == CLIENTS && strcmp(fact.state, "Stable") == 0 &&
           strcmp(fact.type, classic ? "classic" : "consumer") == 0;
}

static void begin(struct world *w)
{
    static const struct group_topics topics = {topics_version, topics_find, topics_count,
                                               topics_at};
    w->mixed = choose(w, 2);
    w->cooperative = choose(w, 2);
    w->calm = choose(w, 2);
    w->ranges = choose(w, 3) == 0;
    w->config = group_config_default();
    w->config.consumer_session_timeout_ms = SESSION_MS;
    w->config.consumer_heartbeat_interval_ms = 1000;
    w->config.initial_rebalance_delay_ms = 100;
    w->config.write_timeout_ms = 1000;
    w->config.batch_max_bytes = choose(w, 2) ? 400 : 0;
    w->config.topics = &topics;
    w->config.topics_arg = w;
    for (; w->ids < NAMES; w->ids++) {
        w->topic[w->ids].id = w->ids;
        w->topic[w->ids].partitions_n = 1 + (int)choose(w, 5);
        w->topic[w->ids].lives = true;
    }
    w->s = log_load(&w->log, &w->config, 0, 0, w->now_ms);
    for (int i = 0; i < CLIENTS; i++) {
        struct client *c = &w->client[i];
        (void)snprintf(c->instance, sizeof c->instance, "c%d", i);
        c->is_static = i % 3 == 0;
        c->wants = 7;
        starts(w, c);
    }
}

void modern_world_run(uint64_t seed, struct slice choices, struct modern_counts *counts)
{
    struct world *w = MEM_NEW(struct world);
    *w = (struct world){.seed = seed, .rng = seed, .choices = choices, .counts = counts};
    begin(w);
    for (int i = 0; i < STEPS && (choices.n == 0 || w->choices.n > 0); i++)
        step(w);
    w->ending = true;
    w->choices = SLICE_NULL;
    for (int i = 0; i < END_STEPS && (i % 10 || !is_settled(w)); i++)
        step(w);
    HOLDS(w, is_settled(w));
    group_shard_free(w->s);
    group_out_free(&w->out);
    arena_free(&w->a);
    log_free(&w->log);
    for (int i = 0; i < CLIENTS; i++)
        arena_free(&w->client[i].arena);
    mem_free(w);
}
