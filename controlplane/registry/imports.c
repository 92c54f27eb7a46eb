/* A Protobuf serializer first registers or looks up each import under the file's name. No team owns
 * that subject, and teams may have different files of one name. A producer is therefore served from
 * the contracts of its own topics, and nothing is stored. */
#include "registry/internal.h"

#include "schema/numbers.h"

enum { IMPORT_CANDIDATES_MAX = 100 }; /* each must be compiled */

static const struct view_subject *next_own_file(const struct registry_ctx *x, struct slice file,
                                                size_t *at)
{
    while (*at < view_subjects_n(x->view)) {
        const struct view_subject *s = view_subject_at(x->view, (*at)++);
        if (registry_is_own_file(x, s, file))
            return s;
    }
    return NULL;
}

bool registry_is_import(const struct view *v, const struct registry_call *call, struct arena *a)
{
    const struct registry_ctx x = {.view = v, .call = call, .arena = a};
    const struct slice suffix = SLICE_LIT(".proto");
    size_t at = 0;
    if (call->operation != REGISTRY_add_version && call->operation != REGISTRY_find_schema)
        return false;
    struct slice file = registry_subject_name(call, a);
    return file.n > suffix.n && slice_eq(slice_from(file, file.n - suffix.n), suffix) &&
           call->may_write && !call->may_write(call->sees_arg, file) &&
           next_own_file(&x, file, &at);
}

struct import_search {
    const struct schema *sent;
    int32_t tried[IMPORT_CANDIDATES_MAX];
    size_t tried_n;
    const struct view_schema *best;
    enum schema_likeness likeness; /* of the best */
};

static void try_import(struct registry_ctx *x, struct import_search *q, const struct view_schema *s)
{
    if (q->tried_n == IMPORT_CANDIDATES_MAX || q->likeness == SCHEMA_SAME ||
        s->id > INT32_MAX - REGISTRY_IMPORT_VERSION)
        return;
    for (size_t i = 0; i < q->tried_n; i++)
        if (q->tried[i] == s->id)
            return;
    q->tried[q->tried_n++] = s->id;
    struct schema *known = view_schema_compile(x->view, s);
    enum schema_likeness likeness = known ? schema_likeness(q->sent, known) : SCHEMA_DIFFERENT;
    if (likeness > q->likeness && schema_same_enums(q->sent, known)) {
        q->likeness = likeness;
        q->best = s;
    }
    schema_unref(known);
}

void registry_call_import(const struct view *v, const struct registry_call *call, struct arena *a,
                          struct registry_answer *out)
{
    struct registry_ctx x = {.view = v, .call = call, .arena = a, .out = out};
    const struct view_subject named = {.context = SLICE_LIT(""),
                                       .name = registry_subject_name(call, a)};
    struct registration r;
    struct schema *sent = NULL;
    *out = (struct registry_answer){0};
    if (!registry_read(&x, named.context, &r) || !registry_compile(&x, named.context, &r, &sent))
        return;
    struct import_search q = {.sent = sent};
    size_t at = 0;
    for (const struct view_subject *s; (s = next_own_file(&x, named.name, &at));)
        for (size_t i = s->versions_n; i-- > 0;)
            if (!s->version[i].deleted && s->version[i].schema->format == r.format)
                try_import(&x, &q, s->version[i].schema);
    schema_unref(sent);
    if (q.best)
        registry_put_version(&x, &named,
                             &(struct view_version){.version = REGISTRY_IMPORT_VERSION + q.best->id,
                                                    .schema = q.best,
                                                    .subject = &named});
    else
        registry_fail(&x, call->operation == REGISTRY_find_schema ? SCHEMA_UNKNOWN : SUBJECT_DENIED,
                      "The file %.*s differs from the one that the contracts of your topics "
                      "import: change it through the contract",
                      SLICE_FMT(named.name));
}
