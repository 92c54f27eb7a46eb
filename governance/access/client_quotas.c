#include "access/client_quotas.h"

#include "base/map.h"

#include <inttypes.h>

static const struct slice entities[CLIENT_QUOTAS_ENTITIES] = {
    SLICE_LIT("user"), SLICE_LIT("client-id"), SLICE_LIT("ip")};
static const struct slice keys[CLIENT_QUOTAS_LIMITS] = {
    SLICE_LIT("producer_byte_rate"), SLICE_LIT("consumer_byte_rate"),
    SLICE_LIT("request_percentage"), SLICE_LIT("controller_mutation_rate"),
    SLICE_LIT("connection_creation_rate")};

struct slice client_quotas_entity(size_t i)
{
    return entities[i];
}

struct slice client_quotas_key(size_t i)
{
    return keys[i];
}

const struct slice *client_quotas_name(const struct quota *q, struct slice entity_type)
{
    const struct slice *name[] = {&q->principal, &q->client_id, &q->address};
    for (size_t i = 0; i < CLIENT_QUOTAS_ENTITIES; i++)
        if (slice_eq(entity_type, entities[i]))
            return name[i];
    return NULL;
}

void client_quotas_name_set(struct quota *q, struct slice entity_type, struct slice own)
{
    struct slice *name[] = {&q->principal, &q->client_id, &q->address};
    for (size_t i = 0; i < CLIENT_QUOTAS_ENTITIES; i++)
        if (slice_eq(entity_type, entities[i]))
            *name[i] = own;
}

struct quota client_quotas_none(void)
{
    const struct slice none = SLICE_LIT("");
    return (struct quota){.name = none,
                          .description = none,
                          .principal = none,
                          .client_id = none,
                          .address = none,
                          .produce = -1,
                          .fetch = -1,
                          .requests = -1,
                          .connections = -1,
                          .mutations = -1,
                          .partitions = -1,
                          .storage = -1};
}

const char *client_quotas_document(const struct quota *q, struct arena *a)
{
    uint64_t of =
        hash_bytes(q->principal, 1) ^ hash_bytes(q->client_id, 2) ^ hash_bytes(q->address, 3);
    return arena_printf(a, "kafka.%016" PRIx64, of);
}

/* Kafka calls the unauthenticated user "ANONYMOUS", while Writ calls it "anonymous". */
struct slice client_quotas_own(struct slice entity_type, struct slice name)
{
    bool nobody = slice_eq(entity_type, entities[0]) && slice_eq_str(name, "ANONYMOUS");
    return !name.p ? SLICE_LIT("*") : nobody ? SLICE_LIT("anonymous") : name;
}

struct slice client_quotas_told(struct slice entity_type, struct slice own)
{
    bool nobody = slice_eq(entity_type, entities[0]) && slice_eq_str(own, "anonymous");
    return slice_eq_str(own, "*") ? SLICE_NULL : nobody ? SLICE_LIT("ANONYMOUS") : own;
}

int64_t client_quotas_get(const struct quota *q, size_t i)
{
    const int64_t limit[] = {q->produce, q->fetch, q->requests, q->mutations, q->connections};
    return limit[i];
}

bool client_quotas_set(struct quota *q, struct slice key, int64_t limit)
{
    size_t i = 0;
    while (i < CLIENT_QUOTAS_LIMITS && !slice_eq(key, keys[i]))
        i++;
    if (i >= 2 && limit > INT32_MAX)
        return false;
    if (i < 2)
        *(i ? &q->fetch : &q->produce) = limit;
    else if (i < CLIENT_QUOTAS_LIMITS)
        *(i == 2 ? &q->requests : i == 3 ? &q->mutations : &q->connections) = (int32_t)limit;
    return i < CLIENT_QUOTAS_LIMITS;
}
