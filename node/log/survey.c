/* The store owner's side of a survey: choosing where it starts, and recording its findings. */
#include "log/survey.h"

#include "base/mem.h"

struct log_place log_place_below(const struct plog *p, const struct log_segment *g,
                                 const struct log_mark *m)
{
    uint32_t position = log_readable(p, g, m);
    if (!position) {
        return (struct log_place){0, g->base};
    }
    return (struct log_place){position, g->base == m->segment ? m->offset : g[1].base};
}

struct survey *log_survey_new(const struct plog *p, const struct log_segment *g,
                              struct log_place at, struct log_place limit)
{
    struct survey *v = MEM_NEW(struct survey);
    at = at.position < g->hole ? (struct log_place){g->hole, g->hole_offset} : at;
    *v = (struct survey){.plog_no = p->no,
                         .plog_generation = p->generation,
                         .generation = g->generation,
                         .hole = g->hole,
                         .base = g->base,
                         .epoch = log_epochs_copy(p),
                         .epochs_n = p->epochs_n,
                         .from = at,
                         .at = at,
                         .limit = limit,
                         .until = INT64_MAX};
    log_path_segment(&p->id, g->base, g->generation, ".log", v->path);
    return v;
}

void survey_free(struct survey *v)
{
    log_index_free(v->anchors);
    mem_free(v->epoch);
    mem_free(v->found);
    mem_free(v);
}

/* The survey starts at a known batch boundary and fully covers every known range that it
 * touches. */
static struct survey *survey_of(struct plog *p, const struct log_segment *g, struct log_place limit)
{
    struct log_index *x = log_index_known(p->store, p, g);
    const struct log_index_entry *e = log_index_by_offset(x, (uint32_t)(g->suspect_from - g->base));
    struct log_place at = {e ? e->position : 0, g->base + (e ? e->offset : 0)};
    const struct plog_damage *d = log_damage_above(g, at.offset);
    if (d && d->first < at.offset) {
        at = (struct log_place){d->position, d->first};
    }
    struct survey *v = log_survey_new(p, g, at, limit);
    d = log_damage_above(g, g->suspect_to);
    v->until = d && d->first <= g->suspect_to ? d->next : g->suspect_to;
    v->anchors = x;
    v->locates = true;
    v->suspect_from = g->suspect_from;
    v->suspect_to = g->suspect_to;
    return v;
}

struct survey *plog_survey_begin(struct plog *p, uint64_t step_bytes)
{
    for (uint32_t i = 0; p->damaged && i < p->segments_n; i++) {
        struct log_segment *g = &p->segment[i];
        struct log_place limit = log_place_below(p, g, &p->written);
        if (g->suspect_to && g->suspect_from < limit.offset && g->hole < limit.position) {
            struct survey *v = survey_of(p, g, limit);
            v->step_bytes = step_bytes;
            return v;
        }
        g->suspect_to = 0; /* removed by a truncation */
    }
    return NULL;
}

struct log_segment *log_survey_segment(struct store *s, const struct survey *v, struct plog **p)
{
    *p = log_plog_by_no(s, v->plog_no);
    if (!*p || (*p)->deleted || (*p)->generation != v->plog_generation) {
        return NULL;
    }
    struct log_segment *g = log_segment_find(*p, v->base, v->generation);
    return g && g->hole == v->hole ? g : NULL;
}

int store_survey_stepped(struct store *s, struct survey *v, struct err *err)
{
    struct plog *p;
    struct log_segment *g = log_survey_segment(s, v, &p);
    if (!g) {
        return 0;
    }
    if (v->status) {
        return log_disk_error(err, "read", v->path, v->status);
    }
    if (!v->finished) {
        return 1;
    }
    log_damage_replace(p, g, v->from.position, v->at.position, v->found, v->found_n);
    if (g->suspect_from == v->suspect_from && g->suspect_to == v->suspect_to) {
        g->suspect_to = 0;
    }
    return 0;
}
