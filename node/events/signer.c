#include "events/signer.h"

#include "base/codec.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"
#include "policy/foreign_signature.h"

/* The broker's headers follow the record's own. */
static const struct sign_header *last_header(const struct sign_record *r, const char *name)
{
    for (size_t i = r->headers_n; i-- > 0;)
        if (slice_eq_str(r->headers[i].name, name))
            return &r->headers[i];
    return NULL;
}

static struct slice broker_note(const struct sign_record *r, const char *name)
{
    const struct sign_header *h = last_header(r, name);
    return h != NULL && h->value.n > 0 ? h->value : SLICE_LIT("");
}

/* Sets s->arrived_ms if it is known, and returns a text that starts with the broker's verdict. The
 * timestamp of a retry or a dead letter says nothing about the arrival of the original. */
static struct slice arrival_verdict(const struct sign_record *r, struct signer_place at,
                                    struct signer *s)
{
    struct slice source;
    if (slice_eq(at.topic, r->topic)) {
        s->arrived_ms = at.stamped_ms;
        return SLICE_LIT("");
    }
    if (!quarantine_name(at.topic, &source) || !slice_eq(source, r->topic))
        return broker_note(r, ladder_header_name[LADDER_REFUSED]);
    if (!time_parse(broker_note(r, quarantine_header_name[QUARANTINE_TIME]), &s->arrived_ms))
        s->arrived_ms = 0;
    return broker_note(r, quarantine_header_name[QUARANTINE_CODE]);
}

static bool is_enforced(const struct contract *c)
{
    return c != NULL && (c->mode == MODE_ENFORCE || c->mode == MODE_QUARANTINE);
}

/* A thief chooses the signature's time, so the time of arrival counts where it is known. Elsewhere,
 * an enforcing broker has checked the key by its own clock, which may differ by the window. */
static enum signer_state signer_state_of_key(const struct producer_key *k, const struct signer *s,
                                             const struct contract *c, struct slice verdict)
{
    int64_t used_ms = s->arrived_ms != 0 ? s->arrived_ms : s->signed_ms;
    int64_t skew_ms =
        is_enforced(c) && s->arrived_ms == 0 && verdict.n == 0 ? c->signing.window_ms : 0;
    if (slice_starts(verdict, SLICE_LIT("signature.key-revoked")) ||
        (k->state == KEY_REVOKED && used_ms >= k->revoked_at_ms + skew_ms))
        return SIGNER_REVOKED;
    if (slice_starts(verdict, SLICE_LIT("signature.key-inactive")) ||
        used_ms < k->not_before_ms - skew_ms ||
        (k->not_after_ms != 0 && used_ms > k->not_after_ms + skew_ms))
        return SIGNER_INACTIVE;
    return SIGNER_VALID;
}

void signer_check(const struct sign_record *r, struct signer_place at, signer_find_key *find_key,
                  void *arg, struct signer *out)
{
    const struct sign_header *found =
        foreign_signature_is_ignored(at.contract, r) ? NULL : last_header(r, SIGN_HEADER_NAME);
    struct sign_envelope e;
    out->kid[0] = '\0';
    out->signed_ms = out->arrived_ms = 0;
    out->may_be_backdated = false;
    out->state = found == NULL ? SIGNER_NONE : SIGNER_INVALID;
    if (found == NULL || sign_decode(found->value, &e, NULL) != SIGN_OK ||
        e.kid.n >= sizeof out->kid)
        return;
    memcpy(out->kid, e.kid.p, e.kid.n);
    out->kid[e.kid.n] = '\0';
    out->signed_ms = e.iat_ms;
    struct slice verdict = arrival_verdict(r, at, out);
    const struct producer_key *k = find_key != NULL ? find_key(arg, out->kid) : NULL;
    if (k == NULL)
        out->state = SIGNER_UNKNOWN;
    else if (sign_check_context(&e, r) == SIGN_OK &&
             sign_verify(&e, r->value, k->public_key) == SIGN_OK)
        out->state = signer_state_of_key(k, out, at.contract, verdict);
    out->may_be_backdated = k != NULL && k->state == KEY_REVOKED && out->state == SIGNER_VALID &&
                            out->arrived_ms == 0 && !is_enforced(at.contract);
}

void signer_put(struct json_writer *w, enum signer_state state, const char *kid)
{
    static const char *const names[] = {
        [SIGNER_VALID] = "valid",           [SIGNER_INVALID] = "invalid",
        [SIGNER_UNKNOWN] = "unknown-key",   [SIGNER_REVOKED] = "revoked-key",
        [SIGNER_INACTIVE] = "inactive-key",
    };
    if (state == SIGNER_NONE)
        return;
    json_member_text(w, "signed_by", slice_str(kid));
    json_member_cstr(w, "signature", names[state]);
}
