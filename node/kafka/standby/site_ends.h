/* The subjects of the request Site that describe the partitions which this node leads. */
#ifndef KAFKA_SITE_ENDS_H
#define KAFKA_SITE_ENDS_H

#include "broker/sessions/conn.h"

void site_describe_ends(struct broker *b, struct request_row *row, struct wire_site_response *r);

#endif
