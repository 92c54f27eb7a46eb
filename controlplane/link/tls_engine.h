/* OpenSSL as nng's TLS engine, through nng's own door for that (nng/supplemental/tls/engine.h), in
 * place of the mbed TLS that Debian's nng comes with: TLS 1.3 instead of 1.2, a handshake in under
 * a tenth of the time (mbed TLS takes P-521 for its key exchange, and nng cannot tell it not to),
 * and one TLS library in the process. Private to the room. */
#ifndef LINK_TLS_ENGINE_H
#define LINK_TLS_ENGINE_H

#include <stdbool.h>

/* From any thread, as often as wanted; before the first nng_tls_config_alloc. */
void link_tls_engine_use(void);

/* What the node with this key shows and trusts in connections that begin from now on, in place of
 * what its configurations have (nng changes none that was in use). From any thread. False: the
 * texts in PEM do not fit together. */
bool link_tls_engine_renew(const char *ca_pem, const char *cert_pem, const char *key_pem);

#endif
