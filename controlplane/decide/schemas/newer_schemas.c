#include "decide/schemas/schemas.h"

#include "base/codec.h"
#include "decide/decisions.h"
#include "schema/newer.h"

struct arrivals {
    struct plan *p;
    struct map by_version; /* arrival_key -> struct arriving_schema */
    struct arena arena;    /* reset after each schema */
};

static struct slice arrival_key(struct arrivals *x, struct slice context, struct slice subject,
                                int32_t version)
{
    return slice_str(
        arena_printf(&x->arena, "%d:%.*s:%.*s", version, SLICE_FMT(context), SLICE_FMT(subject)));
}

struct arriving_references {
    struct schema_reference item[CATALOGUE_REFERENCES_MAX];
    const struct arriving_schema *of[CATALOGUE_REFERENCES_MAX]; /* NULL: it is in the catalogue */
    size_t n;
};

static void add_arriving_reference(struct arriving_references *l, struct schema_reference reference,
                                   const struct arriving_schema *of)
{
    for (size_t i = 0; i < l->n; i++)
        if (slice_eq(l->item[i].name, reference.name))
            return;
    if (l->n == CATALOGUE_REFERENCES_MAX)
        return;
    l->of[l->n] = of;
    l->item[l->n++] = reference;
}

static void add_references_of(struct arrivals *x, const struct arriving_schema *s,
                              struct arriving_references *l)
{
    for (size_t i = 0; i < s->references_n; i++) {
        const struct view_reference *r = &s->reference[i];
        const struct arriving_schema *to =
            map_get(&x->by_version, arrival_key(x, s->context, r->subject, r->version));
        struct schema_reference *stored = NULL;
        size_t stored_n = 0, missing = 0;
        if (to != NULL)
            add_arriving_reference(l, (struct schema_reference){r->name, to->text}, to);
        else if (view_references(x->p->v, s->context, r, 1, &x->arena, &stored, &stored_n,
                                 &missing))
            for (size_t k = 0; k < stored_n; k++)
                add_arriving_reference(l, stored[k], NULL);
    }
}

static bool arrives_newer(struct arrivals *x, const struct arriving_schema *s)
{
    struct arriving_references *l = arena_zalloc(&x->arena, 1, sizeof *l);
    add_references_of(x, s, l);
    for (size_t i = 0; i < l->n; i++)
        if (l->of[i] != NULL)
            add_references_of(x, l->of[i], l);
    return schema_text_is_newer(s->format, s->text, l->item, l->n);
}

bool plan_takes_schemas(struct plan *p, const struct arriving_schema *list, size_t n)
{
    struct arrivals x = {.p = p};
    bool is_newer = false;
    if (view_allows(p->v, FEATURE_PUBLISHED_SCHEMAS))
        return true;
    arena_init(&x.arena, 0);
    map_init(&x.by_version, be64_get(p->r->random));
    for (size_t i = 0; i < n; i++)
        if (list[i].subject.n > 0)
            map_put(&x.by_version,
                    arrival_key(&x, list[i].context, list[i].subject, list[i].version),
                    (void *)(uintptr_t)&list[i]);
    for (size_t i = 0; i < n && !is_newer; i++) {
        is_newer = schema_format_has_newer(list[i].format) && arrives_newer(&x, &list[i]);
        arena_reset(&x.arena);
    }
    map_free(&x.by_version);
    arena_free(&x.arena);
    return !is_newer || plan_needs(p, FEATURE_PUBLISHED_SCHEMAS);
}

bool plan_takes_contract_schemas(struct plan *p, const struct request_document *d)
{
    const struct contract *k = &d->document->topic;
    if (view_allows(p->v, FEATURE_PUBLISHED_SCHEMAS))
        return true;
    bool is_newer = d->schema
                        ? schema_is_newer(d->schema)
                        : schema_text_is_newer(k->value.format, k->value.schema_text, NULL, 0);
    return !(is_newer ||
             schema_text_is_newer(contract_key_schema(k), k->key.schema_text, NULL, 0)) ||
           plan_needs(p, FEATURE_PUBLISHED_SCHEMAS);
}
