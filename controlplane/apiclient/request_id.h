/* The X-Request-Id of this process's calls, for a process that serves one request. */
#ifndef APICLIENT_REQUEST_ID_H
#define APICLIENT_REQUEST_ID_H

#include "base/slice.h"

/* The ID must have only visible ASCII characters. Call this before starting threads. */
void client_set_request_id(struct slice id);

#endif
