/* Roles, as sets of operations. */
#include "policy/access/access.h"

#include "base/check.h"

#include <string.h>

#define BIT(operation) (UINT32_C(1) << ACCESS_##operation)
enum {
    LOOK = BIT(DESCRIBE) | BIT(DESCRIBE_CONFIGS),
    CHANGE = BIT(CREATE) | BIT(DELETE) | BIT(ALTER) | BIT(ALTER_CONFIGS),
    ALL = LOOK | CHANGE | BIT(READ) | BIT(WRITE) | BIT(IDEMPOTENT_WRITE),
};

/* Both tables are in enum order. The only gap in the enums is between Kafka's resource types and
 * Writ's. */
const char *const access_operation_names[ACCESS_OPERATIONS_N] = {
    "read",     "write",          "create",           "delete",        "alter",
    "describe", "cluster_action", "describe_configs", "alter_configs", "idempotent_write",
};
const char *const access_resource_names[ACCESS_RESOURCES_N] = {
    "topic", "group", "cluster", "transactional_id", "team",    "producer", "policy", "subject",
    "grant", "quota", "audit",   "secret",           "webhook",
};

const char *access_operation_name(enum access_operation operation)
{
    unsigned i = (unsigned)operation - ACCESS_READ;
    return i < ACCESS_OPERATIONS_N ? access_operation_names[i] : "";
}

const char *access_resource_name(enum access_resource resource)
{
    unsigned i = resource >= ACCESS_TEAM ? 4 + (unsigned)resource - ACCESS_TEAM
                                         : (unsigned)resource - ACCESS_TOPIC;
    return i < ACCESS_RESOURCES_N ? access_resource_names[i] : "";
}

bool access_operation_parse(struct slice name, enum access_operation *out)
{
    for (unsigned i = 0; i < ACCESS_OPERATIONS_N; i++)
        if (slice_eq_nocase(name, slice_str(access_operation_names[i]))) {
            *out = (enum access_operation)(ACCESS_READ + i);
            return true;
        }
    return false;
}

bool access_resource_parse(struct slice name, enum access_resource *out)
{
    for (unsigned i = 0; i < ACCESS_RESOURCES_N; i++)
        if (slice_eq_nocase(name, slice_str(access_resource_names[i]))) {
            *out = (enum access_resource)(i < 4 ? ACCESS_TOPIC + i : ACCESS_TEAM + i - 4);
            return true;
        }
    return false;
}

static const char *const names[ACCESS_ROLE_END] = {
    [ACCESS_ROLE_NONE] = "",
    [ACCESS_ROLE_ADMINISTRATOR] = "administrator",
    [ACCESS_ROLE_OPERATOR] = "operator",
    [ACCESS_ROLE_OWNER] = "owner",
    [ACCESS_ROLE_PRODUCER] = "producer",
    [ACCESS_ROLE_CONSUMER] = "consumer",
    [ACCESS_ROLE_AUDITOR] = "auditor",
    [ACCESS_ROLE_VIEWER] = "viewer",
    [ACCESS_ROLE_STANDBY] = "standby",
};

const char *access_role_name(enum access_role role)
{
    ASSERT((unsigned)role < ACCESS_ROLE_END);
    return names[role];
}

bool access_role_parse(struct slice name, enum access_role *out)
{
    for (unsigned r = ACCESS_ROLE_NONE + 1; r < ACCESS_ROLE_END; r++)
        if (slice_eq_nocase(name, slice_str(names[r]))) {
            *out = (enum access_role)r;
            return true;
        }
    return false;
}

/* An operator runs the nodes, but cannot change what they serve or read records. */
static uint32_t operator_may(enum access_resource resource)
{
    switch (resource) {
    case ACCESS_CLUSTER:
        return LOOK | CHANGE;
    case ACCESS_GROUP:
        return LOOK | BIT(DELETE);
    case ACCESS_QUOTA:
        return LOOK | CHANGE;
    case ACCESS_SECRET:
        return 0;
    default:
        return LOOK;
    }
}

/* Applies to a team's own resources. The catalogue checks who owns a document
 * (request.owner_checked). */
static uint32_t owner_may(enum access_resource resource)
{
    switch (resource) {
    case ACCESS_CLUSTER:
        return BIT(DESCRIBE) | BIT(IDEMPOTENT_WRITE);
    case ACCESS_POLICY:
    case ACCESS_QUOTA:
        return LOOK;
    case ACCESS_AUDIT:
    case ACCESS_SECRET:
        return 0;
    default:
        return ALL;
    }
}

static uint32_t client_may(enum access_resource resource, bool writes)
{
    switch (resource) {
    case ACCESS_TOPIC:
        return BIT(DESCRIBE) | (writes ? BIT(WRITE) : BIT(READ) | BIT(DESCRIBE_CONFIGS));
    case ACCESS_GROUP:
        return writes ? 0 : BIT(READ) | BIT(DESCRIBE);
    case ACCESS_TRANSACTIONAL_ID:
        return writes ? BIT(WRITE) | BIT(DESCRIBE) : 0;
    case ACCESS_CLUSTER:
        return writes ? BIT(IDEMPOTENT_WRITE) : 0;
    case ACCESS_SUBJECT:
        return BIT(DESCRIBE) | (writes ? BIT(WRITE) : 0);
    case ACCESS_PRODUCER:
        return BIT(DESCRIBE); /* public keys */
    default:
        return 0;
    }
}

uint32_t access_role_operations(enum access_role role, enum access_resource resource)
{
    switch (role) {
    case ACCESS_ROLE_ADMINISTRATOR:
        return ALL;
    case ACCESS_ROLE_OPERATOR:
        return operator_may(resource);
    case ACCESS_ROLE_OWNER:
        return owner_may(resource);
    case ACCESS_ROLE_PRODUCER:
    case ACCESS_ROLE_CONSUMER:
        return client_may(resource, role == ACCESS_ROLE_PRODUCER);
    case ACCESS_ROLE_AUDITOR:
        return LOOK; /* for secrets, this shows only who has one */
    case ACCESS_ROLE_VIEWER:
        return resource == ACCESS_SECRET || resource == ACCESS_AUDIT ? 0 : LOOK;
    case ACCESS_ROLE_STANDBY:
    case ACCESS_ROLE_NONE:
    case ACCESS_ROLE_END:
        break;
    }
    return 0;
}

bool access_pattern_fits(struct slice pattern, struct slice name)
{
    if (pattern.n > 0 && pattern.p[pattern.n - 1] == '*')
        return slice_starts(name, slice_of(pattern.p, pattern.n - 1));
    return slice_eq(pattern, name);
}

struct slice access_host(struct slice address)
{
    while (address.n > 0 && address.p[address.n - 1] != ':')
        address.n--;
    if (address.n > 0)
        address.n--;
    if (address.n > 1 && address.p[0] == '[')
        address = slice_of(address.p + 1, address.n - 2);
    return address;
}
