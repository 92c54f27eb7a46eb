/* Who may do what: the words in which every Kafka request and every admin route declares what it
 * needs, roles as sets of these, and the question that is asked before anything is done. Who
 * answers it is access/rules.h. */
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
    ACCESS_CLUSTER_ACTION = 9, /* what only nodes do */
    ACCESS_DESCRIBE_CONFIGS = 10,
    ACCESS_ALTER_CONFIGS = 11,
    ACCESS_IDEMPOTENT_WRITE = 12,
    ACCESS_OPERATIONS_END,
};

enum access_resource {
    /* Kafka's ResourceType, with its codes. */
    ACCESS_TOPIC = 2,
    ACCESS_GROUP = 3,
    ACCESS_CLUSTER = 4, /* nodes and settings: what has no name of its own */
    ACCESS_TRANSACTIONAL_ID = 5,
    /* What Kafka does not know: documents, and so on. */
    ACCESS_TEAM = 64,
    ACCESS_PRODUCER = 65,
    ACCESS_POLICY = 66,
    ACCESS_SUBJECT = 67, /* of the schema registry */
    ACCESS_GRANT = 68,   /* and Kafka's ACLs */
    ACCESS_QUOTA = 69,
    ACCESS_AUDIT = 70,  /* the audit log */
    ACCESS_SECRET = 71, /* users' passwords, tokens, what the cluster itself keeps */
};

/* Each as a bit (1 << operation). What only nodes do is in none of the roles. */
enum { ACCESS_ALL_OPERATIONS = (1 << ACCESS_OPERATIONS_END) - (1 << ACCESS_READ) };

/* "describe_configs", "transactional_id": the words of documents, the API and the command line. */
enum { ACCESS_OPERATIONS_N = ACCESS_OPERATIONS_END - ACCESS_READ, ACCESS_RESOURCES_N = 12 };
extern const char *const access_operation_names[ACCESS_OPERATIONS_N];
extern const char *const access_resource_names[ACCESS_RESOURCES_N];
const char *access_operation_name(enum access_operation operation);
const char *access_resource_name(enum access_resource resource);
bool access_operation_parse(struct slice name, enum access_operation *out);
bool access_resource_parse(struct slice name, enum access_resource *out);

/* What a request or route declares. */
struct access_need {
    enum access_operation operation;
    enum access_resource resource;
};

/* Sets of rights. The page on access has them as a table. */
enum access_role {
    ACCESS_ROLE_NONE,
    ACCESS_ROLE_ADMINISTRATOR,
    ACCESS_ROLE_OPERATOR,
    ACCESS_ROLE_OWNER,
    ACCESS_ROLE_PRODUCER,
    ACCESS_ROLE_CONSUMER,
    ACCESS_ROLE_AUDITOR,
    ACCESS_ROLE_VIEWER,
    ACCESS_ROLE_END,
};
const char *access_role_name(enum access_role role); /* "administrator" */
bool access_role_parse(struct slice name, enum access_role *out);
/* The operations on such a resource that belong to the role, as bits (1 << operation). */
uint32_t access_role_operations(enum access_role role, enum access_resource resource);

/* Does the name fit: an exact one, or a beginning that ends in '*'? */
bool access_pattern_fits(struct slice pattern, struct slice name);

/* The host of "10.0.0.1:5000" and "[::1]:5000". */
struct slice access_host(struct slice address);

/* What a named token is good for: never more than a role, and for topics (and their subjects) of
 * some names only. */
struct access_bounds {
    enum access_role role;
    const struct slice *topics; /* patterns */
    size_t topics_n;            /* 0: all */
};

struct access_rules; /* access/rules.h */
struct view;         /* catalogue/view.h */

struct access_question {
    struct slice principal;
    struct access_need need;
    struct slice name; /* of the resource; SLICE_NULL: the cluster, or any one of that type */
    struct slice host; /* the client's address without its port; SLICE_NULL: not known */
    bool root;         /* the cluster's own token, or the socket in the data folder: everything */
    const struct access_bounds *bounds; /* of a named token; NULL: none */
    /* By which it is decided: view->access, and the view. NULL: access is off, and nobody is
     * refused. */
    const struct access_rules *rules;
    const struct view *view;
};

/* The shape of access_allows (access/rules.h), for tests that put their own in its place. */
typedef bool access_function(const struct access_question *q);

#endif
