#include "decide/masks/decide_pseudonyms.h"

#include "catalogue/masks/pseudonym_secret.h"
#include "decide/decisions.h"

#include <sodium.h>

static void put_pseudonym_secret(struct plan *p, struct slice secret)
{
    struct row row = meta_row(META_KEY_PSEUDONYM_SECRET, 0, secret);
    facts_put(&p->facts, &row, rows_rev(&p->c->rows, &row));
}

void pseudonyms_provide_secret(struct plan *p, const struct contract *k)
{
    const struct slice purpose = SLICE_LIT("the secret of pseudonyms");
    uint8_t secret[PSEUDONYM_SECRET_BYTES];
    if (k->personal.pseudonym_places.n == 0 || view_pseudonym_secret(p->v) ||
        !mark_once(&p->has_pseudonym_secret))
        return;
    crypto_generichash(secret, sizeof secret, purpose.p, purpose.n, p->r->random,
                       sizeof p->r->random);
    put_pseudonym_secret(p, slice_of(secret, sizeof secret));
    explicit_bzero(secret, sizeof secret);
}

void decide_pseudonym_secret(struct plan *p)
{
    struct slice secret = p->r->admin_token.secrets;
    const uint8_t *own = view_pseudonym_secret(p->v);
    const struct view_topic *user = view_topic_with_pseudonyms(p->v);
    plan_set_action(p, secret.n ? "personal.secret-restored" : "personal.secret-saved");
    plan_set_target(p, SLICE_LIT("Cluster/pseudonyms"));
    if (!plan_owner(p, -1, SLICE_NULL))
        return;
    if (secret.n == 0) { /* an entry without a fact would not be audited */
        struct row row = meta_row(META_KEY_AUDITED, p->r->now_ms, slice_str(p->action));
        facts_put(&p->facts, &row, rows_rev(&p->c->rows, &row));
    } else if (secret.n != PSEUDONYM_SECRET_BYTES) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "the request contains no secret");
    } else if (own && crypto_verify_16(own, secret.p) == 0) {
        return;
    } else if (!own || !user ||
               plan_guard(p, -1, GUARD_CHANGES_PSEUDONYMS, "",
                          "the cluster has another secret, so the pseudonyms of %.*s and all other "
                          "topics would change",
                          SLICE_FMT(view_topic_name(user)))) {
        put_pseudonym_secret(p, secret);
    }
}
