/* Compares declared fields with earlier versions of a topic's schema. */
#include "decide/readers/plan_readers.h"

#include "base/mem.h"
#include "catalogue/limits.h"
#include "catalogue/schemas/record_subjects.h"
#include "catalogue/schemas/subject.h"
#include "catalogue/schemas/subjects.h"
#include "decide/schemas/subject_plan.h"
#include "schema/field_change.h"

#include <stdio.h>
#include <string.h>

enum { ACCEPTED_VERSIONS_MAX = 100 }; /* compared for one topic; more are too complex */

/* ---- value.accept widens ---- */

struct widening {
    struct plan *p;
    const struct view_topic *old;
    const struct contract *k;
    const struct schema *before, *now;
    struct protected_readers readers;
    struct field_change *found; /* for one version; as many as the readers have fields */
    int32_t oldest;             /* of the contract's versions that are accepted afterwards */
    size_t versions, bytes;
    bool has_added;
};

/* Mirrors the `since` that the contract's version has after the request. */
static int32_t oldest_accepted_version(const struct widening *w, const struct view_version *current)
{
    if (contract_lists_types(w->k))
        return 0; /* each type is judged by itself, so any version may supply one */
    if (w->now == w->before)
        return current->since;
    if (!schema_reads(w->now, w->before, NULL))
        return INT32_MAX;
    const struct view_version *unreadable = version_unreadable(w->p, current, w->now, w->k);
    return unreadable ? unreadable->version + 1 : current->since;
}

static void compare_accepted_version(struct widening *w, const struct view_version *v,
                                     const struct schema *writer)
{
    struct field_conditions conditions = {.is_unframed = w->k->value.framing == FRAMING_NONE};
    schema_compare_fields_under(w->before, writer, conditions, w->found, w->readers.fields_n);
    for (size_t i = 0; i < w->readers.fields_n; i++) {
        const struct field_change *f = &w->found[i];
        if (f->why[0] == '\0' || w->readers.field[i].why[0] != '\0')
            continue;
        w->has_added = true;
        field_change_fail(&w->readers.field[i], slice_str(f->part),
                          "%s in the schema %d (version %d), which becomes accepted",
                          f->is_removed ? "is missing" : "differs", v->schema->id, v->version);
    }
}

/* Returns false at the work limit. */
static bool compare_accepted_subject(struct widening *w, const struct view_subject *s)
{
    bool resolves = w->k->value.accept == ACCEPT_RESOLVABLE;
    for (size_t i = s ? s->versions_n : 0; i-- > 0;) {
        const struct view_version *v = &s->version[i];
        bool is_in_range = v->since != 0 && v->version >= w->oldest;
        struct schema *taken = NULL;
        if (v->deleted || v->schema->format != w->k->value.format || !(is_in_range || resolves))
            continue;
        w->bytes += ((const struct leaf_schema *)v->schema)->text.n;
        if (w->bytes > CATALOGUE_COMPARED_MAX_BYTES)
            return false;
        const struct schema *writer = version_compiled(w->p, v, w->k);
        if (!writer || view_topic_takes(w->p->v, w->old, false, v->schema, &taken) == VIEW_TAKEN ||
            !(is_in_range || schema_resolves(w->now, writer)))
            continue;
        if (++w->versions > ACCEPTED_VERSIONS_MAX)
            return false;
        compare_accepted_version(w, v, writer);
    }
    return true;
}

bool readers_compare_accepted(struct plan *p, const struct view_topic *old,
                              const struct contract *k, const struct schema *before,
                              const struct schema *now, struct protected_readers readers)
{
    const struct view_subject *own = view_topic_subject(p->v, old, false);
    const struct view_version *current = view_contract_version(own);
    struct widening w = {
        .p = p, .old = old, .k = k, .before = before, .now = now, .readers = readers};
    if (!current || !before)
        return false;
    w.oldest = oldest_accepted_version(&w, current);
    w.found = mem_zalloc(readers.fields_n, sizeof *w.found);
    memcpy(w.found, readers.field, readers.fields_n * sizeof *w.found);
    bool is_complete = compare_accepted_subject(&w, own) &&
                       compare_accepted_subject(&w, view_topic_writers(p->v, old, false));
    for (size_t i = 0; !is_complete && i < readers.fields_n; i++)
        if (readers.field[i].exists)
            field_change_fail(&readers.field[i], SLICE_NULL,
                              "has too many older versions to be compared");
    mem_free(w.found);
    return w.has_added || !is_complete;
}

/* ---- A reader gets its access back ---- */

/* The contract's schema when the service's Producer was last changed, or else its first one. The
 * time at which the service lost its access is not stored. */
static const struct schema *schema_as_declared(struct plan *p, const struct view_topic *t,
                                               const struct contract *k,
                                               const struct producer *service)
{
    const struct view_subject *s = view_topic_subject(p->v, t, false);
    int64_t declared_ms = view_document_by_name(p->v, DOCUMENT_PRODUCER, service->name)->updated_ms;
    const struct view_version *then = NULL;
    for (size_t i = 0; s && i < s->versions_n; i++)
        if (s->version[i].since != 0 && (!then || s->version[i].time_ms <= declared_ms))
            then = &s->version[i];
    return then && then->schema->format == k->value.format ? version_compiled(p, then, k) : NULL;
}

static void find_broken_meanwhile(struct plan *p, const struct protected_reader *r,
                                  const struct contract *k, const struct schema *then,
                                  const struct schema *now)
{
    struct field_change *present = arena_zalloc(&p->arena, r->n + 1, sizeof *present);
    memcpy(present, r->field, r->n * sizeof *present);
    schema_compare_fields(now, now, present, r->n);
    struct field_conditions conditions = {.is_unframed = k->value.framing == FRAMING_NONE};
    schema_compare_fields_under(then, now, conditions, r->field, r->n);
    for (size_t i = 0; i < r->n; i++) {
        struct field_change *f = &r->field[i];
        if (present[i].exists && f->why[0] == '\0')
            continue;
        field_change_forget(f);
        field_change_fail(f, SLICE_NULL, "%s, and the service gets its access back",
                          present[i].exists ? "has changed since it was declared"
                                            : "does not exist");
    }
}

void readers_check_returning(struct plan *p, const struct view_topic *t,
                             const struct reader_access *after)
{
    const struct request_document *rd = plan_document(p, DOCUMENT_TOPIC, t->name);
    const struct contract *k = rd ? &rd->document->topic : t->contract;
    struct protected_readers readers = readers_returning(p, t->name, after);
    struct schema *now = rd ? rd->schema : NULL;
    if (!k || readers.fields_n == 0 || (!rd && !view_topic_schema(t, &now)) || !now)
        return;
    for (struct protected_reader *r = readers.item; r < readers.item + readers.n; r++)
        /* A team that asks for its own access needs no protection from that request. */
        if (!plan_is_member(p, r->service->team, p->r->principal))
            find_broken_meanwhile(p, r, k, schema_as_declared(p, t, k, r->service), now);
    readers_guard_fields(p, -1, "", readers);
}
