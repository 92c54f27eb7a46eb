/* The subjects AUDIT and HISTORIES of the request Site. */
#ifndef KAFKA_SITE_AUDIT_H
#define KAFKA_SITE_AUDIT_H

#include "kafka/standby/site.h"

void site_serve_audit(struct broker *b, struct request_row *row);
/* The page is that of catalogue/standby/site_histories.h. */
void site_serve_histories(struct broker *b, struct request_row *row);

#endif
