#include "httpclient/tls_settings.h"

int tls_settings_trust(const struct tls_settings *s, X509_STORE *store, struct err *err)
{
    if (s->authorities.certificates != NULL)
        keyfile_trust(store, &s->authorities);
    return s->trusts_system ? keyfile_trust_path(store, NULL, err) : 0;
}

int tls_settings_present(const struct tls_settings *s, SSL_CTX *ctx, struct err *err)
{
    return s->key.key != NULL ? keyfile_present(ctx, s->chain.certificates, s->key.key, err) : 0;
}

void tls_settings_free(struct tls_settings *s)
{
    keyfile_free(&s->authorities);
    keyfile_free(&s->chain);
    keyfile_free(&s->key);
}
