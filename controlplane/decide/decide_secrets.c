/* Online rotation of the cluster's own secrets: the admin token and the nodes' certificate
 * authority. Both are stored in `meta`. The old secret stays
 * valid alongside the new one for a while, so that no one is locked out. */
#include "catalogue/access/secrets.h"
#include "catalogue/access/ticket_key.h"
#include "decide/access/decide_node_keys.h"
#include "decide/decisions.h"
#include "decide/plan.h"
#include "proof/proof.h"

enum {
    TOKEN_KEEP_MAX_DAYS = 30,
    PEM_MAX = 3000, /* two certificates share one file (LINK_PEM_MAX) */
};
static const char token_row[] = SECRETS_TOKEN, next_row[] = SECRETS_NEXT,
                  key_row[] = SECRETS_NEXT_KEY, id_row[] = SECRETS_NEXT_ID;

bool authority_stands(struct plan *p)
{
    if (!meta_number(p->c, next_row, 0))
        return true;
    outcome_set(p->out, ERR_CONFLICT, "authority.changes",
                "the nodes' certificate authority is being rotated: nodes can join when that is "
                "finished (writ rotate authority)");
    return false;
}

static void put_token_digests(struct plan *p, int64_t until_ms)
{
    const struct view_secrets *s = &p->v->secrets;
    struct slice secrets = p->r->admin_token.secrets;
    uint8_t sha256[SECRETS_BYTES];
    if (secrets.n == 0) {
        admin_digests_put(p, s->token_sha256, s->token_before_sha256, until_ms);
        return;
    }
    secrets_token_digest(secrets.p, sha256);
    admin_digests_put(p, sha256, secrets.p + SECRETS_BYTES, until_ms);
}

/* Nodes of release 0.7.0 take the token from this row. */
static void put_token_secret(struct plan *p, int64_t until_ms)
{
    struct row now;
    bool found = meta_get(p->c, token_row, &now);
    struct row row = meta_row(META_KEY_ADMIN_TOKEN, until_ms, p->r->admin_token.secrets);
    if (found && p->r->admin_token.secrets.n == 0)
        row.cell[META_CONTENT].b = arena_copy(&p->arena, now.cell[META_CONTENT].b);
    facts_put(&p->facts, &row, found ? now.rev : 0);
}

void decide_admin_token(struct plan *p)
{
    const struct request *r = p->r;
    plan_set_action(p, r->admin_token.secrets.n ? "token.rotate" : "token.end-old");
    plan_set_target(p, SLICE_LIT("Token/admin"));
    if (!plan_owner(p, -1, SLICE_NULL))
        return;
    if (r->admin_token.keep_ms < 0 ||
        r->admin_token.keep_ms > TOKEN_KEEP_MAX_DAYS * INT64_C(86400000) ||
        (r->admin_token.secrets.n && r->admin_token.secrets.n != 2 * SECRETS_BYTES)) {
        outcome_set(p->out, ERR_INVALID, "value.invalid",
                    "the previous token can be kept for at most 30d");
        return;
    }
    if (!r->admin_token.secrets.n && p->v->secrets.token_before_until_ms <= r->now_ms)
        return; /* there is no old token */
    if (view_allows(p->v, FEATURE_NODE_KEYS))
        put_token_digests(p, r->now_ms + r->admin_token.keep_ms);
    else
        put_token_secret(p, r->now_ms + r->admin_token.keep_ms);
}

static void put_next(struct plan *p, int64_t step, struct slice cert, uint64_t rev)
{
    struct row row = meta_row(META_KEY_AUTHORITY_NEXT, step, cert);
    facts_put(&p->facts, &row, rev);
}

/* Adds the new authority alongside the old one. Certificates from either are trusted. */
static void begin_authority(struct plan *p)
{
    const struct request *r = p->r;
    struct row key = meta_row(META_KEY_AUTHORITY_NEXT_KEY, 0, r->authority.key_pem),
               id = meta_row(META_KEY_AUTHORITY_NEXT_ID, 0, r->authority.digest);
    if (!r->authority.cert_pem.n || !r->authority.key_pem.n || r->authority.cert_pem.n > PEM_MAX ||
        r->authority.key_pem.n > PEM_MAX || r->authority.digest.n > 24) {
        outcome_set(p->out, ERR_INVALID, "value.invalid",
                    "the request contains no certificate authority");
        return;
    }
    put_next(p, AUTHORITY_TRUSTED, r->authority.cert_pem, 0);
    facts_put(&p->facts, &key, rows_rev(&p->c->rows, &key));
    facts_put(&p->facts, &id, rows_rev(&p->c->rows, &id));
}

/* The key of proofs changes with the authority. This is the last chance to sign with the old. */
static void vouch_for_proof_key(struct plan *p, struct slice new_key_pem)
{
    uint8_t secret[2][SECRETS_BYTES];
    if (!secrets_proof_secret(p->c, secret[0]))
        return;
    secrets_derive_proof_secret(new_key_pem, secret[1]);
    struct bytes voucher = {0};
    proof_vouch(secret[0], secret[1], &voucher);
    plan_add_detail(p, ",\"proof_key\":%s", bytes_cstr(&voucher));
    bytes_free(&voucher);
    explicit_bzero(secret, sizeof secret);
}

/* Replaces the old authority with the new one. */
static void end_authority(struct plan *p, const struct row *next)
{
    static const char *const gone[] = {next_row, key_row, id_row};
    struct row key;
    struct slice cert_pem = arena_copy(&p->arena, next->cell[META_CONTENT].b);
    bool found = meta_get(p->c, key_row, &key);
    if (!found)
        return;
    struct row to[] = {
        meta_row(META_KEY_CA_CERT, 0, cert_pem),
        meta_row(META_KEY_CA_KEY, 0, arena_copy(&p->arena, key.cell[META_CONTENT].b))};
    vouch_for_proof_key(p, to[1].cell[META_CONTENT].b);
    for (size_t i = 0; i < 2; i++)
        facts_put(&p->facts, &to[i], rows_rev(&p->c->rows, &to[i]));
    for (size_t i = 0; i < 3; i++) {
        struct row row = meta_row_named(gone[i], 0, SLICE_NULL);
        facts_delete(&p->facts, &row, rows_rev(&p->c->rows, &row));
    }
}

void decide_authority(struct plan *p)
{
    struct row next;
    bool found = meta_get(p->c, next_row, &next);
    int64_t step = found ? next.cell[META_NUMBER].i : 0;
    plan_set_action(p, AUDIT_ACTION_ROTATE);
    plan_set_target(p, SLICE_LIT("Cluster/authority"));
    if (!plan_owner(p, -1, SLICE_NULL))
        return;
    if ((int)p->r->authority.step != (int)step + 1) {
        outcome_set(p->out, ERR_CONFLICT, "authority.moved",
                    "the rotation of the authority has advanced in the meantime: try again");
        return;
    }
    plan_add_detail(p, ",\"step\":%d", p->r->authority.step);
    if (!found)
        begin_authority(p);
    else if (step == AUTHORITY_TRUSTED)
        put_next(p, AUTHORITY_SIGNS, arena_copy(&p->arena, next.cell[META_CONTENT].b), next.rev);
    else
        end_authority(p, &next);
}
