#include "trace/finder.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "trace/matcher.h"

enum {
    ATTEMPTS_MAX = 3,      /* at one batch, or at the tier of one partition */
    SYNC_WAITS_MAX = 5000, /* of one search, for records that are not stable yet */
    LOOKUP_BYTES = 512,    /* of a segment, that take as long to scan as one hash to look up */
    LOOKUPS_LEAST = 16,    /* are made in any segment */
    PROGRESS_UNITS = 100   /* of one partition */
};

/* A batch in a segment file. */
struct spot {
    int64_t base;
    uint32_t generation, position;
};

/* The search of one replica. */
struct walk {
    struct matcher *matcher; /* NULL: none is in progress */
    const struct view *view; /* a reference, for the matcher */
    const struct finder_host *host;
    struct plog_id id;
    size_t places_n;
    enum search_coverage coverage;
    int64_t first, next, until; /* of the segments' offsets, those below `next` have been read */
    int64_t high_watermark;
    struct erasure_start start; /* it can rise during the walk */
    struct spot resume, failed;
    unsigned failures;
    bool is_in_tier;
    int64_t tier_below; /* 0: the tier has nothing to search */
    struct tiered *tiered;
    struct tiered_reader tier_reader;
};

struct finder {
    struct record_search search;
    struct search_report report;
    size_t place; /* the first of the current partition */
    int64_t *end; /* for the first place of each partition: its end when the search began, or -1 */
    unsigned sync_waits;
    struct walk walk;
    size_t ranges_room, digests_room, texts_bytes;
    struct batch_reader reader;
    struct entries positions;
};

struct finder *finder_new(struct slice encoded)
{
    struct finder *f = MEM_NEW(struct finder);
    struct unpack u = unpack_of(encoded);
    record_search_decode(&u, &f->search);
    f->report.stop.place = SIZE_MAX;
    f->ranges_room = SEARCH_REPORT_RANGES_MAX;
    f->digests_room = SEARCH_DIGESTS_MAX;
    if (!u.failed && u.p == u.end)
        return f;
    finder_free(f);
    return NULL;
}

static void walk_free(struct walk *w)
{
    if (w->tiered)
        tiered_end(w->tiered, false);
    matcher_free(w->matcher);
    if (w->view)
        view_unref(w->view);
    *w = (struct walk){0};
}

void finder_free(struct finder *f)
{
    walk_free(&f->walk);
    record_search_free(&f->search);
    search_report_free(&f->report);
    batch_reader_free(&f->reader);
    mem_free(f->positions.item);
    mem_free(f->end);
    mem_free(f);
}

static void note_gap(struct walk *w, enum search_coverage coverage)
{
    w->coverage = coverage > w->coverage ? coverage : w->coverage;
}

/* ---- segments ---- */

static const char *transaction_in_log(void *arg, const struct wire_batch *b)
{
    const struct walk *w = arg;
    return w->host->transaction(w->host->arg, &w->id, b->producer_id, b->base_offset);
}

/* Retention, compaction or an erasure may have replaced the file since it was listed, so a batch
 * counts as damaged only if it fails repeatedly. */
static bool is_worth_repeating(struct walk *w, struct spot at)
{
    bool is_same = w->failed.base == at.base && w->failed.generation == at.generation &&
                   w->failed.position == at.position;
    w->failures = is_same ? w->failures + 1 : 1;
    w->failed = at;
    return w->failures < ATTEMPTS_MAX;
}

/* The batches of a segment that must be read: some positions, and then all from scan_from on. */
struct selection {
    const struct entries *positions; /* in the upper halves */
    size_t at;
    uint32_t scan_from;
};

static uint32_t next_position(struct selection *s, const struct plog_segment *g, uint32_t least)
{
    least = batch_reader_skip(g, least);
    while (s->at < s->positions->n && s->positions->item[s->at] >> 32 < least)
        s->at++;
    if (s->at < s->positions->n)
        return (uint32_t)(s->positions->item[s->at] >> 32);
    return batch_reader_skip(g, least > s->scan_from ? least : s->scan_from);
}

static struct selection select_batches(struct finder *f, const struct index_replica *r, size_t i)
{
    const struct entries *hashes = matcher_hashes(f->walk.matcher);
    struct selection s = {.positions = &f->positions};
    f->positions.n = 0;
    if (hashes && hashes->n <= LOOKUPS_LEAST + r->log->segment[i].to / LOOKUP_BYTES)
        s.scan_from = index_positions(f->walk.host->index, r, i, hashes, &f->positions);
    return s;
}

static void note_damage(struct walk *w, const struct plog_segment *g, int64_t start)
{
    for (uint32_t i = 0; i < g->damage_n; i++)
        if (g->damage[i].next > start &&
            matcher_wants(w->matcher, g->damage[i].first, g->damage[i].next))
            note_gap(w, SEARCH_DAMAGED);
}

/* FINDER_DONE: the segment is finished. Each call reads at least one batch. */
static enum finder_state read_segment(struct finder *f, const struct index_replica *r, size_t i)
{
    struct walk *w = &f->walk;
    const struct plog_segment *g = &r->log->segment[i];
    struct selection s = select_batches(f, r, i);
    struct wire_batch b;
    if (w->resume.base != g->base || w->resume.generation != g->generation ||
        w->resume.position > g->to)
        w->resume = (struct spot){g->base, g->generation, 0};
    note_damage(w, g, r->log->start);
    f->reader.disk = w->host->disk;
    batch_reader_open(&f->reader, &r->log->id, g);
    while ((w->resume.position = next_position(&s, g, w->resume.position)) < g->to) {
        bool is_scanning = w->resume.position >= s.scan_from;
        if (!batch_reader_get(&f->reader, w->resume.position, is_scanning, &b)) {
            if (is_worth_repeating(w, w->resume))
                return FINDER_STALE;
            note_gap(w, SEARCH_DAMAGED);
            w->resume.position = is_scanning ? g->to : w->resume.position + 1;
            continue;
        }
        if (!matcher_read(w->matcher,
                          &(struct matcher_batch){&b, r->log->start, w->until, w->high_watermark,
                                                  transaction_in_log, w}))
            note_gap(w, SEARCH_DAMAGED);
        w->next = max_i64(w->next, wire_batch_last_offset(&b) + 1);
        w->resume.position += (uint32_t)b.bytes.n;
        if (w->next >= w->until || !matcher_wants(w->matcher, w->next, g->end))
            break;
        if (w->host->is_late(w->host->arg))
            return FINDER_ADVANCED;
    }
    return FINDER_DONE;
}

/* Segments may move to the tier before they are read, so the border is the last local start. */
static enum finder_state read_segments(struct finder *f, const struct finder_replica *r)
{
    struct walk *w = &f->walk;
    const struct plog_segments *log = r->indexed.log;
    if (r->has_tiered && log->start > w->next)
        w->tier_below = log->start;
    w->next = max_i64(w->next, log->start);
    for (size_t i = 0; i < log->n && w->next < w->until; i++) {
        const struct plog_segment *g = &log->segment[i];
        if (g->end <= w->next)
            continue;
        if (!matcher_wants(w->matcher, max_i64(w->next, g->base), g->end)) {
            w->next = g->end;
            continue;
        }
        enum finder_state state = read_segment(f, &r->indexed, i);
        if (state != FINDER_DONE)
            return state;
        w->next = max_i64(w->next, g->end);
        if (w->host->is_late(w->host->arg))
            return FINDER_ADVANCED;
    }
    return FINDER_DONE;
}

/* ---- the tier ---- */

static bool wants_tiered(void *arg, int64_t first, int64_t end)
{
    return matcher_wants(((struct walk *)arg)->matcher, first, end);
}

static const char *transaction_in_tier(void *arg, const struct wire_batch *b)
{
    (void)b;
    return *(bool *)arg ? "aborted" : "committed";
}

static void read_tiered(void *arg, const struct wire_batch *b, int64_t first, int64_t below,
                        bool is_aborted)
{
    struct walk *w = arg;
    if (!b || !matcher_read(w->matcher, &(struct matcher_batch){b, first, below, INT64_MAX,
                                                                transaction_in_tier, &is_aborted}))
        note_gap(w, SEARCH_DAMAGED);
}

static bool is_never_late(void *arg)
{
    (void)arg;
    return false;
}

static enum finder_state read_tier(struct walk *w, const struct finder_replica *r)
{
    if (!w->tier_below || !matcher_wants(w->matcher, 0, w->tier_below))
        return FINDER_DONE;
    if (!r->leads) {
        note_gap(w, SEARCH_TIER_ELSEWHERE);
        return FINDER_DONE;
    }
    if (!w->tiered) {
        w->tier_reader =
            (struct tiered_reader){matcher_hashes(w->matcher), wants_tiered, read_tiered, w};
        w->tiered = tiered_new(&(struct tiered_query){
            .view = w->view, .max_bytes = UINT64_MAX, .reader = &w->tier_reader});
        tiered_add(w->tiered, view_topic_by_id(w->view, &r->indexed.topic->id), &w->id,
                   w->tier_below);
    }
    enum tiered_state state = w->host->fetch(w->host->arg, w->tiered);
    tiered_examine(w->tiered, is_never_late, NULL);
    if (state != TIERED_DONE)
        return state == TIERED_WAITS ? FINDER_WAITS : FINDER_ADVANCED;
    bool has_failed = tiered_has_failed(w->tiered);
    tiered_end(w->tiered, false);
    w->tiered = NULL;
    if (has_failed && ++w->failures < ATTEMPTS_MAX) /* an object may have been replaced */
        return FINDER_WAITS;
    if (has_failed)
        note_gap(w, SEARCH_TIER_FAILED);
    return FINDER_DONE;
}

/* ---- one replica ---- */

static size_t places_of_partition(const struct record_search *s, size_t first)
{
    const struct search_place *p = &s->place[first];
    size_t n = 1;
    while (first + n < s->places_n && p[n].partition == p->partition &&
           memcmp(&p[n].topic, &p->topic, sizeof p->topic) == 0)
        n++;
    return n;
}

static void walk_begin(struct finder *f, const struct finder_replica *r, size_t places_n)
{
    const struct plog_segments *log = r->indexed.log;
    struct search_report *report = &f->report;
    f->walk = (struct walk){.view = view_ref(r->indexed.view),
                            .id = log->id,
                            .places_n = places_n,
                            .first = log->start,
                            .until = f->end[f->place] < 0 ? r->end : f->end[f->place]};
    for (size_t i = 0; i < places_n; i++) {
        MEM_ROOM(report->item, report->n, report->cap, 16);
        report->item[report->n++] = (struct search_reported){.place = f->place + i};
    }
    f->walk.matcher = matcher_new(&f->search, f->place, places_n, f->walk.view,
                                  report->item + report->n - places_n);
    if (f->search.queries_n == 1 && f->search.query->people > 0)
        matcher_note_people(f->walk.matcher, f->search.query, &report->people);
    matcher_limit_texts(f->walk.matcher, SEARCH_TEXTS_MAX_BYTES - f->texts_bytes);
}

static void walk_end(struct finder *f)
{
    struct walk *w = &f->walk;
    struct search_report *report = &f->report;
    int64_t texts_below = matcher_finish(w->matcher);
    for (size_t i = report->n - w->places_n; i < report->n; i++) {
        struct search_finding *found = &report->item[i].found;
        found->coverage = w->coverage;
        found->start = w->start;
        found->end = w->until;
        search_finding_limit(found, &f->ranges_room);
        search_digests_limit(&found->digests, found->ranges.item, found->ranges.n,
                             &f->digests_room);
        for (size_t k = 0; k < found->texts_n; k++)
            f->texts_bytes += found->text[k].json.n;
    }
    if (texts_below < INT64_MAX)
        report->stop = (struct search_stop){f->place, texts_below};
    f->place += w->places_n;
    if (texts_below == INT64_MAX && f->texts_bytes >= SEARCH_TEXTS_MAX_BYTES &&
        f->place < f->search.places_n)
        report->stop = (struct search_stop){f->place, 0};
    if (report->stop.place != SIZE_MAX)
        f->place = f->search.places_n;
    report->done += PROGRESS_UNITS;
    walk_free(w);
}

static enum finder_state walk_step(struct finder *f, const struct finder_replica *r)
{
    struct walk *w = &f->walk;
    enum finder_state state = w->is_in_tier ? read_tier(w, r) : read_segments(f, r);
    if (state != FINDER_DONE)
        return state;
    w->failures = 0;
    w->is_in_tier = !w->is_in_tier;
    if (!w->is_in_tier && matcher_begin_keys(w->matcher)) {
        w->next = w->tier_below = 0;
        w->resume.position = 0;
    } else if (!w->is_in_tier) {
        walk_end(f);
    }
    return FINDER_ADVANCED;
}

static enum finder_state partition_step(struct finder *f, const struct finder_host *host)
{
    const struct search_place *p = &f->search.place[f->place];
    struct finder_replica r;
    bool is_here = host->replica(host->arg, &p->topic, p->partition, &r);
    if (is_here && !f->walk.matcher && p->wants && r.stable < min_i64(f->end[f->place], r.end) &&
        f->sync_waits++ < SYNC_WAITS_MAX)
        return FINDER_STALE;
    if (is_here) {
        if (!f->walk.matcher)
            walk_begin(f, &r, places_of_partition(&f->search, f->place));
        f->walk.host = host;
        f->walk.high_watermark = r.high_watermark;
        f->walk.start = erasure_start_later(f->walk.start, r.start);
        return walk_step(f, &r);
    }
    if (f->walk.matcher) {
        note_gap(&f->walk, SEARCH_UNAVAILABLE);
        walk_end(f);
    } else {
        f->place += places_of_partition(&f->search, f->place);
    }
    return FINDER_ADVANCED;
}

static void note_ends(struct finder *f, const struct finder_host *host)
{
    const struct record_search *s = &f->search;
    struct finder_replica r;
    f->end = mem_zalloc(s->places_n + 1, sizeof *f->end);
    for (size_t i = 0; i < s->places_n; i += places_of_partition(s, i)) {
        bool is_here = host->replica(host->arg, &s->place[i].topic, s->place[i].partition, &r);
        f->end[i] = is_here ? r.end : -1;
        f->report.total += is_here ? PROGRESS_UNITS : 0;
    }
}

/* A node has the commits of some groups, also for partitions of which it has no replica. Returns
 * false if it must be called again. */
static bool note_readers(struct finder *f, const struct finder_host *host)
{
    struct search_report *report = &f->report;
    const struct commits *commits = NULL;
    for (size_t i = 0; host->commits && i < f->search.places_n; i++) {
        const struct search_place *p = &f->search.place[i];
        const struct view_topic *t = view_topic_by_id(host->view, &p->topic);
        if (!t || !record_search_checks_readers(&f->search, p))
            continue;
        commits = commits ? commits : host->commits(host->arg);
        if (!commits)
            return false;
        int64_t offset =
            commits_are_partial(commits) ? 0 : commits_slowest(commits, t->name, p->partition);
        if (offset == INT64_MAX)
            continue;
        MEM_ROOM(report->reader, report->readers_n, report->readers_cap, 16);
        report->reader[report->readers_n++] = (struct search_reader){i, offset};
    }
    return true;
}

enum finder_state finder_step(struct finder *f, const struct finder_host *host)
{
    enum finder_state state = FINDER_ADVANCED;
    if (view_erasure_sequence(host->view) < f->search.sequence)
        return FINDER_WAITS;
    if (!f->end)
        note_ends(f, host);
    while (state == FINDER_ADVANCED && f->place < f->search.places_n) {
        state = partition_step(f, host);
        if (host->is_late(host->arg))
            break;
    }
    f->report.is_finished = f->place == f->search.places_n && note_readers(f, host);
    if (f->report.is_finished)
        batch_reader_free(&f->reader);
    return f->report.is_finished ? FINDER_DONE : state;
}

void finder_report(const struct finder *f, struct bytes *out)
{
    struct search_report report = f->report;
    const struct walk *w = &f->walk;
    if (!report.is_finished)
        report.n = report.people.n = 0;
    if (w->next > w->first && w->until > w->first)
        report.done += (int64_t)((double)(min_i64(w->next, w->until) - w->first) /
                                 (double)(w->until - w->first) * (PROGRESS_UNITS - 1));
    search_report_encode(&report, out);
}
