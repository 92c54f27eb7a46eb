/* The permission on a topic extends to the subjects of the record types that its contract lists, as
 * far as its serializers need them. registry/record_types.c limits what a registration changes. */
#include "api/access/internal.h"

#include "access/rules.h"
#include "catalogue/schemas/record_subjects.h"

#include <ctype.h>

static bool is_allowed_on_values(struct api_ctx *x, struct access_question q,
                                 const struct view_topic *t)
{
    q.name = slice_str(arena_printf(x->arena, "%.*s-value", SLICE_FMT(t->name)));
    return x->api->config.allows(&q);
}

static bool a_grant_could_allow(const struct access_question *q)
{
    return (q->need.operation == ACCESS_WRITE || q->need.operation == ACCESS_DESCRIBE) &&
           (q->rules == NULL || !access_denies(q));
}

static bool topics_decide(const struct access_question *q)
{
    return record_type_name_is_valid(q->name) && a_grant_could_allow(q);
}

bool api_type_allows(struct api_ctx *x, const struct access_question *q)
{
    struct type_users u = {.view = x->view, .subject = q->name};
    if (!topics_decide(q))
        return false;
    while (type_users_next(&u))
        if (is_allowed_on_values(x, *q, u.topic))
            return true;
    return false;
}

static bool is_protobuf_file(struct slice subject)
{
    const struct slice suffix = SLICE_LIT(".proto");
    return subject.n > suffix.n && slice_eq(slice_from(subject, subject.n - suffix.n), suffix);
}

/* A Grant names only what could be a topic, and a shorter prefix would also open topics. */
static const char *advice_for_file(struct api_ctx *x, const char *why, struct slice path)
{
    for (size_t i = 0; i < path.n; i++)
        if (!isalnum(path.p[i]) && !slice_find(SLICE_LIT("._-"), (char)path.p[i]))
            return arena_printf(x->arena, "%s; an administrator can register this imported file",
                                why);
    return arena_printf(x->arena,
                        "%s; to register this imported file, it needs a Grant with topics: [%.*s]",
                        why, SLICE_FMT(path));
}

const char *api_type_denial(struct api_ctx *x, struct access_need need, struct slice subject,
                            const char *why)
{
    const struct access_question q = api_access_question(x, need, subject);
    if (api_type_allows(x, &q))
        return NULL;
    if (need.operation == ACCESS_WRITE && a_grant_could_allow(&q) && is_protobuf_file(subject))
        return advice_for_file(x, why, subject);
    if (!topics_decide(&q))
        return why;
    for (size_t i = 0; i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (contract_lists_types(t->contract) && !t->deleted && is_allowed_on_values(x, q, t))
            return arena_printf(x->arena, "%s, and the contract of %.*s does not list this type",
                                why, SLICE_FMT(t->name));
    }
    return why;
}
