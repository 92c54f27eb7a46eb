/* For the subjects of the request Site (handle_site.c). */
#ifndef KAFKA_SITE_H
#define KAFKA_SITE_H

#include "broker/sessions/conn.h"

/* Responds with the site's role and the page. `message` may be NULL. */
void site_answer(struct broker *b, struct request_row *row, int16_t error, const char *message,
                 struct slice page);

#endif
