/* Maps the entities and limits of a Quota document to Kafka's names. */
#ifndef ACCESS_CLIENT_QUOTAS_H
#define ACCESS_CLIENT_QUOTAS_H

#include "policy/contract.h"

enum { CLIENT_QUOTAS_ENTITIES = 3, CLIENT_QUOTAS_LIMITS = 5 };

struct slice client_quotas_entity(size_t i); /* "user", "client-id", "ip" */
struct slice client_quotas_key(size_t i);    /* "producer_byte_rate", ... */

/* Returns the quota's name field for an entity type, or NULL if the type is unknown. */
const struct slice *client_quotas_name(const struct quota *q, struct slice entity_type);
void client_quotas_name_set(struct quota *q, struct slice entity_type, struct slice own);
struct quota client_quotas_none(void); /* a quota with no entity and no limits */
/* Returns the name of the document that Kafka requests create for the quota's entities. */
const char *client_quotas_document(const struct quota *q, struct arena *a);
/* Convert an entity name to the document's form (own) or to Kafka's (told; null is the default). */
struct slice client_quotas_own(struct slice entity_type, struct slice name);
struct slice client_quotas_told(struct slice entity_type, struct slice own);

int64_t client_quotas_get(const struct quota *q, size_t i); /* -1: unset */
/* Returns false if there is no limit with that name, or the value is too large for it. */
bool client_quotas_set(struct quota *q, struct slice key, int64_t limit);

#endif
