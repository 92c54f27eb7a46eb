/* Finds the root authority that a client needs to verify a server's certificate. */
#ifndef HTTPCLIENT_AUTHORITY_H
#define HTTPCLIENT_AUTHORITY_H

#include "httpclient/keyfile.h"

/* `chain` has the server's certificate and its intermediates, in any order. If it leads to a
 * self-signed certificate among the candidates, these append that one in PEM and return true.
 * Dates are ignored. The second tries the system's authorities, and takes tens of milliseconds. */
bool authority_find(STACK_OF(X509) * chain, STACK_OF(X509) * candidates, struct bytes *pem);
bool authority_find_in_system(STACK_OF(X509) * chain, struct bytes *pem);

/* Append certificates, and an unencrypted PKCS#8 key, in PEM. */
void authority_add_certificate(X509 *certificate, struct bytes *pem);
void authority_add_key(EVP_PKEY *key, struct bytes *pem);

#endif
