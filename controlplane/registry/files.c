/* A contract stores a Protobuf schema and its imports as one text. Clients get the form that
 * they expect: the schema's own file, with references to subjects that hold the imports. */
#include "registry/internal.h"

#include "schema/files.h"

/* An imported file's subject uses the same version number as the contract that imports it. */
static bool refer(struct registry_ctx *x, const struct view_version *v,
                  const struct schema_file *file, size_t files_n, struct registry_files *out)
{
    struct schema_imports imports = {.rest = file[0].text};
    struct slice name;
    struct view_reference *refs = arena_zalloc(x->arena, files_n, sizeof *refs);
    size_t n = 0;
    while (schema_import_next(&imports, &name)) {
        size_t i = 1;
        while (i < files_n && !slice_eq(file[i].name, name))
            i++;
        if (i == files_n)
            continue; /* a built-in Protobuf import */
        struct slice subject = slice_str(
            arena_printf(x->arena, "%.*s/%.*s", SLICE_FMT(v->subject->name), SLICE_FMT(name)));
        const struct view_subject *s = view_subject_by_name(x->view, v->subject->context, subject);
        if (!s || !registry_version(s, v->version) || n == files_n)
            return false;
        refs[n++] = (struct view_reference){name, subject, v->version};
    }
    out->reference = refs;
    out->n = n;
    return n > 0;
}

void registry_files(struct registry_ctx *x, const struct view_schema *s,
                    const struct view_version *version, struct slice text,
                    struct registry_files *out)
{
    size_t n = s->format == SCHEMA_PROTOBUF && !s->references_n ? schema_files(text, NULL, 0) : 0;
    *out = (struct registry_files){0};
    if (n < 2)
        return;
    struct schema_file *file = arena_zalloc(x->arena, n, sizeof *file);
    schema_files(text, file, n);
    out->text = file[0].text;
    if (version && refer(x, version, file, n, out))
        return;
    const struct view_version *v;
    for (int deleted = 0; deleted < 2; deleted++)
        for (size_t i = 0; (v = view_schema_use(x->view, s, i)); i++)
            if (v->deleted == deleted && refer(x, v, file, n, out))
                return;
}

const struct view_version *registry_file_user(struct registry_ctx *x,
                                              const struct view_version *file)
{
    const struct view_subject *s = file->subject;
    const uint8_t *slash = slice_find(s->name, '/');
    struct slice name = slash ? slice_of(s->name.p, (size_t)(slash - s->name.p)) : SLICE_NULL;
    const struct view_subject *by = slash ? view_subject_by_name(x->view, s->context, name) : NULL;
    const struct view_version *v = by ? registry_version(by, file->version) : NULL;
    struct registry_files files = {0};
    if (v)
        registry_files(x, v->schema, v, view_schema_text(v->schema, x->arena), &files);
    for (size_t i = 0; i < files.n; i++)
        if (slice_eq(files.reference[i].subject, s->name))
            return v;
    return NULL;
}

bool registry_is_own_file(const struct registry_ctx *x, const struct view_subject *s,
                          struct slice file)
{
    const uint8_t *slash = slice_find(s->name, '/');
    return slash && slice_eq(slice_from(s->name, (size_t)(slash + 1 - s->name.p)), file) &&
           view_subject_file_topic(x->view, s->context, s->name) &&
           (!x->call->may_write || x->call->may_write(x->call->sees_arg, s->name));
}

void registry_resolve_import(const struct registry_ctx *x, struct view_reference *r)
{
    if (r->version <= REGISTRY_IMPORT_VERSION)
        return;
    const struct view_schema *s =
        view_schema_by_id(x->view, SLICE_LIT(""), r->version - REGISTRY_IMPORT_VERSION);
    const struct view_version *v, *found = NULL;
    for (size_t i = 0; s && (v = view_schema_use(x->view, s, i)); i++)
        if ((!found || slice_starts(v->subject->name, x->call->param[0])) && !v->deleted &&
            registry_is_own_file(x, v->subject, r->subject))
            found = v; /* preferably the topic's own copy */
    if (found)
        *r = (struct view_reference){r->name, found->subject->name, found->version};
}
