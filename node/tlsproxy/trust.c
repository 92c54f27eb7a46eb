#include "tlsproxy/trust.h"

#include "base/log.h"
#include "base/minmax.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <time.h>

int64_t trust_time_ms(const ASN1_TIME *t)
{
    struct tm tm;
    return t && ASN1_TIME_to_tm(t, &tm) ? (int64_t)timegm(&tm) * 1000 : INT64_MAX;
}

static bool has_same_extension(const X509_CRL *a, const X509_CRL *b, int nid)
{
    int in_a = X509_CRL_get_ext_by_NID(a, nid, -1), in_b = X509_CRL_get_ext_by_NID(b, nid, -1);
    if (in_a < 0 || in_b < 0)
        return in_a < 0 && in_b < 0;
    return ASN1_OCTET_STRING_cmp(X509_EXTENSION_get_data(X509_CRL_get_ext(a, in_a)),
                                 X509_EXTENSION_get_data(X509_CRL_get_ext(b, in_b))) == 0;
}

/* True if `later` replaces `list`: it has the same issuer and scope, and is either complete or a
 * delta for the same base (RFC 5280, 5.2.4). */
static bool replaces(const X509_CRL *later, const X509_CRL *list)
{
    return X509_NAME_cmp(X509_CRL_get_issuer(later), X509_CRL_get_issuer(list)) == 0 &&
           ASN1_TIME_compare(X509_CRL_get0_lastUpdate(later), X509_CRL_get0_lastUpdate(list)) > 0 &&
           has_same_extension(later, list, NID_authority_key_identifier) &&
           has_same_extension(later, list, NID_issuing_distribution_point) &&
           (X509_CRL_get_ext_by_NID(later, NID_delta_crl, -1) < 0 ||
            has_same_extension(later, list, NID_delta_crl));
}

/* With a key, only a list that it has signed can replace this one. */
static bool is_replaced(const X509_CRL *list, STACK_OF(X509_CRL) * lists, EVP_PKEY *key)
{
    for (int i = 0; i < sk_X509_CRL_num(lists); i++) {
        X509_CRL *other = sk_X509_CRL_value(lists, i);
        if (replaces(other, list) && (key == NULL || X509_CRL_verify(other, key) == 1))
            return true;
    }
    return false;
}

static bool is_suspension(const X509_REVOKED *entry)
{
    ASN1_ENUMERATED *reason = X509_REVOKED_get_ext_d2i(entry, NID_crl_reason, NULL, NULL);
    bool is = reason && ASN1_ENUMERATED_get(reason) == CRL_REASON_CERTIFICATE_HOLD;
    ASN1_ENUMERATED_free(reason);
    return is;
}

/* OpenSSL consults only one list of an issuer, even if that is a delta. This consults all, for the
 * certificate at the context's present depth. */
static bool is_revoked(X509_STORE_CTX *ctx)
{
    enum { REMOVED = 2 }; /* a result of X509_CRL_get0_by_cert */
    STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(ctx);
    int depth = X509_STORE_CTX_get_error_depth(ctx);
    if (depth + 1 >= sk_X509_num(chain))
        return false;
    X509 *own = sk_X509_value(chain, depth);
    EVP_PKEY *key = X509_get0_pubkey(sk_X509_value(chain, depth + 1));
    STACK_OF(X509_CRL) *lists = X509_STORE_CTX_get1_crls(ctx, X509_get_issuer_name(own));
    /* When the certificate was last suspended, and last released. A final revocation counts as a
     * suspension at INT64_MAX, which no release can follow. */
    int64_t listed_ms = INT64_MIN, removed_ms = INT64_MIN;
    (void)ERR_set_mark();
    for (int i = 0; i < sk_X509_CRL_num(lists); i++) {
        X509_CRL *list = sk_X509_CRL_value(lists, i);
        X509_REVOKED *entry = NULL;
        int found = X509_CRL_get0_by_cert(list, &entry, own);
        if (found == 0 || X509_CRL_verify(list, key) != 1 || is_replaced(list, lists, key))
            continue;
        int64_t issued_ms = trust_time_ms(X509_CRL_get0_lastUpdate(list));
        if (found == REMOVED) /* a delta can end a suspension, but no other revocation */
            removed_ms = max_i64(removed_ms, min_i64(issued_ms, INT64_MAX - 1));
        else
            listed_ms = max_i64(listed_ms, is_suspension(entry) ? issued_ms : INT64_MAX);
    }
    (void)ERR_pop_to_mark();
    sk_X509_CRL_pop_free(lists, X509_CRL_free);
    return listed_ms > removed_ms;
}

/* Is the present certificate the last of the chain, and signed by a CA that is not known? */
static bool is_at_intermediate_anchor(const X509_STORE_CTX *ctx)
{
    int depth = X509_STORE_CTX_get_error_depth(ctx);
    STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(ctx);
    return depth > 0 && depth == sk_X509_num(chain) - 1 &&
           X509_self_signed(sk_X509_value(chain, depth), 0) != 1;
}

/* OpenSSL chooses a list by its issuer's name and, if present, key identifier. Two CAs have the
 * same name while a key is being replaced, so offer only the lists that this chain's CA has signed.
 * If there are none, one other list remains, and OpenSSL rejects its signature. */
static STACK_OF(X509_CRL) * find_lists(const X509_STORE_CTX *ctx, const X509_NAME *issuer)
{
    STACK_OF(X509_CRL) *lists = X509_STORE_CTX_get1_crls(ctx, issuer);
    if (sk_X509_CRL_num(lists) < 2 || is_at_intermediate_anchor(ctx))
        return lists;
    STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(ctx);
    int above = X509_STORE_CTX_get_error_depth(ctx) + 1, top = sk_X509_num(chain) - 1;
    EVP_PKEY *key = X509_get0_pubkey(sk_X509_value(chain, above < top ? above : top));
    (void)ERR_set_mark();
    for (int i = sk_X509_CRL_num(lists) - 1; i >= 0 && sk_X509_CRL_num(lists) > 1; i--)
        if (X509_CRL_verify(sk_X509_CRL_value(lists, i), key) != 1)
            X509_CRL_free(sk_X509_CRL_delete(lists, i));
    (void)ERR_pop_to_mark();
    return lists;
}

/* Keeps the earliest expiry of all lists. Renewal is due when a tenth of a list's validity
 * period is left. */
static void note(const X509_CRL *list, int64_t *end_ms, int64_t *due_ms)
{
    int64_t end = trust_time_ms(X509_CRL_get0_nextUpdate(list));
    int64_t begin = trust_time_ms(X509_CRL_get0_lastUpdate(list));
    int64_t due = end == INT64_MAX || begin > end ? end : end - (end - begin) / 10;
    *end_ms = end < *end_ms ? end : *end_ms;
    *due_ms = due < *due_ms ? due : *due_ms;
}

void trust_add_lists(X509_STORE *store, STACK_OF(X509_CRL) * lists, int64_t *end_ms,
                     int64_t *due_ms)
{
    for (int i = 0; i < sk_X509_CRL_num(lists); i++) {
        (void)X509_STORE_add_crl(store, sk_X509_CRL_value(lists, i));
        if (!is_replaced(sk_X509_CRL_value(lists, i), lists, NULL))
            note(sk_X509_CRL_value(lists, i), end_ms, due_ms);
    }
    X509_STORE_set_lookup_crls(store, find_lists);
    (void)X509_STORE_set_flags(store, X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
}

/* The list of an intermediate anchor's issuer cannot be verified, because the issuer is unknown. */
static bool is_list_above_anchor(X509_STORE_CTX *ctx, int error)
{
    return (error == X509_V_ERR_CRL_SIGNATURE_FAILURE ||
            error == X509_V_ERR_UNABLE_TO_GET_CRL_ISSUER ||
            error == X509_V_ERR_KEYUSAGE_NO_CRL_SIGN) &&
           is_at_intermediate_anchor(ctx);
}

static bool forgives(X509_STORE_CTX *ctx)
{
    int error = X509_STORE_CTX_get_error(ctx);
    bool no_list =
        (error == X509_V_ERR_UNABLE_TO_GET_CRL || error == X509_V_ERR_DIFFERENT_CRL_SCOPE) &&
        X509_STORE_CTX_get_error_depth(ctx) > 0;
    if (!no_list && !is_list_above_anchor(ctx, error) && error != X509_V_ERR_CRL_HAS_EXPIRED &&
        error != X509_V_ERR_CRL_NOT_YET_VALID)
        return false;
    X509_STORE_CTX_set_error(ctx, X509_V_OK);
    return true;
}

int trust_verify(int ok, X509_STORE_CTX *ctx)
{
    if (!ok)
        return forgives(ctx);
    if (is_revoked(ctx)) {
        X509_STORE_CTX_set_error(ctx, X509_V_ERR_CERT_REVOKED);
        return 0;
    }
    /* OpenSSL checks the expiry of an anchor only if it is self-signed. */
    STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(ctx);
    const X509 *anchor = sk_X509_value(chain, sk_X509_num(chain) - 1);
    if (X509_cmp_current_time(X509_get0_notAfter(anchor)) > 0)
        return 1;
    X509_STORE_CTX_set_error(ctx, X509_V_ERR_CERT_HAS_EXPIRED);
    return 0;
}

bool trust_holds(X509_STORE *store, const SSL *ssl)
{
    X509 *own = SSL_get0_peer_certificate(ssl);
    if (!own)
        return true;
    X509_STORE_CTX *ctx = X509_STORE_CTX_new();
    bool ok = ctx && X509_STORE_CTX_init(ctx, store, own, SSL_get_peer_cert_chain(ssl)) == 1 &&
              X509_STORE_CTX_set_default(ctx, "ssl_client") == 1;
    if (ok) {
        X509_STORE_CTX_set_verify_cb(ctx, trust_verify);
        ok = X509_verify_cert(ctx) == 1;
    }
    X509_STORE_CTX_free(ctx);
    ERR_clear_error();
    return ok;
}

void trust_log_ended(uint32_t ended)
{
    if (ended)
        log_event(LOG_INFO, "front", "connections ended: their certificates do not count any more",
                  LOG_I("connections", ended));
}
