/* The untyped forms of requests and results, in which all kinds share one set of fields. Nodes have
 * exchanged these since 0.1.0, and log entries and idempotency records contain them, so no payload
 * may change the field that it maps to. Internal to the module. */
#ifndef CATALOGUE_REQUEST_WIRE_H
#define CATALOGUE_REQUEST_WIRE_H

#include "catalogue/request.h"

/* Borrows from the request. Fields that the payload does not use are zero. */
struct request_wire {
    struct slice name, ca_cert_pem, ca_key_pem, token;
    bool prune, replace_configs, governance_off, clean, enable;
    enum document_kind target_kind;
    struct producer_key key;
    int32_t partitions, replicas, count;
    int64_t lifetime_ms;
    const struct view_config *config;
    size_t config_n;
    struct view_node node;
    const struct view_node *voter;
    size_t voters_n;
    const struct request_partition *partition;
    size_t partitions_n;
    const struct request_credential *credential;
    size_t credentials_n;
    struct request_tier tier;
    struct request_link link;
    struct request_site site;
    struct request_erasure erasure;
};

struct request_wire request_to_wire(const struct request *r);
/* Sets the name and the payload of r, whose kind is already set. */
void request_from_wire(struct request *r, struct request_wire w);

struct result_wire {
    int64_t number; /* the first producer ID or, for other kinds, the waiting change */
    struct topic_id topic_id;
    int32_t node_id;
    uint64_t broker_epoch;
};

struct result_wire result_to_wire(const struct result *r);
/* Sets the type and the typed fields of r. The outcomes of partitions are packed separately. */
void result_from_wire(struct result *r, enum request_kind kind, const struct result_wire *w);

/* What messages.def encodes. */
struct request_message {
    struct request *r;
    struct request_wire w;
    struct slice caller;
    bool has_site, has_erasure; /* as the kind says; not encoded */
};
struct result_message {
    struct result *r;
    struct result_wire w;
    struct slice partitions;
};

#endif
