#include "policy/foreign_signature.h"

#include <string.h>

bool foreign_signature_may_be_ignored(const struct contract *c)
{
    return !c->signing.required && c->once.id != ONCE_SIGNATURE;
}

bool foreign_signature_is_ignored(const struct contract *c, const struct sign_record *r)
{
    struct slice header = SLICE_NULL;
    struct sign_envelope e;
    size_t found = 0;
    if (c == NULL || c->signing.foreign != FOREIGN_IGNORE)
        return false;
    for (size_t i = 0; i < r->headers_n; i++) {
        if (slice_eq_str(r->headers[i].name, SIGN_HEADER_NAME)) {
            header = r->headers[i].value;
            found++;
        }
    }
    return found == 1 && header.n > 0 && sign_decode(header, &e, NULL) == SIGN_OK &&
           sign_check_context(&e, r) != SIGN_OK;
}

void foreign_signature_advise(const struct contract *c, const struct sign_envelope *e,
                              const struct sign_record *r, struct verdict *v)
{
    static const char advice[] = "; it seems to be forwarded from another record: remove the "
                                 "signature header, or set signing.foreign: ignore";
    size_t n = strlen(v->detail);
    if (foreign_signature_may_be_ignored(c) && n + sizeof advice <= sizeof v->detail &&
        slice_starts(slice_str(verdict_code_name(v->code)), SLICE_LIT("signature.")) &&
        sign_check_context(e, r) != SIGN_OK)
        memcpy(v->detail + n, advice, sizeof advice);
}
