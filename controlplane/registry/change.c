/* Builds the request with which the catalogue decides a change of the registry. */
#include "registry/internal.h"

void registry_change(struct registry_ctx *x, enum subject_change change, struct registry_name name,
                     const struct view_subject *s, const struct registration *r)
{
    struct request_subject *q = arena_zalloc(x->arena, 1, sizeof *q);
    *q = (struct request_subject){.change = change,
                                  .context = name.context,
                                  .subject = name.name,
                                  .level = -1,
                                  .client = x->call->client,
                                  .would_resolve = x->would_resolve,
                                  .judged = s ? s->rev : 0};
    if (r) {
        q->version = r->version;
        q->id = r->id;
        if (r->id)
            memcpy(q->guid, r->guid, sizeof q->guid);
        q->format = r->format;
        q->text = r->text;
        q->lenient = r->lenient;
        q->options = registry_options(x, name.context, r);
        q->reference = r->reference;
        q->references_n = r->references_n;
        q->shares_references = change == SUBJECT_REGISTER && r->references_n > 0 &&
                               ((r->id && x->call->administers &&
                                 x->call->administers(x->call->sees_arg)) || /* an import */
                                registry_may_share(x, name.context, r->reference, r->references_n));
        q->metadata = r->metadata;
        q->rules = r->rules;
    }
    x->out->change = q;
}

void registry_register_again(struct registry_ctx *x, const struct view_version *known)
{
    const struct view_schema *s = known->schema;
    const struct registration r = {.format = s->format,
                                   .text = view_schema_text(s, x->arena),
                                   .reference = (struct view_reference *)(uintptr_t)s->reference,
                                   .references_n = s->references_n,
                                   .metadata = s->metadata,
                                   .rules = s->rules};
    const struct registry_name name = {.context = s->context, .name = known->subject->name};
    registry_change(x, SUBJECT_REGISTER, name, known->subject, &r);
}
