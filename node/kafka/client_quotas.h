/* Kafka's words for what a Quota says: whom it is for, and its limits. */
#ifndef KAFKA_CLIENT_QUOTAS_H
#define KAFKA_CLIENT_QUOTAS_H

#include "policy/contract.h"

enum { CLIENT_QUOTAS_ENTITIES = 3, CLIENT_QUOTAS_LIMITS = 5 };

struct slice client_quotas_entity(size_t i); /* "user", "client-id", "ip" */
struct slice client_quotas_key(size_t i);    /* "producer_byte_rate", ... */

/* Whom the quota is for, by a type of entity; NULL: there is none of that type. */
const struct slice *client_quotas_name(const struct quota *q, struct slice entity_type);
void client_quotas_name_set(struct quota *q, struct slice entity_type, struct slice own);
struct quota client_quotas_none(void); /* for nobody, and without limits */
/* The name of the document that Kafka's requests make for these names. */
const char *client_quotas_document(const struct quota *q, struct arena *a);
/* A name as documents have it, and as Kafka tells it (null: the default). */
struct slice client_quotas_own(struct slice entity_type, struct slice name);
struct slice client_quotas_told(struct slice entity_type, struct slice own);

int64_t client_quotas_get(const struct quota *q, size_t i); /* -1: unset */
/* False: there is no limit of that name. */
bool client_quotas_set(struct quota *q, struct slice key, int64_t limit);

#endif
