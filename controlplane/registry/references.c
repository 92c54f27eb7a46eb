/* Whoever may read a version may also read those that it refers to, directly or
 * not, provided that it shares its references (view_version.shares_references). Without that
 * condition, a principal could read any subject by registering a schema that refers to it. */
#include "registry/references.h"

#include "base/map.h"
#include "base/mem.h"
#include "registry/internal.h"

/* The versions that a search has reached, each once. It visits at most all of a view's. */
struct reached {
    struct map known;
    const struct view_version **item;
    size_t n, capacity;
};

static void reached_add(struct reached *r, const struct view_version *v)
{
    const uintptr_t key = (uintptr_t)v;
    if (map_put(&r->known, slice_of(&key, sizeof key), r) != NULL)
        return;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    MEM_ROOM(r->item, r->n, r->capacity, 16);
    r->item[r->n++] = v;
}

static void reached_free(struct reached *r)
{
    map_free(&r->known);
    mem_free((void *)r->item);
}

static enum registry_reading reading_of(const struct registry_ctx *x, const struct view_subject *s)
{
    const struct registry_call *call = x->call;
    return call->reading == NULL
               ? REGISTRY_READS
               : call->reading(call->sees_arg, registry_name_text(s->context, s->name, x->arena));
}

/* Adds the versions that have the schema. True if the caller may read one that shares. */
static bool reach_uses(const struct registry_ctx *x, const struct view_schema *s, struct reached *r)
{
    const struct view_version *use = NULL;
    for (size_t i = 0; (use = view_schema_use(x->view, s, i)) != NULL; i++) {
        if (use->shares_references && reading_of(x, use->subject) == REGISTRY_READS)
            return true;
        reached_add(r, use);
    }
    return false;
}

/* Is one of these n versions of a subject shared with the caller? */
static bool is_any_shared(const struct registry_ctx *x, const struct view_version *version,
                          size_t n)
{
    struct reached r = {0};
    struct map schemas = {0};
    bool found = false;
    for (size_t i = 0; i < n; i++)
        reached_add(&r, &version[i]);
    for (size_t at = 0; at < r.n && !found; at++) {
        const struct view_subject *s = r.item[at]->subject;
        const int32_t number = r.item[at]->version;
        for (size_t i = 0; !found; i++) {
            const struct view_schema *by =
                view_schema_referring(x->view, s->context, s->name, number, i);
            if (by == NULL)
                break;
            found = map_put(&schemas, slice_of(&by->id, sizeof by->id), &r) == NULL &&
                    reach_uses(x, by, &r);
        }
    }
    map_free(&schemas);
    reached_free(&r);
    return found;
}

bool registry_may_read(const struct registry_ctx *x, const struct view_version *v)
{
    enum registry_reading reading = reading_of(x, v->subject);
    return reading == REGISTRY_READS ||
           (reading == REGISTRY_READS_SHARED && is_any_shared(x, v, 1));
}

/* ---- Registering ---- */

/* False if one of them does not exist. */
static bool reach_references(const struct view *view, struct slice context,
                             const struct view_reference *reference, size_t n, struct reached *r)
{
    for (size_t i = 0; i < n; i++) {
        const struct view_subject *s = view_subject_by_name(view, context, reference[i].subject);
        const struct view_version *v = s != NULL ? registry_version(s, reference[i].version) : NULL;
        if (v == NULL)
            return false;
        reached_add(r, v);
    }
    return true;
}

bool registry_may_share(const struct registry_ctx *x, struct slice context,
                        const struct view_reference *reference, size_t n)
{
    struct reached r = {0};
    bool may = n > 0 && reach_references(x->view, context, reference, n, &r);
    for (size_t at = 0; may && at < r.n; at++) {
        const struct view_schema *s = r.item[at]->schema;
        may = registry_may_read(x, r.item[at]) &&
              reach_references(x->view, context, s->reference, s->references_n, &r);
    }
    reached_free(&r);
    return may;
}

bool registry_may_refer(const struct view *v, const struct registry_call *call, struct arena *a,
                        struct slice context, const struct view_reference *reference)
{
    const struct registry_ctx x = {.view = v, .call = call, .arena = a};
    return !v->access || registry_may_share(&x, context, reference, 1);
}

bool registry_begins_sharing(const struct registry_ctx *x, const struct view_version *known)
{
    const struct view_subject *s = known->subject;
    const struct registry_call *call = x->call;
    return !known->shares_references &&
           registry_may_share(x, s->context, known->schema->reference,
                              known->schema->references_n) &&
           (call->may_write == NULL ||
            call->may_write(call->sees_arg, registry_name_text(s->context, s->name, x->arena)));
}

/* ---- Reading ---- */

bool registry_asks_for_shared(const struct view *v, const struct registry_call *call,
                              struct arena *a)
{
    struct registry_answer unsent = {0};
    struct registry_ctx x = {.view = v, .call = call, .arena = a, .out = &unsent};
    struct registry_name name;
    /* A serializer registers the files that its schema imports, which then amounts to a lookup. */
    bool registers = call->operation == REGISTRY_add_version;
    bool is_lookup = call->operation == REGISTRY_find_schema || registers;
    if (!is_lookup && call->operation != REGISTRY_get_version &&
        call->operation != REGISTRY_get_version_text)
        return false;
    const struct view_subject *s = registry_find_subject(&x, &name, true);
    const struct view_version *first = NULL;
    if (s != NULL &&
        (reading_of(&x, s) == REGISTRY_READS_SHARED ||
         (registers && reading_of(&x, s) == REGISTRY_READS && call->may_write != NULL &&
          !call->may_write(call->sees_arg, registry_subject_name(call, a)))))
        first = is_lookup
                    ? s->version
                    : registry_find_version(&x, s, call->param[1], registry_flag(&x, "deleted"));
    bytes_free(&unsent.body);
    return first != NULL && is_any_shared(&x, first, is_lookup ? s->versions_n : 1);
}
