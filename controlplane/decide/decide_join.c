/* Tokens with which a node may join, and the join. */
#include "base/codec.h"
#include "catalogue/access/joins.h"
#include "catalogue/access/secrets.h"
#include "catalogue/access/tokens.h"
#include "decide/placing.h"

#include <sodium.h>

enum { TOKEN_ID_MAX = 32, TOKEN_DEFAULT_MS = 3600 * 1000 };

struct token {
    struct slice id;
    uint8_t secret[TOKEN_SECRET_BYTES];
};

static bool same_secret(struct slice column, const uint8_t given[TOKEN_SECRET_BYTES])
{
    struct join_secret stored;
    uint8_t digest[TOKEN_SECRET_BYTES];
    if (!join_secret_read(column, &stored))
        return false;
    crypto_hash_sha256(digest, given, TOKEN_SECRET_BYTES);
    return crypto_verify_32(stored.bytes, stored.is_digest ? digest : given) == 0;
}

/* Every node stores the catalogue, so the secret would let a former node's disk join. */
static struct slice secret_column(struct plan *p, const struct token *t)
{
    if (!view_allows(p->v, FEATURE_NODE_KEYS))
        return arena_copy(&p->arena, slice_of(t->secret, sizeof t->secret));
    uint8_t column[1 + TOKEN_SECRET_BYTES] = {TOKEN_DIGEST_MARK};
    crypto_hash_sha256(column + 1, t->secret, sizeof t->secret);
    return arena_copy(&p->arena, slice_of(column, sizeof column));
}

/* "<id>.<secret, base64url>" */
static bool token_read(struct plan *p, struct slice s, struct token *t)
{
    const uint8_t *dot = s.n ? memchr(s.p, '.', s.n) : NULL;
    size_t n = 0;
    if (dot) {
        t->id = slice_of(s.p, (size_t)(dot - s.p));
        struct slice rest = slice_of(dot + 1, s.n - t->id.n - 1);
        if (t->id.n > 0 && t->id.n <= TOKEN_ID_MAX &&
            base64url_get(rest, t->secret, sizeof t->secret, &n) && n == sizeof t->secret)
            return true;
    }
    outcome_set(p->out, ERR_INVALID, "token.invalid", "this is not a join token");
    return false;
}

/* Once nodes and valid tokens have taken as many IDs as there can be, returns that of the node that
 * was removed first and has no such token. Otherwise returns 0. */
static int32_t reusable_number(struct plan *p)
{
    sqlite3_stmt *st = rows_query(
        &p->c->rows, "SELECT id FROM node WHERE phase='gone' AND id>0"
                     " AND id NOT IN (SELECT node FROM join_token WHERE expires_ms>?1)"
                     " AND ?2<=(SELECT count(*) FROM"
                     " (SELECT id FROM node UNION SELECT node FROM join_token WHERE expires_ms>?1))"
                     " ORDER BY rev, id LIMIT 1");
    sqlite3_bind_int64(st, 1, p->r->now_ms);
    sqlite3_bind_int(st, 2, CATALOGUE_NODES_MAX);
    int32_t id = rows_step(st) ? sqlite3_column_int(st, 0) : 0;
    sqlite3_finalize(st);
    return id;
}

/* The lowest number that neither a node nor a token has, while there is room for another. */
static int32_t free_number(struct plan *p)
{
    int32_t reused = reusable_number(p);
    if (reused)
        return reused;
    for (int32_t id = 1;; id++) {
        sqlite3_stmt *st = rows_query(&p->c->rows, "SELECT 1 FROM node WHERE id=?1 UNION ALL"
                                                   " SELECT 1 FROM join_token WHERE node=?1");
        sqlite3_bind_int(st, 1, id);
        bool taken = rows_step(st);
        sqlite3_finalize(st);
        if (!taken)
            return id;
    }
}

static bool number_free(struct plan *p, int32_t id)
{
    const struct view_node *n = view_node_by_id(p->v, id);
    if (!n || n->fenced)
        return true;
    outcome_set(p->out, ERR_CONFLICT, "node.in-use",
                "node %d is running: only a node that is down can be replaced", id);
    return false;
}

/* Checked again at the join, because the other copies can be lost after the token is created. */
static bool may_replace(struct plan *p, const struct token *t, int32_t id)
{
    if (!join_is_automatic(t->id))
        return true;
    struct last_copies last = view_last_copies(p->v, id);
    if (last.n == 0)
        return true;
    outcome_set(p->out, ERR_CONFLICT, "node.last-copy",
                "the old data directory of node %d may hold the only copy of records. Start the "
                "node with it, or, if it is permanently lost, run: writ node replace %d. "
                "Partitions affected: %zu (%.*s/%d%s)",
                id, id, last.n, SLICE_FMT(last.topic), last.partition, last.n > 1 ? ", ..." : "");
    return false;
}

static void revoke(struct plan *p)
{
    struct row row = row_new(TABLE_TOKEN);
    plan_set_action(p, "node.token.revoke");
    row.cell[TOKEN_ID].b = p->r->join_token.revoke;
    if (!plan_owner(p, -1, SLICE_NULL))
        return;
    if (!rows_get(&p->c->rows, &row, &p->arena) || row.cell[TOKEN_EXPIRES].i <= p->r->now_ms) {
        outcome_set(p->out, ERR_NOT_FOUND, "token.unknown",
                    "there is no join token %.*s: it is used up, has expired or was revoked",
                    SLICE_FMT(p->r->join_token.revoke));
        return;
    }
    node_target(p, (int32_t)row.cell[TOKEN_NODE].i);
    facts_delete_any(&p->facts, &row);
}

void decide_join_token(struct plan *p)
{
    const struct request *r = p->r;
    struct token t;
    if (r->join_token.revoke.n) {
        revoke(p);
        return;
    }
    plan_set_action(p, "node.token");
    if (!plan_owner(p, -1, SLICE_NULL) || !authority_stands(p) ||
        !token_read(p, r->join_token.token, &t))
        return;
    int64_t lifetime_ms = r->join_token.lifetime_ms ? r->join_token.lifetime_ms : TOKEN_DEFAULT_MS;
    if (lifetime_ms < 0 || lifetime_ms > CATALOGUE_JOIN_TOKEN_MAX_MS || r->join_token.node_id < 0) {
        outcome_set(p->out, ERR_INVALID, "token.invalid",
                    "a join token must be valid for at most 7 days and for a node id of 1 or more");
        return;
    }
    int32_t id = r->join_token.node_id ? r->join_token.node_id : free_number(p);
    if (!number_free(p, id) || !may_replace(p, &t, id))
        return;
    if (tokens_sweep(p, id) >= CATALOGUE_JOIN_TOKENS_MAX) {
        outcome_set(p->out, ERR_LIMIT, "limit.tokens", "more than %d join tokens",
                    CATALOGUE_JOIN_TOKENS_MAX);
        return;
    }
    struct row row = row_new(TABLE_TOKEN);
    row.cell[TOKEN_ID].b = t.id;
    row.cell[TOKEN_SECRET].b = secret_column(p, &t);
    row.cell[TOKEN_NODE].i = id;
    row.cell[TOKEN_EXPIRES].i = r->now_ms + lifetime_ms;
    facts_put(&p->facts, &row, 0);
    node_target(p, id);
    char until[TIME_TEXT_SIZE];
    time_text(row.cell[TOKEN_EXPIRES].i, until);
    plan_add_body(p, "\"node\":%d,\"expires\":\"%s\"}", id, until);
}

/* The join was made and its answer lost: asked again, it is the same. With another key it is a new
 * process on that folder, and joins anew. */
static bool joined_already(struct plan *p)
{
    const struct view_node *n = &p->r->join.node;
    for (size_t i = 0; i < p->v->nodes_n; i++) {
        const struct view_node *old = &p->v->node[i];
        if (old->incarnation != n->incarnation || old->raft_id != n->raft_id ||
            memcmp(old->link_key, n->link_key, sizeof n->link_key) != 0 ||
            !slice_eq_str(old->state, "joining"))
            continue;
        p->out->node.id = old->id;
        p->out->node.broker_epoch = old->broker_epoch;
        return true;
    }
    return false;
}

static bool raft_id_free(struct plan *p, int32_t id)
{
    for (size_t i = 0; p->r->join.node.raft_id && i < p->v->nodes_n; i++)
        if (p->v->node[i].raft_id == p->r->join.node.raft_id && p->v->node[i].id != id) {
            outcome_set(p->out, ERR_CONFLICT, "raft-id.used", "node %d has this Raft id",
                        p->v->node[i].id);
            return false;
        }
    return true;
}

void decide_node_join(struct plan *p)
{
    struct token t;
    const struct view_node *n = &p->r->join.node;
    plan_set_action(p, "node.join");
    if (n->incarnation == 0) {
        outcome_set(p->out, ERR_INVALID, "node.invalid",
                    "a joining node must send its incarnation");
        return;
    }
    if (joined_already(p) || !authority_stands(p) || !token_read(p, p->r->join.token, &t))
        return;
    struct row row = row_new(TABLE_TOKEN);
    row.cell[TOKEN_ID].b = t.id;
    if (!rows_get(&p->c->rows, &row, &p->arena) || row.cell[TOKEN_EXPIRES].i <= p->r->now_ms) {
        outcome_set(p->out, ERR_DENIED, "token.unknown",
                    "the token is unknown, used up, revoked or has expired: create a new one (writ "
                    "node add)");
        return;
    }
    if (!same_secret(row.cell[TOKEN_SECRET].b, t.secret)) {
        outcome_set(p->out, ERR_DENIED, "token.wrong", "the token's secret is wrong");
        return;
    }
    int32_t id = (int32_t)row.cell[TOKEN_NODE].i;
    struct view_node checked = *n;
    checked.id = id;
    if (n->id && n->id != id) {
        outcome_set(p->out, ERR_CONFLICT, "token.other-node", "the token is for node %d, not %d",
                    id, n->id);
        return;
    }
    if (!node_ok(p, &checked) || !number_free(p, id) || !raft_id_free(p, id) ||
        !may_replace(p, &t, id))
        return;
    /* The token stays until the node has registered: the answer may be lost, and the process with
     * its folder, too. */
    node_joins(p, id);
}
