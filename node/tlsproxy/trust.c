#include "tlsproxy/trust.h"

#include "base/log.h"

#include <openssl/err.h>
#include <time.h>

int64_t trust_time_ms(const ASN1_TIME *t)
{
    struct tm tm;
    return t && ASN1_TIME_to_tm(t, &tm) ? (int64_t)timegm(&tm) * 1000 : INT64_MAX;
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
        note(sk_X509_CRL_value(lists, i), end_ms, due_ms);
    }
    (void)X509_STORE_set_flags(store, X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
}

/* The list of an intermediate anchor's issuer cannot be verified, because the issuer is unknown. */
static bool is_list_above_anchor(X509_STORE_CTX *ctx, int error)
{
    int depth = X509_STORE_CTX_get_error_depth(ctx);
    STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(ctx);
    return (error == X509_V_ERR_CRL_SIGNATURE_FAILURE ||
            error == X509_V_ERR_UNABLE_TO_GET_CRL_ISSUER ||
            error == X509_V_ERR_KEYUSAGE_NO_CRL_SIGN) &&
           depth > 0 && depth == sk_X509_num(chain) - 1 &&
           X509_self_signed(sk_X509_value(chain, depth), 0) != 1;
}

static bool forgives(X509_STORE_CTX *ctx)
{
    int error = X509_STORE_CTX_get_error(ctx);
    bool no_list = error == X509_V_ERR_UNABLE_TO_GET_CRL && X509_STORE_CTX_get_error_depth(ctx) > 0;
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
