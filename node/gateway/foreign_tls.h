/* TLS 1.2 or later to a broker of another cluster. Its certificate and name are always verified. */
#ifndef GATEWAY_FOREIGN_TLS_H
#define GATEWAY_FOREIGN_TLS_H

#include "events/loop/io.h"
#include "net/tls.h"

struct foreign_tls;

struct foreign_tls *foreign_tls_new(const struct foreign_broker *to); /* copies it */
/* Parses the certificates and the key. It may read files, so call it as background work. */
void foreign_tls_load(struct foreign_tls *t);
const char *foreign_tls_load_error(const struct foreign_tls *t); /* NULL: it can connect */
struct tls_session *foreign_tls_connect(struct foreign_tls *t, int fd);
/* The reason and the likely cure, directly after a call on the session has failed. NULL if an
 * established connection was merely closed. */
const char *foreign_tls_explain(struct foreign_tls *t, const struct tls_session *s);
void foreign_tls_free(struct foreign_tls *t); /* NULL is allowed */

#endif
