#include "harness/damage.h"
#include "harness/erasing.h"
#include "harness/plant_scripts.h"
#include "harness/table.h"

#include "base/minmax.h"
#include "broker/partitions/repair/repair_state.h"
#include "log/clean.h"
#include "log/internal.h"
#include "log/repair.h"

#include <stdio.h>

enum {
    WOUNDS_MAX = 24,
    WOUND_BYTES = 700,
    MEAN_US = 150000, /* between two tries */
    RECHECK_MS = 200, /* the world's minute is short */
};

/* Changed bytes, until their offsets can be read again or are gone. */
struct wound {
    int node;
    struct plog_id id;
    int64_t first, next;
    char path[DISK_PATH_MAX];
    uint64_t position;
    size_t n;
    uint8_t was[WOUND_BYTES], is[WOUND_BYTES];
};

struct damage {
    struct wound wound[WOUNDS_MAX];
    size_t n;
    int hidden; /* the node whose wounds are */
    int64_t (*read)(struct disk *d, const char *path, uint64_t offset, void *p, size_t n);
};

static struct damage *played; /* one cluster at a time */

void damage_open(struct cluster *c)
{
    played = c->damage = MEM_NEW(struct damage);
}

void damage_free(struct cluster *c)
{
    mem_free(c->damage);
}

void damage_configure(const struct cluster *c, struct broker_config *config,
                      struct store_config *store)
{
    store->recheck_ms = c->damage ? RECHECK_MS : 0;
    if (!c->damage)
        return;
    store->index_interval_bytes = c->options.seed % 2 ? 256 : 4096;
    config->scrub_bytes = 100 << 10;
    config->scrub_interval_ms = 4000;
}

/* ---- what the checks see ---- */

static int64_t read_unchanged(struct disk *d, const char *path, uint64_t offset, void *p, size_t n)
{
    int64_t got = played->read(d, path, offset, p, n);
    uint8_t *bytes = p;
    for (const struct wound *w = played->wound; got > 0 && w < played->wound + played->n; w++) {
        if (w->node != played->hidden || strcmp(w->path, path) != 0)
            continue;
        for (size_t i = 0; i < w->n; i++) {
            uint64_t at = w->position + i - offset; /* wraps below the offset */
            if (at < (uint64_t)got && bytes[at] == w->is[i])
                bytes[at] = w->was[i];
        }
    }
    return got;
}

void damage_hide(struct cluster *c, struct sim_node *n, bool hidden)
{
    struct disk *d = sim_disk_disk(n->disk);
    if (!c->damage)
        return;
    if (hidden)
        c->damage->read = d->read;
    c->damage->hidden = n->at;
    d->read = hidden ? read_unchanged : c->damage->read;
}

static bool is_wounded(const struct damage *all, int node, const struct plog_id *id, int64_t first,
                       int64_t next)
{
    for (const struct wound *w = all->wound; w < all->wound + all->n; w++)
        if (w->node == node && memcmp(&w->id, id, sizeof *id) == 0 && w->first < next &&
            first < w->next)
            return true;
    return false;
}

bool damage_is_on(const struct cluster *c, const struct sim_node *n)
{
    for (size_t i = 0; c->damage && i < c->damage->n; i++)
        if (c->damage->wound[i].node == n->at)
            return true;
    return false;
}

bool damage_is_in(const struct cluster *c, const struct sim_node *n, struct plog *log)
{
    return c->damage &&
           (plog_has_damage(log) || is_wounded(c->damage, n->at, plog_id(log), 0, INT64_MAX));
}

/* 16: a batch that is sent is as it was written. */
void damage_check_sent(struct cluster *c, struct sim_node *n, const struct plog_range *range,
                       struct slice bytes)
{
    if (!c->damage)
        return;
    uint8_t *unchanged = mem_alloc(bytes.n + 1);
    struct disk *d = sim_disk_disk(n->disk);
    damage_hide(c, n, true);
    d->read(d, range->path, range->position, unchanged, bytes.n);
    damage_hide(c, n, false);
    bool intact = memcmp(unchanged, bytes.p, bytes.n) == 0;
    mem_free(unchanged);
    struct wire_batch b;
    while (intact && bytes.n) {
        intact = wire_batch_parse(bytes, &b, NULL) == 0 && wire_batch_crc_ok(&b);
        bytes = intact ? slice_of(bytes.p + b.bytes.n, bytes.n - b.bytes.n) : bytes;
    }
    if (!intact)
        cluster_violation(c, "node %d serves damaged bytes of %s from offset %lld", n->at + 1,
                          range->path, (long long)range->first_offset);
}

/* ---- healing ---- */

/* Of one batch, without telling the broker of any damage. */
static bool batch_at(struct cluster *c, struct sim_node *n, struct plog *log, int64_t offset,
                     struct plog_range *range)
{
    damage_hide(c, n, true);
    int code = damage_true_read(n->broker->store, log, offset, range);
    damage_hide(c, n, false);
    return code == 0 && range->size_bytes > 0;
}

/* The file is compared, too: a batch below the log start may be in the way of others. */
static bool has_healed(struct cluster *c, const struct wound *w)
{
    struct sim_node *n = &c->node[w->node];
    struct disk *d = sim_disk_disk(n->disk);
    struct plog_range range;
    struct plog *log = n->up ? store_find(n->broker->store, &w->id) : NULL;
    if (!log)
        return n->up;
    int64_t at = w->first > plog_start_offset(log) ? w->first : plog_start_offset(log);
    for (; at < w->next && at < plog_end_offset(log); at = range.next_offset)
        if (!batch_at(c, n, log, at, &range) || plog_range_check(d, &range, NULL))
            return false;
    return true;
}

static bool is_below_start(struct cluster *c, const struct wound *w)
{
    struct sim_node *n = &c->node[w->node];
    struct disk *d = sim_disk_disk(n->disk);
    struct plog *log = n->up ? store_find(n->broker->store, &w->id) : NULL;
    return log && w->first < plog_start_offset(log) && d->size(d, w->path) > 0;
}

/* One below the log start is not repaired, and stays hidden from the checks. */
static void forget_healed(struct cluster *c)
{
    struct damage *all = c->damage;
    for (size_t i = all->n; i--;)
        if (!is_below_start(c, &all->wound[i]) && has_healed(c, &all->wound[i]))
            all->wound[i] = all->wound[--all->n];
}

bool damage_is_healed(struct cluster *c, char *why, size_t size)
{
    for (size_t i = 0; c->damage && i < c->damage->n; i++) {
        const struct wound *w = &c->damage->wound[i];
        if (has_healed(c, w))
            continue;
        snprintf(why, size, "offsets %lld to %lld of %.80s stay damaged on node %d",
                 (long long)w->first, (long long)w->next - 1, w->path, w->node + 1);
        return false;
    }
    for (int i = 0; c->damage && i < c->nodes; i++) {
        struct store *s = c->node[i].up ? c->node[i].broker->store : NULL;
        for (struct plog *log = s ? store_next(s, NULL) : NULL; log; log = store_next(s, log)) {
            if (!plog_has_damage(log))
                continue;
            snprintf(why, size, "node %d takes a replica for damaged", i + 1);
            return false;
        }
    }
    return true;
}

/* ---- wounding ---- */

/* Replicas that are compacted differently cannot always be put together from their parts. */
static bool is_whole(struct cluster *c, struct sim_node *n, struct plog *log,
                     const struct partition *own)
{
    const struct view *view = catalogue_view(c->truth);
    const struct view_partition *v =
        &view_topic_by_id(view, &own->topic->id)->partition[own->index];
    view_unref(view); /* its catalogue keeps it */
    return !damage_is_in(c, n, log) && view_ids_have(v->isr, v->isr_n, n->at + 1);
}

/* Has every replica applied all tombstones that any has purged, or can purge after its round? */
static bool are_compacted_alike(struct cluster *c, const struct partition *own)
{
    for (int32_t i = 0; i < own->view->replicas_n; i++) {
        const struct sim_node *n = &c->node[own->view->replicas[i] - 1];
        const struct plog *log = n->up ? store_find(n->broker->store, plog_id(own->log)) : NULL;
        if (!log || log->cleaned != own->log->cleaned ||
            max_i64(log->purged, log->clean_goal) > log->cleaned)
            return false;
    }
    return true;
}

static bool has_other_copy(struct cluster *c, const struct wound *w, const struct partition *own)
{
    for (int i = 0; i < c->nodes; i++) {
        struct sim_node *n = &c->node[i];
        struct plog *log = n->up && i != w->node ? store_find(n->broker->store, &w->id) : NULL;
        const struct plog_damage *d = log ? plog_damage_from(log, w->first) : NULL;
        if (log && view_ids_have(own->view->replicas, own->view->replicas_n, i + 1) &&
            plog_start_wanted(log) <= w->first && plog_stable_offset(log) >= w->next &&
            plog_epoch_at(log, w->next - 1) == plog_epoch_at(own->log, w->next - 1) &&
            !is_wounded(c->damage, i, &w->id, w->first, w->next) && (!d || d->first >= w->next) &&
            (!own->topic->view->compaction.on || is_whole(c, n, log, own) ||
             are_compacted_alike(c, own) || known_fault_has_script() ||
             !known_fault_is_exempt(FAULT_repair_of_compacted)))
            return true;
    }
    return false;
}

/* Often one that is damaged elsewhere already. */
static struct plog *choose_log(struct cluster *c, struct store *s)
{
    struct plog *chosen = NULL;
    uint64_t seen = 0;
    if (c->damage->n && cluster_random(c, 2))
        return store_find(s, &c->damage->wound[cluster_random(c, c->damage->n)].id);
    for (struct plog *log = store_next(s, NULL); log; log = store_next(s, log))
        if (plog_size_bytes(log) && cluster_random(c, ++seen) == 0)
            chosen = log;
    return chosen;
}

/* One batch, or a few that follow each other, whose last check has expired: within that time
 * changed bytes may be served. Returns their bytes, 0 if there are none. */
static uint64_t choose_batches(struct cluster *c, struct sim_node *n, struct plog *log,
                               struct wound *w)
{
    struct plog_range range;
    int64_t start = plog_start_wanted(log), offsets = plog_stable_offset(log) - start;
    uint64_t bytes = 0, batches = cluster_random(c, 4) ? 1 : 2 + cluster_random(c, 3);
    if (offsets <= 0)
        return 0;
    offsets = cluster_random(c, 3) || offsets < 30 ? offsets : 30; /* or near the end */
    w->next = plog_stable_offset(log) - 1 - (int64_t)cluster_random(c, (uint64_t)offsets);
    while (batches-- && batch_at(c, n, log, w->next, &range) && !range.verified &&
           range.first_offset >= start && (!bytes || strcmp(range.path, w->path) == 0)) {
        if (!bytes) {
            w->first = range.first_offset;
            w->position = range.position;
            memcpy(w->path, range.path, sizeof w->path);
        }
        w->next = range.next_offset;
        bytes += range.size_bytes;
    }
    return bytes;
}

/* A bit of a header or of any byte, or a run of zeros or of noise. */
static void change_bytes(struct cluster *c, struct sim_node *n, struct wound *w, uint64_t bytes)
{
    struct disk *d = sim_disk_disk(n->disk);
    uint64_t kind = cluster_random(c, 5);
    uint64_t at = cluster_random(c, kind == 0 ? 27 : kind == 1 ? WIRE_BATCH_HEADER_BYTES : bytes);
    w->position += at;
    w->n =
        kind < 3 ? 1 : 1 + cluster_random(c, bytes - at < WOUND_BYTES ? bytes - at : WOUND_BYTES);
    ASSERT(d->read(d, w->path, w->position, w->was, w->n) == (int64_t)w->n);
    for (size_t i = 0; i < w->n; i++) {
        w->is[i] = kind < 3    ? (uint8_t)(w->was[i] ^ 1u << cluster_random(c, 8))
                   : kind == 3 ? 0
                               : (uint8_t)cluster_random(c, 256);
        sim_disk_poke(n->disk, w->path, w->position + i, w->was[i] ^ w->is[i]);
    }
    cluster_trace(c, "node %d: %zu bytes at %llu of %s change (offsets %lld to %lld)", n->at + 1,
                  w->n, (unsigned long long)w->position, w->path, (long long)w->first,
                  (long long)w->next - 1);
}

static void change_index(struct cluster *c, struct sim_node *n, const struct wound *w)
{
    char path[DISK_PATH_MAX + 8];
    struct disk *d = sim_disk_disk(n->disk);
    snprintf(path, sizeof path, "%.*s.index", (int)(strlen(w->path) - strlen(".log")), w->path);
    int64_t size = d->size(d, path);
    if (size > 0)
        sim_disk_poke(n->disk, path, cluster_random(c, (uint64_t)size), 0x10);
}

static void wound_one(struct cluster *c)
{
    struct damage *all = c->damage;
    struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    struct plog *log = n->up && !n->broker->reads.n ? choose_log(c, n->broker->store) : NULL;
    if (!log || !plog_user(log) || all->n == WOUNDS_MAX)
        return;
    struct wound *w = &all->wound[all->n];
    *w = (struct wound){.node = n->at, .id = *plog_id(log)};
    uint64_t bytes = choose_batches(c, n, log, w);
    if (!bytes || is_wounded(all, n->at, &w->id, w->first, w->next) ||
        !has_other_copy(c, w, plog_user(log)))
        return;
    change_bytes(c, n, w, bytes);
    all->n++;
    c->result->wounds++;
    if (cluster_random(c, 4) == 0)
        change_index(c, n, w);
    if (cluster_random(c, 16) == 0) { /* it is found after a start */
        node_kill(c, n, cluster_random(c, 2));
        cluster_push(c, (struct item){.kind = ITEM_START, .node = n->at},
                     cluster_between(c, 10000, 500000));
    }
}

void damage_tick(struct cluster *c, int64_t step_us)
{
    if (!c->damage)
        return;
    forget_healed(c);
    if (c->now_us < c->faults_end_us && !known_fault_has_script() &&
        cluster_random(c, MEAN_US) < (uint64_t)step_us)
        wound_one(c);
}

/* ---- the case of a known fault ---- */

/* The i-th replica of the compacted topic; *log is NULL if it has none yet. */
static struct sim_node *table_replica(struct cluster *c, int i, struct plog **log)
{
    const struct view *v = catalogue_view(c->truth);
    const struct view_topic *t = view_topic_by_name(v, SLICE_LIT(TABLE_TOPIC));
    struct sim_node *n = t ? &c->node[t->partition->replicas[i] - 1] : NULL;
    const struct topic_row *row = n && n->up ? topic_by_name(n->broker, t->name) : NULL;
    view_unref(v);
    *log = row && row->partition[0] ? row->partition[0]->log : NULL;
    return n;
}

/* Every replica has purged tombstones, and has enough records that it has not compacted yet. */
static bool table_is_partly_compacted(struct cluster *c)
{
    enum { UNCOMPACTED_MIN = 20 };
    struct plog *log;
    for (int i = 0; i < REPLICATION; i++)
        if (!table_replica(c, i, &log) || !log || plog_purged_offset(log) <= 0 ||
            plog_high_watermark(log) < plog_cleaned_offset(log) + UNCOMPACTED_MIN)
            return false;
    return exact_is_in_sync(c);
}

static void wound_batch(struct cluster *c, struct sim_node *n, struct plog *log, int64_t offset)
{
    struct plog_range range;
    struct wound *w = &c->damage->wound[c->damage->n];
    if (!batch_at(c, n, log, offset, &range))
        return;
    *w = (struct wound){.node = n->at,
                        .id = *plog_id(log),
                        .first = range.first_offset,
                        .next = range.next_offset,
                        .position = range.position};
    memcpy(w->path, range.path, sizeof w->path);
    if (!has_other_copy(c, w, plog_user(log)))
        return;
    change_bytes(c, n, w, range.size_bytes);
    n->stalled_until_us = c->now_us + (int64_t)RECHECK_MS * 1500; /* until its checks expire */
    c->damage->n++;
    c->result->wounds++;
}

/* Two replicas stand still while the first purges further tombstones. It is then damaged at its
 * start or just before their damage, and they are where they have yet to
 * compact. Each offset keeps an intact copy. */
static void damage_compacted_replicas(struct cluster *c, bool at_start)
{
    enum { STALL_MS = 3000 };
    struct sim_node *n[REPLICATION];
    struct plog *log[REPLICATION];
    int64_t uncompacted = 0;
    if (!script_await(c, table_is_partly_compacted))
        return;
    for (int i = 0; i < REPLICATION; i++)
        n[i] = table_replica(c, i, &log[i]);
    for (int i = 1; i < REPLICATION; i++) {
        n[i]->stalled_until_us = c->now_us + (int64_t)(STALL_MS + 100) * 1000;
        uncompacted = max_i64(uncompacted, plog_cleaned_offset(log[i]));
    }
    script_wait(c, STALL_MS);
    struct plog_range range;
    if (plog_purged_offset(log[0]) <= uncompacted ||
        !batch_at(c, n[0], log[0], uncompacted, &range) || (!at_start && range.first_offset == 0))
        return;
    for (int i = 0; i < REPLICATION; i++)
        wound_batch(c, n[i], log[i], i > 0 ? uncompacted : at_start ? 0 : range.first_offset - 1);
    script_wait(c, 1000);
}

void script_damage_compacted_start(struct cluster *c)
{
    damage_compacted_replicas(c, true);
}

void script_damage_compacted_replicas(struct cluster *c)
{
    damage_compacted_replicas(c, false);
}

/* ---- the script of a planted bug ---- */

static bool has_personal_records(struct cluster *c)
{
    return erasing->place[ERASING_LOG].facts.n >= ERASING_KEYS && exact_is_in_sync(c);
}

static struct sim_node *erasing_leader(struct cluster *c)
{
    return &c->node[erasing_topic(c, ERASING_LOG)->partition->leader - 1];
}

static bool leader_has_erased(struct cluster *c)
{
    const struct partition *p = erasing_partition(erasing_leader(c), ERASING_LOG);
    const struct partition_erasures *e = view_erased(p->topic->view, 0);
    return e && e->range_n > 0 && plog_erased(p->log).finished >= e->range[e->range_n - 1].sequence;
}

/* A batch from which the leader has erased a record is damaged. The other replicas get their views
 * late, so their copies still have the record. */
void script_repair_erased_batch(struct cluster *c)
{
    erasing->leave_us = INT64_MAX;
    if (!script_await(c, has_personal_records))
        return;
    for (struct sim_node *n = c->node; n < c->node + c->nodes; n++)
        if (n != erasing_leader(c))
            n->view_us = c->now_us + 4000000;
    erasing->leave_us = c->now_us;
    if (!script_await(c, leader_has_erased))
        return;
    erasing->leave_us = INT64_MAX; /* a further erasure would remove the record again */
    const struct partition *p = erasing_partition(erasing_leader(c), ERASING_LOG);
    const struct partition_erasures *e = view_erased(p->topic->view, 0);
    int64_t offset = e->range[e->range_n - 1].last;
    wound_batch(c, erasing_leader(c), p->log, offset);
    plog_suspect(p->log, offset, offset + 1); /* instead of a wait for the scrub */
    script_wait(c, 2000);
}
