#include "events/signer.h"

void signer_check(const struct sign_record *r, signer_find_key *find_key, void *arg,
                  struct signer *out)
{
    const struct sign_header *found = NULL;
    struct sign_envelope e;
    out->kid[0] = '\0';
    for (size_t i = 0; i < r->headers_n; i++)
        if (slice_eq_str(r->headers[i].name, SIGN_HEADER_NAME))
            found = &r->headers[i];
    out->state = found == NULL ? SIGNER_NONE : SIGNER_INVALID;
    if (found == NULL || sign_decode(found->value, &e, NULL) != SIGN_OK ||
        e.kid.n >= sizeof out->kid)
        return;
    memcpy(out->kid, e.kid.p, e.kid.n);
    out->kid[e.kid.n] = '\0';
    const uint8_t *public_key = find_key(arg, out->kid);
    if (public_key == NULL)
        out->state = SIGNER_UNKNOWN;
    else if (sign_check_context(&e, r) == SIGN_OK &&
             sign_verify(&e, r->value, public_key) == SIGN_OK)
        out->state = SIGNER_VALID;
}

void signer_put(struct json_writer *w, enum signer_state state, const char *kid)
{
    if (state == SIGNER_NONE)
        return;
    json_member_text(w, "signed_by", slice_str(kid));
    json_member_cstr(w, "signature",
                     state == SIGNER_VALID     ? "valid"
                     : state == SIGNER_INVALID ? "invalid"
                                               : "unknown-key");
}
