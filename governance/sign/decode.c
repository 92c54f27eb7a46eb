#include "sign/sign.h"

#include "base/base64.h"
#include "base/codec.h"
#include "sign/decoder.h"
#include "sign/scan.h"
#include "sign/tree.h"

#include <stdio.h>

enum { DETAIL_SIZE = 128, CTX_CHARS = 43, JTI_CHARS = 16, SIG_CHARS = 86, SIGN_KID_MAX = 128 };

/* Milliseconds since the epoch stay exact in every language up to here (2^53). */
#define IAT_MAX INT64_C(9007199254740991)

enum member { ALG, B64, CRIT, KID, IAT, JTI, CTX, SH, LEAVES, MEMBERS };
static const char *const member_names[MEMBERS] = {"alg", "b64", "crit", "kid",   "iat",
                                                  "jti", "ctx", "sh",   "leaves"};

/* Sets of members. */
enum {
    IN_BOTH = 1 << ALG | 1 << B64 | 1 << CRIT | 1 << KID | 1 << IAT,
    IN_SINGLE = 1 << JTI | 1 << CTX,
    IN_GROUP = 1 << LEAVES,
};

static enum sign_status refuse(char *detail, enum sign_status status, const char *what)
{
    if (detail != NULL)
        (void)snprintf(detail, DETAIL_SIZE, "%s", what);
    return status;
}

static enum sign_status malformed(char *detail, const char *what)
{
    return refuse(detail, SIGN_MALFORMED, what);
}

/* A string of exactly n bytes in base64url. */
static bool fixed_bytes(struct scan *s, size_t chars, uint8_t *out, size_t n)
{
    struct slice text;
    size_t got;
    return scan_string(s, &text) && text.n == chars && base64url_get_public(text, out, n, &got) &&
           got == n;
}

static enum sign_status read_crit(struct scan *s, bool group, char *detail)
{
    struct slice name;
    if (scan_take(s, '[') && scan_string(s, &name) && slice_eq_str(name, "b64") &&
        (!group || (scan_take(s, ',') && scan_string(s, &name) && slice_eq_str(name, "leaves"))) &&
        scan_take(s, ']'))
        return SIGN_OK;
    return malformed(detail,
                     group ? "crit must be [\"b64\",\"leaves\"]" : "crit must be [\"b64\"]");
}

static enum sign_status read_sh(struct scan *s, struct sign_envelope *e, char *detail)
{
    if (!scan_take(s, '['))
        return malformed(detail, "sh must be a list of header names");
    if (scan_take(s, ']'))
        return SIGN_OK;
    do {
        struct slice name;
        if (e->sh_n == SIGN_SH_MAX)
            return malformed(detail, "sh names too many headers");
        if (!scan_string(s, &name))
            return malformed(detail, "sh must be a list of header names");
        for (size_t i = 0; i < e->sh_n; i++) {
            if (slice_eq(e->sh[i], name))
                return malformed(detail, "sh names a header twice");
        }
        e->sh[e->sh_n++] = name;
    } while (scan_take(s, ','));
    return scan_take(s, ']') ? SIGN_OK : malformed(detail, "sh must be a list of header names");
}

static enum sign_status read_member(struct scan *s, enum member m, bool group,
                                    struct sign_envelope *e, char *detail)
{
    struct slice text;
    int64_t leaves;
    switch (m) {
    case ALG:
        if (!scan_string(s, &text))
            return malformed(detail, "alg must be a string");
        if (!slice_eq_str(text, "EdDSA") && !slice_eq_str(text, "Ed25519"))
            return refuse(detail, SIGN_ALGORITHM, "alg must be EdDSA or Ed25519");
        return SIGN_OK;
    case B64:
        return scan_false(s) ? SIGN_OK : malformed(detail, "b64 must be false");
    case CRIT:
        return read_crit(s, group, detail);
    case KID:
        if (!scan_string(s, &e->kid) || e->kid.n == 0 || e->kid.n > SIGN_KID_MAX)
            return malformed(detail, "kid must be a string, <producer>/<key>");
        return SIGN_OK;
    case IAT:
        return scan_uint(s, IAT_MAX, &e->iat_ms)
                   ? SIGN_OK
                   : malformed(detail, "iat must be milliseconds since 1970, a whole number");
    case JTI:
        return fixed_bytes(s, JTI_CHARS, e->jti, sizeof e->jti)
                   ? SIGN_OK
                   : malformed(detail, "jti must be 16 characters of base64url");
    case CTX:
        return fixed_bytes(s, CTX_CHARS, e->ctx, sizeof e->ctx)
                   ? SIGN_OK
                   : malformed(detail, "ctx must be 43 characters of base64url");
    case SH:
        return read_sh(s, e, detail);
    case LEAVES:
        if (!group)
            break;
        if (!scan_uint(s, SIGN_GROUP_MAX, &leaves) || leaves == 0)
            return malformed(detail, "leaves must be a whole number from 1 to 1024");
        e->path.leaves = (uint32_t)leaves;
        return SIGN_OK;
    case MEMBERS:
        break;
    }
    /* Unknown and not critical: ignored (RFC 7515 section 4), but it must be JSON. */
    return scan_skip(s) ? SIGN_OK : malformed(detail, "the protected header is not JSON");
}

static enum sign_status read_protected(struct scan *s, bool group, struct sign_envelope *e,
                                       char *detail)
{
    struct slice name[SCAN_MEMBERS_MAX];
    size_t n = 0;
    unsigned seen = 0;
    if (!scan_take(s, '{'))
        return malformed(detail, "the protected header is not a JSON object");
    if (!scan_take(s, '}')) {
        do {
            if (n == SCAN_MEMBERS_MAX)
                return malformed(detail, "the protected header has too many members");
            if (!scan_string(s, &name[n]) || !scan_take(s, ':'))
                return malformed(detail, "the protected header is not JSON");
            unsigned m = MEMBERS;
            for (unsigned i = 0; i < MEMBERS; i++) {
                if (slice_eq_str(name[n], member_names[i]))
                    m = i;
            }
            for (size_t i = 0; i < n; i++) {
                if (slice_eq(name[i], name[n]))
                    return malformed(detail, "the protected header has a member twice");
            }
            n++;
            seen |= 1U << m;
            enum sign_status status = read_member(s, (enum member)m, group, e, detail);
            if (status != SIGN_OK)
                return status;
        } while (scan_take(s, ','));
        if (!scan_take(s, '}'))
            return malformed(detail, "the protected header is not JSON");
    }
    scan_space(s);
    if (s->p != s->end)
        return malformed(detail, "bytes after the protected header's JSON");
    if (group && (seen & IN_SINGLE) != 0)
        return malformed(detail, "a group signature has jti and ctx in its proof only");
    unsigned missing = (unsigned)(IN_BOTH | (group ? IN_GROUP : IN_SINGLE)) & ~seen;
    for (unsigned m = 0; m < MEMBERS; m++) {
        if ((missing & (1U << m)) != 0) {
            if (detail != NULL)
                (void)snprintf(detail, DETAIL_SIZE, "%s is missing", member_names[m]);
            return SIGN_MALFORMED;
        }
    }
    return SIGN_OK;
}

static enum sign_status read_jws(struct slice header_value, bool group, struct sign_envelope *e,
                                 char *detail)
{
    size_t n = 0;
    e->sh_n = 0;
    e->kid = SLICE_NULL;
    e->path.leaves = 0;
    if (header_value.n == 0)
        return malformed(detail, "the signature header is empty");
    if (header_value.n > SIGN_HEADER_MAX_BYTES)
        return malformed(detail, "the signature header is longer than 1024 bytes");
    const uint8_t *dot = slice_find(header_value, '.');
    if (dot == NULL)
        return malformed(detail, "not a detached JWS: protected..signature");
    e->protected_b64 = slice_of(header_value.p, (size_t)(dot - header_value.p));
    size_t rest = header_value.n - e->protected_b64.n;
    if (rest != 2 + SIG_CHARS || dot[1] != '.')
        return malformed(detail, "not a detached JWS with an Ed25519 signature");
    if (!base64url_get_public(slice_of(dot + 2, SIG_CHARS), e->sig, sizeof e->sig, &n) ||
        n != sizeof e->sig)
        return malformed(detail, "the signature is not base64url");
    if (!base64url_get_public(e->protected_b64, e->decoded, sizeof e->decoded, &n))
        return malformed(detail, "the protected header is not base64url of at most 512 bytes");
    struct scan s = {e->decoded, e->decoded + n};
    return read_protected(&s, group, e, detail);
}

/* u16(index) | jti | ctx | path. The index and the size of the group determine the path's length.
 */
static enum sign_status read_proof(struct slice text, struct sign_envelope *e, char *detail)
{
    enum { FIXED = 2 + SIGN_JTI_BYTES + 32 };
    uint8_t proof[FIXED + sizeof e->path.sibling];
    struct sign_path *path = &e->path;
    size_t n = 0, at = FIXED;
    if (!base64url_get_public(text, proof, sizeof proof, &n) || n < FIXED)
        return malformed(detail, "the proof is not base64url of 46 to 366 bytes");
    path->index = be16_get(proof);
    if (path->index >= path->leaves)
        return malformed(detail, "the proof's index is not below leaves");
    memcpy(e->jti, proof + 2, SIGN_JTI_BYTES);
    memcpy(e->ctx, proof + 2 + SIGN_JTI_BYTES, 32);
    memset(path->sibling, 0, sizeof path->sibling);
    for (unsigned level = 0; level < SIGN_HEIGHT_MAX; level++) {
        if (!sign_tree_has_sibling(path->leaves, path->index, level))
            continue;
        if (n - at < 32)
            return malformed(detail, "the proof's path is too short for its index and leaves");
        memcpy(path->sibling[level], proof + at, 32);
        at += 32;
    }
    return at == n ? SIGN_OK
                   : malformed(detail, "the proof's path is too long for its index and leaves");
}

enum sign_status sign_decode(struct slice header_value, struct sign_envelope *e, char *detail)
{
    const uint8_t *tilde = header_value.n > 0 ? slice_find(header_value, '~') : NULL;
    if (tilde == NULL)
        return read_jws(header_value, false, e, detail);
    size_t n = (size_t)(tilde - header_value.p);
    enum sign_status status = read_jws(slice_of(header_value.p, n), true, e, detail);
    return status != SIGN_OK ? status
                             : read_proof(slice_of(tilde + 1, header_value.n - n - 1), e, detail);
}

enum sign_status sign_decoder_next(struct sign_decoder *d, struct slice header_value, char *detail)
{
    const uint8_t *tilde = slice_find(header_value, '~');
    size_t n = tilde != NULL ? (size_t)(tilde - header_value.p) : 0;
    if (n == 0 || n > sizeof d->group_jws) {
        d->group_jws_n = 0;
        return sign_decode(header_value, &d->envelope, detail);
    }
    if (!slice_eq(slice_of(header_value.p, n), slice_of(d->group_jws, d->group_jws_n))) {
        /* The envelope points into its text, which must therefore outlive the record. */
        memcpy(d->group_jws, header_value.p, n);
        d->group_jws_n = 0;
        enum sign_status status = read_jws(slice_of(d->group_jws, n), true, &d->envelope, detail);
        if (status != SIGN_OK)
            return status;
        d->group_jws_n = n;
    }
    return read_proof(slice_from(header_value, n + 1), &d->envelope, detail);
}
