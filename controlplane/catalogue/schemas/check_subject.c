/* Invariants of the schema registry that must hold after every entry; for tests. */
#include "base/check.h"
#include "catalogue/schemas/subject.h"

static void check_schema(const struct view *v, const struct leaf_schema *s,
                         const struct leaf_schema *fresh)
{
    bool is_used = view_schema_use(v, &s->v, 0) != NULL;
    ASSERT(s->v.id == fresh->v.id && s->rev == fresh->rev && s->text.n == fresh->text.n);
    ASSERT(slice_eq(s->text.packed, fresh->text.packed));
    ASSERT(is_used == (s->text.n > 0));
    ASSERT(schema_leaf_by_identity(v, s->v.context, s->identity)->v.id <= s->v.id);
    for (size_t i = 0; is_used && i < s->v.references_n; i++) {
        const struct view_reference *r = &s->v.reference[i];
        ASSERT(view_schema_referring(v, s->v.context, r->subject, r->version, 0) != NULL);
        ASSERT(view_subject_by_name(v, s->v.context, r->subject) != NULL);
    }
}

static void check_subject(const struct view *v, const struct leaf_subject *s,
                          const struct leaf_subject *fresh)
{
    size_t living = 0;
    ASSERT(s->v.rev == fresh->v.rev && s->v.versions_n == fresh->v.versions_n);
    ASSERT(slice_eq(s->v.name, fresh->v.name) && slice_eq(s->v.context, fresh->v.context));
    for (size_t i = 0; i < s->v.versions_n; i++) {
        const struct view_version *x = &s->v.version[i], *y = &fresh->v.version[i];
        ASSERT(x->version == y->version && x->deleted == y->deleted && x->since == y->since);
        ASSERT(x->version <= s->last && x->since <= x->version && x->subject == &s->v);
        ASSERT(i == 0 || s->v.version[i - 1].version < x->version);
        ASSERT(x->schema->id == y->schema->id && x->shares_references == y->shares_references);
        ASSERT(view_schema_by_id(v, s->v.context, x->schema->id) != NULL);
        living += !x->deleted;
    }
    ASSERT(living == s->v.living_n);
}

void check_subjects(struct catalogue *c)
{
    const struct view *v = cat_view(c);
    const struct part_subjects *is = subjects_of(v);
    struct part_subjects *fresh = subjects_all(c);
    if (!fresh) {
        ASSERT(is->subjects.n + is->schemas.n + is->proposals.n == 0);
        return;
    }
    check_none(c, "SELECT 1 FROM subject_version v WHERE NOT EXISTS"
                  "(SELECT 1 FROM subject WHERE subject=v.subject)");
    check_none(c, "SELECT 1 FROM schema s WHERE length(text)>0 AND NOT EXISTS"
                  "(SELECT 1 FROM text WHERE digest=s.text)");
    check_none(c, "SELECT 1 FROM proposal p WHERE NOT EXISTS"
                  "(SELECT 1 FROM text WHERE digest=p.text)");
    check_none(c, "SELECT 1 FROM schema WHERE id>=(SELECT number FROM meta WHERE"
                  " name=iif(context='','next_schema_id','next_schema_id:'||context))");
    ASSERT(is->subjects.n == fresh->subjects.n && is->schemas.n == fresh->schemas.n);
    ASSERT(is->uses.n == fresh->uses.n && is->references.n == fresh->references.n);
    ASSERT(is->by_guid.n == fresh->by_guid.n && is->by_identity.n == is->schemas.n);
    ASSERT(is->proposals.n == fresh->proposals.n);
    for (size_t i = 0; i < is->schemas.n; i++)
        check_schema(v, sorted_at(&is->schemas, i), sorted_at(&fresh->schemas, i));
    for (size_t i = 0; i < is->subjects.n; i++)
        check_subject(v, sorted_at(&is->subjects, i), sorted_at(&fresh->subjects, i));
    subjects_unref(fresh);
}
