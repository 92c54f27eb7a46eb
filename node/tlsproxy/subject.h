/* A certificate's subject as text, letter by letter as Java's X500Principal.getName writes it
 * (RFC 2253), because rules for names are written against that. */
#ifndef TLSPROXY_SUBJECT_H
#define TLSPROXY_SUBJECT_H

#include "base/bytes.h"

#include <openssl/x509.h>

/* False: it cannot be read. */
bool subject_text(const X509_NAME *name, struct bytes *out);

#endif
