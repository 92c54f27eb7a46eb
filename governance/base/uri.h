/* Uniform resource identifiers (RFC 3986). Results are allocated in the arena and have no
 * fragment unless stated otherwise. */
#ifndef BASE_URI_H
#define BASE_URI_H

#include "base/arena.h"

struct slice uri_resolve(struct slice base, struct slice reference, struct arena *a);
void uri_split(struct slice uri, struct slice *without_fragment, struct slice *fragment);
bool uri_decode(struct slice in, struct arena *a, struct slice *out); /* %XX */

#endif
