#include "decide/access/decide_node_keys.h"

#include "base/check.h"
#include "catalogue/access/joins.h"
#include "catalogue/access/node_keys.h"
#include "catalogue/access/ticket_key.h"
#include "decide/decisions.h"
#include "decide/placing.h"

/* ---- The admin token and the nodes' keys ---- */

void admin_digests_put(struct plan *p, const uint8_t sha256[SECRETS_BYTES],
                       const uint8_t before_sha256[SECRETS_BYTES], int64_t until_ms)
{
    ASSERT(view_allows(p->v, FEATURE_NODE_KEYS));
    uint8_t *both = arena_alloc(&p->arena, (size_t)2 * SECRETS_BYTES);
    memcpy(both, sha256, SECRETS_BYTES);
    memcpy(both + SECRETS_BYTES, before_sha256, SECRETS_BYTES);
    struct row row =
        meta_row(META_KEY_ADMIN_DIGEST, until_ms, slice_of(both, (size_t)2 * SECRETS_BYTES));
    facts_put(&p->facts, &row, rows_rev(&p->c->rows, &row));
    struct row plain;
    if (meta_get(p->c, SECRETS_TOKEN, &plain))
        facts_delete(&p->facts, &plain, plain.rev);
}

/* The first node that sends its keys also brings the admin token's digest into the catalogue. All
 * nodes know the same one, unless the catalogue records that it was rotated. */
static struct view_secrets settle_admin_token(struct plan *p, const struct node_keys *sent)
{
    struct view_secrets s = p->v->secrets;
    if (s.has_node_keys)
        return s;
    if (!s.token_set)
        memcpy(s.token_sha256, sent->token[0].admin_sha256, SECRETS_BYTES);
    admin_digests_put(p, s.token_sha256, s.token_before_sha256, s.token_before_until_ms);
    return s;
}

/* A node keeps one token for the current admin token, and one for the previous. */
void node_keys_record(struct plan *p, const struct view_node *n)
{
    const struct node_keys *sent = node_keys_of(n);
    if (!sent || !view_allows(p->v, FEATURE_NODE_KEYS))
        return;
    const struct node_keys *had = node_keys_of(view_node_by_id(p->v, n->id));
    if (had && memcmp(had->link_key, sent->link_key, sizeof had->link_key) != 0)
        had = NULL; /* a single node that has lost its cluster file makes new keys */
    struct view_secrets s = settle_admin_token(p, sent);
    const uint8_t *admin_sha256[NODE_TOKENS_MAX] = {s.token_sha256, s.token_before_sha256};
    struct node_keys *keys = arena_zalloc(&p->arena, 1, sizeof *keys);
    memcpy(keys->link_key, sent->link_key, sizeof keys->link_key);
    memcpy(keys->tls_sha256, sent->tls_sha256, sizeof keys->tls_sha256);
    for (size_t i = 0; i < NODE_TOKENS_MAX; i++) {
        const struct node_token *token = node_keys_token_for(had, admin_sha256[i]);
        if (memcmp(sent->token[0].admin_sha256, admin_sha256[i], SECRETS_BYTES) == 0)
            token = &sent->token[0];
        if (token)
            keys->token[i] = *token;
    }
    if (had && memcmp(had, keys, sizeof *keys) == 0)
        return;
    struct row row =
        meta_row_named(node_keys_row_name(n->id, &p->arena), 0, slice_of(keys, sizeof *keys));
    facts_put(&p->facts, &row, rows_rev(&p->c->rows, &row));
}

/* The request of a data directory that has been replaced since must not displace the keys of its
 * successor. */
void decide_node_keys(struct plan *p)
{
    const struct view_node *sent = &p->r->registration.node;
    const struct view_node *n = view_node_by_id(p->v, sent->id);
    plan_set_action(p, "node.keys");
    if (!n || view_node_is_gone(n) ||
        memcmp(n->link_key, sent->link_key, sizeof n->link_key) != 0) {
        outcome_set(p->out, ERR_CONFLICT, "node.gone", "node %d was removed or replaced", sent->id);
        return;
    }
    node_target(p, sent->id);
    node_keys_record(p, sent);
}

/* ---- The secrets that a former node has ---- */

void secrets_note_exposed(struct plan *p)
{
    if (!view_allows(p->v, FEATURE_NODE_KEYS) || !view_ticket_key(p->v) || p->v->secrets.is_exposed)
        return;
    struct row old;
    bool found = meta_get(p->c, meta_name(META_KEY_SESSION_SECRET), &old);
    struct row row = meta_row(META_KEY_SESSION_SECRET, 1, SLICE_LIT(""));
    if (found)
        row.cell[META_CONTENT].b = arena_copy(&p->arena, old.cell[META_CONTENT].b);
    facts_put(&p->facts, &row, found ? old.rev : 0);
}

/* Revokes the join tokens from before FEATURE_NODE_KEYS, whose secrets are stored. */
static void revoke_stored_join_tokens(struct plan *p)
{
    sqlite3_stmt *st = rows_query(&p->c->rows, "SELECT * FROM join_token");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_TOKEN, &r);
        if (r.cell[TOKEN_SECRET].b.n == TOKEN_SECRET_BYTES)
            facts_delete_any(&p->facts, &r);
    }
    (void)sqlite3_finalize(st);
}

void decide_secrets_renew(struct plan *p)
{
    plan_set_action(p, "cluster.secrets");
    plan_set_target(p, SLICE_LIT("Cluster/secrets"));
    if (!p->v->secrets.is_exposed)
        return;
    struct row row = meta_row(META_KEY_SESSION_SECRET, 0, slice_of(p->r->random, SECRETS_BYTES));
    facts_put(&p->facts, &row, rows_rev(&p->c->rows, &row));
    revoke_stored_join_tokens(p);
}
