#ifndef CLI_STANDBY_COPY_H
#define CLI_STANDBY_COPY_H

#include "apiclient/client.h"

/* After a command has changed the catalogue of a primary: waits briefly for its standby, and warns
 * on standard error if that has not received the change. Does nothing in other cases. */
void standby_copy_await(struct client_target *t);

#endif
