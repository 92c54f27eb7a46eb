/* Looks up the subject and version named in a request path. */
#include "registry/internal.h"

const struct view_subject *registry_find_subject(struct registry_ctx *x, struct registry_name *name,
                                                 bool deleted)
{
    if (!registry_subject(x, name))
        return NULL;
    const struct view_subject *s = view_subject_by_name(x->view, name->context, name->name);
    if (s && name->name.n && (s->living_n || (deleted && s->versions_n)))
        return s;
    registry_fail(x, SUBJECT_UNKNOWN, "Subject '%.*s' not found.",
                  SLICE_FMT(registry_name_text(name->context, name->name, x->arena)));
    return NULL;
}

const struct view_version *registry_latest(const struct view_subject *s, bool deleted)
{
    for (size_t i = s->versions_n; i--;)
        if (deleted || !s->version[i].deleted)
            return &s->version[i];
    return NULL;
}

const struct view_version *registry_version(const struct view_subject *s, int32_t number)
{
    for (size_t i = 0; i < s->versions_n; i++)
        if (s->version[i].version == number)
            return &s->version[i];
    return NULL;
}

const struct view_version *registry_find_version(struct registry_ctx *x,
                                                 const struct view_subject *s, struct slice text,
                                                 bool deleted)
{
    int32_t number = 0;
    bool latest = slice_eq_str(text, "latest") || slice_eq_str(text, "-1");
    if (!latest && !registry_number(text, 1, &number)) {
        registry_fail(x, VERSION_WRONG,
                      "The specified version '%.*s' is not a valid version id. Allowed values are "
                      "between [1, 2^31-1] and the string \"latest\"",
                      SLICE_FMT(text));
        return NULL;
    }
    const struct view_version *found =
        latest ? registry_latest(s, deleted) : registry_version(s, number);
    if (found && found->deleted && !deleted)
        found = NULL;
    if (!found)
        registry_fail(x, VERSION_UNKNOWN, "Version %.*s not found.", SLICE_FMT(text));
    return found;
}
