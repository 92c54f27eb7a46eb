/* The vocabulary of access control: the operations and resources with which every Kafka request
 * and admin route declares the permission that it needs, roles as sets of these, and the access
 * check that precedes every action. access/rules.h decides the check. */
#ifndef POLICY_ACCESS_H
#define POLICY_ACCESS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

/* Kafka's AclOperation, with its codes. */
enum access_operation {
    ACCESS_READ = 3,
    ACCESS_WRITE = 4,
    ACCESS_CREATE = 5,
    ACCESS_DELETE = 6,
    ACCESS_ALTER = 7,
    ACCESS_DESCRIBE = 8,
    ACCESS_CLUSTER_ACTION = 9, /* reserved for nodes */
    ACCESS_DESCRIBE_CONFIGS = 10,
    ACCESS_ALTER_CONFIGS = 11,
    ACCESS_IDEMPOTENT_WRITE = 12,
    ACCESS_OPERATIONS_END,
};

enum access_resource {
    /* Kafka's ResourceType, with its codes. */
    ACCESS_TOPIC = 2,
    ACCESS_GROUP = 3,
    ACCESS_CLUSTER = 4, /* nodes, settings and other unnamed resources */
    ACCESS_TRANSACTIONAL_ID = 5,
    /* Resources that Kafka does not have, such as documents. */
    ACCESS_TEAM = 64,
    ACCESS_PRODUCER = 65,
    ACCESS_POLICY = 66,
    ACCESS_SUBJECT = 67, /* of the schema registry */
    ACCESS_GRANT = 68,   /* includes Kafka's ACLs */
    ACCESS_QUOTA = 69,
    ACCESS_AUDIT = 70,  /* the audit log */
    ACCESS_SECRET = 71, /* passwords, tokens and the cluster's own secrets */
    ACCESS_WEBHOOK = 72,
};

/* All operations as bits (1 << operation). No role includes ACCESS_CLUSTER_ACTION. */
enum { ACCESS_ALL_OPERATIONS = (1 << ACCESS_OPERATIONS_END) - (1 << ACCESS_READ) };

/* The names used in documents, the API and the command line, such as "describe_configs" and
 * "transactional_id". */
enum { ACCESS_OPERATIONS_N = ACCESS_OPERATIONS_END - ACCESS_READ, ACCESS_RESOURCES_N = 13 };
extern const char *const access_operation_names[ACCESS_OPERATIONS_N];
extern const char *const access_resource_names[ACCESS_RESOURCES_N];
const char *access_operation_name(enum access_operation operation);
const char *access_resource_name(enum access_resource resource);
bool access_operation_parse(struct slice name, enum access_operation *out);
bool access_resource_parse(struct slice name, enum access_resource *out);

/* The permission that a request or route requires. */
struct access_need {
    enum access_operation operation;
    enum access_resource resource;
};

/* Sets of permissions. The documentation of access control has a table of them. */
enum access_role {
    ACCESS_ROLE_NONE,
    ACCESS_ROLE_ADMINISTRATOR,
    ACCESS_ROLE_OPERATOR,
    ACCESS_ROLE_OWNER,
    ACCESS_ROLE_PRODUCER,
    ACCESS_ROLE_CONSUMER,
    ACCESS_ROLE_AUDITOR,
    ACCESS_ROLE_VIEWER,
    ACCESS_ROLE_STANDBY, /* only for tokens; it permits nothing but the connections between sites */
    ACCESS_ROLE_END,
};
const char *access_role_name(enum access_role role); /* "administrator" */
bool access_role_parse(struct slice name, enum access_role *out);
/* The operations that the role permits on this type of resource, as bits (1 << operation). */
uint32_t access_role_operations(enum access_role role, enum access_resource resource);

/* Does the name match the pattern, which is an exact name or a prefix followed by '*'? */
bool access_pattern_fits(struct slice pattern, struct slice name);

/* Returns the host part of an address such as "10.0.0.1:5000" or "[::1]:5000". */
struct slice access_host(struct slice address);

/* The limits of a named token: at most the permissions of a role, and only for the topics (and
 * their subjects) that match the patterns. */
struct access_bounds {
    enum access_role role;
    const struct slice *topics; /* patterns */
    size_t topics_n;            /* 0: all */
    struct slice team;          /* of a team's token (policy/access/ownership.h); else empty */
};

struct access_rules; /* access/rules.h */
struct view;         /* catalogue/view.h */

struct access_question {
    struct slice principal;
    struct access_need need;
    struct slice name; /* of the resource; SLICE_NULL: the cluster, or any one of that type */
    struct slice host; /* the client's address without its port; SLICE_NULL: not known */
    bool root;         /* admin token or data directory socket: all is allowed */
    const struct access_bounds *bounds; /* of a named token; NULL: none */
    /* The rules that decide the check (view->access), and their view. NULL: access control is
     * off, and nothing is rejected. */
    const struct access_rules *rules;
    const struct view *view;
    struct slice issuer_groups; /* the caller's, as digests (policy/access/issuer_groups.h) */
};

/* The type of access_allows (access/rules.h), for tests that replace it. */
typedef bool access_function(const struct access_question *q);

#endif
