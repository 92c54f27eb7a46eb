/* Crashes: a store runs random work over a simulated disk (a leader's and a follower's appends,
 * truncations, resets, epochs, watermarks, starts, notes, replicas that come and go), is cut at an
 * arbitrary call (power cut with any unsynced sectors lost, or SIGKILL), recovers (perhaps cut
 * again while it does), and is compared with a model of every state that it was in
 * (crash_model.h). Then it goes on, several lives per seed. Arguments: number of seeds, the first
 * one, "faults". */
#include "crash_model.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/random.h"
#include "log/tail.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum { PLOGS = 5, LIVES = 4, HELD = 16, OFFSETS_MAX = 20000 };

/* A range that was given out, as one that is being sent: its bytes never change under it. */
struct held {
    struct plog_range range;
    uint8_t *bytes; /* owned; NULL: free */
    int plog;
};

struct world {
    struct fixture fx;
    struct model_plog m[PLOGS];
    struct held held[HELD];
    uint64_t random;
    uint64_t seed;
    uint64_t recoveries, lives;
    uint64_t resumed, failed, cuts, resets, stored;
    bool is_slow;    /* syncs of the journal overlap */
    bool lost_power; /* since the last comparison */
};

static bool with_faults;

static uint64_t rnd(struct world *w, uint64_t n)
{
    return random_below(&w->random, n);
}

#define CHECK(w, cond, ...)                                                                        \
    do {                                                                                           \
        if (!(cond)) {                                                                             \
            print_error("seed %llu life %llu: ", (unsigned long long)(w)->seed,                    \
                        (unsigned long long)(w)->lives);                                           \
            print_error(__VA_ARGS__);                                                              \
            fail_msg(" (%s)", #cond);                                                              \
        }                                                                                          \
    } while (0)

static int model_index(struct world *w, const struct plog *p)
{
    for (int i = 0; i < PLOGS; i++) {
        if (memcmp(&w->m[i].id, plog_id(p), sizeof w->m[i].id) == 0) {
            return i;
        }
    }
    fail_msg("a replica that nobody made");
    return 0;
}

static struct model_plog *model_of(struct world *w, const struct plog *p)
{
    return &w->m[model_index(w, p)];
}

static void note_text(uint32_t number, char text[64])
{
    snprintf(text, 64, "note %u of many", number);
}

static void moved(struct fixture *fx, struct plog *p)
{
    struct world *w = fx->arg;
    struct model_plog *m = model_of(w, p);
    int64_t stable = plog_stable_offset(p), written = plog_written_offset(p);
    CHECK(w, stable <= written && written <= model_now(m)->end, "stable %lld written %lld",
          (long long)stable, (long long)written);
    model_observe(m, p);
    m->certain |= m->durable > 0;
}

/* ---- what was given out ---- */

static void held_drop(struct world *w, int plog /* -1: all */)
{
    for (int i = 0; i < HELD; i++) {
        if (plog < 0 || w->held[i].plog == plog) {
            mem_free(w->held[i].bytes);
            w->held[i].bytes = NULL;
        }
    }
}

/* As the runtime does, which ends the connections that such a range is queued for. */
static void held_punched(struct fixture *fx, const struct disk_op *op)
{
    struct world *w = fx->arg;
    for (struct held *h = w->held; h < w->held + HELD; h++) {
        if (h->bytes && h->range.position < op->offset && !strcmp(h->range.path, op->path)) {
            mem_free(h->bytes);
            h->bytes = NULL;
        }
    }
}

static void held_check(struct world *w, const struct held *h)
{
    struct disk *d = sim_disk_disk(w->fx.sd);
    size_t n = (size_t)h->range.size_bytes;
    uint8_t *now = mem_alloc(n);
    int64_t got = d->read(d, h->range.path, h->range.position, now, n);
    /* Removed or cut: whoever has it open still has the bytes, or an end of file. */
    CHECK(w, got <= 0 || memcmp(now, h->bytes, (size_t)got) == 0, "%s changed at %llu",
          h->range.path, (unsigned long long)h->range.position);
    mem_free(now);
}

static void held_put(struct world *w, const struct plog_range *r, int plog)
{
    struct held *h = &w->held[rnd(w, HELD)];
    if (h->bytes) {
        held_check(w, h);
        mem_free(h->bytes);
    }
    for (int i = 0; i < HELD; i++) {
        CHECK(w,
              !w->held[i].bytes || w->held[i].plog != plog ||
                  (w->held[i].range.segment == r->segment) ==
                      (strcmp(w->held[i].range.path, r->path) == 0),
              "the handles of %s and %s", w->held[i].range.path, r->path);
    }
    struct disk *d = sim_disk_disk(w->fx.sd);
    *h = (struct held){.range = *r, .bytes = mem_alloc((size_t)r->size_bytes), .plog = plog};
    CHECK(w,
          d->read(d, r->path, r->position, h->bytes, (size_t)r->size_bytes) ==
              (int64_t)r->size_bytes,
          "%s is shorter than was given out", r->path);
}

/* ---- reading while it lives ---- */

static uint32_t note_number(struct world *w, const struct plog *p)
{
    int64_t offset;
    struct slice note = plog_note(p, &offset);
    uint32_t number = 0;
    char text[64];
    if (note.p) {
        CHECK(w, sscanf((const char *)note.p, "note %u", &number) == 1, "note");
        note_text(number, text);
        CHECK(w, slice_eq_str(note, text), "note");
    }
    return number;
}

/* Are these the batches of the chain that begin with the one at `offset`? Their end. */
static int64_t check_batches(struct world *w, const struct model_state *st,
                             const struct plog_range *r, const uint8_t *bytes, int64_t offset)
{
    size_t n = (size_t)r->size_bytes;
    struct model_node **node;
    size_t nodes = model_chain(st, &node), i = 0, at = 0;
    while (i < nodes && node[i]->end <= offset) {
        i++;
    }
    CHECK(w,
          i < nodes && node[i]->base == r->first_offset &&
              (!r->path[0] || node[i]->batch->n == r->first_batch_bytes),
          "read at %lld", (long long)offset);
    for (; at < n; i++) {
        CHECK(w, i < nodes && node[i]->batch->n <= n - at, "range at %lld", (long long)offset);
        CHECK(w, memcmp(bytes + at, node[i]->batch->data, node[i]->batch->n) == 0,
              "bytes of the batch at %lld", (long long)node[i]->base);
        at += node[i]->batch->n;
        offset = node[i]->end;
    }
    mem_free(node);
    return offset;
}

static int64_t check_range(struct world *w, const struct model_state *st,
                           const struct plog_range *r, int64_t offset)
{
    size_t n = (size_t)r->size_bytes;
    uint8_t *bytes = mem_alloc(n);
    CHECK(w, store_segment_read(w->fx.s, r->path, r->segment, r->position, bytes, n) == (int64_t)n,
          "%s is short", r->path);
    offset = check_batches(w, st, r, bytes, offset);
    mem_free(bytes);
    return offset;
}

/* Follows the writes in progress, as a follower does that has everything written. */
static void check_unwritten(struct world *w, struct plog *p, const struct model_state *st)
{
    struct plog_range r = {.next_offset = plog_written_offset(p)};
    for (const struct buf *b; (b = plog_read_unwritten(p, r.next_offset, UINT64_MAX, &r));) {
        CHECK(w, check_batches(w, st, &r, b->data, r.first_offset) == r.next_offset,
              "the end of the write at %lld", (long long)r.first_offset);
    }
}

static void check_max(struct world *w, struct plog *p, const struct model_state *st)
{
    int64_t offset, max = plog_max_timestamp_ms(p, &offset), want = -1, least = -1;
    for (const struct model_node *n = st->tip; n; n = n->parent) {
        int64_t t = (int64_t)be64_get(n->batch->data + 35);
        if (n->end > p->segment[0].base && n->base >= p->segment[0].base && t > want) {
            want = t;
        }
        /* A truncation cannot look at the batches in a hole. */
        least = n->base >= p->segment[0].hole_offset && want == t ? want : least;
    }
    CHECK(w, max >= least && max <= want, "largest timestamp %lld, not %lld", (long long)max,
          (long long)want);
}

static void check_live(struct world *w, struct plog *p, struct model_plog *m)
{
    const struct model_state *st = model_now(m);
    CHECK(w, plog_end_offset(p) == st->end, "end");
    CHECK(w, plog_high_watermark(p) == m->watermark, "high watermark %lld, not %lld",
          (long long)plog_high_watermark(p), (long long)m->watermark);
    if (p->epochs_n == st->epochs_n &&
        (!p->epochs_n || p->epoch[0].start_offset == st->epoch[0].start_offset)) {
        int32_t asked = (int32_t)rnd(w, (uint64_t)model_last_epoch(st) + 3), found, want = -1;
        int64_t end, want_end = st->end;
        for (uint32_t i = st->epochs_n; i-- && want < 0;) {
            want = st->epoch[i].epoch <= asked ? st->epoch[i].epoch : -1;
            want_end = want < 0 ? st->epoch[i].start_offset : want_end;
        }
        plog_epoch_end(p, asked, &found, &end);
        CHECK(w, found == want && end == want_end, "epoch %d ends at %lld", found, (long long)end);
    }
    check_max(w, p, st);
    check_unwritten(w, p, st);
    char why[256];
    CHECK(w, model_epochs_match(st, p, why), "%s", why);
    CHECK(w, note_number(w, p) == m->note_now, "note");
    int64_t start = plog_start_offset(p), written = plog_written_offset(p);
    struct plog_range r;
    int64_t at = start + (int64_t)rnd(w, (uint64_t)(written - start) + 1);
    if (w->seed % 2) { /* a known reader, for which runs stay in a tail */
        plog_note_reader(w->fx.s, p, 1, at);
    }
    int e = plog_read_written(w->fx.s, p, at, 1 + rnd(w, 5000), &r, &w->fx.err);
    CHECK(w, e == 0, "%s", w->fx.err.msg);
    CHECK(w, r.size_bytes || at == written || p->reset_wanted, "nothing at %lld", (long long)at);
    if (r.size_bytes) {
        check_range(w, st, &r, at);
        CHECK(w, plog_verify(w->fx.s, p, &r, &w->fx.err) == 0, "%s", w->fx.err.msg);
        held_put(w, &r, model_index(w, p));
    }
}

/* ---- work ---- */

static int32_t next_epoch(struct world *w, const struct plog *p, const struct model_plog *m)
{
    int32_t e = model_last_epoch(model_now(m)), l = plog_last_epoch(p);
    e = e > l ? e : l;
    e = e < 0 ? 0 : e;
    return e + (rnd(w, 12) == 0);
}

/* A follower's append that must be refused changes nothing. */
static void work_refused(struct world *w, struct plog *p, struct model_plog *m, struct buf *b,
                         int32_t epoch)
{
    int64_t end = model_now(m)->end;
    struct slice bytes = buf_bytes(b);
    switch (rnd(w, 4)) {
    case 0:
        log_batch_patch(b->data, end + 1 + (int64_t)rnd(w, 3), epoch);
        break;
    case 1:
        if (!model_now(m)->tip || end < 1) {
            return;
        }
        log_batch_patch(b->data, end - 1, epoch);
        break;
    case 2:
        log_batch_patch(b->data, end, plog_last_epoch(p) - 1);
        if (plog_last_epoch(p) < 0) {
            return;
        }
        break;
    default:
        log_batch_patch(b->data, end, epoch);
        bytes.n -= 1 + rnd(w, bytes.n - 1);
    }
    int e = store_append_replica(w->fx.s, p, b, bytes, w->fx.now_ms, &w->fx.err);
    /* What is left of a log below its start may be replaced: not offered here. */
    CHECK(w, e == ERR_INVALID || e == 0, "not refused");
    if (e == 0) {
        model_append(m, b, (int64_t)be64_get(b->data),
                     (int64_t)be64_get(b->data) + 1 + (int32_t)be32_get(b->data + 23), epoch);
    }
}

static void work_append(struct world *w, struct plog *p, struct model_plog *m)
{
    int n = 1 + (int)rnd(w, 4);
    size_t value = rnd(w, 8) ? rnd(w, 300) : 2000 + rnd(w, 4000);
    int64_t end = model_now(m)->end, time = w->fx.now_ms - (int64_t)rnd(w, 4000);
    if (store_room(w->fx.s) < 4 * value + 400 || end > OFFSETS_MAX) {
        return;
    }
    struct buf *b = fx_batch(n, value, time, 1, (uint8_t)rnd(w, 256));
    int32_t epoch = next_epoch(w, p, m);
    CHECK(w, plog_end_offset(p) == end, "end");
    p->settings.defers_sync = m->defers_sync;
    if (rnd(w, 2)) {
        struct store_batch sb = {.buf = b,
                                 .bytes = buf_bytes(b),
                                 .records_n = n,
                                 .max_timestamp_ms = time + n - 1,
                                 .producer_id = -1};
        CHECK(w, store_append(w->fx.s, p, &sb, epoch, w->fx.now_ms) == end, "base");
        model_append(m, b, end, end + n, epoch);
    } else if (rnd(w, 5) == 0) {
        work_refused(w, p, m, b, epoch);
    } else {
        /* Only an empty log's first batch may begin below the end. */
        int64_t base = end;
        if (p->segments_n == 1 && p->segment[0].size == 0 && rnd(w, 2) && end >= n) {
            base = end - (int64_t)rnd(w, (uint64_t)n);
        }
        log_batch_patch(b->data, base, epoch);
        int e = store_append_replica(w->fx.s, p, b, buf_bytes(b), w->fx.now_ms, &w->fx.err);
        CHECK(w, e == 0, "%s", w->fx.err.msg);
        model_append(m, b, base, base + n, epoch);
    }
    buf_unref(b);
}

static void work_truncate(struct world *w, struct plog *p, struct model_plog *m)
{
    int64_t end = model_now(m)->end, start = p->start_wanted, to = end - (int64_t)rnd(w, 9);
    switch (rnd(w, 10)) {
    case 0:
    case 1:
        to = start + (int64_t)rnd(w, (uint64_t)(end - start) + 1);
        break;
    case 2:
        to = end + (int64_t)rnd(w, 2);
        break;
    case 3:
        to = (int64_t)rnd(w, 3) ? plog_stable_offset(p) : (int64_t)rnd(w, (uint64_t)start + 1);
        break;
    default:
        break;
    }
    to = to < 0 ? 0 : to;
    int64_t stable = plog_stable_offset(p), written = plog_written_offset(p);
    CHECK(w, plog_truncate(w->fx.s, p, to, &w->fx.err) == 0, "%s", w->fx.err.msg);
    uint32_t lineages = m->lineages_n;
    model_truncate(m, to, start);
    w->cuts++;
    if (m->lineages_n == lineages && to >= start) {
        int64_t now = model_now(m)->end;
        CHECK(w, plog_stable_offset(p) == (stable < now ? stable : now), "stable after a cut");
        CHECK(w, plog_written_offset(p) == (written < now ? written : now), "written after a cut");
    }
    check_live(w, p, m);
}

static void work_reset(struct world *w, struct plog *p, struct model_plog *m)
{
    int64_t end = model_now(m)->end;
    int64_t to = rnd(w, 3) ? end + (int64_t)rnd(w, 50) : (int64_t)rnd(w, (uint64_t)end + 1);
    plog_reset(w->fx.s, p, to);
    model_reset(m, to);
    w->resets++;
    check_live(w, p, m);
}

static void work_start(struct world *w, struct plog *p, struct model_plog *m)
{
    struct model_lineage *l = &m->lineage[model_now(m)->lineage];
    int64_t stable = plog_stable_offset(p), start = plog_start_offset(p);
    int64_t most = m->watermark >= 0 && m->watermark < stable ? m->watermark : stable;
    int64_t at = start + (int64_t)rnd(w, (uint64_t)(stable - start) + 3);
    if (rnd(w, 2)) {
        int e = plog_delete_before(w->fx.s, p, at, &w->fx.err);
        CHECK(w, (e == 0) == (at <= most), "DeleteRecords %lld", (long long)at);
        l->wanted = e == 0 && at > l->wanted ? at : l->wanted;
        return;
    }
    plog_advance_start(w->fx.s, p, at);
    at = at < stable ? at : stable;
    l->wanted = at > l->wanted ? at : l->wanted;
    if (m->watermark >= 0 && m->watermark < at) {
        model_watermark(m, at);
    }
}

static void work_watermark(struct world *w, struct plog *p, struct model_plog *m)
{
    int64_t at = (int64_t)rnd(w, 4) ? plog_stable_offset(p) : model_now(m)->end + 2;
    at -= (int64_t)rnd(w, 5);
    at = at < 0 ? 0 : at;
    plog_set_high_watermark(w->fx.s, p, at);
    model_watermark(m, at > p->start_wanted ? at : p->start_wanted);
}

static void work_note(struct world *w, struct plog *p, struct model_plog *m)
{
    if (m->note + 1 < MODEL_NOTES) {
        char text[64];
        note_text(++m->note, text);
        m->note_now = m->note;
        m->notes[m->note] =
            (struct model_note){plog_end_offset(p), model_now(m)->tip, model_now(m)->lineage};
        plog_set_note(w->fx.s, p, plog_end_offset(p), slice_str(text));
    }
}

/* Only when the deletion before is known to be durable: the model keeps one incarnation. */
static void work_create(struct world *w, struct model_plog *m)
{
    store_create(w->fx.s, &m->id, w->fx.now_ms);
    model_clear(m);
    m->exists = true;
    m->certain = false;
}

/* Retention may go as far as this. */
static void tick(struct world *w)
{
    for (struct plog *q = NULL; (q = store_next(w->fx.s, q));) {
        struct model_plog *m = model_of(w, q);
        struct model_lineage *l = &m->lineage[model_now(m)->lineage];
        int64_t most = plog_stable_offset(q);
        most = m->watermark >= 0 && m->watermark < most ? m->watermark : most;
        l->wanted = most > l->wanted ? most : l->wanted;
    }
    w->fx.punches = held_punched;
    fx_tick(&w->fx);
}

static void work_settings(struct world *w, struct plog *p)
{
    static const int64_t sizes[] = {-1, 0, 30000};
    struct plog_settings set = {.retention_ms = rnd(w, 4) ? -1 : 20000,
                                .retention_bytes = sizes[rnd(w, 3)],
                                .segment_bytes = rnd(w, 3) ? 0 : 3000};
    plog_set_settings(p, &set);
}

static void work_one(struct world *w)
{
    struct fixture *fx = &w->fx;
    struct model_plog *m = &w->m[rnd(w, PLOGS)];
    struct plog *p = store_find(fx->s, &m->id);
    CHECK(w, (p != NULL) == m->exists, "existence");
    uint64_t kind = rnd(w, 100);
    fx->s->commits.sync_ns = w->is_slow ? 3000000 : 0; /* the threshold of runs stays */
    if (!p) {
        if (kind < 30 && m->certain) {
            work_create(w, m);
        }
    } else if (kind < 58) {
        work_append(w, p, m);
    } else if (kind < 60) {
        store_delete(fx->s, p, &fx->ops);
        m->exists = m->certain = false;
        held_drop(w, (int)(m - w->m));
    } else if (kind < 64) {
        work_start(w, p, m);
    } else if (kind < 68) {
        work_note(w, p, m);
    } else if (kind < 70) {
        work_settings(w, p);
    } else if (kind < 76) {
        fx->now_ms += (int64_t)rnd(w, 9000);
        tick(w);
    } else if (kind < 83) {
        work_truncate(w, p, m);
    } else if (kind < 84) {
        work_reset(w, p, m);
    } else if (kind < 88) {
        int32_t epoch = next_epoch(w, p, m);
        int32_t last = plog_last_epoch(p);
        plog_set_epoch(fx->s, p, epoch);
        if (epoch > last) {
            model_epoch(m, epoch);
        }
    } else if (kind < 95) {
        work_watermark(w, p, m);
    } else {
        check_live(w, p, m);
    }
    fx_flush(fx);
    uint64_t steps = rnd(w, 4);
    while (steps-- && !sim_disk_is_cut(fx->sd) && fx_step(fx)) {
    }
}

static void drain_and_sync(struct world *w)
{
    fx_drain(&w->fx);
    if (store_has_deferred(w->fx.s)) {
        w->fx.now_ms += LOG_DEFERRED_SYNC_MS;
        fx_drain(&w->fx);
    }
}

/* Everything that was asked for is durable when nothing is under way any more. */
static void settle(struct world *w)
{
    drain_and_sync(w);
    if (store_failed(w->fx.s)) {
        return;
    }
    for (int i = 0; i < PLOGS; i++) {
        struct model_plog *m = &w->m[i];
        struct plog *p = store_find(w->fx.s, &m->id);
        m->certain = true;
        if (p) {
            model_observe(m, p);
            model_settled(m);
            CHECK(w, plog_stable_offset(p) == model_now(m)->end, "not all is stable");
            CHECK(w, p->gone_n == 0 && !p->reset_wanted, "a truncation is not done with");
            check_live(w, p, m);
        }
    }
}

/* A quiet second writes the watermarks. */
static void settle_watermarks(struct world *w)
{
    settle(w);
    w->fx.now_ms += 1100;
    tick(w);
    drain_and_sync(w);
    for (int i = 0; i < PLOGS && !store_failed(w->fx.s); i++) {
        if (store_find(w->fx.s, &w->m[i].id)) {
            w->m[i].watermark_certain = w->m[i].watermark;
            CHECK(w, store_find(w->fx.s, &w->m[i].id)->watermark_saved == w->m[i].watermark,
                  "a watermark was not saved");
        }
    }
}

/* ---- comparing ---- */

/* Is the note one that this state may have? */
static bool note_fits(struct world *w, const struct plog *p, const struct model_plog *m,
                      const struct model_state *st)
{
    int64_t offset;
    uint32_t number = note_number(w, p);
    const struct model_note *x = &m->notes[number];
    plog_note(p, &offset);
    return !number ||
           (offset == x->offset && offset <= st->end && x->lineage == st->lineage &&
            (!x->tip || x->tip->end <= plog_start_offset(p) || model_is_ancestor(x->tip, st->tip)));
}

/* The state that the log is in: the youngest that fits. */
static uint32_t find_state(struct world *w, struct plog *p, const struct model_plog *m)
{
    int64_t start = plog_start_offset(p);
    char why[256] = "no state ends there", one[256];
    uint32_t oldest = w->lost_power ? m->durable : m->stable;
    for (uint32_t k = m->states_n; k-- > oldest;) {
        const struct model_state *st = &m->state[k];
        const struct model_lineage *l = &m->lineage[st->lineage];
        if (model_matches(st, w->fx.s, p, one)) {
            if (start >= l->told && start <= l->wanted && note_fits(w, p, m, st)) {
                return k;
            }
            snprintf(one, sizeof one, "start %lld not in %lld to %lld, or the note",
                     (long long)start, (long long)l->told, (long long)l->wanted);
        }
        if (st->end == plog_end_offset(p)) {
            memcpy(why, one, sizeof why);
        }
    }
    CHECK(w, false, "it is in none of the states %u to %u: %s", oldest, m->states_n - 1, why);
    return 0;
}

static void compare_plog(struct world *w, struct plog *p, struct model_plog *m)
{
    int64_t start = plog_start_offset(p), end = plog_end_offset(p);
    int64_t watermark = plog_high_watermark(p);
    CHECK(w, end == plog_stable_offset(p) && end == plog_written_offset(p),
          "all that is left is stable");
    uint32_t k = find_state(w, p, m), number = note_number(w, p);
    CHECK(w, watermark <= m->watermark_most && watermark <= end, "watermark %lld above %lld",
          (long long)watermark, (long long)m->watermark_most);
    CHECK(w, watermark >= m->watermark_certain, "watermark %lld below %lld", (long long)watermark,
          (long long)m->watermark_certain);
    CHECK(w, number >= m->note_certain && number <= m->note, "note %u", number);
    m->note = m->note_now = m->note_certain = number;
    struct plog_range r;
    for (int64_t at = start; at < end;) {
        if (w->seed % 2) {
            plog_note_reader(w->fx.s, p, 1, at);
        }
        int e = plog_read(w->fx.s, p, at, 1 + rnd(w, 5000), INT64_MAX, &r, &w->fx.err);
        CHECK(w, e == 0 && r.size_bytes, "%s", w->fx.err.msg);
        CHECK(w, plog_verify(w->fx.s, p, &r, &w->fx.err) == 0, "%s", w->fx.err.msg);
        at = check_range(w, &m->state[k], &r, at);
    }
    model_becomes(m, k, p);
    check_live(w, p, m);
}

static void compare(struct world *w)
{
    struct fixture *fx = &w->fx;
    store_check_invariants(fx->s);
    for (struct plog *p = NULL; (p = store_next(fx->s, p));) {
        model_of(w, p);
    }
    for (int i = 0; i < PLOGS; i++) {
        struct model_plog *m = &w->m[i];
        struct plog *p = store_find(fx->s, &m->id);
        if (m->certain) {
            CHECK(w, (p != NULL) == m->exists, "replica %d %s", i, p ? "came back" : "is lost");
        }
        if (p && !m->exists) {
            /* Its deletion was asked for and not kept: it is there as it was. */
            m->exists = true;
        } else if (!p) {
            m->exists = false;
            m->certain = true;
            continue;
        }
        compare_plog(w, p, m);
    }
}

/* ---- faults ---- */

static void fault_begin(struct world *w)
{
    static const unsigned calls[] = {SIM_DISK_WRITE, SIM_DISK_SYNC, SIM_DISK_ALLOCATE,
                                     SIM_DISK_NAMES, SIM_DISK_WRITE | SIM_DISK_SYNC};
    static const char *const paths[] = {NULL, ".jnl", ".log", ".index", "checkpoint", "topics"};
    if (rnd(w, 3) == 0) {
        sim_disk_set_space(w->fx.sd, sim_disk_used(w->fx.sd) + rnd(w, 30000));
        return;
    }
    /* a failed journal ends a life early: that has its share, not more */
    unsigned call = calls[rnd(w, 5)];
    sim_disk_fail(w->fx.sd, call, paths[rnd(w, 6)], 1 + rnd(w, 20), rnd(w, 2) ? EIO : ENOSPC,
                  rnd(w, 4));
}

/* The fault is over: the store goes on by itself, or has failed for good. */
static void fault_end(struct world *w)
{
    sim_disk_fail(w->fx.sd, 0, NULL, 0, 0, 0);
    sim_disk_set_space(w->fx.sd, UINT64_MAX);
    for (int i = 0; i < 4; i++) {
        w->fx.now_ms += 1500;
        tick(w);
        fx_drain(&w->fx);
    }
    if (!store_failed(w->fx.s)) {
        settle(w);
        CHECK(w, store_room(w->fx.s) > 0, "appends did not resume");
        w->resumed++;
    }
}

/* ---- lives ---- */

static void crash(struct world *w)
{
    struct fixture *fx = &w->fx;
    for (int i = 0; i < HELD; i++) {
        if (w->held[i].bytes) {
            held_check(w, &w->held[i]);
        }
    }
    held_drop(w, -1);
    if (fx->s) {
        w->stored += fx->s->stats.stored_bytes;
    }
    fx_close(fx);
    uint64_t kind = rnd(w, 4);
    w->lost_power |= kind > 0;
    switch (kind) {
    case 0:
        sim_disk_kill(fx->sd);
        break;
    case 1:
        sim_disk_power_cut_all(fx->sd);
        break;
    default:
        sim_disk_power_cut(fx->sd);
    }
}

static void recover(struct world *w)
{
    struct fixture *fx = &w->fx;
    for (uint64_t cuts = rnd(w, 3); cuts; cuts--) {
        sim_disk_cut_at(fx->sd, sim_disk_calls(fx->sd) + 1 + rnd(w, 12));
        if (fx_open(fx) == 0) {
            sim_disk_cut_at(fx->sd, 0);
            crash(w);
        } else {
            CHECK(w, sim_disk_is_cut(fx->sd), "%s", fx->err.msg);
            if (rnd(w, 2)) {
                w->lost_power = true;
                sim_disk_power_cut(fx->sd);
            } else {
                sim_disk_kill(fx->sd);
            }
        }
    }
    int e = fx_open(fx);
    CHECK(w, e == 0, "%s", fx->err.msg);
    w->recoveries++;
}

static uint64_t resumed, failed; /* over all seeds: the faults did something */
static uint64_t cuts, resets, stored;

static struct world *world_new(uint64_t seed)
{
    struct world *w = MEM_NEW(struct world);
    w->seed = w->random = seed;
    fx_init(&w->fx, seed);
    static const uint64_t rings[] = {192 << 10, 256 << 10, 512 << 10};
    w->fx.config.journal_total_bytes = rings[rnd(w, 3)];
    w->fx.config.group_max_bytes = rnd(w, 3) ? 16 << 10 : 4 << 10;
    w->fx.config.index_interval_bytes = rnd(w, 2) ? 512 : 4096;
    w->fx.config.segment_bytes = rnd(w, 3) ? 16 << 10 : 100 << 10;
    static const uint64_t once_from[] = {0, 400, 1000, 4000};
    w->fx.config.stored_from_bytes = once_from[rnd(w, 4)];
    w->fx.config.bypass_from_bytes = 1000;
    w->fx.moved = moved;
    w->fx.arg = w;
    for (int i = 0; i < PLOGS; i++) {
        model_clear(&w->m[i]);
        w->m[i].id = fx_id(i / 2, i % 2);
        w->m[i].certain = true;
        w->m[i].defers_sync = seed / 4 % 2 && i < 3;
    }
    w->is_slow = seed / 2 % 2;
    return w;
}

static void world_free(struct world *w)
{
    for (int i = 0; i < PLOGS; i++) {
        model_free(&w->m[i]);
    }
    held_drop(w, -1);
    cuts += w->cuts;
    stored += w->stored;
    resets += w->resets;
    resumed += w->resumed;
    failed += w->failed;
    fx_free(&w->fx);
    mem_free(w);
}

static void next_life(struct world *w)
{
    CHECK(w, !sim_disk_clashes(w->fx.sd), "a write past the page cache had company");
    sim_disk_fail(w->fx.sd, 0, NULL, 0, 0, 0);
    sim_disk_set_space(w->fx.sd, UINT64_MAX);
    w->lost_power = false;
    crash(w);
    recover(w);
    compare(w);
}

static void run_seed(uint64_t seed)
{
    struct world *w = world_new(seed);
    recover(w);
    for (; w->lives < LIVES; w->lives++) {
        uint64_t cut = sim_disk_calls(w->fx.sd) + rnd(w, 400);
        bool faulty = with_faults && rnd(w, 3);
        if (faulty) {
            fault_begin(w);
        }
        for (int i = 0; i < 300 && sim_disk_calls(w->fx.sd) < cut && !store_failed(w->fx.s); i++) {
            work_one(w);
            if (rnd(w, 60) == 0 && !faulty) {
                rnd(w, 2) ? settle(w) : settle_watermarks(w);
            }
            if (faulty && rnd(w, 200) == 0) {
                fault_end(w);
                faulty = false;
            }
        }
        CHECK(w, with_faults || !store_failed(w->fx.s), "failed");
        w->failed += store_failed(w->fx.s);
        if (faulty && rnd(w, 2) && !store_failed(w->fx.s)) {
            fault_end(w);
        }
        next_life(w);
    }
    world_free(w);
}

/* ---- one history, cut or failing at each of its calls ---- */

enum { SWEEP_WORK = 60 };

/* The same work as in every other run of the seed, up to the nth call. True: that is beyond it. */
static bool sweep_one(uint64_t seed, unsigned calls, int error, uint64_t nth)
{
    struct world *w = world_new(seed);
    w->lives = nth; /* for the message of a failure */
    int e = fx_open(&w->fx);
    CHECK(w, e == 0, "%s", w->fx.err.msg);
    uint64_t first = sim_disk_calls(w->fx.sd);
    if (error) {
        sim_disk_fail(w->fx.sd, calls, NULL, nth, error, 1);
    } else {
        sim_disk_cut_at(w->fx.sd, first + nth);
    }
    for (int i = 0; i < SWEEP_WORK && !sim_disk_is_cut(w->fx.sd) && !store_failed(w->fx.s); i++) {
        work_one(w);
    }
    bool beyond = sim_disk_calls(w->fx.sd) < first + nth;
    if (error && !store_failed(w->fx.s)) {
        fault_end(w);
    }
    next_life(w);
    world_free(w);
    return beyond;
}

static void test_every_call(void **state)
{
    (void)state;
    static const unsigned calls[] = {SIM_DISK_WRITE, SIM_DISK_SYNC,
                                     SIM_DISK_ALLOCATE | SIM_DISK_NAMES};
    uint64_t n = 0;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        for (uint64_t nth = 1; !sweep_one(seed, 0, 0, nth); nth++) {
            n++;
        }
        for (uint64_t nth = 1; nth < 60; nth++) {
            sweep_one(seed, calls[nth % 3], nth % 2 ? EIO : ENOSPC, 1 + nth / 3);
        }
    }
    assert_true(n > 100);
}

static uint64_t seeds = 500, first_seed = 1;

static void test_crashes(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed; seed < first_seed + seeds; seed++) {
        run_seed(seed);
    }
    if (seeds >= 100) {
        assert_true(stored > seeds * 10000);
    }
    if (with_faults && seeds >= 100) {
        assert_true(resumed > seeds / 10 && failed > seeds / 10);
    }
}

int main(int argc, char **argv)
{
    if (argc > 1) {
        seeds = strtoull(argv[1], NULL, 10);
    }
    if (argc > 2) {
        first_seed = strtoull(argv[2], NULL, 10);
    }
    with_faults = argc > 3 && strcmp(argv[3], "faults") == 0;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_crashes),
        cmocka_unit_test(test_every_call),
    };
    int rc = cmocka_run_group_tests(tests, NULL, NULL);
    printf("%llu cuts, %llu resets, %llu bytes written once\n", (unsigned long long)cuts,
           (unsigned long long)resets, (unsigned long long)stored);
    return rc;
}
