/* value.references: schemas of other subjects. Referenced schemas are inlined into the
 * contract's schema when the contract is planned or applied, so that no node has to look them
 * up. */
#include "api/access/self_service.h"
#include "api/access/subject_reading.h"
#include "api/internal.h"
#include "catalogue/schemas/subjects.h"
#include "policy/plan_code.h"
#include "schema/bundle.h"

static void refuse(struct document_errors *errors, struct slice name, const char *what,
                   struct slice subject)
{
    document_errors_add(errors, VIOLATION_REFERENCE_UNKNOWN, "/value/references", "%.*s: %s %.*s",
                        (int)(name.n < 80 ? name.n : 80), (const char *)name.p, what,
                        (int)(subject.n < 80 ? subject.n : 80), (const char *)subject.p);
}

/* "money@3", or "money" for its latest version. */
static bool find_version(const struct api_ctx *x, struct slice text, struct view_reference *out)
{
    size_t at = text.n;
    while (at > 0 && text.p[at - 1] >= '0' && text.p[at - 1] <= '9')
        at--;
    bool named = at > 1 && at < text.n && text.n - at < 10 && text.p[at - 1] == '@';
    int64_t number = slice_to_int(slice_from(text, at), INT32_MAX);
    out->subject = named ? slice_of(text.p, at - 1) : text;
    const struct view_subject *s = view_subject_by_name(x->view, SLICE_LIT(""), out->subject);
    for (size_t i = s ? s->versions_n : 0; i-- > 0;) {
        out->version = s->version[i].version;
        if (named ? out->version == number : !s->version[i].deleted)
            return true;
    }
    return false;
}

/* Does the contract have this schema already, and can the caller see it there? */
static bool has_visible_schema(struct api_ctx *x, const struct document *d)
{
    const struct view_topic *t = view_topic_by_name(x->view, d->name);
    if (!t || !t->contract || t->contract->value.format != d->topic.value.format ||
        !api_sees_contract(x, d->name))
        return false;
    struct document kept = *d;
    struct bytes a = {0}, b = {0};
    kept.topic.value.schema_text = view_topic_document(t, x->arena)->topic.value.schema_text;
    document_write(d, &a);
    document_write(&kept, &b);
    bool same = slice_eq(bytes_slice(&a), bytes_slice(&b));
    bytes_free(&a);
    bytes_free(&b);
    return same;
}

/* The references have been inlined into `d`. */
static void check_readable(struct api_ctx *x, const struct document *d,
                           const struct view_reference *refs, size_t n,
                           struct document_errors *errors)
{
    size_t i = 0;
    while (i < n && api_may_refer(x, &refs[i]))
        i++;
    if (i < n && !has_visible_schema(x, d))
        document_errors_add(errors, VIOLATION_ACCESS_DENIED, "/value/references",
                            "%.*s may not read the subject %.*s, or one that it refers to",
                            SLICE_FMT(x->principal), SLICE_FMT(refs[i].subject));
}

bool api_put_references(struct api_ctx *x, struct document *d, struct document_errors *errors)
{
    struct contract *c = &d->topic;
    const struct name_list *names = &c->value.reference_names, *of = &c->value.references;
    struct view_reference *refs = arena_zalloc(x->arena, names->n + 1, sizeof *refs);
    struct schema_reference *texts;
    struct bytes out = {0};
    size_t before = errors->n, n, missing = 0;
    for (size_t i = 0; i < names->n; i++) {
        refs[i].name = names->item[i];
        if (!find_version(x, of->item[i], &refs[i]))
            refuse(errors, names->item[i], "there is no such subject or version:", of->item[i]);
    }
    if (errors->n == before &&
        !view_references(x->view, SLICE_LIT(""), refs, names->n, x->arena, &texts, &n, &missing))
        refuse(errors, refs[missing].name,
               "one of its own references is missing:", refs[missing].subject);
    if (errors->n == before)
        schema_make_readable(c->value.format, &c->value.schema_text, texts, n, x->arena);
    bool drops_tags = false;
    if (errors->n == before && c->value.format == SCHEMA_AVRO)
        avro_bundle_references(c->value.schema_text, texts, n, &out, &drops_tags);
    else if (errors->n == before &&
             !schema_bundle(c->value.format, c->value.schema_text, texts, n, &out))
        document_errors_add(errors, VIOLATION_REFERENCE_INVALID, "/value/references",
                            "the schema and those that it refers to must be JSON objects");
    if (drops_tags && c->personal.tags.n > 0)
        document_errors_add(errors, VIOLATION_REFERENCE_INVALID, "/value/references",
                            AVRO_DROPS_TAGS_MESSAGE);
    if (errors->n == before) {
        c->value.schema_text = arena_copy(&d->arena, bytes_slice(&out));
        size_t refs_n = names->n;
        c->value.reference_names.n = c->value.references.n = 0;
        check_readable(x, d, refs, refs_n, errors);
    }
    bytes_free(&out);
    return errors->n == before;
}
