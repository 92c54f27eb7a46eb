/* What must hold in the simulated cluster, whatever happens (docs/internals/invariants.md). */
#include "harness/cluster_impl.h"
#include "harness/damage.h"
#include "harness/tiered.h"

#include "broker/partitions/standing.h"

#include <stdio.h>

static const struct view *newest_view(const struct cluster *c)
{
    return catalogue_view(c->truth);
}

int true_coordinator(const struct cluster *c, const char *group)
{
    const struct view *v = newest_view(c);
    const struct view_topic *t = view_topic_by_name(v, SLICE_LIT(VIEW_GROUPS_TOPIC));
    int leader =
        t ? t->partition[group_shard_of(slice_str(group), t->partitions_n)].leader - 1 : -1;
    view_unref(v);
    return leader;
}

const struct view_partition *truth(struct cluster *c, int partition)
{
    /* Borrowed from the newest view, which its catalogue keeps. */
    const struct view *v = newest_view(c);
    int32_t index;
    const struct view_topic *t = view_topic_by_id(v, &c->topic[client_place(partition, &index)]);
    const struct view_partition *p =
        t && !t->deleted && index < t->partitions_n ? &t->partition[index] : NULL;
    view_unref(v);
    return p;
}

struct partition *node_partition(struct cluster *c, struct sim_node *n, int partition)
{
    int32_t index;
    int place = client_place(partition, &index);
    if (!n->broker || !c->topics_made)
        return NULL;
    uint64_t version = n->broker->view ? n->broker->view->version : 0;
    if (n->rows_life != n->life || n->rows_version != version)
        memset(n->row, 0, sizeof n->row);
    n->rows_life = n->life;
    n->rows_version = version;
    if (!n->row[place])
        n->row[place] = topic_by_id(n->broker, c->topic[place].bytes);
    const struct topic_row *t = n->row[place];
    return t && index < t->partitions_n ? t->partition[index] : NULL;
}

/* What min.insync.replicas says. */
static int copies_of(int partition)
{
    return partition == GOVERNED ? 1 : MIN_INSYNC;
}

static struct value *value_at(struct history *h, int64_t offset)
{
    if (offset >= h->cap) {
        int64_t cap = h->cap ? h->cap : 256;
        while (cap <= offset)
            cap *= 2;
        h->value = mem_realloc(h->value, (size_t)cap * sizeof *h->value);
        memset(h->value + h->cap, 0, (size_t)(cap - h->cap) * sizeof *h->value);
        h->cap = cap;
    }
    if (offset >= h->n)
        h->n = offset + 1;
    return &h->value[offset];
}

/* ---- after each step ---- */

struct scan {
    struct cluster *c;
    struct sim_node *n;
    struct history *h;
    int partition;
    int64_t next;
};

/* 4: two replicas with the same epoch and offset hold the same batch. */
static bool scan_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct scan *s = arg;
    struct wire_batch b;
    if (wire_batch_parse(bytes, &b, NULL)) {
        cluster_violation(s->c, "node %d holds a batch that cannot be read", s->n->at + 1);
        return false;
    }
    int64_t key[2] = {base_offset, b.partition_leader_epoch};
    uintptr_t digest = (uintptr_t)hash_bytes(bytes, 1) | 1;
    struct slice name = slice_of(key, sizeof key);
    uintptr_t old = (uintptr_t)map_get(&s->h->batches, name);
    if (!old)
        map_put(&s->h->batches, name, (void *)digest);
    else if (old != digest)
        cluster_violation(s->c, "partition %d, offset %lld of epoch %d: node %d has another batch",
                          s->partition, (long long)base_offset, b.partition_leader_epoch,
                          s->n->at + 1);
    if (base_offset != s->next && base_offset > s->next)
        cluster_violation(s->c, "partition %d: node %d has a gap at %lld", s->partition,
                          s->n->at + 1, (long long)s->next);
    s->next = base_offset + wire_batch_offsets(&b);
    return true;
}

/* Has the leader deleted all below this offset? Then a replica that has parted from it may begin
 * anew. */
static bool gone_anyway(struct cluster *c, int partition, int64_t offset)
{
    const struct view_partition *v = truth(c, partition);
    struct partition *leader =
        v && v->leader > 0 ? node_partition(c, &c->node[v->leader - 1], partition) : NULL;
    return leader && leader->start_wish >= offset;
}

static void check_log(struct cluster *c, struct sim_node *n, int partition, struct partition *p)
{
    struct seen *seen = &n->seen[partition];
    struct err err = {0};
    int64_t end = plog_end_offset(p->log), stable = cluster_stable_offset(p->log);
    int64_t hw = plog_high_watermark(p->log);
    seen->durable = stable;
    seen->start = plog_start_offset(p->log);
    if (end < seen->checked) {
        c->result->truncations++;
        seen->checked = end;
    }
    if (end < seen->high_watermark && !gone_anyway(c, partition, seen->high_watermark)) /* 10 */
        cluster_violation(c,
                          "partition %d: node %d drops offset %lld, below its high watermark %lld",
                          partition, n->at + 1, (long long)end, (long long)seen->high_watermark);
    if (hw > end) /* 7 */
        cluster_violation(c, "partition %d: node %d has high watermark %lld beyond its end %lld",
                          partition, n->at + 1, (long long)hw, (long long)end);
    bool leads = p->view->leader == n->at + 1;
    if (leads && seen->led_epoch == p->view->leader_epoch) {
        if (hw < seen->high_watermark) /* 7 */
            cluster_violation(c, "partition %d: the high watermark of leader %d goes back",
                              partition, n->at + 1);
        if (hw > seen->high_watermark && p->view->isr_n < copies_of(partition)) /* 8 */
            cluster_violation(c, "partition %d: the high watermark moves with %d in sync",
                              partition, p->view->isr_n);
    }
    seen->led_epoch = leads ? p->view->leader_epoch : -1;
    seen->high_watermark = hw;
    if (partition == DELETED && leads && tiered_log_start(c, p->log) < c->delete_told &&
        truth(c, partition)->leader == n->at + 1 && standing_may_lead(p)) /* 13 */
        cluster_violation(c, "partition %d: leader %d starts at %lld, a client was told %lld",
                          partition, n->at + 1, (long long)plog_start_offset(p->log),
                          (long long)c->delete_told);
    /* 14: in the world's minute nothing is too old, whatever clocks say that were set on the way.
     */
    if (partition != DELETED && !c->options.retention_bytes && tiered_log_start(c, p->log) > 0)
        cluster_violation(c, "partition %d: node %d has deleted all below %lld", partition,
                          n->at + 1, (long long)plog_start_offset(p->log));
    if (seen->checked < plog_start_offset(p->log))
        seen->checked = plog_start_offset(p->log);
    if (stable <= seen->checked)
        return;
    struct scan s = {c, n, &c->history[partition], partition, seen->checked};
    if (plog_scan(n->broker->store, p->log, seen->checked, scan_batch, &s, &err) == 0)
        seen->checked = stable;
    else if (!damage_is_in(c, n, p->log))
        cluster_violation(c, "node %d cannot read its log: %s", n->at + 1, err.msg);
}

void check_replicas(struct cluster *c, struct sim_node *n)
{
    /* A pair of sites takes many more steps, and does not have these partitions. */
    if (!c->other || c->order % 8 == 0)
        broker_check_invariants(n->broker);
    for (int i = 0; i < PARTITIONS && !c->other && !c->result->violated; i++) {
        struct partition *p = node_partition(c, n, i);
        if (p)
            check_log(c, n, i, p);
    }
}

/* A crash may take what was not synced, but nothing else: the marks of memory are forgotten. */
void check_crashed(struct cluster *c, struct sim_node *n)
{
    (void)c;
    for (int i = 0; i < PARTITIONS; i++) {
        struct seen *seen = &n->seen[i];
        if (seen->checked > seen->durable)
            seen->checked = seen->durable;
        seen->high_watermark = 0; /* written lazily: an older one comes back */
        seen->led_epoch = -1;
    }
}

/* ---- what clients hear ---- */

enum {
    UNDER_WAY_US = 4000000, /* what a node said before it lost its disk */
    AWAKE_US = 500000,      /* in which a node reads what came while it stood still */
};

/* A disk that was lost a moment ago had the record when the leader counted it: what the node had
 * said of it may be under way until TCP gives up, or lie before a leader that stands still. */
static bool had_it(const struct cluster *c, const struct sim_node *n, int partition, int64_t offset)
{
    const struct seen *seen = &n->seen[partition];
    bool under_way = c->now_us - seen->lost_us < UNDER_WAY_US;
    for (int i = 0; i < c->nodes; i++) {
        int64_t still_us = c->node[i].still_us, awake_us = c->now_us - still_us;
        under_way |= still_us > seen->lost_us && awake_us >= 0 && awake_us < AWAKE_US;
    }
    return seen->lost > offset && under_way;
}

/* 1: on every in-sync replica, and synced there. */
void check_acked(struct cluster *c, struct writer *w, int number, int64_t offset)
{
    struct history *h = &c->history[w->partition];
    struct value *v = value_at(h, offset);
    uint64_t what = (uint64_t)(w - c->writer) * VALUES_MAX + (uint64_t)number + 1;
    int copies = 0;
    if (v->what && v->what != what)
        cluster_violation(c, "partition %d: offset %lld was given twice", w->partition,
                          (long long)offset);
    v->what = what;
    v->acked = true;
    const struct view_partition *p = truth(c, w->partition);
    for (int i = 0; i < c->nodes; i++) {
        struct sim_node *n = &c->node[i];
        bool has = n->seen[w->partition].durable > offset;
        copies += has || had_it(c, n, w->partition, offset);
        for (int32_t k = 0; p && k < p->isr_n; k++)
            if (p->isr[k] == i + 1 && !has && !had_it(c, n, w->partition, offset))
                cluster_violation(
                    c,
                    "partition %d: offset %lld is acknowledged, but node %d, which is "
                    "in sync, does not have it on its disk",
                    w->partition, (long long)offset, i + 1);
    }
    if (copies < copies_of(w->partition))
        cluster_violation(c, "partition %d: offset %lld is acknowledged with %d copies",
                          w->partition, (long long)offset, copies);
}

/* 9: never two values at one offset. */
void check_read(struct cluster *c, int partition, int64_t offset, struct slice value)
{
    struct value *v = value_at(&c->history[partition], offset);
    uint64_t what = value_of(value);
    if (v->what && v->what != what)
        cluster_violation(c, "partition %d: offset %lld reads %llu, and was %llu", partition,
                          (long long)offset, (unsigned long long)what, (unsigned long long)v->what);
    if (!what) /* 20, 21 */
        cluster_violation(c, "partition %d: offset %lld reads what must have been refused: %.*s",
                          partition, (long long)offset, SLICE_FMT(value));
    v->what = what;
    v->read = true;
}

int64_t told_start(const struct cluster *c, int partition, int32_t epoch)
{
    int64_t most = 0;
    for (int32_t i = 0; i <= epoch && i < EPOCHS_MAX; i++)
        if (c->history[partition].told_start[i] > most)
            most = c->history[partition].told_start[i];
    return most;
}

static bool row_has_start(const struct cluster *c, int partition, int64_t start)
{
    struct plog_id id;
    memcpy(id.topic, c->topic[client_place(partition, &id.partition)].bytes, sizeof id.topic);
    const struct tiered_partition *t = tiered_find(c, &id);
    return t && t->row.version > 0 && t->row.start >= start;
}

/* Who may lead next must have the start that was told. A disk that was lost does not count: its
 * node is on its way out of the ISR. */
static void check_start_at(struct cluster *c, int partition, int32_t node, int64_t start)
{
    const struct seen *seen = &c->node[node - 1].seen[partition];
    bool lost = c->node[node - 1].wiped || c->now_us - seen->lost_us < UNDER_WAY_US;
    if (seen->start < start && !lost && !row_has_start(c, partition, start))
        cluster_violation(c,
                          "partition %d: clients hear of log start %lld, but node %d, which may "
                          "lead next, has %lld",
                          partition, (long long)start, node, (long long)seen->start);
}

/* 13: never back, also when another replica leads. */
void check_start(struct cluster *c, int partition, int32_t epoch, int64_t start, int64_t before)
{
    struct history *h = &c->history[partition];
    const struct view_partition *p = truth(c, partition);
    if (start < before)
        cluster_violation(c, "partition %d: the log start goes back from %lld to %lld", partition,
                          (long long)before, (long long)start);
    c->result->starts += start > told_start(c, partition, EPOCHS_MAX);
    if (epoch >= 0 && epoch < EPOCHS_MAX && start > h->told_start[epoch])
        h->told_start[epoch] = start;
    for (int32_t i = 0; p && i < p->isr_n; i++)
        check_start_at(c, partition, p->isr[i], start);
    for (int32_t i = 0; p && i < p->elr_n; i++)
        check_start_at(c, partition, p->elr[i], start);
}

/* ---- at the end ---- */

bool check_whole(struct cluster *c, char *why, size_t size)
{
    for (int i = 0; i < PARTITIONS; i++) {
        const struct view_partition *v = truth(c, i);
        if (!v || v->leader < 1 || v->isr_n < v->replicas_n) {
            snprintf(why, size, "partition %d has leader %d and %d of %d in sync", i,
                     v ? v->leader : -1, v ? v->isr_n : 0, v ? v->replicas_n : 0);
            return false;
        }
        struct partition *leader = node_partition(c, &c->node[v->leader - 1], i);
        for (int32_t k = 0; k < v->replicas_n; k++) {
            struct partition *p = node_partition(c, &c->node[v->replicas[k] - 1], i);
            if (!leader || !p || plog_end_offset(p->log) != plog_end_offset(leader->log) ||
                plog_stable_offset(p->log) != plog_end_offset(leader->log) ||
                plog_high_watermark(p->log) != plog_end_offset(leader->log) ||
                plog_start_offset(p->log) != plog_start_offset(leader->log)) {
                snprintf(why, size,
                         "partition %d: node %d has %lld to %lld, leader %d %lld to %lld", i,
                         v->replicas[k], p ? (long long)plog_start_offset(p->log) : -1,
                         p ? (long long)plog_end_offset(p->log) : -1, v->leader,
                         leader ? (long long)plog_start_offset(leader->log) : -1,
                         leader ? (long long)plog_end_offset(leader->log) : -1);
                return false;
            }
        }
    }
    for (int i = 0; i < WRITERS; i++)
        if (c->writer[i].acked < c->writer[i].last)
            snprintf(why, size, "writer %d has %d of %d", i, c->writer[i].acked, c->writer[i].last);
    return true;
}

struct whole {
    struct cluster *c;
    int partition;
    int next[WRITERS];
    uint64_t hash;
};

/* The first number of a writer that the log can still have. */
static int whole_first(const struct writer *w, int64_t start)
{
    int first = 0;
    while (first < w->acked && w->offset[first] < start)
        first++;
    return first;
}

/* Numbers that belong into the other one of SPLIT and QUARANTINED. */
static void whole_skip(struct whole *w, int writer)
{
    bool breaks = w->partition == QUARANTINED;
    while ((w->partition == SPLIT || breaks) &&
           value_breaks(w->partition, w->next[writer]) != breaks)
        w->next[writer]++;
}

static void whole_record(struct whole *w, int64_t offset, struct slice value)
{
    struct cluster *c = w->c;
    uint64_t what = value_of(value);
    if (!what) {
        cluster_violation(c, "partition %d holds what must have been refused at %lld: %.*s",
                          w->partition, (long long)offset, SLICE_FMT(value));
        return;
    }
    int writer = (int)((what - 1) / VALUES_MAX), number = (int)((what - 1) % VALUES_MAX);
    if (c->misled && w->partition >= SPLIT)
        return; /* by the clock on which nodes agree, good ones were far ahead: they are put aside
                 */
    if (writer < WRITERS)
        whole_skip(w, writer);
    const struct value *v = value_at(&c->history[w->partition], offset);
    if (writer >= WRITERS || number != w->next[writer]) /* 19, 20 */
        cluster_violation(c, "partition %d: at %lld writer %d has number %d, expected %d",
                          w->partition, (long long)offset, writer, number,
                          writer < WRITERS ? w->next[writer] : -1);
    else
        w->next[writer]++;
    if (v->what && v->what != what) /* 3, 9 */
        cluster_violation(c, "partition %d: offset %lld was seen as %llu and is %llu", w->partition,
                          (long long)offset, (unsigned long long)v->what, (unsigned long long)what);
}

static bool whole_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct whole *w = arg;
    struct wire_batch b;
    struct bytes scratch = {0};
    struct slice plain;
    struct wire_record_iter it;
    struct wire_record rec;
    w->hash = w->hash * 31 + hash_bytes(bytes, 2);
    if (wire_batch_parse(bytes, &b, NULL) ||
        wire_batch_records(&b, 1 << 20, NULL, &scratch, &plain, NULL))
        return false;
    wire_record_iter_init(&it, plain, &b, w->partition != SPLIT);
    while (wire_record_next(&it, &rec, NULL) == 1)
        whole_record(w, base_offset + rec.offset_delta, rec.value);
    bytes_free(&scratch);
    return true;
}

/* A deletion that was not confirmed may have been made on some replicas only. */
static int64_t last_start(struct cluster *c, int partition, const struct view_partition *v)
{
    int64_t start = 0;
    for (int32_t k = 0; k < v->replicas_n; k++) {
        int64_t s =
            tiered_log_start(c, node_partition(c, &c->node[v->replicas[k] - 1], partition)->log);
        start = s > start ? s : start;
    }
    return start;
}

void check_end(struct cluster *c)
{
    for (int i = 0; i < PARTITIONS && !c->result->violated; i++) {
        const struct view_partition *v = truth(c, i);
        uint64_t hash = 0;
        int64_t start = last_start(c, i, v);
        for (int32_t k = 0; k < v->replicas_n; k++) {
            struct sim_node *n = &c->node[v->replicas[k] - 1];
            struct partition *p = node_partition(c, n, i);
            struct whole w = {.c = c, .partition = i};
            for (int j = 0; j < WRITERS; j++)
                w.next[j] = i == QUARANTINED ? 0 : whole_first(&c->writer[j], start);
            damage_hide(c, n, true); /* below the log start */
            if (tiered_scan(c, n, p->log, start, whole_batch, &w))
                cluster_violation(c, "node %d cannot read its log", n->at + 1);
            damage_hide(c, n, false);
            if (k && w.hash != hash) /* 18 */
                cluster_violation(c, "partition %d: nodes %d and %d differ", i, v->replicas[0],
                                  n->at + 1);
            hash = w.hash;
            for (int j = 0; j < WRITERS; j++) { /* 2 */
                whole_skip(&w, j);
                if (!(c->misled && i >= SPLIT) &&
                    c->writer[j].partition == (i == QUARANTINED ? SPLIT : i) &&
                    w.next[j] < c->writer[j].acked)
                    cluster_violation(c,
                                      "partition %d: writer %d has %d records, %d were "
                                      "acknowledged",
                                      i, j, w.next[j], c->writer[j].acked);
            }
            for (int64_t o = 0; o < c->history[i].n; o++)
                if (c->history[i].value[o].what && o >= plog_end_offset(p->log))
                    cluster_violation(c, "partition %d: offset %lld was seen and is lost", i,
                                      (long long)o);
        }
    }
}
