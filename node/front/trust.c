#include "front/trust.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <time.h>

int64_t trust_time_ms(const ASN1_TIME *t)
{
    struct tm tm;
    return t && ASN1_TIME_to_tm(t, &tm) ? (int64_t)timegm(&tm) * 1000 : INT64_MAX;
}

/* The first that is overdue counts. A new one is due when a tenth of its time is left. */
static void note(const X509_CRL *list, int64_t *end_ms, int64_t *due_ms)
{
    int64_t end = trust_time_ms(X509_CRL_get0_nextUpdate(list));
    int64_t begin = trust_time_ms(X509_CRL_get0_lastUpdate(list));
    int64_t due = end == INT64_MAX || begin > end ? end : end - (end - begin) / 10;
    *end_ms = end < *end_ms ? end : *end_ms;
    *due_ms = due < *due_ms ? due : *due_ms;
}

bool trust_add_lists(X509_STORE *store, const char *file, int64_t *end_ms, int64_t *due_ms)
{
    BIO *in = BIO_new_file(file, "r");
    X509_CRL *list;
    size_t n = 0;
    bool ok = in != NULL;
    while (ok && (list = PEM_read_bio_X509_CRL(in, NULL, NULL, NULL))) {
        ok = X509_STORE_add_crl(store, list) == 1;
        note(list, end_ms, due_ms);
        X509_CRL_free(list);
        n++;
    }
    BIO_free(in);
    /* Behind the last one PEM finds no further beginning: that is the file's end. */
    ok = ok && n && ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    if (ok)
        ERR_clear_error();
    return ok && X509_STORE_set_flags(store, X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
}

bool trust_forgives(X509_STORE_CTX *ctx)
{
    int error = X509_STORE_CTX_get_error(ctx);
    bool no_list = error == X509_V_ERR_UNABLE_TO_GET_CRL && X509_STORE_CTX_get_error_depth(ctx) > 0;
    if (!no_list && error != X509_V_ERR_CRL_HAS_EXPIRED && error != X509_V_ERR_CRL_NOT_YET_VALID)
        return false;
    X509_STORE_CTX_set_error(ctx, X509_V_OK);
    return true;
}

static int on_verify(int ok, X509_STORE_CTX *ctx)
{
    return ok || trust_forgives(ctx);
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
        X509_STORE_CTX_set_verify_cb(ctx, on_verify);
        ok = X509_verify_cert(ctx) == 1;
    }
    X509_STORE_CTX_free(ctx);
    ERR_clear_error();
    return ok;
}
