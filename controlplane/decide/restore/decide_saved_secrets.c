#include "decide/restore/restore.h"

#include "catalogue/links/links.h"
#include "catalogue/masks/pseudonym_secret.h"
#include "catalogue/restore/saved_secrets.h"
#include "catalogue/values.h"
#include "catalogue/webhooks/webhooks.h"
#include "decide/decisions.h"

/* A pause and headers that were set while the webhook had no secret are newer than the backup. */
static bool merge_webhook_state(struct plan *p, struct slice name, struct slice *content)
{
    const struct view_webhook *own = view_webhook_by_name(p->v, name);
    struct view_webhook w = {0};
    struct unpack u = unpack_of(*content);
    if (!unpack_webhook(&u, NULL, &w) || !webhook_has_secret(&w))
        return false;
    w.is_paused |= own && own->is_paused;
    if (own && own->headers.n > 0)
        w.headers = own->headers;
    *content = webhook_state_encode(&w, plan_level(p), &p->arena);
    return true;
}

static void restore_saved_secret(struct plan *p)
{
    struct slice content = p->r->restore.units;
    struct secret_place s;
    plan_set_action(p, "restore.secret");
    if (!saved_secret_find(p->v, p->r->restore.backup_id, &s) ||
        saved_secret_content(p->v, s, &p->arena).n > 0)
        return;
    plan_set_target(
        p, slice_str(arena_printf(&p->arena, "%s/%.*s", document_kind_name(s.document->kind),
                                  SLICE_FMT(s.document->name))));
    if (s.key == META_KEY_WEBHOOK ? !merge_webhook_state(p, s.document->name, &content)
                                  : content.n == 0 || content.n > LINK_SECRET_MAX_BYTES) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "the request contains no secret");
        return;
    }
    struct row row = meta_row_named(saved_secret_name(s, &p->arena), 0, content);
    facts_put(&p->facts, &row, rows_rev(&p->c->rows, &row));
}

void saved_secrets_decide(struct plan *p)
{
    if (p->r->restore.backup_id.n > 0) {
        restore_saved_secret(p);
        return;
    }
    plan_set_action(p, "backup.secrets"); /* an entry without a fact would not be audited */
    struct row row = meta_row(META_KEY_AUDITED, p->r->now_ms, slice_str(p->action));
    facts_put_any(&p->facts, &row);
}

static bool is_row_newer(struct plan *p, const char *name, uint64_t version)
{
    struct row row;
    return meta_get(p->c, name, &row) && row.rev > version;
}

static bool has_secrets_after(struct plan *p, uint64_t version)
{
    struct secret_place s;
    for (size_t cursor = 0; saved_secret_next(p->v, &cursor, &s);)
        if (saved_secret_content(p->v, s, &p->arena).n > 0 &&
            (s.document->version > version ||
             is_row_newer(p, saved_secret_name(s, &p->arena), version)))
            return true;
    return view_topic_with_pseudonyms(p->v) &&
           is_row_newer(p, meta_name(META_KEY_PSEUDONYM_SECRET), version);
}

void saved_secrets_note_backup(struct plan *p)
{
    int64_t version = slice_to_int(p->r->restore.units, INT64_MAX / 16);
    bool lacks = has_secrets_after(p, version > 0 ? (uint64_t)version : 0);
    struct row row = meta_row(META_KEY_BACKUP_LACKS_SECRETS, lacks, SLICE_LIT(""));
    if (lacks != view_backup_lacks_secrets(p->v))
        facts_put_any(&p->facts, &row);
}
