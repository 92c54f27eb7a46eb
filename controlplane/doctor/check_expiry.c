/* Checks of certificates, keys and tokens that expire. */
#include "doctor/checks.h"

#include "alarm/table.h"
#include "base/codec.h"
#include "catalogue/access/tokens.h"

#define NODE_NOTICE_MS (ALARM_EXPIRY_DAYS * INT64_C(86400000))

static void add_expiring(struct examination *e, struct slice name, struct slice cause,
                         const char *what, int64_t end_ms)
{
    struct finding_entry *entry =
        end_ms > e->now_ms ? entry_add(e, name, cause, "%s expires in %s, at %s", what,
                                       entry_duration(e, end_ms - e->now_ms), TIME_TEXT(end_ms))
                           : entry_add(e, name, cause, "%s expired at %s", what, TIME_TEXT(end_ms));
    entry->due_ms = end_ms;
}

/* Advances to the next reported expiry of this kind that is within the notice. Returns its end, or
 * 0 if there is none. */
static int64_t next_expiring(struct examination *e, struct reported *r, enum expiry_kind kind,
                             int64_t notice_ms)
{
    while (reported_next(e, r)) {
        int64_t end_ms = reported_int(r, "end_ms");
        if (strcmp(reported_text(e, r, "kind"), expiry_kind_name(kind)) == 0 && end_ms > 0 &&
            end_ms - e->now_ms < notice_ms)
            return end_ms;
    }
    return 0;
}

void check_node_certificates(struct examination *e)
{
    struct reported r = {.list = "expiries"};
    for (int64_t end_ms; (end_ms = next_expiring(e, &r, EXPIRY_NODE, NODE_NOTICE_MS));)
        add_expiring(e, entry_node_name(e, r.node), SLICE_NULL, "its certificate", end_ms);
}

void check_authority(struct examination *e)
{
    struct reported r = {.list = "expiries"};
    for (int64_t end_ms; (end_ms = next_expiring(e, &r, EXPIRY_AUTHORITY, NODE_NOTICE_MS));)
        add_expiring(e, THE_CLUSTER, SLICE_NULL, "the authority", end_ms);
}

void check_certificate_files(struct examination *e)
{
    struct reported r = {.list = "expiries"};
    for (int64_t end_ms; (end_ms = next_expiring(e, &r, EXPIRY_FILE, EXPIRY_NOTICE_MS));)
        add_expiring(e, slice_str(reported_text(e, &r, "name")), entry_node_cause(e, r.node),
                     arena_printf(e->arena, "the certificate on node %d", r.node), end_ms);
}

static void add_expiring_links(struct examination *e, enum expiry_kind kind, const char *field)
{
    struct reported r = {.list = "expiries"};
    for (int64_t end_ms; (end_ms = next_expiring(e, &r, kind, EXPIRY_NOTICE_MS));) {
        struct slice name = slice_str(reported_text(e, &r, "name"));
        if (view_document_by_name(e->view, DOCUMENT_LINK, name))
            add_expiring(e, name, slice_str(field), field, end_ms);
    }
}

void check_link_certificates(struct examination *e)
{
    add_expiring_links(e, EXPIRY_LINK, "source.tls.certificate");
    add_expiring_links(e, EXPIRY_LINK_AUTHORITY, "source.tls.ca");
}

static bool key_ends_soon(const struct producer_key *k, int64_t now_ms)
{
    return k->state == KEY_ACTIVE && k->not_after_ms != 0 &&
           k->not_after_ms - now_ms <= EXPIRY_NOTICE_MS &&
           now_ms - k->not_after_ms <= EXPIRY_NOTICE_MS;
}

/* A successor lasts longer, and is valid by the time it is needed. */
static bool key_has_successor(const struct producer *p, const struct producer_key *k,
                              int64_t now_ms)
{
    for (const struct producer_key *s = p->key; s < p->key + p->keys_n; s++)
        if (s->state == KEY_ACTIVE && (s->not_after_ms == 0 || s->not_after_ms > k->not_after_ms) &&
            (s->not_before_ms <= k->not_after_ms || s->not_before_ms <= now_ms))
            return true;
    return false;
}

static void add_expiring_key(struct examination *e, const struct producer *p,
                             const struct producer_key *k)
{
    const char *why = key_has_successor(p, k, e->now_ms) ? "is still in use" : "has no successor";
    add_expiring(e, p->name, k->id,
                 arena_printf(e->arena, "the key %.*s, which %s,", SLICE_FMT(k->id), why),
                 k->not_after_ms);
}

void check_signing_keys(struct examination *e)
{
    size_t from = 0, n = view_documents_of(e->view, DOCUMENT_PRODUCER, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct producer *p = &view_document_at(e->view, i)->document->producer;
        for (size_t k = 0; k < p->keys_n; k++)
            if (key_ends_soon(&p->key[k], e->now_ms) &&
                !key_has_successor(p, &p->key[k], e->now_ms))
                add_expiring_key(e, p, &p->key[k]);
    }
    for (size_t i = 0; i < flows_size(e->flows); i++) {
        const struct flow *f = flows_at(e->flows, i);
        const struct view_key *k =
            flow_is_current_signer(f, e->now_ms) ? view_key_by_id(e->view, f->id.name) : NULL;
        if (k && !k->producer->deleted && key_ends_soon(k->key, e->now_ms))
            add_expiring_key(e, k->producer, k->key);
    }
}

void check_tokens(struct examination *e)
{
    for (size_t i = 0; i < e->view->tokens_n; i++) {
        const struct view_token *t = &e->view->token[i];
        if (t->expires_ms != 0 && view_token_is_good(t, e->now_ms) &&
            t->expires_ms - e->now_ms <= EXPIRY_NOTICE_MS)
            add_expiring(e, t->name, SLICE_NULL, "it", t->expires_ms);
    }
}
