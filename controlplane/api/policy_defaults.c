#include "api/handlers.h"

#include "base/json_read.h"
#include "policy/policy.h"

struct defaults_source api_defaults_after(struct api_ctx *x, const struct json_doc *doc,
                                          uint32_t documents, struct request_apply *apply)
{
    const struct view *v = x->view;
    struct defaults_source source = view_defaults(v);
    struct document_errors later = {0}; /* they are reported in the order of the documents */
    struct request_document *d = apply->documents;
    const struct policy **list = (const struct policy **)arena_zalloc(
        x->arena, v->policies_n + apply->documents_n + 1, sizeof(void *));
    const struct policy **kept =
        (const struct policy **)arena_zalloc(x->arena, v->policies_n + 1, sizeof(void *));
    size_t n = 0, kept_n = 0;
    JSON_EACH (i, doc, documents) {
        if (json_string_is(doc, json_find(doc, i, "kind"), SLICE_LIT("Policy")))
            d->document = document_parse(doc, i, &later);
        if (d->document)
            list[n++] = &d->document->policy;
        d++;
    }
    document_errors_free(&later);
    for (size_t i = 0; i < v->policies_n; i++)
        if (!apply->prune || !slice_starts(v->policy[i]->name, apply->prune_scope))
            kept[kept_n++] = v->policy[i];
    source.policies = list;
    source.policies_n = policies_add_others(list, n, kept, kept_n);
    return source;
}
