/* The checks of `--erase`: what each replica has lost, and what each disk still holds. */
#include "harness/damage.h"
#include "harness/erasing.h"
#include "harness/tiered.h"

#include "base/minmax.h"
#include "broker/partitions/transactions/stable.h"
#include "log/erased.h"
#include "log/wipe.h"

#include <stdio.h>

enum { LOOK_US = 500000, SCAN_US = 1000000 };

const char *erasing_topic_name(int place)
{
    return place == ERASING_LOG ? "e.log" : "e.table";
}

const struct view_topic *erasing_topic(const struct cluster *c, int place)
{
    const struct view *v = catalogue_view(c->truth);
    const struct view_topic *t = view_topic_by_name(v, slice_str(erasing_topic_name(place)));
    view_unref(v);
    return t;
}

struct partition *erasing_partition(const struct sim_node *n, int place)
{
    struct slice name = slice_str(erasing_topic_name(place));
    const struct topic_row *t = n->broker ? topic_by_name(n->broker, name) : NULL;
    return t ? t->partition[0] : NULL;
}

struct erasing_fact *erasing_fact(int place, int64_t offset, int32_t leader_epoch)
{
    int64_t key[2] = {offset, leader_epoch};
    return map_get(&erasing->place[place].facts, slice_of(key, sizeof key));
}

/* ---- walking over records ---- */

/* Returns the number of the record whose value is at `p`, or -1. */
static int32_t record_at(const uint8_t *p, size_t n)
{
    struct erasing_value value;
    if (n < sizeof value)
        return -1;
    memcpy(&value, p, sizeof value);
    return value.check == ~value.record && (size_t)value.record < erasing->records_n ? value.record
                                                                                     : -1;
}

bool erasing_walk_batch(void *walk, int64_t base_offset, struct slice bytes)
{
    struct erasing_walk *w = walk;
    struct wire_batch b;
    struct wire_record_iter it;
    struct wire_record r;
    struct bytes scratch = {0};
    if (base_offset >= w->below)
        return false;
    int more = wire_batch_parse(bytes, &b, NULL) || wire_batch_check(&b, NULL) ? -1 : 1;
    if (more == 1)
        wire_record_iter_open(&it, &b, 1 << 20, NULL, &scratch, NULL);
    while (more == 1 && (more = wire_record_next(&it, &r, NULL)) == 1) {
        int64_t offset = wire_record_offset(&b, &r);
        struct erasing_fact f = {.record = record_at(r.value.p, r.value.n),
                                 .producer_id = b.producer_id,
                                 .time_ms = wire_record_timestamp(&b, &r),
                                 .is_transactional = b.attributes & WIRE_BATCH_TRANSACTIONAL};
        if (b.attributes & WIRE_BATCH_CONTROL)
            f.record = exact_marker_commits(&b) ? ERASING_COMMIT : ERASING_ABORT;
        else if (f.record < 0)
            more = -1;
        if (more == 1 && offset >= w->from && offset < w->below)
            w->visit(w, &b, offset, &f);
    }
    bytes_free(&scratch);
    if (more)
        cluster_violation(w->c, "the batch at %lld cannot be read", (long long)base_offset);
    else
        w->next = wire_batch_last_offset(&b) + 1;
    return !more;
}

bool erasing_walk_log(struct erasing_walk *w, const struct sim_node *n)
{
    struct err err = {0};
    struct erasing_walk own = *w;
    struct plog *log = erasing_partition(n, w->place)->log;
    own.from = max_i64(w->from, plog_start_offset(log));
    if (w->reads_tier && w->c->tiered) {
        own.from = tiered_log_start(w->c, log);
        tiered_scan_archive(w->c, plog_id(log), own.from, erasing_walk_batch, &own);
    }
    int code = plog_scan(n->broker->store, log, max_i64(own.from, plog_start_offset(log)),
                         erasing_walk_batch, &own, &err);
    if (code && !damage_is_in(w->c, n, log))
        cluster_violation(w->c, "node %d cannot read its log: %s", n->at + 1, err.msg);
    w->next = own.next;
    return code == 0;
}

/* ---- facts ---- */

static void learn_fact(struct erasing_walk *w, const struct wire_batch *b, int64_t offset,
                       const struct erasing_fact *found)
{
    struct erasing_place *place = &erasing->place[w->place];
    const struct erasing_fact *known = erasing_fact(w->place, offset, b->partition_leader_epoch);
    int64_t key[2] = {offset, b->partition_leader_epoch};
    if (known && (known->record != found->record || known->time_ms != found->time_ms)) /* 112 */
        cluster_violation(w->c, "%s: offset %lld has changed", erasing_topic_name(w->place),
                          (long long)offset);
    if (known)
        return;
    struct erasing_fact *f = arena_alloc(&erasing->arena, sizeof *f);
    *f = *found;
    map_put(&place->facts, slice_of(key, sizeof key), f);
    if (f->record >= 0) {
        int64_t *newest = &place->newest[erasing->record[f->record].key];
        *newest = max_i64(*newest, offset);
    }
}

static void note_erased(int place, const struct erased_range *range)
{
    for (int64_t offset = range->first; offset <= range->last; offset++) {
        struct erasing_fact *f = erasing_fact(place, offset, range->leader_epoch);
        ASSERT(f && f->record >= 0);
        struct erasing_record *r = &erasing->record[f->record];
        f->erased = f->erased ? min_i64(f->erased, range->sequence) : range->sequence;
        r->erased = r->erased ? min_i64(r->erased, f->erased) : f->erased;
    }
}

void erasing_committed(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    for (int place = 0; place < ERASING_PLACES && view_erasure_sequence(v) > erasing->sequence;
         place++) {
        const struct partition_erasures *e = view_erased(erasing_topic(c, place), 0);
        for (size_t i = 0; e && i < e->range_n; i++)
            if (e->range[i].sequence > erasing->sequence)
                note_erased(place, &e->range[i]);
    }
    erasing->sequence = view_erasure_sequence(v);
    for (size_t i = 0; i < view_erasures_n(v); i++) {
        const struct view_erasure *e = view_erasure_at(v, i);
        struct slice reference = e->reference;
        if (erasure_is_summary(e))
            continue;
        struct erasing_person *person =
            &erasing->person[slice_take_int(&reference, ERASING_PERSONS_MAX - 1)];
        person->state = PERSON_REQUESTED;
        person->sequence = person->sequence ? person->sequence : e->sequence;
        /* An unclean election can bring records to light, and hide them again, after a search. */
        if (e->done_ms && !person->done)
            person->done = person->elections == erasing->elections ? e->sequence : INT64_MAX;
    }
    erasing_check_archive(c, v);
    view_unref(v);
}

/* ---- one replica ---- */

struct replica_look {
    const struct sim_node *n;
    const struct partition *p;
    enum { LACKS, HAS, HAS_IN_TRANSACTION } * has; /* for each offset from the log start on */
    int64_t start;
};

static void note_present(struct erasing_walk *w, const struct wire_batch *b, int64_t offset,
                         const struct erasing_fact *found)
{
    struct replica_look *l = w->arg;
    struct erasing_record *r = found->record >= 0 ? &erasing->record[found->record] : NULL;
    learn_fact(w, b, offset, found);
    l->has[offset - l->start] = found->is_transactional ? HAS_IN_TRANSACTION : HAS;
    if (r && r->seen == erasing->looks && !erasing->loses) /* 112 */
        cluster_violation(w->c, "record %d is stored twice", found->record);
    if (r)
        r->seen = erasing->looks;
}

/* Goes backwards, so that each transaction's outcome and each key's later records are known. The
 * transactional producer has one ID throughout. */
static void judge_replica(const struct erasing_walk *w, const struct replica_look *l)
{
    const struct erasing_place *place = &erasing->place[w->place];
    struct plog_erased progress = plog_erased(l->p->log);
    const char *topic = erasing_topic_name(w->place);
    int64_t erased_key[ERASING_KEYS] = {0};
    int32_t outcome = 0;
    for (int64_t at = w->below - 1; at >= l->start; at--) {
        const struct erasing_fact *f = erasing_fact(w->place, at, plog_epoch_at(l->p->log, at));
        outcome = f && f->record < 0 ? f->record : outcome;
        if (!f || f->record < 0)
            continue;
        int32_t key = erasing->record[f->record].key;
        bool has = l->has[at - l->start] != LACKS;
        bool is_compacted =
            w->place == ERASING_TABLE &&
            (place->newest[key] > at || (f->is_transactional && outcome != ERASING_COMMIT));
        const char *wrong = NULL;
        if (!has && !f->erased && !is_compacted) /* 112 */
            wrong = "is lost";
        else if (has && f->erased && f->erased <= progress.applied) /* 111 */
            wrong = "is erased, but still in the log";
        else if (has && erased_key[key] && erased_key[key] <= progress.finished) /* 113 */
            wrong = "has outlived a later record of its key that is erased";
        else if (has && f->is_transactional && outcome && /* 112 */
                 (l->has[at - l->start] == HAS_IN_TRANSACTION &&
                  partition_is_aborted(l->p, f->producer_id, at)) != (outcome == ERASING_ABORT))
            wrong = "has another outcome than its transaction";
        if (wrong)
            cluster_violation(w->c, "node %d: offset %lld of %s %s", l->n->at + 1, (long long)at,
                              topic, wrong);
        if (w->place == ERASING_TABLE && f->erased)
            erased_key[key] = erased_key[key] ? min_i64(erased_key[key], f->erased) : f->erased;
    }
}

static void look_at_replica(struct cluster *c, const struct sim_node *n, int place)
{
    const struct partition *p = erasing_partition(n, place);
    struct replica_look l = {.n = n, .p = p, .start = plog_start_offset(p->log)};
    struct erasing_walk w = {.c = c,
                             .place = place,
                             .below = min_i64(p->high_watermark, plog_stable_offset(p->log)),
                             .visit = note_present,
                             .arg = &l};
    if (w.below <= l.start || p->incomplete || damage_is_in(c, n, p->log))
        return;
    l.has = mem_zalloc((size_t)(w.below - l.start), sizeof *l.has);
    erasing->looks++;
    if (erasing_walk_log(&w, n))
        judge_replica(&w, &l);
    mem_free(l.has);
}

static void follow_replica(struct cluster *c, const struct sim_node *n, int place)
{
    struct erasing_replica *r = &erasing->place[place].replica[n->at];
    const struct partition *p = erasing_partition(n, place);
    if (!p || r->life != n->life)
        *r = (struct erasing_replica){.life = n->life};
    if (!p)
        return;
    struct erasing_walk w = {.c = c, .place = place, .below = INT64_MAX, .visit = learn_fact};
    struct plog_erased progress = plog_erased(p->log);
    r->learned = w.from = min_i64(r->learned, plog_stable_offset(p->log));
    if (r->learned < plog_stable_offset(p->log) && erasing_walk_log(&w, n))
        r->learned = plog_stable_offset(p->log);
    if (progress.applied == r->applied && progress.finished == r->finished &&
        c->now_us < r->again_us)
        return;
    r->applied = progress.applied;
    r->finished = progress.finished;
    r->again_us = c->now_us + LOOK_US;
    look_at_replica(c, n, place);
}

/* ---- one disk ---- */

/* Must a node that has confirmed this sequence be rid of the record? Until the last search, only
 * acknowledged records are sure to have been written before the first. After an unclean election,
 * a record can be stored at several offsets. */
static bool must_be_gone(const struct erasing_record *r, int64_t confirmed)
{
    const struct erasing_person *person = &erasing->person[r->person];
    if (person->done && person->done <= confirmed)
        return true;
    if (erasing->loses)
        return false;
    return (r->erased && r->erased <= confirmed) ||
           (r->offset >= 0 && person->sequence && person->sequence <= confirmed);
}

struct disk_scan {
    struct cluster *c;
    const struct sim_node *n;
    struct disk *disk;
    const char *when;
    const char *dir;
};

static void scan_bytes(const struct disk_scan *s, const char *path, struct slice bytes,
                       int64_t confirmed)
{
    const uint8_t *end = bytes.p + bytes.n;
    for (const uint8_t *p = bytes.p;
         (p = memmem(p, (size_t)(end - p), ERASING_MARK, strlen(ERASING_MARK))); p++) {
        int32_t number = record_at(p, (size_t)(end - p));
        const struct erasing_record *r = number < 0 ? NULL : &erasing->record[number];
        if (r && must_be_gone(r, confirmed)) /* 114, 120 */
            cluster_violation(s->c,
                              "node %d has confirmed, but %s has record %d (%s, offset %lld) of "
                              "person %d%s",
                              s->n->at + 1, path, number, erasing_topic_name(r->place),
                              (long long)r->offset, r->person, s->when);
    }
}

static void scan_file(const struct disk_scan *s, const char *path)
{
    int64_t size = s->disk->size(s->disk, path);
    uint8_t *bytes = mem_alloc((size_t)max_i64(size, 1));
    size = max_i64(s->disk->read(s->disk, path, 0, bytes, (size_t)size), 0);
    scan_bytes(s, path, slice_of(bytes, (size_t)size), store_wiped(s->n->broker->store));
    mem_free(bytes);
}

/* NOLINTNEXTLINE(misc-no-recursion): each level is deeper */
static void scan_entry(void *arg, const char *name)
{
    char path[DISK_PATH_MAX];
    struct disk_scan inner = *(const struct disk_scan *)arg;
    (void)snprintf(path, sizeof path, "%s/%s", inner.dir, name);
    inner.dir = path;
    if (strchr(name, '.'))
        scan_file(&inner, path);
    else
        inner.disk->list(inner.disk, path, scan_entry, &inner);
}

/* A power failure must not bring back what was removed or zeroed. */
static void scan_disk(struct cluster *c, const struct sim_node *n)
{
    for (int power_fails = 0; power_fails < 2; power_fails++) {
        struct sim_disk *copy = sim_disk_clone(n->disk, 1);
        struct disk_scan s = {c, n, sim_disk_disk(copy),
                              power_fails ? " after a power failure" : "", "journal"};
        if (power_fails)
            sim_disk_power_cut_all(copy);
        s.disk->list(s.disk, s.dir, scan_entry, &s);
        s.dir = "discarded";
        s.disk->list(s.disk, s.dir, scan_entry, &s);
        s.dir = "topics";
        s.disk->list(s.disk, s.dir, scan_entry, &s);
        sim_disk_free(copy);
    }
    erasing->scans++;
}

/* One node's confirmation holds for the whole tier. */
static void scan_store(struct cluster *c, const struct sim_node *n)
{
    const struct sim_store *store = &c->tiered->store.objects;
    const struct view *v = n->broker->view;
    int64_t confirmed = v ? view_erasure_confirmed(v, n->at + 1, ERASURE_TIER) : 0;
    if (confirmed < erasing->store.wiped ||
        (confirmed == erasing->store.wiped && c->now_us < erasing->store.again_us))
        return;
    erasing->store.wiped = confirmed;
    erasing->store.again_us = c->now_us + LOOK_US;
    for (size_t i = 0; confirmed && i < store->n; i++)
        if (!store->object[i]->is_lost && !store->object[i]->has_returned)
            scan_bytes(&(struct disk_scan){.c = c, .n = n, .when = ""},
                       strrchr(store->object[i]->name, '/'), buf_bytes(store->object[i]->body),
                       confirmed);
}

void erasing_stepped(struct cluster *c, struct sim_node *n)
{
    int64_t wiped = store_wiped(n->broker->store);
    for (int place = 0; place < ERASING_PLACES; place++)
        follow_replica(c, n, place);
    if (wiped &&
        (wiped != erasing->disk[n->at].wiped || c->now_us >= erasing->disk[n->at].again_us)) {
        erasing->disk[n->at].again_us = c->now_us + SCAN_US;
        scan_disk(c, n);
    }
    erasing->disk[n->at].wiped = wiped;
    if (c->tiered)
        scan_store(c, n);
}

void erasing_check_end(struct cluster *c)
{
    for (struct sim_node *n = c->node; n < c->node + c->nodes; n++) {
        scan_disk(c, n);
        damage_hide(c, n, true);
        for (int place = 0; place < ERASING_PLACES; place++)
            if (erasing_partition(n, place))
                look_at_replica(c, n, place);
        damage_hide(c, n, false);
    }
}
