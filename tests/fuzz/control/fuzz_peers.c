/* What the control thread of another node sends. The first byte chooses the decoder. */
#include "../steps.h"
#include "control/internal.h"
#include "control/lag_flows.h"
#include "harness/client.h"
#include "member/internal.h"
#include "raft/wire.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"

enum { PEER = 1, SELF = 2 }; /* node IDs and Raft IDs */

/* ---- the feed: a sequence of kind, length and body ---- */

struct follower {
    struct member *member;
    uint64_t call; /* the last request for the feed */
};

static void follower_step(struct follower *f, struct member_event ev)
{
    const struct member_now now = {
        .raft = {.open = true, .belongs = true, .leader_id = PEER, .leader = PEER}};
    struct member_effects fx = {0};
    uint64_t reached = f->member->reached;
    size_t returns_n = 0;
    ev.node = PEER;
    member_step(f->member, &ev, &now, &fx);
    member_check_invariants(f->member);
    for (size_t i = 0; i < fx.n; i++) {
        const struct member_effect *e = &fx.effect[i];
        returns_n += e->kind == MEMBER_DO_RETURN;
        if (e->kind == MEMBER_DO_CALL && e->call == MEMBER_FEED)
            f->call = e->id;
    }
    ASSERT(f->member->reached >= reached && returns_n == (ev.kind == MEMBER_ON_CALL));
    member_effects_free(&fx);
}

static void feed_message(struct follower *f, uint8_t kind, struct slice body)
{
    struct member_event push = {.kind = MEMBER_ON_MESSAGE, .message = MEMBER_MOVED};
    if (kind == 0) {
        push.body = body;
        follower_step(f, push);
    } else if (kind == 1) {
        follower_step(
            f, (struct member_event){.kind = MEMBER_ON_CALL, .call = MEMBER_FEED, .body = body});
    } else {
        follower_step(f, push); /* an empty one causes a request */
        follower_step(f,
                      (struct member_event){.kind = MEMBER_ON_RETURN, .id = f->call, .body = body});
    }
}

static void read_feed(struct slice in)
{
    /* No entry may have the catalogue's magic number, because a node deliberately exits at one of
     * a later version. The fuzzer catalogue_facts covers their contents. */
    if (memmem(in.p, in.n, "WF", 2))
        return;
    struct follower f = {.member = member_new(&(struct member_config){
                             .self = {.id = SELF, .raft_id = SELF}, .linked = true})};
    for (struct fuzz_step step; fuzz_take_step(&in, &step);) {
        /* A copy, so that a read beyond its end is detected. */
        struct buf *body = buf_from(step.payload.p, step.payload.n);
        feed_message(&f, step.kind % 3, buf_bytes(body));
        buf_unref(body);
    }
    member_free(f.member);
}

/* ---- a control thread without Raft, a link or a core ---- */

static struct slice input;
static size_t reports_n;
static link_done pending_done;
static void *pending_arg;

__typeof__(link_call) __wrap_link_call;
__typeof__(control_step) __wrap_control_step;
__typeof__(fitness_is_disk_stuck) __wrap_fitness_is_disk_stuck;
__typeof__(raft_node_receive) __wrap_raft_node_receive;

static void ignore(void *arg)
{
    (void)arg;
}

/* In its view, PEER leads the topic "t". */
static struct control *control_stub(void)
{
    static struct link_bundle bundle = {.identity.node_id = SELF, .raft_id = SELF};
    static struct member member = {.config.self = {.id = SELF, .raft_id = SELF}};
    static struct control c = {.config = {.bundle = &bundle, .hooks.want_report = ignore},
                               .member = &member,
                               .link = (void *)&c,
                               .raft = (void *)&c};
    if (!member.view) {
        struct world *w = world_new(&(struct world_options){.seed = 1, .governance_off = true});
        client_create_topic(w, world_connect(w), "t", 1);
        member.view = world_view(w);
        world_free(w);
    }
    return &c;
}

void __wrap_link_call(struct link *l, int32_t to, enum link_lane lane, enum link_method method,
                      struct slice body, int64_t timeout_ms, link_done done, void *arg)
{
    (void)l, (void)to, (void)lane, (void)method, (void)body, (void)timeout_ms;
    pending_done = done;
    pending_arg = arg;
}

/* The merged report is sorted, and has each partition once. */
void __wrap_control_step(struct control *c, const struct member_event *ev)
{
    const struct report_partition *p = ev->report->partition;
    (void)c;
    for (size_t i = 1; i < ev->report->partitions_n; i++) {
        int order = slice_cmp(p[i - 1].topic, p[i].topic);
        ASSERT(order < 0 || (order == 0 && p[i - 1].partition < p[i].partition));
    }
    reports_n++;
}

static void read_report(struct slice in)
{
    struct control *c = control_stub();
    reports_n = 0;
    report_want(c, 1);
    pending_done(pending_arg, ERR_OK, in);
    report_tick(c, INT64_MAX);
    ASSERT(reports_n == 1);
    report_free(c);
}

bool __wrap_fitness_is_disk_stuck(const struct control *c)
{
    (void)c;
    return false;
}

/* Raft gets only messages for this node, and none in this node's name. */
void __wrap_raft_node_receive(struct raft_node *n, struct raft_message *m)
{
    (void)n;
    ASSERT(m->server_id != SELF && be64_get(input.p + 8) == SELF);
    ASSERT(strlen(m->server_address) <= input.p[16]);
    raft_wire_release(m);
}

static void read_raft_message(struct slice in)
{
    input = in;
    state_message(control_stub(), PEER, in, false);
}

/* ---- the lag of groups ---- */

static void read_lag(struct slice in)
{
    struct lag *asked = lag_new(), *told = lag_new();
    struct bytes again = {0};
    size_t n;
    lag_add_group(asked, SLICE_LIT("g"), SLICE_LIT("consumer"), "Stable", 1);
    if (lag_asks_ok(in, &n)) {
        for (size_t i = 0; i < n; i++) {
            struct lag_ask a = lag_ask_at(in, i);
            uint32_t topic = lag_add_topic(asked, slice_of(a.topic, sizeof a.topic), a.topic);
            ASSERT(lag_add_row(asked, topic, a.partition, PEER, a.offset, 0));
            asked->row[i].first = a.time_of;
            asked->row[i].time_ms = 0;
        }
        lag_encode_asks(asked, PEER, &again, &n);
        ASSERT(slice_eq(bytes_slice(&again), in));
    }
    lag_add_group(told, SLICE_LIT("g"), SLICE_LIT("consumer"), "Stable", 1);
    uint32_t topic = lag_add_topic(told, SLICE_LIT("t"), (uint8_t[16]){0});
    for (int32_t i = 0; i < 3; i++) /* the first has no committed offset */
        lag_add_row(told, topic, i, i == 1 ? SELF : PEER, i - 1, 0);
    bool is_taken = lag_take_told(told, PEER, in);
    ASSERT(!told->row[1].known && (is_taken || lag_unknown(told) == told->rows_n));
    struct lag_sums sums = lag_sum(told, told->group, 1000);
    ASSERT(sums.records >= -1 && sums.uncommitted_records >= 0);
    lag_flows_apply(lag_flows_new(told, 1000), NULL); /* without a broker, it only frees them */
    bytes_free(&again);
    lag_free(asked);
    lag_free(told);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const decoders[])(struct slice) = {read_feed, read_report, read_lag,
                                                     read_raft_message};
    if (size > 0)
        decoders[data[0] % (sizeof decoders / sizeof *decoders)](slice_of(data + 1, size - 1));
    return 0;
}
