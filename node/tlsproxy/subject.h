/* Formats a certificate's subject exactly as Java's X500Principal.getName does (RFC 2253),
 * because principal mapping rules are written for that format. */
#ifndef TLSPROXY_SUBJECT_H
#define TLSPROXY_SUBJECT_H

#include "base/bytes.h"

#include <openssl/x509.h>

/* Returns false if the name cannot be read. */
bool subject_text(const X509_NAME *name, struct bytes *out);

#endif
