#include "httpclient/authority.h"

#include "base/check.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

static void move_pem(BIO *from, bool written, struct bytes *to)
{
    char *text = NULL;
    long n = written ? BIO_get_mem_data(from, &text) : 0;
    if (n > 0)
        bytes_add(to, text, (size_t)n);
    BIO_free(from);
}

void authority_add_certificate(X509 *certificate, struct bytes *pem)
{
    BIO *text = BIO_new(BIO_s_mem());
    ASSERT(text);
    move_pem(text, PEM_write_bio_X509(text, certificate) == 1, pem);
}

void authority_add_key(EVP_PKEY *key, struct bytes *pem)
{
    BIO *text = BIO_new(BIO_s_secmem());
    ASSERT(text);
    move_pem(text, PEM_write_bio_PKCS8PrivateKey(text, key, NULL, NULL, 0, NULL, NULL) == 1, pem);
}

/* The certificate that has issued none of the others. */
static X509 *end_of_chain(STACK_OF(X509) * chain)
{
    for (int i = 0; i < sk_X509_num(chain); i++) {
        X509 *one = sk_X509_value(chain, i);
        bool has_issued = false;
        for (int k = 0; k < sk_X509_num(chain); k++) {
            X509 *other = sk_X509_value(chain, k);
            has_issued |= X509_cmp(one, other) != 0 && X509_check_issued(one, other) == X509_V_OK;
        }
        if (!has_issued)
            return one;
    }
    return NULL;
}

/* Takes the store. */
static bool add_root(X509_STORE *store, STACK_OF(X509) * chain, struct bytes *pem)
{
    X509_STORE_CTX *ctx = X509_STORE_CTX_new();
    X509 *own = end_of_chain(chain);
    (void)X509_STORE_set_flags(store, X509_V_FLAG_NO_CHECK_TIME);
    bool found = ctx && own && X509_STORE_CTX_init(ctx, store, own, chain) == 1 &&
                 X509_verify_cert(ctx) == 1;
    if (found) {
        STACK_OF(X509) *path = X509_STORE_CTX_get0_chain(ctx);
        authority_add_certificate(sk_X509_value(path, sk_X509_num(path) - 1), pem);
    }
    X509_STORE_CTX_free(ctx);
    X509_STORE_free(store);
    ERR_clear_error();
    return found;
}

bool authority_find(STACK_OF(X509) * chain, STACK_OF(X509) * candidates, struct bytes *pem)
{
    X509_STORE *store = X509_STORE_new();
    ASSERT(store);
    for (int i = 0; i < sk_X509_num(candidates); i++)
        (void)X509_STORE_add_cert(store, sk_X509_value(candidates, i));
    return add_root(store, chain, pem);
}

bool authority_find_in_system(STACK_OF(X509) * chain, struct bytes *pem)
{
    X509_STORE *store = X509_STORE_new();
    ASSERT(store);
    (void)X509_STORE_set_default_paths(store);
    return add_root(store, chain, pem);
}
