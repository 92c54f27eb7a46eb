#include "crash_model.h"

#include "base/codec.h"
#include "base/mem.h"

#include <stdio.h>

static struct model_state *state_push(struct model_plog *m, const struct model_state *from)
{
    MEM_ROOM(m->state, m->states_n, m->states_cap, 16);
    struct model_state *st = &m->state[m->states_n++];
    *st = (struct model_state){0};
    if (from) {
        from = &m->state[m->states_n - 2];
        *st = *from;
        st->epoch = mem_alloc((from->epochs_n + 1) * sizeof *st->epoch);
        for (uint32_t i = 0; i < from->epochs_n; i++) {
            st->epoch[i] = from->epoch[i];
        }
    }
    return st;
}

static void lineage_push(struct model_plog *m, int64_t from)
{
    MEM_ROOM(m->lineage, m->lineages_n, m->lineages_cap, 4);
    m->lineage[m->lineages_n++] = (struct model_lineage){from, from, from};
}

void model_free(struct model_plog *m)
{
    for (uint32_t i = 0; i < m->states_n; i++) {
        mem_free(m->state[i].epoch);
    }
    while (m->all) {
        struct model_node *n = m->all;
        m->all = n->all_next;
        buf_unref(n->batch);
        mem_free(n);
    }
    mem_free(m->state);
    mem_free(m->lineage);
    m->state = NULL;
    m->lineage = NULL;
    m->states_n = m->states_cap = m->lineages_n = m->lineages_cap = 0;
}

void model_clear(struct model_plog *m)
{
    model_free(m);
    lineage_push(m, 0);
    struct model_state *st = state_push(m, NULL);
    st->epoch = mem_alloc(sizeof *st->epoch);
    m->durable = m->stable = 0;
    m->note = m->note_now = m->note_certain = 0;
    m->watermark = m->watermark_most = m->watermark_certain = -1;
}

struct model_state *model_now(const struct model_plog *m)
{
    return &m->state[m->states_n - 1];
}

size_t model_chain(const struct model_state *st, struct model_node ***out)
{
    size_t n = 0;
    for (const struct model_node *x = st->tip; x; x = x->parent) {
        n++;
    }
    *out = mem_alloc((n + 1) * sizeof **out);
    size_t i = n;
    for (struct model_node *x = st->tip; x; x = x->parent) {
        (*out)[--i] = x;
    }
    return n;
}

bool model_is_ancestor(const struct model_node *a, const struct model_node *of)
{
    while (of && of != a) {
        of = of->parent;
    }
    return of == a;
}

int32_t model_last_epoch(const struct model_state *st)
{
    return st->epochs_n ? st->epoch[st->epochs_n - 1].epoch : -1;
}

static void epochs_cut(struct model_state *st, int64_t offset)
{
    while (st->epochs_n && st->epoch[st->epochs_n - 1].start_offset >= offset) {
        st->epochs_n--;
    }
}

static void epoch_add(struct model_state *st, int32_t epoch, int64_t offset)
{
    bool lower = st->epochs_n && epoch == model_last_epoch(st) &&
                 st->epoch[st->epochs_n - 1].start_offset > offset;
    if (epoch > model_last_epoch(st) || lower) {
        epochs_cut(st, offset);
        st->epoch[st->epochs_n++] = (struct log_epoch){epoch, offset};
    }
}

void model_append(struct model_plog *m, struct buf *batch, int64_t base, int64_t end, int32_t epoch)
{
    struct model_state *st = state_push(m, model_now(m));
    struct model_node *n = MEM_NEW(struct model_node);
    *n = (struct model_node){.parent = base < st->end ? NULL : st->tip, /* all below is gone */
                             .all_next = m->all,
                             .batch = buf_from(batch->data, batch->n),
                             .base = base,
                             .end = end,
                             .state = m->states_n - 1};
    m->all = n;
    st->tip = n;
    st->end = end;
    epoch_add(st, epoch, base);
}

void model_epoch(struct model_plog *m, int32_t epoch)
{
    struct model_state *st = state_push(m, model_now(m));
    epoch_add(st, epoch, st->end);
}

void model_reset(struct model_plog *m, int64_t start)
{
    struct model_state *st = state_push(m, model_now(m));
    st->tip = NULL;
    st->end = start;
    st->epochs_n = 0;
    st->lineage = m->lineages_n;
    lineage_push(m, start);
    m->note_now = m->note_certain = 0;
    m->watermark_certain = m->watermark_certain < start ? m->watermark_certain : start;
    if (m->watermark >= 0) {
        m->watermark = start;
        m->watermark_most = m->watermark_most > start ? m->watermark_most : start;
    }
}

void model_truncate(struct model_plog *m, int64_t to, int64_t start)
{
    if (to >= model_now(m)->end) {
        epochs_cut(state_push(m, model_now(m)), to);
        return;
    }
    const struct model_node *last = model_now(m)->tip;
    while (last && last->end > to) {
        last = last->parent;
    }
    int64_t end = last ? last->end : INT64_MIN;
    for (const struct model_node *n = model_now(m)->tip; n && n != last; n = n->parent) {
        end = n->base;
    }
    if (to < start || end < start) {
        model_reset(m, to < start ? to : start);
        return;
    }
    struct model_state *st = state_push(m, model_now(m));
    while (st->tip && st->tip->end > to) {
        st->tip = st->tip->parent;
    }
    st->end = end;
    epochs_cut(st, end);
    if (m->note_now && m->notes[m->note_now].offset > end) {
        m->note_now = 0;
    }
    m->note_certain = m->note_now ? m->note_certain : 0;
    m->watermark = m->watermark < end ? m->watermark : end;
    m->watermark_certain = m->watermark_certain < end ? m->watermark_certain : end;
}

void model_watermark(struct model_plog *m, int64_t offset)
{
    offset = offset < model_now(m)->end ? offset : model_now(m)->end;
    m->watermark = offset > m->watermark ? offset : m->watermark;
    m->watermark_most = m->watermark > m->watermark_most ? m->watermark : m->watermark_most;
}

static void raise_to_offset(const struct model_plog *m, int64_t offset, uint32_t *state)
{
    const struct model_node *n = model_now(m)->tip;
    while (n && n->end > offset) {
        n = n->parent;
    }
    if (n && n->state > *state) {
        *state = n->state;
    }
}

void model_observe(struct model_plog *m, const struct plog *p)
{
    const struct model_state *st = model_now(m);
    raise_to_offset(m, plog_stable_offset(p), &m->stable);
    raise_to_offset(m, m->defers_sync ? plog_durable_offset(p) : plog_stable_offset(p),
                    &m->durable);
    struct model_lineage *l = &m->lineage[st->lineage];
    int64_t start = plog_start_offset(p);
    if (start >= l->from && start > l->told) { /* below: the reset is not durable yet */
        l->told = start;
    }
}

void model_settled(struct model_plog *m)
{
    m->certain = true;
    m->durable = m->stable = m->states_n - 1;
    m->note_certain = m->note_now;
}

/* ---- comparing ---- */

bool model_epochs_match(const struct model_state *st, const struct plog *p, char why[256])
{
    /* An epoch that ends at or below the start may be missing. */
    uint32_t gone = 0;
    while (gone < st->epochs_n && st->epochs_n - gone > p->epochs_n) {
        int64_t end = gone + 1 < st->epochs_n ? st->epoch[gone + 1].start_offset : st->end;
        if (end > p->start) {
            snprintf(why, 256, "epoch %d is missing", st->epoch[gone].epoch);
            return false;
        }
        gone++;
    }
    for (uint32_t i = gone; i < st->epochs_n; i++) {
        const struct log_epoch *a = &st->epoch[i], *b = &p->epoch[i - gone];
        /* The first may have been forgotten and learnt again at the start. */
        if (i - gone >= p->epochs_n || a->epoch != b->epoch || a->start_offset > b->start_offset ||
            (a->start_offset < b->start_offset && (i > gone || b->start_offset > p->start))) {
            snprintf(why, 256, "epoch %d at %lld, not %d at %lld", a->epoch,
                     (long long)a->start_offset, b->epoch, (long long)b->start_offset);
            return false;
        }
    }
    if (p->epochs_n > st->epochs_n) {
        snprintf(why, 256, "an epoch too much");
        return false;
    }
    return true;
}

struct compare {
    struct model_node **node;
    size_t n, at;
    char *why;
};

static bool compare_visit(void *arg, int64_t base, struct slice batch)
{
    struct compare *c = arg;
    if (c->at == c->n || base != c->node[c->at]->base ||
        !slice_eq(batch, buf_bytes(c->node[c->at]->batch))) {
        snprintf(c->why, 256, "the batch at %lld", (long long)base);
        return false;
    }
    c->at++;
    return true;
}

bool model_matches(const struct model_state *st, struct store *s, struct plog *p, char why[256])
{
    why[0] = 0;
    if (plog_end_offset(p) != st->end) {
        snprintf(why, 256, "end %lld, not %lld", (long long)plog_end_offset(p), (long long)st->end);
        return false;
    }
    if (!model_epochs_match(st, p, why)) {
        return false;
    }
    struct compare c = {.why = why};
    c.n = model_chain(st, &c.node);
    while (c.at < c.n && c.node[c.at]->end <= plog_start_offset(p)) {
        c.at++;
    }
    struct err err;
    if (plog_scan(s, p, plog_start_offset(p), compare_visit, &c, &err)) {
        snprintf(why, 256, "%.200s", err.msg);
    } else if (!why[0] && c.at != c.n) {
        snprintf(why, 256, "the scan ended at batch %zu of %zu", c.at, c.n);
    }
    mem_free(c.node);
    return !why[0];
}

void model_becomes(struct model_plog *m, uint32_t state, const struct plog *p)
{
    for (uint32_t i = 0; i < m->states_n; i++) {
        if (i != state) {
            mem_free(m->state[i].epoch);
        }
    }
    m->state[0] = m->state[state];
    m->states_n = 1;
    m->durable = m->stable = 0;
    for (struct model_node *n = m->all; n; n = n->all_next) {
        n->state = 0;
    }
    struct model_lineage *l = &m->lineage[m->state[0].lineage];
    l->told = l->wanted = plog_start_offset(p);
    m->watermark = m->watermark_most = m->watermark_certain = plog_high_watermark(p);
    m->certain = true;
}
