/* A scrub is one pass over the segments, a piece at a time. Data that fails verification becomes
 * a suspicion, and the pass continues after it once a survey has located the damage. */
#include "log/survey.h"

#include "base/log.h"
#include "base/mem.h"

struct scrub_item {
    uint32_t plog_no;
    int64_t end; /* the stable offset when the scrub began */
    uint64_t bytes;
};

struct scrub {
    struct scrub_item *item; /* owned */
    size_t n, first, done_n;
    uint64_t item_done_bytes;
    /* Progress within the current item. The position is valid only for this segment file. */
    struct log_place at;
    int64_t base;
    uint32_t generation;
    bool placed;
    struct scrub_progress progress;
};

struct scrub *store_scrub_begin(struct store *s, const uint8_t *topic, uint64_t rotate)
{
    struct scrub *c = MEM_NEW(struct scrub);
    c->item = mem_alloc((s->plogs_n + 1) * sizeof *c->item);
    for (const struct plog *p = s->first; p; p = p->next) {
        uint64_t bytes = plog_size_bytes(p);
        if (bytes && (!topic || memcmp(topic, p->id.topic, sizeof p->id.topic) == 0)) {
            c->item[c->n++] = (struct scrub_item){p->no, p->stable.offset, bytes};
            c->progress.total_bytes += bytes;
        }
    }
    c->first = c->n ? rotate % c->n : 0;
    return c;
}

void scrub_free(struct scrub *c)
{
    if (c) {
        mem_free(c->item);
        mem_free(c);
    }
}

static const struct scrub_item *item_of(const struct scrub *c)
{
    return &c->item[(c->first + c->done_n) % c->n];
}

struct scrub_progress scrub_progress(const struct scrub *c)
{
    struct scrub_progress progress = c->progress;
    uint64_t most = c->done_n < c->n ? item_of(c)->bytes : 0;
    progress.done_bytes += c->item_done_bytes < most ? c->item_done_bytes : most;
    return progress;
}

/* Returns the segment in which the scrub continues, skipping known damage, or NULL at the end. */
static struct log_segment *place_in(struct scrub *c, struct plog *p)
{
    for (;;) {
        int64_t offset = c->at.offset > p->start ? c->at.offset : p->start;
        if (offset >= item_of(c)->end || offset >= p->stable.offset || p->reset_wanted) {
            return NULL;
        }
        struct log_segment *g = &p->segment[log_segment_at(p, offset)];
        if (!c->placed || c->base != g->base || c->generation != g->generation) {
            c->at = (struct log_place){0, g->base};
        }
        if (c->at.position < g->hole) {
            c->at = (struct log_place){g->hole, g->hole_offset};
        }
        c->placed = true;
        c->base = g->base;
        c->generation = g->generation;
        const struct plog_damage *d = log_damage_above(g, c->at.offset);
        if (!d || d->first > c->at.offset) {
            return g;
        }
        c->at = (struct log_place){d->end, d->next};
    }
}

struct survey *store_scrub_next(struct store *s, struct scrub *c, uint64_t step_bytes, bool *done)
{
    *done = false;
    while (c->done_n < c->n) {
        struct plog *p = log_plog_by_no(s, item_of(c)->plog_no);
        const struct log_segment *g = p && !p->deleted ? place_in(c, p) : NULL;
        if (g && g->suspect_to) {
            return NULL;
        }
        if (g) {
            const struct plog_damage *d = log_damage_above(g, c->at.offset);
            struct log_place limit = log_place_below(p, g, &p->stable);
            if (d && d->position < limit.position) {
                limit = (struct log_place){d->position, d->first};
            }
            struct survey *v = log_survey_new(p, g, c->at, limit);
            v->step_bytes = step_bytes;
            return v;
        }
        c->progress.done_bytes += item_of(c)->bytes;
        c->done_n++;
        c->item_done_bytes = 0;
        c->at = (struct log_place){0};
        c->placed = false;
    }
    *done = true;
    return NULL;
}

uint64_t store_scrub_stepped(struct store *s, struct scrub *c, const struct survey *v)
{
    struct plog *p;
    struct log_segment *g = log_survey_segment(s, v, &p);
    uint64_t bytes = v->at.position - v->from.position;
    if (!g) {
        return bytes;
    }
    c->at = v->at;
    c->item_done_bytes += bytes;
    if (v->status) {
        log_event(LOG_ERROR, "log", "a segment cannot be scrubbed", LOG_T("path", v->path),
                  LOG_I("errno", -v->status));
        c->progress.unreadable++;
        c->at = v->limit;
    } else if (v->stopped) {
        log_suspect(p, g, v->at.offset, v->at.offset + 1);
    }
    return bytes;
}
