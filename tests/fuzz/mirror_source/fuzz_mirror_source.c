/* What a link's source sends. The first byte selects a login, none, or a list of ACLs. For a
 * handshake, frames follow, each after one byte of length. */
#include "base/check.h"
#include "mirror/migrate/acls.h"
#include "mirror/source/bearer.h"
#include "mirror/source/source_handshake.h"

enum { NO_LOGIN = SASL_OAUTHBEARER, ACLS, BEARER, MODES };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void shake_hands(int mode, struct slice in, struct arena *a)
{
    struct sasl_credential credential = {.mechanism = mode == BEARER ? SASL_OAUTHBEARER
                                                                     : (enum sasl_mechanism)mode,
                                         .user = SLICE_LIT("user"),
                                         .password = SLICE_LIT("pencil")};
    struct handshake h = {.credential = mode == NO_LOGIN ? NULL : &credential};
    struct bytes out = {0};
    enum handshake_next next = HANDSHAKE_SEND;
    handshake_begin(&h, &out);
    for (; next == HANDSHAKE_SEND && in.n > 0 && in.n > *in.p; in = slice_from(in, 1U + *in.p))
        next = handshake_take(&h, slice_of(in.p + 1, *in.p), a, &out);
    if (next == HANDSHAKE_SEND)
        handshake_explain_failure(&h, "the connection was closed");
    ASSERT(next == HANDSHAKE_DONE ? h.metadata != NULL : h.problem.code != NULL);
    /* SCRAM cannot end without the server's signature. */
    ASSERT(next != HANDSHAKE_DONE || mode == NO_LOGIN || mode == SASL_PLAIN || mode == BEARER ||
           h.sasl.signature.n);
    handshake_end(&h);
    bytes_free(&out);
}

static void convert_acls(struct slice in, struct arena *a)
{
    struct findings findings = {.arena = a, .per_code_max = 2};
    struct converted_acl *out;
    struct err err;
    void *response;
    if (wire_decode_response(WIRE_DESCRIBE_ACLS, 1, in, a, &response, &err) != 0)
        return;
    for (size_t n = mirror_convert_acls(response, &findings, &out); n-- > 0;)
        ASSERT(!acl_wrong(&out[n].acl) && out[n].grant.n > 0);
    findings_free(&findings);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena a = {0};
    if (size == 0)
        return 0;
    if (data[0] % MODES == BEARER) /* the rest is also taken as the text of a token */
        ASSERT(!slice_find(bearer_parse(slice_of(data + 1, size - 1), 0, &a).token, 1));
    if (data[0] % MODES == ACLS)
        convert_acls(slice_of(data + 1, size - 1), &a);
    else
        shake_hands(data[0] % MODES, slice_of(data + 1, size - 1), &a);
    arena_free(&a);
    return 0;
}
