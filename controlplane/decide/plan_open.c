/* The lifetime of a plan, and what it decides on. */
#include "decide/plan.h"

#include "base/codec.h"
#include "base/mem.h"

static void init_maps(struct plan *p, uint64_t seed)
{
    struct map *maps[] = {&p->documents, &p->gone,          &p->claims,   &p->texts,
                          &p->schemas,   &p->publics,       &p->grants,   &p->records,
                          &p->openers,   &p->erasure_steps, &p->site_ends};
    for (size_t i = 0; i < sizeof maps / sizeof(struct map *); i++)
        map_init(maps[i], seed);
    for (size_t i = 0; i < DEPARTURES; i++)
        map_init(&p->departed[i], seed);
    marks_init(&p->marks, seed);
}

void plan_open(struct plan *p, struct catalogue *c, const struct request *r, struct result *out)
{
    *p = (struct plan){
        .c = c, .r = r, .apply = request_as_apply(r), .out = out, .v = view_ref(cat_view(c))};
    arena_init(&p->arena, 0);
    p->work = arena_zalloc(&p->arena, 1, sizeof *p->work);
    p->report = c->report;
    p->report_known = c->report_known;
    p->report_arena = c->report_arena;
    arena_init(&c->report_arena, 0);
    c->report_known = false;
    init_maps(p, be64_get(r->random));
    p->policy = (const struct policy **)(uintptr_t)p->v->policy;
    p->policies_n = p->v->policies_n;
}

static void free_members(struct plan *p)
{
    struct map *maps[] = {&p->documents, &p->gone,          &p->claims,   &p->texts,
                          &p->schemas,   &p->publics,       &p->grants,   &p->records,
                          &p->openers,   &p->erasure_steps, &p->site_ends};
    struct bytes *texts[] = {
        &p->changes,  &p->same,      &p->impact,      &p->weaknesses,    &p->notices,
        &p->accepted, &p->digests,   &p->detail,      &p->body,          &p->waits,
        &p->needs,    &p->approvers, &p->need_topics, &p->ended_changes, &p->audited_documents};
    for (size_t i = 0; i < sizeof maps / sizeof(struct map *); i++)
        map_free(maps[i]);
    for (size_t i = 0; i < DEPARTURES; i++)
        map_free(&p->departed[i]);
    for (size_t i = 0; i < sizeof texts / sizeof(struct bytes *); i++)
        bytes_free(texts[i]);
    marks_free(&p->marks);
    facts_free(&p->facts);
    omissions_free(&p->omitted);
    mem_free(p->changed);
    mem_free(p->written);
    arena_free(&p->arena);
}

void plan_close(struct plan *p)
{
    if (p->report_known && !p->c->report_known) {
        arena_free(&p->c->report_arena);
        p->c->report = p->report;
        p->c->report_arena = p->report_arena;
        p->c->report_known = true;
    } else {
        arena_free(&p->report_arena);
    }
    view_unref(p->v);
    free_members(p);
}

void plan_substitute_request(struct plan *p, const struct request *r)
{
    p->r = r;
}

void plan_discard_facts(struct plan *p)
{
    const size_t part_bytes = p->facts.part_bytes;
    facts_free(&p->facts);
    p->facts = (struct facts){.part_bytes = part_bytes};
}
