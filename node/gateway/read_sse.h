/* Records as Server-Sent Events (HTML standard, section 9.2). */
#ifndef GATEWAY_READ_SSE_H
#define GATEWAY_READ_SSE_H

#include "gateway/subscription.h"

/* Takes over the exchange. `ticket` may be NULL. */
void read_sse_serve(struct exchange *x, const struct ticket *ticket);

#endif
