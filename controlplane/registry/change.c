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
        q->metadata = r->metadata;
        q->rules = r->rules;
    }
    x->out->change = q;
}
