/* Reads the documents in the units of a backup. */
#include "decide/restore/restoring.h"

#include "catalogue/restore/saved.h"
#include "decide/decisions.h"

struct document *restoring_parse(struct restoring *x, struct slice text, enum document_kind kind,
                                 struct slice name, const char **why)
{
    struct document_errors errors = {0};
    struct document *d = document_try_stored(&x->p->c->json, text, false, &errors);
    *why = errors.n ? arena_printf(&x->p->arena, "its document is not valid at %s: %s",
                                   errors.item[0].pointer, errors.item[0].detail)
                    : "its document is damaged";
    document_errors_free(&errors);
    bool limits_ids = d && d->kind == DOCUMENT_TOPIC && d->topic.once.id != ONCE_NONE &&
                      d->topic.retention.size_bytes >= 0;
    if (d && d->kind == kind && slice_eq(d->name, name) &&
        (!limits_ids || plan_needs(x->p, FEATURE_IDS_ON_DISK)) &&
        (!saved_text_has_access(text) || plan_needs(x->p, FEATURE_TOPIC_ACCESS)))
        return d;
    document_free(d);
    return NULL;
}

struct document *restoring_read_contract(struct restoring *x, struct slice name,
                                         struct slice skeleton, struct slice schema_digest,
                                         struct slice examples_digest, struct slice *text,
                                         const char **why)
{
    static const struct slice none;
    const struct slice *schema = schema_digest.n ? map_get(&x->texts, schema_digest) : &none;
    const struct slice *examples = examples_digest.n ? map_get(&x->texts, examples_digest) : &none;
    *why = "the backup lacks its schema";
    if (!schema || !examples)
        return NULL;
    *text = text_splice(skeleton, *schema, *examples, &x->p->arena);
    return restoring_parse(x, *text, DOCUMENT_TOPIC, name, why);
}
