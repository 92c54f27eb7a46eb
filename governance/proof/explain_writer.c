/* What a proof says about the record's writer and its key. */
#include "base/codec.h"
#include "policy/verdict.h"
#include "proof/reading.h"

/* The signer chooses the signature's time, so a thief can date it back. The verdict names only the
 * first rule that failed, and a restore can lose a revocation, so both sources count. */
static const char *arrival_fault(struct reading *x, int64_t revoked_ms, int64_t last_ms)
{
    static const enum verdict_code of_key[] = {VERDICT_SIGNATURE_KEY_REVOKED,
                                               VERDICT_SIGNATURE_KEY_INACTIVE,
                                               VERDICT_SIGNATURE_KEY_UNKNOWN};
    if (revoked_ms >= 0 && x->stored.arrived_ms >= revoked_ms)
        return arena_printf(x->arena, "it arrived after the key had been revoked at %s",
                            reading_time(x, revoked_ms));
    if (last_ms >= 0 && x->stored.arrived_ms > last_ms)
        return "it arrived after the end of the key's period of validity";
    for (size_t i = 0; i < sizeof of_key / sizeof *of_key; i++)
        if (slice_eq_str(x->stored.verdict, verdict_code_name(of_key[i])))
            return arena_printf(x->arena, "the broker rejected its key as %s",
                                verdict_code_name(of_key[i]));
    return NULL;
}

/* Judges the signature's time, which may differ from the cluster's by skew_ms. */
static const char *period_fault(struct reading *x, uint32_t key, int64_t skew_ms)
{
    int64_t signed_ms = x->stored.envelope.iat_ms;
    int64_t revoked_ms = proof_time(&x->doc, key, "revoked_at");
    int64_t last_ms = proof_time(&x->doc, key, "not_after");
    if (revoked_ms >= 0 && signed_ms >= revoked_ms + skew_ms)
        return "by the signer's clock, it was signed after the key had been revoked";
    if (signed_ms < proof_time(&x->doc, key, "not_before") - skew_ms ||
        (last_ms >= 0 && signed_ms > last_ms + skew_ms))
        return "it was signed outside the key's period of validity";
    return NULL;
}

/* The broker checks the key by its own clock. That counts if the time of arrival is known, or if it
 * enforced the contract and accepted the record. */
static int64_t allowed_skew_ms(struct reading *x, uint32_t key)
{
    if (x->stored.arrived_ms >= 0)
        return x->stored.arrived_ms >= proof_time(&x->doc, key, "not_before") ? PROOF_WINDOW_MAX_MS
                                                                              : 0;
    return x->stored.verdict.n == 0 && !x->stored.copied ? proof_enforced_window_ms(x) : 0;
}

/* Returns why the signature does not identify the writer, or NULL. */
static const char *signature_fault(struct reading *x, uint32_t key)
{
    const struct sign_envelope *e = &x->stored.envelope;
    int64_t revoked_ms = proof_time(&x->doc, key, "revoked_at");
    int64_t last_ms = proof_time(&x->doc, key, "not_after");
    uint8_t public_key[32];
    size_t n;
    if (!x->stored.decoded)
        return "its signature is malformed or occurs more than once";
    if (!base64url_get(slice_str(reading_text(x, key, "public_key")), public_key, sizeof public_key,
                       &n) ||
        n != sizeof public_key)
        return "the cluster does not know the key that its signature names";
    if (sign_check_context(e, &x->stored.r) != SIGN_OK)
        return "its signature was made for another topic, key or header value";
    if (sign_verify(e, x->stored.r.value, public_key) != SIGN_OK)
        return "its signature does not match the value and the key";
    const char *fault = period_fault(x, key, allowed_skew_ms(x, key));
    return fault != NULL ? fault : arrival_fault(x, revoked_ms, last_ms);
}

static void explain_coverage(struct reading *x)
{
    const struct sign_envelope *e = &x->stored.envelope;
    for (size_t i = 0; i < x->stored.r.headers_n; i++) {
        const struct sign_header *h = &x->stored.r.headers[i];
        bool covered = false;
        for (size_t k = 0; k < e->sh_n; k++)
            covered |= slice_eq(e->sh[k], h->name);
        if (covered)
            proof_say(&x->report->proven, "The signature also covers the header %s, which is %s.",
                      reading_quote(x, h->name), reading_quote(x, h->value));
        else if (!slice_eq_str(h->name, SIGN_HEADER_NAME))
            proof_say(&x->report->unproven,
                      "Who set the header %s: the signature does not cover it.",
                      reading_quote(x, h->name));
    }
}

static void explain_revocation(struct reading *x, uint32_t key)
{
    struct proof_report *r = x->report;
    int64_t saved_ms = proof_time(&x->doc, key, "saved_at");
    bool revoked = proof_time(&x->doc, key, "revoked_at") >= 0;
    bool is_standby = json_get(&x->doc, x->evidence, "standby") != JSON_NONE;
    bool is_confirmed = json_get(&x->doc, x->evidence, "unconfirmed") == JSON_NONE;
    const char *in_period = period_fault(x, key, 0) == NULL
                                ? "That time is in the key's period of validity"
                                : "The producer's clock differed from the cluster's, by which the "
                                  "key was valid when the record arrived";
    if (revoked) {
        proof_say(&r->proven, "%s. The key was revoked later, at %s, with the reason \"%s\".",
                  in_period, reading_text(x, key, "revoked_at"), reading_text(x, key, "reason"));
        proof_say(&r->unproven, "That only the producer had the key before it was revoked.");
    } else if (saved_ms >= 0 || (!x->key_restored && !is_standby && is_confirmed)) {
        proof_say(&r->proven, "%s, and the key had not been revoked by %s.", in_period,
                  saved_ms >= 0 ? reading_time(x, saved_ms) : reading_text(x, x->evidence, "made"));
    } else {
        proof_say(&r->proven, "%s.", in_period);
    }
    if (is_standby && !revoked)
        proof_say(&r->unproven, "That the key is still not revoked: this site is not the primary, "
                                "and knows only the revocations that it has copied.");
    if (saved_ms >= 0)
        proof_say(&r->unproven,
                  "That the key was not revoked after %s: it was restored from a backup of that "
                  "time, which lacks later revocations.%s",
                  reading_time(x, saved_ms),
                  x->stored.envelope.iat_ms > saved_ms ? " The record was signed after that time."
                                                       : "");
    else if (x->key_restored && !revoked)
        proof_say(&r->unproven, "That the key was not revoked after the backup from which it was "
                                "restored. The time of that backup is not known.");
}

void proof_explain_writer(struct reading *x)
{
    struct proof_report *r = x->report;
    const struct sign_envelope *e = &x->stored.envelope;
    uint32_t key = json_get(&x->doc, x->evidence, "key");
    r->is_signed = x->stored.signatures_n > 0;
    const char *fault = r->is_signed ? signature_fault(x, key) : "it is not signed";
    r->holds = !r->is_signed || fault == NULL;
    if (x->stored.copied) {
        proof_say(&r->unproven,
                  "Who wrote the record, or when: it was written to another cluster%s%s.",
                  fault ? ", and " : "", fault ? fault : "");
        return;
    }
    if (fault != NULL) {
        proof_say(&r->unproven, "Who wrote the record: %s.", fault);
        if (x->stored.place == PROOF_IN_RETRY)
            proof_say(&r->unproven,
                      "That it is a copy of a record of %.*s, or when that was written: no "
                      "signature shows it.",
                      SLICE_FMT(x->subject.topic));
        else if (x->stored.arrived_ms < 0 && !x->stored.redriven)
            proof_say(&r->unproven, "When it was written: the time that selects the contract is "
                                    "only the writer's claim.");
        return;
    }
    if (x->stored.place == PROOF_IN_RETRY)
        proof_say(&r->proven, "By its signature, it is a consumer's copy of a record for %.*s.",
                  SLICE_FMT(x->subject.topic));
    int64_t last_ms = proof_time(&x->doc, key, "not_after");
    if (x->stored.place == PROOF_IN_RETRY && last_ms >= 0 &&
        last_ms < proof_time(&x->doc, x->evidence, "made"))
        proof_say(&r->unproven,
                  "That it was signed before the key's validity ended at %s: retry and dead-letter "
                  "topics accept a backdated signature until the key is revoked.",
                  reading_time(x, last_ms));
    r->kid = arena_copy(x->arena, e->kid);
    proof_say(&r->proven,
              "The producer %s wrote it: the key %.*s signed its topic, key and value at %s by the "
              "producer's clock%s.",
              reading_text(x, key, "producer"), SLICE_FMT(e->kid), reading_time(x, e->iat_ms),
              e->path.leaves > 0
                  ? arena_printf(x->arena, ", in a group of %u", (unsigned)e->path.leaves)
                  : "");
    explain_coverage(x);
    explain_revocation(x, key);
}
