#include "doctor/expiry.h"

#include "catalogue/access/tokens.h"

const char *expiry_kind_name(enum expiry_kind kind)
{
    static const char *const names[EXPIRY_KINDS] = {
        [EXPIRY_NODE] = "node",  [EXPIRY_AUTHORITY] = "authority",           [EXPIRY_FILE] = "file",
        [EXPIRY_LINK] = "link",  [EXPIRY_LINK_AUTHORITY] = "link-authority", [EXPIRY_KEY] = "key",
        [EXPIRY_TOKEN] = "token"};
    return names[kind];
}

void expiry_visit_catalogue(const struct view *v, int64_t now_ms, expiry_visitor *visit, void *arg)
{
    size_t from = 0, n = view_documents_of(v, DOCUMENT_PRODUCER, &from);
    struct bytes name = {0};
    for (size_t i = from; i < from + n; i++) {
        const struct producer *p = &view_document_at(v, i)->document->producer;
        for (size_t k = 0; k < p->keys_n; k++) {
            const struct producer_key *key = &p->key[k];
            if (key->state != KEY_ACTIVE || key->not_after_ms == 0 ||
                key->not_after_ms < now_ms - EXPIRY_NOTICE_MS)
                continue;
            bytes_clear(&name);
            bytes_printf(&name, "%.*s/%.*s", SLICE_FMT(p->name), SLICE_FMT(key->id));
            visit(arg, &(struct expiry){EXPIRY_KEY, bytes_slice(&name), key->not_after_ms});
        }
    }
    for (size_t i = 0; i < v->tokens_n; i++) {
        const struct view_token *t = &v->token[i];
        if (t->expires_ms == 0 || !view_token_is_good(t, now_ms))
            continue;
        bytes_clear(&name);
        bytes_printf(&name, "#%zu", i + 1);
        visit(arg, &(struct expiry){EXPIRY_TOKEN, v->access ? bytes_slice(&name) : t->name,
                                    t->expires_ms});
    }
    bytes_free(&name);
}
