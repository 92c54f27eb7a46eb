/* The servers of an AsyncAPI document and their security schemes. Internal to the module. */
#ifndef ASYNCAPI_SERVERS_H
#define ASYNCAPI_SERVERS_H

#include "clientconfig/description.h"

/* Writes the value of "servers". A listener that no node has described is omitted, because its
 * protocol is not known. The admin listeners are servers too. Returns the
 * set of security schemes that the servers refer to. */
unsigned asyncapi_put_servers(struct json_writer *w, const struct connect_description *d);
/* Writes the member of "components" that has these schemes. */
void asyncapi_put_components(struct json_writer *w, const struct connect_description *d,
                             unsigned schemes);

#endif
