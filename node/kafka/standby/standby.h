/* What a site serves to the other site of its pair. */
#ifndef KAFKA_STANDBY_STANDBY_H
#define KAFKA_STANDBY_STANDBY_H

#include "broker/sessions/conn.h"
#include "kafka/standby/site.h"

/* ---- site_audit.c: The subjects AUDIT and HISTORIES of the request Site. */
void site_serve_audit(struct broker *b, struct request_row *row);
/* The page is that of catalogue/standby/site_histories.h. */
void site_serve_histories(struct broker *b, struct request_row *row);

/* ---- site_ends.c: The subjects of the request Site that describe the partitions which this node
 * leads. */
void site_describe_ends(struct broker *b, struct request_row *row, struct wire_site_response *r);

#endif
