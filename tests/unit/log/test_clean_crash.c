/* Compaction among everything else that happens to a log, cut at any call of the disk.
 *
 *   test_log_clean_crash SEEDS [FIRST]
 *
 * Each seed is a history of several lives; the first few are also cut at each of their calls, by a
 * kill and by power cuts. LOG_PLANT names a bug that must be found. */
#include "clean_model.h"

#include "base/log.h"
#include "base/random.h"
#include "log/clean_round.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum { KEYS = 24, ACTS = 260, LIVES = 3, ENUMERATED_ACTS = 170, ENUMERATED_EACH = 40 };

struct history {
    struct model *m;
    uint64_t seed, rng;
    int64_t stable; /* that a crash must leave */
};

static bool planted(const char *name)
{
    const char *asked = getenv("LOG_PLANT");
    return asked && !strcmp(asked, name);
}

static int below(struct history *h, int n)
{
    return (int)random_below(&h->rng, (uint64_t)n);
}

static void write_some(struct history *h)
{
    struct model *m = h->m;
    int key[8];
    struct model_batch b = {key, 1 + below(h, 8), below(h, 3) ? 0 : below(h, WIRE_CODECS_N),
                            below(h, MODEL_PRODUCERS + 1), false};
    b.transactional = b.producer > 1;
    if (store_room(m->fx.s) < 4096) {
        return;
    }
    if (b.transactional && model_open_since(m, b.producer) >= 0 && below(h, 4)) {
        model_marker(m, b.producer, below(h, 2));
        return;
    }
    for (int i = 0; i < b.n; i++) {
        key[i] = 1 + below(h, KEYS);
        key[i] = !below(h, 60) ? NO_KEY : below(h, 6) ? key[i] : ~key[i];
    }
    model_append(m, b);
}

/* What was cut off may come back after a crash, until the journal has the truncation: the model
 * keeps it simple, and waits for that. */
static void cut_end(struct history *h)
{
    struct model *m = h->m;
    int64_t end = m->end;
    if (m->watermark >= end) {
        return;
    }
    model_truncate(m, m->watermark + below(h, (int)(end - m->watermark)));
    h->stable = h->stable < m->end ? h->stable : m->end;
    fx_drain(&m->fx);
    if (store_failed(m->fx.s) || sim_disk_is_cut(m->fx.sd)) {
        m->end = end;
    }
}

static void act(struct history *h)
{
    struct model *m = h->m;
    int what = below(h, 100);
    if (what < 28) {
        write_some(h);
    } else if (what < 50) {
        for (int n = below(h, 8); n > 0 && fx_step(&m->fx); n--) {
        }
    } else if (what < 58) {
        model_replicated(m);
    } else if (what < 64) {
        m->fx.now_ms += below(h, 4) ? below(h, 1500) : 6000;
        fx_tick(&m->fx);
    } else if (what < 65) {
        cut_end(h);
    } else if (what < 66 && m->watermark > 0 && h->seed % 2) {
        plog_delete_before(m->fx.s, m->p, below(h, (int)m->watermark), NULL);
    } else if (what < 67) {
        m->epoch++;
    } else {
        for (int n = 1 + below(h, 4); n > 0 && (m->round || model_begin(m)); n--) {
            model_step(m);
        }
    }
}

static void play(struct history *h, int acts)
{
    struct model *m = h->m;
    for (int i = 0; i < acts && !store_failed(m->fx.s) && !sim_disk_is_cut(m->fx.sd); i++) {
        act(h);
        h->stable = plog_stable_offset(m->p) > h->stable ? plog_stable_offset(m->p) : h->stable;
    }
}

static void must(const struct history *h, bool holds, const char *when)
{
    if (!holds) {
        printf("seed %llu fails %s: %s\n", (unsigned long long)h->seed, when, h->m->why);
        exit(1);
    }
}

static struct history begin(uint64_t seed)
{
    struct history h = {.m = model_new(seed), .seed = seed, .rng = seed};
    h.m->means.memory_bytes = below(&h, 2) ? 1 << 16 : 16 * (uint64_t)(8 + below(&h, KEYS));
    h.m->rules.dirty_ratio = below(&h, 2) * 0.3;
    h.m->rules.min_lag_ms = below(&h, 4) ? 0 : 2000;
    h.m->rules.delete_retention_ms = below(&h, 2) * 3000;
    return h;
}

static void crash(struct history *h, int how)
{
    void (*const crashes[])(struct sim_disk *) = {sim_disk_kill, sim_disk_power_cut,
                                                  sim_disk_power_cut_all};
    crashes[how](h->m->fx.sd);
    sim_disk_fail(h->m->fx.sd, 0, NULL, 0, 0, 0);
    must(h, model_reopen(h->m, h->stable) && model_check(h->m), "after a crash");
    h->stable = h->m->end;
}

/* Left alone it gets to one record for each key, and no file stays behind. */
static void finish(struct history *h)
{
    struct model *m = h->m;
    int64_t most = 0;
    fx_drain(&m->fx);
    for (int producer = 2; producer <= MODEL_PRODUCERS; producer++) {
        model_marker(m, producer, true);
    }
    m->rules.dirty_ratio = 0;
    for (int i = 0; i < 3; i++) {
        model_compact(m);
        m->fx.now_ms += 4000;
    }
    must(h, model_check(m), "at its end");
    for (int64_t at = 0; at < m->end; at++) {
        const struct model_record *r = &m->record[at];
        most += r->there && r->kind == MODEL_TOMBSTONE && at >= plog_start_offset(m->p);
    }
    (void)snprintf(m->why, sizeof m->why, "cleaned %lld of %lld, %lld tombstones, %d files of %u",
                   (long long)plog_cleaned_offset(m->p), (long long)m->end, (long long)most,
                   model_files(m), m->p->segments_n - 1);
    must(h,
         plog_cleaned_offset(m->p) == m->end && !most &&
             model_files(m) == (int)m->p->segments_n - 1,
         "to finish");
    model_free(m);
}

static uint64_t written_once; /* bytes, over all histories */

static uint64_t lives(uint64_t seed)
{
    struct history h = begin(seed);
    for (int life = 0; life < LIVES; life++) {
        if (!below(&h, 3)) { /* the round's own file cannot be written or synced */
            sim_disk_fail(h.m->fx.sd, SIM_DISK_WRITE | (below(&h, 2) ? SIM_DISK_SYNC : 0), "-c",
                          1 + (uint64_t)below(&h, 8), below(&h, 2) ? ENOSPC : EIO, 1);
        }
        play(&h, 1 + below(&h, ACTS));
        must(&h, store_failed(h.m->fx.s) || model_check(h.m), "while it runs");
        written_once += h.m->fx.s->stats.stored_bytes;
        crash(&h, below(&h, 3));
    }
    uint64_t removed = h.m->counts.removed_records;
    finish(&h);
    return removed;
}

static uint64_t cut_at_each_call(uint64_t seed)
{
    bool was_cut = true;
    uint64_t cuts = 0;
    for (uint64_t call = 1; was_cut; call++) {
        for (int how = 0; how < 3; how++, cuts++) {
            struct history h = begin(seed);
            sim_disk_cut_at(h.m->fx.sd, sim_disk_calls(h.m->fx.sd) + call);
            play(&h, ENUMERATED_ACTS);
            was_cut = sim_disk_is_cut(h.m->fx.sd);
            crash(&h, how);
            if (how == 0) { /* what a recovery has seen may exist in the page cache alone */
                crash(&h, 2);
            }
            model_free(h.m);
        }
    }
    return cuts;
}

int main(int argc, char **argv)
{
    uint64_t n = argc > 1 ? strtoull(argv[1], NULL, 10) : 1, removed = 0, cuts = 0;
    uint64_t first = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    log_set_sink(NULL, NULL, LOG_ERROR);
    for (uint64_t seed = first; seed < first + n; seed++) {
        removed += lives(seed);
        cuts += seed % ENUMERATED_EACH == 1 ? cut_at_each_call(seed) : 0;
    }
    printf("%llu histories hold: %llu records compacted away, %llu cuts at single calls\n",
           (unsigned long long)n, (unsigned long long)removed, (unsigned long long)cuts);
    return n > 10 && (!removed || !written_once);
}

/* ---- planted bugs ---- */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
#define WRAPPED(name) __typeof__(name) __real_##name, __wrap_##name
WRAPPED(clean_round_step);
WRAPPED(store_clean_stepped);
WRAPPED(log_swap_replay);
WRAPPED(clean_round_aborted);
WRAPPED(clean_round_producer);
WRAPPED(plog_clean_need);

static int skip_sync(struct disk *d, const char *path)
{
    (void)d, (void)path;
    return 0;
}

static int (*real_sync_dir)(struct disk *d, const char *path);

static int skip_dir(struct disk *d, const char *path)
{
    return planted(strcmp(path, "topics") ? "name" : "folder") ? 0 : real_sync_dir(d, path);
}

/* The new file, its name or its folder's is not synced. */
void __wrap_clean_round_step(struct clean_round *r, struct disk *disk)
{
    struct disk was = *disk;
    real_sync_dir = disk->sync_dir;
    disk->sync_dir = skip_dir;
    disk->sync = planted("unsynced") ? skip_sync : disk->sync;
    __real_clean_round_step(r, disk);
    *disk = was;
}

/* The old files go before the journal has the swap. */
enum clean_state __wrap_store_clean_stepped(struct store *s, struct clean_round *r, bool wanted,
                                            struct disk_ops *ops, struct clean_counts *counts,
                                            struct err *err)
{
    enum clean_state state = __real_store_clean_stepped(s, r, wanted, ops, counts, err);
    for (uint32_t i = 0; planted("early") && i < s->first->replaced_n; i++) {
        char path[DISK_PATH_MAX];
        const struct log_gone *g = &s->first->replaced[i];
        log_path_segment(&s->first->id, g->base, g->generation, ".log", path);
        disk_ops_add(ops, DISK_FILES, DISK_REMOVE, path);
    }
    return state;
}

bool __wrap_log_swap_replay(struct plog *p, struct slice record)
{
    return planted("replay") || __real_log_swap_replay(p, record);
}

void __wrap_clean_round_aborted(struct clean_round *r, int64_t producer_id, int64_t first,
                                int64_t last)
{
    if (!planted("aborted")) {
        __real_clean_round_aborted(r, producer_id, first, last);
    }
}

void __wrap_clean_round_producer(struct clean_round *r, int64_t producer_id, int64_t oldest_offset)
{
    if (!planted("producer")) {
        __real_clean_round_producer(r, producer_id, oldest_offset);
    }
}

/* Records above the last stable offset are compacted. */
struct clean_need __wrap_plog_clean_need(const struct plog *p, const struct clean_rules *rules,
                                         int64_t now_ms)
{
    struct clean_rules other = *rules;
    other.below = planted("unstable") ? plog_high_watermark(p) : rules->below;
    return __real_plog_clean_need(p, &other, now_ms);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
