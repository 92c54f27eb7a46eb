#include "trio.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "base/random.h"
#include "kafka/kafka.h"

#include <stdio.h>
#include <stdlib.h>

static const uint8_t topic_id_bytes[16] = {7, 7, 7};

/* TRIO_TRACE=1: what the brokers log, with time and node. */
static int64_t trace_us;
static int32_t trace_node;
static void trace(void *arg, enum log_level level, const char *room, const char *text,
                  const struct log_field *field, size_t n)
{
    (void)arg;
    (void)level;
    (void)room;
    fprintf(stderr, "%8.3f node %d: %s", (double)(trace_us - 1700000000000000) / 1000, trace_node,
            text);
    for (size_t i = 0; i < n; i++) {
        if (field[i].type == LOG_FIELD_INT)
            fprintf(stderr, " %s=%lld", field[i].name, (long long)field[i].number);
        else if (field[i].type == LOG_FIELD_TEXT)
            fprintf(stderr, " %s=%s", field[i].name, field[i].text);
    }
    fputc('\n', stderr);
}

static uint64_t trio_random(struct trio *t, uint64_t below)
{
    return below ? random_below(&t->rng, below) : random_next(&t->rng);
}

int64_t trio_now_ms(const struct trio *t)
{
    return t->now_us / 1000;
}

static bool before(const struct trio_item *a, const struct trio_item *b)
{
    return a->at_us != b->at_us ? a->at_us < b->at_us : a->order < b->order;
}

static void push(struct trio *t, struct trio_item item, int64_t delay_us)
{
    MEM_ROOM(t->heap, t->heap_n, t->heap_cap, 64);
    item.at_us = t->now_us + delay_us;
    item.order = t->order++;
    size_t i = t->heap_n++;
    for (; i > 0 && before(&item, &t->heap[(i - 1) / 2]); i = (i - 1) / 2)
        t->heap[i] = t->heap[(i - 1) / 2];
    t->heap[i] = item;
}

static struct trio_item pop(struct trio *t)
{
    struct trio_item top = t->heap[0], last = t->heap[--t->heap_n];
    size_t i = 0, c;
    while ((c = 2 * i + 1) < t->heap_n) {
        if (c + 1 < t->heap_n && before(&t->heap[c + 1], &t->heap[c]))
            c++;
        if (!before(&t->heap[c], &last))
            break;
        t->heap[i] = t->heap[c];
        i = c;
    }
    if (t->heap_n)
        t->heap[i] = last;
    return top;
}

/* ---- the view ---- */

static const int32_t *copy_set(struct trio *t, const struct trio_set *s)
{
    int32_t *out = arena_alloc(&t->arena, sizeof s->node);
    memcpy(out, s->node, sizeof s->node);
    return out;
}

/* What consumers of a world of groups read: nobody holds it, it is only known. */
static const struct view_topic *known_topic(struct trio *t)
{
    struct view_topic *vt = arena_zalloc(&t->arena, 1, sizeof *vt);
    struct view_partition *vp = arena_zalloc(&t->arena, TRIO_PARTITIONS, sizeof *vp);
    for (int i = 0; i < TRIO_PARTITIONS; i++)
        vp[i].leader = vp[i].last_leader = -1;
    *vt = (struct view_topic){.name = SLICE_LIT("t"),
                              .version = 1,
                              .partition = vp,
                              .partitions_n = TRIO_PARTITIONS,
                              .min_insync_replicas = 1,
                              .min_insync_wanted = 1};
    vt->id.bytes[0] = 8;
    return vt;
}

/* In this order, which is that of the names and of the ids. */
static struct sorted list_of(struct trio *t, const struct view_topic *const *topic, size_t n)
{
    struct sorted_chunk *c = arena_zalloc(&t->arena, 1, sizeof *c + n * sizeof c->item[0]);
    struct sorted_part *part = arena_zalloc(&t->arena, 1, sizeof *part);
    c->n = (uint32_t)n;
    memcpy(c->item, topic, n * sizeof c->item[0]);
    part->chunk = c;
    return (struct sorted){.n = n, .part = part, .parts_n = 1};
}

static const struct view *make_view(struct trio *t)
{
    struct view_full *full = MEM_NEW(struct view_full);
    struct view_topic *vt = arena_zalloc(&t->arena, 1, sizeof *vt);
    struct view_partition *vp = arena_zalloc(&t->arena, (size_t)t->parts_n, sizeof *vp);
    struct view_node *vn = arena_zalloc(&t->arena, (size_t)t->nodes_n, sizeof *vn);
    struct part_topics *topics = arena_zalloc(&t->arena, 1, sizeof *topics);
    struct part_topics *none = arena_zalloc(&t->arena, 1, sizeof *none);
    struct partition_history *history = arena_zalloc(&t->arena, TRIO_PARTITIONS, sizeof *history);
    const struct view_topic *list[2];
    size_t topics_n = t->groups ? 2 : 1;
    for (int i = 0; i < t->parts_n; i++) {
        const struct trio_part *p = &t->part[i];
        history[i] = (struct partition_history){t->change, !!t->change, t->refilling, {0}};
        vp[i] = (struct view_partition){.leader = p->leader,
                                        .leader_epoch = p->leader_epoch,
                                        .partition_epoch = p->partition_epoch,
                                        .replicas = copy_set(t, &p->replicas),
                                        .replicas_n = p->replicas.n,
                                        .adding_n = p->adding,
                                        .target = copy_set(t, &p->replicas),
                                        .target_n = p->adding ? p->replicas.n : 0,
                                        .isr = copy_set(t, &p->isr),
                                        .isr_n = p->isr.n};
    }
    for (int i = 0; i < t->nodes_n; i++)
        vn[i] =
            (struct view_node){.id = i + 1,
                               .broker_epoch = t->node[i + 1].epoch,
                               .fenced = !t->node[i + 1].broker,
                               .kafka_host = SLICE_LIT("localhost"),
                               .kafka_port = 9000 + i,
                               .rack = slice_str(t->node[i + 1].rack ? t->node[i + 1].rack : ""),
                               .replica_host = SLICE_LIT("localhost"),
                               .replica_port = 9100 + i};
    *vt = (struct view_topic){.name = t->groups ? SLICE_LIT(VIEW_GROUPS_TOPIC) : SLICE_LIT("t"),
                              .internal = t->groups,
                              .version = t->version,
                              .partition = vp,
                              .partitions_n = t->parts_n,
                              .history = t->refilling || t->change ? history : NULL,
                              .erasures = t->erasures,
                              .contract = t->contract,
                              .governed = t->contract && t->contract->once.id != ONCE_NONE,
                              .retention_ms = t->retention_ms,
                              .is_retained = t->is_retained,
                              .log_append_time = t->log_append_time,
                              .retention_bytes = -1,
                              .max_message_bytes = 1 << 20,
                              .timestamp_after_max_ms = 3600000,
                              .min_insync_replicas = t->min_insync,
                              .min_insync_wanted = t->min_insync};
    memcpy(vt->id.bytes, topic_id_bytes, 16);
    list[0] = vt;
    if (t->groups)
        list[1] = known_topic(t);
    topics->by_name = topics->by_id = list_of(t, list, topics_n);
    topics->refs = none->refs = 1u << 30; /* never freed: the arena has them */
    full->refs = 1;
    full->parts.topics = topics;
    full->parts.deleted = none;
    full->v = (struct view){.version = t->version,
                            .level = VIEW_LEVEL_LAST,
                            .site.status = {.role = t->is_retained ? SITE_STANDBY : SITE_PRIMARY,
                                            .resynced_ms = t->is_retained},
                            .cluster_id = SLICE_LIT("trio"),
                            .governance = GOVERNANCE_OFF,
                            .restore = t->refilling ? RESTORE_BESIDE : RESTORE_NONE,
                            .topics_n = topics_n,
                            .topics_all_n = topics_n,
                            .node = vn,
                            .nodes_n = (size_t)t->nodes_n};
    topics->refs++;
    none->refs++;
    return &full->v;
}

void trio_publish(struct trio *t)
{
    t->version++;
    for (int32_t n = 1; n <= t->nodes_n; n++)
        if (t->node[n].broker && t->node[n].hears_views)
            push(t,
                 (struct trio_item){
                     .kind = TRIO_VIEW, .node = n, .life = t->node[n].life, .view = make_view(t)},
                 500); /* in the order of publication */
}

void trio_elect(struct trio *t, int part, int32_t leader)
{
    t->part[part].leader = leader;
    t->part[part].leader_epoch++;
    t->part[part].partition_epoch++;
    trio_publish(t);
}

/* ---- the catalogue ---- */

static enum err_code decide_one(struct trio *t, const struct request *r,
                                const struct request_partition *rp, const char **reason)
{
    struct trio_part *p = &t->part[rp->partition];
    *reason = "";
    if (rp->leader_epoch != p->leader_epoch || p->leader != r->partitions.sender_id) {
        *reason = "leader-epoch";
        return ERR_CONFLICT;
    }
    if (rp->partition_epoch != p->partition_epoch) {
        *reason = "partition-epoch";
        return ERR_CONFLICT;
    }
    for (int32_t i = 0; i < rp->replicas_n; i++)
        if (rp->broker_epoch[i] != t->node[rp->replica[i]].epoch ||
            !t->node[rp->replica[i]].broker) {
            *reason = "broker-epoch";
            return ERR_CONFLICT;
        }
    p->isr.n = rp->replicas_n;
    memcpy(p->isr.node, rp->replica, (size_t)rp->replicas_n * sizeof *rp->replica);
    p->partition_epoch++;
    return ERR_OK;
}

static void decide_damage_event(struct trio *t, const struct request *r)
{
    const struct request_partition *rp = r->damage.partition;
    t->damage_events[r->damage.event]++;
    if (r->damage.event == DAMAGE_EVENT_HAND_OVER &&
        rp->leader_epoch == t->part[rp->partition].leader_epoch &&
        trio_in_isr(t, rp->partition, rp->replica[0]))
        trio_elect(t, rp->partition, rp->replica[0]);
}

/* No disk is put back here, so only a longer log can make a leader yield, or a high watermark
 * that was garbled in transit. */
static void decide_yield(struct trio *t, const struct request *r)
{
    assert_true(r->partitions.cause == YIELD_TO_LONGER || t->garbled);
    for (size_t i = 0; i < r->partitions.n; i++) {
        const struct request_partition *rp = &r->partitions.item[i];
        struct trio_part *p = &t->part[rp->partition];
        const struct trio_node *other = &t->node[rp->replica[0]];
        bool serves = other->broker && other->epoch == rp->broker_epoch[0];
        if (rp->leader_epoch != p->leader_epoch)
            continue;
        if (serves)
            p->isr = (struct trio_set){.node = {rp->replica[0]}, .n = 1};
        trio_elect(t, rp->partition, serves ? rp->replica[0] : p->leader);
    }
}

static void decide(struct trio *t, int32_t node, struct request *r)
{
    struct result *out = MEM_NEW(struct result);
    out->request_id = r->id;
    if (r->kind == REQUEST_GROUPS_TOPIC) {
        t->groups_asked++;
    } else if (r->kind == REQUEST_DAMAGE) {
        decide_damage_event(t, r);
    } else if (r->kind == REQUEST_YIELD) {
        decide_yield(t, r);
    } else if (t->refuse_alter) {
        out->code = ERR_UNAVAILABLE;
    } else {
        assert_int_equal(r->kind, REQUEST_PARTITION_ALTER);
        bool any = false;
        out->type = RESULT_PARTITIONS;
        out->partitions.item = mem_zalloc(r->partitions.n, sizeof *out->partitions.item);
        out->partitions.n = r->partitions.n;
        for (size_t i = 0; i < r->partitions.n; i++) {
            const char *reason;
            struct result_partition *o = &out->partitions.item[i];
            o->code = decide_one(t, r, &r->partitions.item[i], &reason);
            snprintf(o->reason, sizeof o->reason, "%s", reason);
            o->partition_epoch = t->part[r->partitions.item[i].partition].partition_epoch;
            any |= o->code == ERR_OK;
        }
        if (any) {
            trio_publish(t);
            out->changed = true;
            out->version = t->version;
        }
        t->alters++;
    }
    if (t->silent_alter) {
        out->code = ERR_UNAVAILABLE;
        out->changed = false;
        mem_free(out->partitions.item);
        out->partitions.item = NULL;
        out->partitions.n = 0;
    }
    push(t,
         (struct trio_item){
             .kind = TRIO_RESULT, .node = node, .life = t->node[node].life, .result = out},
         (int64_t)trio_random(t, 2000) + 200);
    request_free(r);
}

/* ---- connections ---- */

static struct trio_conn *conn_of(struct trio *t, uint64_t id)
{
    return id && id <= t->conns_n ? &t->conn[id - 1] : NULL;
}

static struct trio_conn *conn_make(struct trio *t, int32_t from, int32_t to)
{
    assert_true(t->conns_n < TRIO_CONNS);
    struct trio_conn *c = &t->conn[t->conns_n++];
    *c = (struct trio_conn){.id = t->conns_n, .from = from, .to = to, .open = true};
    return c;
}

static struct trio_conn *conn_between(struct trio *t, int32_t from, int32_t to)
{
    for (size_t i = 0; i < t->conns_n; i++)
        if (t->conn[i].open && t->conn[i].from == from && t->conn[i].to == to)
            return &t->conn[i];
    return NULL;
}

/* In order within a connection. */
static int64_t later(struct trio *t, int64_t *last_us)
{
    int64_t at = t->now_us + 20 + (int64_t)trio_random(t, 200);
    if (at <= *last_us)
        at = *last_us + 1;
    *last_us = at;
    return at - t->now_us;
}

static void send_to(struct trio *t, struct trio_conn *c, struct buf *frame)
{
    push(t,
         (struct trio_item){.kind = TRIO_FRAME,
                            .node = c->to,
                            .life = t->node[c->to].life,
                            .conn = c->id,
                            .frame = frame},
         later(t, &c->arrives_us));
}

static void open_to(struct trio *t, struct trio_conn *c)
{
    push(t,
         (struct trio_item){
             .kind = TRIO_OPEN, .node = c->to, .life = t->node[c->to].life, .conn = c->id},
         later(t, &c->arrives_us));
}

static void conn_end(struct trio *t, struct trio_conn *c)
{
    if (!c->open)
        return;
    c->open = false;
    push(t,
         (struct trio_item){
             .kind = TRIO_CONN_GONE, .node = c->to, .life = t->node[c->to].life, .conn = c->id},
         later(t, &c->arrives_us));
    if (c->from > 0)
        push(t,
             (struct trio_item){.kind = TRIO_PEER_GONE,
                                .node = c->from,
                                .life = t->node[c->from].life,
                                .conn = c->id},
             later(t, &c->returns_us));
}

/* ---- effects ---- */

static struct buf *gather(struct trio *t, int32_t node, const struct effect *e)
{
    struct bytes all = {0};
    struct disk *d = sim_disk_disk(t->node[node].disk);
    for (size_t i = 0; i < e->parts_n; i++) {
        const struct send_part *p = &e->part[i];
        if (p->buf) {
            bytes_add_slice(&all, p->bytes);
            continue;
        }
        size_t n = (size_t)p->range.size_bytes;
        bytes_reserve(&all, n);
        assert_int_equal(d->read(d, p->range.path, p->range.position, all.p + all.n, n), n);
        all.n += n;
    }
    assert_int_equal(be32_get(all.p), all.n - 4);
    struct buf *out = buf_from(all.p + 4, all.n - 4);
    for (size_t i = 0; i < out->n; i++)
        t->hash = (t->hash ^ out->data[i]) * 0x100000001B3u;
    bytes_free(&all);
    return out;
}

/* The response occupies its connection, and the receiver is told as node/net tells it. */
static void occupy_link(struct trio *t, struct trio_conn *c, size_t size_bytes)
{
    enum { REPORT_US = 100000 };
    struct trio_item report = {
        .kind = TRIO_RECEIVING, .node = c->from, .life = t->node[c->from].life, .conn = c->id};
    int64_t from_us = max_i64(c->returns_us, t->now_us);
    c->returns_us = from_us + (int64_t)size_bytes * 1000000 / t->link_bytes_per_s;
    for (int64_t at_us = from_us + REPORT_US; at_us < c->returns_us; at_us += REPORT_US)
        push(t, report, at_us - t->now_us);
}

static void effect_send(struct trio *t, int32_t node, const struct effect *e)
{
    struct trio_conn *c = conn_of(t, e->conn);
    struct buf *frame = gather(t, node, e);
    if (!c->open) {
        buf_unref(frame);
    } else if (c->from < 0) {
        MEM_ROOM(c->answer, c->answers_n, c->answers_cap, 8);
        c->answer[c->answers_n++] = frame;
    } else {
        t->response_bytes += frame->n;
        if (t->link_bytes_per_s)
            occupy_link(t, c, frame->n);
        if (t->response_delay_ms)
            c->returns_us = max_i64(c->returns_us, t->now_us + t->response_delay_ms * 1000);
        push(t,
             (struct trio_item){.kind = TRIO_RESPONSE,
                                .node = c->from,
                                .life = t->node[c->from].life,
                                .conn = c->id,
                                .frame = frame},
             later(t, &c->returns_us));
    }
}

static void effect_peer_send(struct trio *t, int32_t node, const struct effect *e)
{
    struct trio_conn *c = conn_between(t, node, e->node);
    if (!c) {
        c = conn_make(t, node, e->node);
        open_to(t, c);
    }
    send_to(t, c, gather(t, node, e));
}

static void effect_disk(struct trio *t, int32_t node, struct effect *e)
{
    bool syncs = e->op.kind != DISK_WRITE;
    sim_disk_submit_one(t->node[node].disk, &e->op);
    e->op.part = NULL;
    e->op.parts_n = 0;
    push(t, (struct trio_item){.kind = TRIO_DISK, .node = node, .life = t->node[node].life},
         syncs ? t->sync_delay_ms * 1000 + 500 + (int64_t)trio_random(t, 1000)
               : 20 + (int64_t)trio_random(t, 100));
}

static void effect_one(struct trio *t, int32_t node, struct effect *e)
{
    struct trio_conn *c;
    switch (e->kind) {
    case EFFECT_SEND:
        effect_send(t, node, e);
        break;
    case EFFECT_CLOSE:
        conn_end(t, conn_of(t, e->conn));
        break;
    case EFFECT_DISK:
        effect_disk(t, node, e);
        break;
    case EFFECT_CATALOGUE:
        push(t, (struct trio_item){.kind = TRIO_DECIDE, .node = node, .request = e->request},
             (int64_t)trio_random(t, 2000) + 100);
        e->request = NULL;
        break;
    case EFFECT_PEER_SEND:
        effect_peer_send(t, node, e);
        break;
    case EFFECT_PEER_CLOSE:
        c = conn_between(t, node, e->node);
        if (c && (t->response_delay_ms ||
                  t->link_bytes_per_s)) /* its own close does not wait for the responses */
            c->returns_us = t->now_us;
        if (c)
            conn_end(t, c);
        break;
    case EFFECT_WORK:
        push(t,
             (struct trio_item){
                 .kind = TRIO_WORK, .node = node, .life = t->node[node].life, .work = e->work},
             1000);
        e->work = NULL;
        break;
    case EFFECT_READ:
    case EFFECT_RESUME:
    case EFFECT_TIER:
    case EFFECT_JUDGE:
    case EFFECT_REJECTION:
    case EFFECT_SPAN:
    case EFFECT_TRACE_NOTE:
    case EFFECT_GROUP_DONE:
    case EFFECT_VIEW_ENFORCED:
    case EFFECT_ADMIT:
        break;
    case EFFECT_FATAL:
        fail_msg("node %d: %s", node, e->message);
    }
}

static void event(struct trio *t, int32_t node, struct event *ev)
{
    struct trio_node *n = &t->node[node];
    struct effects fx = n->fx;
    memset(&n->fx, 0, sizeof n->fx);
    ev->boot_ms = t->now_us / 1000;
    trace_us = t->now_us;
    trace_node = node;
    broker_step(n->broker, ev, t->now_us / 1000, &fx);
    broker_check_invariants(n->broker);
    for (size_t i = 0; i < fx.n; i++)
        effect_one(t, node, &fx.effect[i]);
    uint64_t read[16];
    size_t reads = 0;
    for (size_t i = 0; i < fx.n; i++)
        if (fx.effect[i].kind == EFFECT_READ && reads < 16)
            read[reads++] = fx.effect[i].read_id;
    effects_clear(&fx);
    n->fx = fx;
    for (size_t i = 0; i < reads; i++) /* at once */
        event(t, node, &(struct event){.kind = EVENT_READ_DONE, .id = read[i]});
}

/* ---- playing ---- */

static void item_release(struct trio_item *item)
{
    buf_unref(item->frame);
    view_unref(item->view);
    if (item->work)
        item->work->free(item->work);
    if (item->request)
        request_free(item->request);
    if (item->result) {
        result_free(item->result);
        mem_free(item->result);
    }
}

static void play_disk(struct trio *t, int32_t node)
{
    uint64_t id;
    int status;
    if (sim_disk_step(t->node[node].disk, &id, &status) && id)
        event(t, node, &(struct event){.kind = EVENT_DISK_DONE, .id = id, .status = status});
}

/* A few bytes, mostly near the front, or the end is missing. */
static void damage(struct trio *t, struct buf *frame)
{
    if (!t->garble || trio_random(t, t->garble) || frame->n < 8)
        return;
    t->garbled++;
    if (trio_random(t, 4) == 0)
        frame->n = trio_random(t, frame->n);
    uint64_t times = 1 + trio_random(t, 3);
    for (uint64_t i = 0; i < times && frame->n > 0; i++) {
        size_t within = trio_random(t, 3) && frame->n > 150 ? 150 : frame->n;
        frame->data[trio_random(t, within)] ^= (uint8_t)(1 + trio_random(t, 255));
    }
}

static void play_frame(struct trio *t, struct trio_item *item)
{
    struct trio_conn *c = conn_of(t, item->conn);
    bool back = item->kind != TRIO_FRAME;
    int32_t from = back ? c->to : c->from, to = back ? c->from : c->to;
    if (c->from > 0 && t->cut[from][to])
        c->broken = true; /* what was lost is missed by all that follows */
    if (!c->open || c->broken) {
        buf_unref(item->frame);
    } else if (item->kind == TRIO_RECEIVING) {
        event(t, item->node, &(struct event){.kind = EVENT_PEER_RECEIVING, .node = c->to});
    } else if (back) {
        damage(t, item->frame);
        event(t, item->node,
              &(struct event){.kind = EVENT_PEER_RESPONSE, .node = c->to, .frame = item->frame});
    } else {
        event(t, item->node,
              &(struct event){.kind = EVENT_REQUEST, .conn = c->id, .frame = item->frame});
    }
}

static void play_open(struct trio *t, int32_t node, uint64_t conn)
{
    const struct trio_conn *c = conn_of(t, conn);
    event(t, node,
          &(struct event){.kind = EVENT_CONN_OPEN,
                          .conn = conn,
                          .peer = SLICE_LIT("peer:1"),
                          .node = c->from > 0 ? c->from : (int32_t)c->returns_us});
}

static void play(struct trio *t, struct trio_item *item)
{
    struct trio_node *n = &t->node[item->node];
    if (item->kind == TRIO_DECIDE) {
        decide(t, item->node, item->request);
        return;
    }
    if (!n->broker || n->life != item->life) {
        if (item->kind == TRIO_OPEN)
            conn_end(t, conn_of(t, item->conn)); /* refused */
        item_release(item);
        return;
    }
    switch (item->kind) {
    case TRIO_DISK:
        play_disk(t, item->node);
        break;
    case TRIO_OPEN:
        play_open(t, item->node, item->conn);
        break;
    case TRIO_FRAME:
    case TRIO_RESPONSE:
    case TRIO_RECEIVING:
        play_frame(t, item);
        break;
    case TRIO_PEER_GONE:
        event(t, item->node,
              &(struct event){.kind = EVENT_PEER_CLOSED, .node = conn_of(t, item->conn)->to});
        break;
    case TRIO_CONN_GONE:
        event(t, item->node, &(struct event){.kind = EVENT_CONN_CLOSED, .conn = item->conn});
        break;
    case TRIO_VIEW:
        event(t, item->node, &(struct event){.kind = EVENT_VIEW, .view = item->view});
        break;
    case TRIO_RESULT:
        event(t, item->node, &(struct event){.kind = EVENT_CATALOGUE, .result = item->result});
        break;
    case TRIO_WORK:
        item->work->run(item->work);
        event(t, item->node, &(struct event){.kind = EVENT_WORKED, .work = item->work});
        break;
    case TRIO_DECIDE:
        break;
    }
}

/* The node whose clock rings first, if that is before the next item. */
static int32_t next_tick(const struct trio *t, int64_t *at_us)
{
    int32_t who = 0;
    *at_us = t->heap_n ? t->heap[0].at_us : INT64_MAX;
    for (int32_t n = 1; n <= t->nodes_n; n++) {
        if (!t->node[n].broker)
            continue;
        int64_t ms = broker_deadline_ms(t->node[n].broker);
        if (ms < INT64_MAX / 1000 && ms * 1000 < *at_us) {
            *at_us = ms * 1000;
            who = n;
        }
    }
    return who;
}

bool trio_step(struct trio *t)
{
    int64_t at;
    int32_t ticks = next_tick(t, &at);
    if (at == INT64_MAX)
        return false;
    if (t->now_us < at)
        t->now_us = at;
    if (ticks) {
        event(t, ticks, &(struct event){.kind = EVENT_TICK});
        return true;
    }
    struct trio_item item = pop(t);
    play(t, &item);
    return true;
}

void trio_run_ms(struct trio *t, int64_t ms)
{
    int64_t until = t->now_us + ms * 1000, at;
    for (;;) {
        next_tick(t, &at);
        if (at > until || !trio_step(t))
            break;
    }
    if (t->now_us < until)
        t->now_us = until;
}

/* ---- life ---- */

static void start(struct trio *t, int32_t node)
{
    struct trio_node *n = &t->node[node];
    struct broker_config config = {
        .node_id = node,
        .advertised_host = SLICE_LIT("localhost"),
        .advertised_port = 9000,
        .max_request_bytes = 16 << 20,
        .fetch_max_bytes = 16 << 20,
        .replay_memory_bytes = 1 << 20,
        .broker_epoch = n->epoch + n->ahead,
        .replica_lag_ms = t->lag_ms,
        .lease_checked = t->lease_checked,
        .groups = t->group_config,
        .scrub_bytes = t->scrub_bytes,
        .scrub_interval_ms = 10000,
        .seed = trio_random(t, 0),
        .handlers = kafka_handlers,
    };
    struct store_config store = store_config_default();
    struct err err = {0};
    store.journal_file_bytes = 256 << 10;
    store.journal_total_bytes = 2 << 20;
    store.group_max_bytes = 64 << 10;
    store.segment_bytes = 64 << 10;
    store.repairs_missing = true;
    store.seed = trio_random(t, 0);
    n->life++;
    if (broker_new(&n->broker, &config, sim_disk_disk(n->disk), &store, trio_now_ms(t), &err))
        fail_msg("node %d does not start: %s", node, err.msg);
    trio_set_full(t, node, false);
    event(t, node, &(struct event){.kind = EVENT_VIEW, .view = make_view(t)});
}

void trio_set_space(struct trio *t, int32_t node, uint64_t free_bytes, uint64_t total_bytes)
{
    event(t, node,
          &(struct event){.kind = EVENT_SPACE,
                          .free_bytes = free_bytes,
                          .total_bytes = total_bytes,
                          .watermark_bytes = 2});
}

void trio_set_full(struct trio *t, int32_t node, bool full)
{
    trio_set_space(t, node, full ? 1 : 1u << 30, 0);
}

void trio_set_isolated(struct trio *t, int32_t node, bool is_isolated)
{
    event(t, node, &(struct event){.kind = EVENT_ISOLATION, .id = is_isolated});
}

void trio_start(struct trio *t, int32_t node)
{
    if (t->node[node].ahead == 0)
        t->node[node].epoch += 10;
    start(t, node);
    trio_publish(t);
}

void trio_crash(struct trio *t, int32_t node, bool power)
{
    struct trio_node *n = &t->node[node];
    for (size_t i = 0; i < t->conns_n; i++)
        if (t->conn[i].from == node || t->conn[i].to == node)
            conn_end(t, &t->conn[i]);
    broker_free(n->broker);
    n->broker = NULL;
    if (power)
        sim_disk_power_cut_all(n->disk);
    else
        sim_disk_kill(n->disk);
}

void trio_cut(struct trio *t, int32_t node, bool cut)
{
    for (int32_t n = 1; n <= t->nodes_n; n++)
        if (n != node)
            t->cut[n][node] = t->cut[node][n] = cut;
}

static struct trio *open_trio(uint64_t seed, int nodes, int partitions, int32_t min_insync,
                              const struct group_config *groups)
{
    struct trio *t = MEM_NEW(struct trio);
    if (groups) {
        t->groups = true;
        t->group_config = *groups;
    }
    t->rng = seed;
    t->hash = 0xCBF29CE484222325u;
    t->now_us = 1700000000000000;
    t->nodes_n = nodes;
    t->parts_n = partitions;
    t->min_insync = min_insync;
    t->retention_ms = -1;
    t->lag_ms = 3000;
    arena_init(&t->arena, 0);
    if (getenv("TRIO_TRACE"))
        log_set_sink(trace, NULL, LOG_DEBUG);
    for (int i = 0; i < partitions; i++) {
        struct trio_part *p = &t->part[i];
        p->leader = 1 + i % nodes;
        for (int32_t n = 1; n <= nodes; n++)
            p->replicas.node[p->replicas.n++] = p->isr.node[p->isr.n++] = n;
    }
    for (int32_t n = 1; n <= nodes; n++) {
        t->node[n].disk = sim_disk_new(trio_random(t, 0));
        t->node[n].epoch = (uint64_t)(100 + n);
        t->node[n].hears_views = true;
    }
    for (int32_t n = 1; n <= nodes; n++)
        start(t, n);
    trio_publish(t);
    return t;
}

struct trio *trio_new(uint64_t seed, int nodes, int partitions, int32_t min_insync)
{
    return open_trio(seed, nodes, partitions, min_insync, NULL);
}

struct trio *trio_new_groups(uint64_t seed, int nodes, int partitions, int32_t min_insync,
                             const struct group_config *groups)
{
    return open_trio(seed, nodes, partitions, min_insync, groups);
}

void trio_free(struct trio *t)
{
    for (int32_t n = 1; n <= t->nodes_n; n++) {
        broker_free(t->node[n].broker);
        effects_free(&t->node[n].fx);
        sim_disk_free(t->node[n].disk);
    }
    for (size_t i = 0; i < t->heap_n; i++)
        item_release(&t->heap[i]);
    for (size_t i = 0; i < t->conns_n; i++) {
        for (size_t k = 0; k < t->conn[i].answers_n; k++)
            buf_unref(t->conn[i].answer[k]);
        mem_free(t->conn[i].answer);
    }
    mem_free(t->heap);
    arena_free(&t->arena);
    mem_free(t);
}

struct partition *trio_part(struct trio *t, int32_t node, int part)
{
    struct topic_row *row = topic_by_id(t->node[node].broker, topic_id_bytes);
    return row ? row->partition[part] : NULL;
}

bool trio_in_isr(const struct trio *t, int part, int32_t node)
{
    for (int32_t i = 0; i < t->part[part].isr.n; i++)
        if (t->part[part].isr.node[i] == node)
            return true;
    return false;
}

/* ---- clients ---- */

uint64_t trio_connect(struct trio *t, int32_t node, int32_t as)
{
    struct trio_conn *c = conn_make(t, -1, node);
    c->returns_us = as; /* a client has no way back that takes time: room for who it is */
    open_to(t, c);
    return c->id;
}

void trio_hang_up(struct trio *t, uint64_t conn)
{
    conn_end(t, conn_of(t, conn));
}

int32_t trio_send(struct trio *t, uint64_t conn, int16_t api, int16_t version, const void *req)
{
    struct bytes out = {0};
    struct wire_request_header h = {.api_key = api,
                                    .api_version = version,
                                    .correlation_id = (int32_t)t->order,
                                    .client_id = SLICE_LIT("test")};
    size_t at = wire_begin_request(&out, &h);
    assert_int_equal(wire_encode_request(api, version, req, &out), 0);
    wire_end_frame(&out, at, 0);
    send_to(t, conn_of(t, conn), buf_from(out.p + 4, out.n - 4));
    bytes_free(&out);
    return h.correlation_id;
}

void *trio_poll(struct trio *t, uint64_t conn, int16_t api, int16_t version)
{
    struct trio_conn *c = conn_of(t, conn);
    struct slice body;
    int32_t correlation_id;
    void *out;
    if (c->taken == c->answers_n)
        return NULL;
    struct slice frame = arena_copy(&t->arena, buf_bytes(c->answer[c->taken++]));
    assert_int_equal(wire_decode_response_header(frame, api, version, &correlation_id, &body, NULL),
                     0);
    assert_int_equal(wire_decode_response(api, version, body, &t->arena, &out, NULL), 0);
    return out;
}

void *trio_call(struct trio *t, uint64_t conn, int16_t api, int16_t version, const void *req)
{
    void *out = NULL;
    trio_send(t, conn, api, version, req);
    TRIO_UNTIL(t, 20000, (out = trio_poll(t, conn, api, version)) != NULL);
    return out;
}

void trio_produce(struct trio *t, uint64_t conn, int part, int16_t acks, int32_t timeout_ms,
                  int64_t pid, int32_t sequence, const char *value)
{
    struct wire_batch_builder bb;
    struct bytes batch = {0};
    wire_batch_builder_init(&bb, 0);
    bb.producer_id = pid;
    bb.producer_epoch = pid >= 0 ? 0 : -1;
    bb.base_sequence = pid >= 0 ? sequence : -1;
    wire_batch_builder_add(&bb, trio_now_ms(t), SLICE_NULL, slice_str(value), NULL, 0);
    assert_int_equal(wire_batch_builder_finish(&bb, &batch, NULL), 0);
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    struct wire_produce_request_topic topic = wire_produce_request_topic_default;
    struct wire_produce_request req = wire_produce_request_default;
    p.index = part;
    p.records = bytes_slice(&batch);
    topic.name = SLICE_LIT("t");
    topic.partition_data = &p;
    topic.partition_data_n = 1;
    req.acks = acks;
    req.timeout_ms = timeout_ms;
    req.topic_data = &topic;
    req.topic_data_n = 1;
    trio_send(t, conn, WIRE_PRODUCE, 10, &req);
    bytes_free(&batch);
    wire_batch_builder_free(&bb);
}

struct wire_produce_response_partition *trio_produced(struct trio *t, uint64_t conn)
{
    struct wire_produce_response *r = trio_poll(t, conn, WIRE_PRODUCE, 10);
    return r ? &r->responses[0].partition_responses[0] : NULL;
}

struct wire_produce_response_partition *trio_put(struct trio *t, uint64_t conn, int part,
                                                 int16_t acks, int64_t pid, int32_t sequence,
                                                 const char *value)
{
    struct wire_produce_response_partition *r = NULL;
    trio_produce(t, conn, part, acks, 30000, pid, sequence, value);
    TRIO_UNTIL(t, 40000, (r = trio_produced(t, conn)) != NULL);
    return r;
}

struct wire_fetch_response_partition *trio_fetch(struct trio *t, uint64_t conn, int part,
                                                 int64_t offset)
{
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic topic = wire_fetch_request_topic_default;
    struct wire_fetch_request req = wire_fetch_request_default;
    p.partition = part;
    p.fetch_offset = offset;
    p.partition_max_bytes = 1 << 20;
    topic.topic = SLICE_LIT("t");
    topic.partitions = &p;
    topic.partitions_n = 1;
    req.topics = &topic;
    req.topics_n = 1;
    struct wire_fetch_response *r = trio_call(t, conn, WIRE_FETCH, 12, &req);
    assert_int_equal(r->error_code, 0);
    return &r->responses[0].partitions[0];
}

struct wire_fetch_response_partition *trio_fetch_as(struct trio *t, uint64_t conn, int32_t node,
                                                    int64_t end, int32_t last_epoch)
{
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic topic = wire_fetch_request_topic_default;
    struct wire_fetch_request req = wire_fetch_request_default;
    p.current_leader_epoch = t->part[0].leader_epoch;
    p.last_fetched_epoch = last_epoch;
    p.fetch_offset = p.synced_offset = end;
    p.log_start_offset = 0;
    p.partition_max_bytes = 1 << 20;
    memcpy(topic.topic_id, topic_id_bytes, 16);
    topic.partitions = &p;
    topic.partitions_n = 1;
    req.topics = &topic;
    req.topics_n = 1;
    req.replica_state.replica_id = node;
    req.replica_state.replica_epoch = (int64_t)t->node[node].epoch;
    struct wire_fetch_response *r = trio_call(t, conn, WIRE_FETCH, 16, &req);
    assert_int_equal(r->error_code, 0);
    return &r->responses[0].partitions[0];
}

struct slice trio_log(struct trio *t, int32_t node, int part, int64_t end)
{
    struct partition *p = trio_part(t, node, part);
    struct disk *d = sim_disk_disk(t->node[node].disk);
    struct bytes all = {0};
    int64_t at = plog_start_offset(p->log);
    while (at < end) {
        struct plog_range r;
        struct wire_batch batch;
        assert_int_equal(plog_read(t->node[node].broker->store, p->log, at, 1, end, &r, NULL), 0);
        size_t n = (size_t)r.first_batch_bytes;
        bytes_reserve(&all, n);
        assert_int_equal(d->read(d, r.path, r.position, all.p + all.n, n), n);
        assert_int_equal(wire_batch_parse(slice_of(all.p + all.n, n), &batch, NULL), 0);
        all.n += n;
        at = wire_batch_last_offset(&batch) + 1;
    }
    struct slice out = arena_copy(&t->arena, slice_of(all.p ? all.p : (uint8_t *)"", all.n));
    bytes_free(&all);
    return out;
}

int64_t trio_end(struct trio *t, int32_t node, int part)
{
    return plog_stable_offset(trio_part(t, node, part)->log);
}

void trio_assert_same(struct trio *t, int part)
{
    int32_t leader = t->part[part].leader;
    int64_t end = plog_end_offset(trio_part(t, leader, part)->log);
    struct slice expect = trio_log(t, leader, part, end);
    for (int32_t n = 1; n <= t->nodes_n; n++) {
        if (!t->node[n].broker || !trio_part(t, n, part))
            continue;
        assert_int_equal(plog_end_offset(trio_part(t, n, part)->log), end);
        assert_true(slice_eq(trio_log(t, n, part, end), expect));
    }
}
