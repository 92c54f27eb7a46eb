#include "catalogue/restore/saved_secrets.h"

#include "catalogue/internal.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/webhooks/webhooks.h"

static const struct secret_kind {
    enum meta_key key;
    enum document_kind document;
} secret_kinds[] = {{META_KEY_WEBHOOK, DOCUMENT_WEBHOOK},
                    {META_KEY_LINK_SECRET, DOCUMENT_LINK},
                    {META_KEY_LINK_REGISTRY_SECRET, DOCUMENT_LINK}};
enum { SECRET_KINDS = sizeof secret_kinds / sizeof *secret_kinds };

static bool has_saved_secrets(const struct view_document *d)
{
    return d && (d->kind != DOCUMENT_LINK || d->document->link.source.kind != LINK_KIND_WRIT);
}

bool saved_secret_next(const struct view *v, size_t *cursor, struct secret_place *out)
{
    size_t before = 0;
    for (const struct secret_kind *k = secret_kinds; k < secret_kinds + SECRET_KINDS; k++) {
        size_t from = 0, n = view_documents_of(v, k->document, &from);
        while (*cursor < before + n) {
            *out = (struct secret_place){k->key, view_document_at(v, from + (*cursor)++ - before)};
            if (has_saved_secrets(out->document))
                return true;
        }
        before += n;
    }
    return false;
}

const char *saved_secret_name(struct secret_place s, struct arena *a)
{
    return arena_printf(a, "%s%.*s", meta_name(s.key), SLICE_FMT(s.document->name));
}

bool saved_secret_find(const struct view *v, struct slice name, struct secret_place *out)
{
    for (const struct secret_kind *k = secret_kinds; k < secret_kinds + SECRET_KINDS; k++) {
        struct slice prefix = slice_str(meta_name(k->key));
        if (!slice_starts(name, prefix))
            continue;
        *out = (struct secret_place){
            k->key, view_document_by_name(v, k->document, slice_from(name, prefix.n))};
        return has_saved_secrets(out->document);
    }
    return false;
}

struct slice saved_secret_content(const struct view *v, struct secret_place s, struct arena *a)
{
    if (s.key != META_KEY_WEBHOOK)
        return link_meta_content(v, s.key, s.document->name);
    const struct view_webhook *stored = view_webhook_by_name(v, s.document->name);
    if (!webhook_has_secret(stored))
        return SLICE_NULL;
    /* The offsets of the start belong to a topic ID, which a restore changes. Its time remains. */
    struct view_webhook w = *stored;
    w.start =
        (struct webhook_start){.time_ms = w.start.time_ms, .is_topic_new = w.start.is_topic_new};
    return webhook_state_encode(&w, v->level, a);
}

static void describe_secret_field(struct bytes *out, struct slice text)
{
    bytes_printf(out, ",%zu:", text.n);
    bytes_add_slice(out, text);
}

/* Backups depend on these bytes, so they cannot change. */
void saved_secret_describe(struct secret_place s, struct bytes *out)
{
    const struct document *d = s.document->document;
    bytes_add_str(out, meta_name(s.key));
    bytes_add_slice(out, s.document->name);
    if (s.key == META_KEY_WEBHOOK) {
        describe_secret_field(out, d->webhook.team);
        describe_secret_field(out, d->webhook.url);
    } else if (s.key == META_KEY_LINK_REGISTRY_SECRET) {
        describe_secret_field(out, d->link.registry);
        describe_secret_field(out, d->link.registry_ca);
    } else {
        describe_secret_field(out, d->link.source.tls.is_off ? SLICE_LIT("off") : SLICE_LIT("on"));
        describe_secret_field(out, d->link.source.tls.ca);
        describe_secret_field(out, d->link.source.login.user);
        for (size_t i = 0; i < d->link.source.servers.n; i++)
            describe_secret_field(out, d->link.source.servers.item[i]);
    }
}

bool view_backup_lacks_secrets(const struct view *v)
{
    return full_of(v)->backup_lacks_secrets;
}
