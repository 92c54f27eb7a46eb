/* Permission checks that each handler performs before using a resource named in a request. */
#ifndef KAFKA_ACCESS_H
#define KAFKA_ACCESS_H

#include "broker/sessions/conn.h"
#include "policy/access/access.h"

/* Human-readable message for responses that have an error message field. */
#define ACCESS_REFUSED "the client does not have permission to do this"

/* Returns 0 if permitted, or else Kafka's error for the resource type: 29 (topic), 30 (group),
 * 31 (cluster), 53 (transactional ID). `name` is the resource's name; SLICE_NULL means the
 * cluster, or any topic. An operation that the request's row in wire/api.def does not declare is
 * rejected. Nodes are not checked, because their certificate has already admitted them. */
int16_t access_refused(const struct broker *b, const struct request_row *row,
                       enum access_operation operation, enum access_resource resource,
                       struct slice name);
static inline int16_t access_cluster_refused(const struct broker *b, const struct request_row *row,
                                             enum access_operation operation)
{
    return access_refused(b, row, operation, ACCESS_CLUSTER, SLICE_NULL);
}
static inline bool access_is_refusal(int16_t error)
{
    return error == WIRE_E_TOPIC_AUTHORIZATION_FAILED ||
           error == WIRE_E_GROUP_AUTHORIZATION_FAILED ||
           error == WIRE_E_CLUSTER_AUTHORIZATION_FAILED ||
           error == WIRE_E_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
}
/* The message for a denial. It states the rule to a team's login, and depends on no resource. */
const char *access_denial_text(const struct broker *b, const struct request_row *row,
                               struct access_need need);
/* Like access_refused, but also sets *message to a human-readable text on rejection. */
int16_t access_refused_text(const struct broker *b, const struct request_row *row,
                            enum access_operation operation, enum access_resource resource,
                            struct slice name, const char **message);
/* For a check that only decides what a response includes. Unlike access_refused, it is not recorded
 * for the access preview. */
bool access_shows(const struct broker *b, const struct request_row *row, struct access_need need,
                  struct slice name);
/* For responses in which Kafka lists every name to a client that has this operation on the
 * cluster. Returns true only if an ACL on the cluster allows it; a role, team or token is not
 * enough. */
bool access_lists_all(const struct broker *b, const struct request_row *row,
                      enum access_operation operation);
/* May the name appear in such a response? all: the result of access_lists_all. */
bool access_may_list(const struct broker *b, const struct request_row *row, bool all,
                     enum access_resource resource, struct slice name);
/* Would the permissions allow a Fetch of the topic? Any request may ask, and it is not counted as
 * an attempt. */
bool access_would_read(const struct broker *b, const struct request_row *row, struct slice topic);
/* Likewise for a write to `topic`, the retry or dead-letter topic `l`, as a reader of its group. A
 * permission to write under that name is not enough. */
bool access_would_hand_back(const struct broker *b, const struct request_row *row,
                            const struct ladder_name *l, struct slice topic);
/* True if the client may write to no topic but may hand records back, which needs a producer ID. */
bool access_only_hands_back(const struct broker *b, const struct request_row *row);
/* May the client change any permission, not only those on resources that its teams own? */
bool access_is_administrator(const struct broker *b, const struct request_row *row);
/* Does the topic's contract let the client write, as a Producer's principal or for its team? */
bool access_is_writer(const struct broker *b, const struct request_row *row, struct slice topic);
/* Is the client the gateway itself, acting for a webhook or a link? */
bool access_is_gateway(const struct request_row *row);
/* Does the gateway send this request in the name of one of its clients? */
static inline bool access_is_for_http_client(const struct request_row *row)
{
    return row->conn && row->conn->by_gateway && !access_is_gateway(row);
}
/* May the client redrive the topic's rejected records? Only via the admin listener (writ
 * redrive). */
bool access_may_redrive(const struct broker *b, const struct request_row *row, struct slice topic);
bool access_may_redrive_own(const struct broker *b, const struct request_row *row,
                            struct slice dead_letters);
bool access_is_own_webhook(const struct broker *b, const struct request_row *row,
                           struct slice group, struct slice topic);
/* May the client trigger creation of the retry topics that include `topic`? Any client that may
 * hand records back may do so. */
bool access_may_hand_back(const struct broker *b, const struct request_row *row,
                          struct slice topic);
/* Calls groups_find after checking that the client has this permission on the group. */
int16_t access_group(struct broker *b, const struct request_row *row,
                     enum access_operation operation, struct slice group, bool may_be_empty,
                     struct coordinator **out);
/* Creating a topic requires permission on either the cluster or the topic. */
int16_t access_create_refused(const struct broker *b, const struct request_row *row,
                              struct slice topic);
/* The client's authorized operations in Kafka's format: one bit per operation code (KIP-430). */
int32_t access_to_topic(const struct broker *b, const struct request_row *row,
                        const struct view_topic *t);
int32_t access_to_group(const struct broker *b, const struct request_row *row, struct slice group);
int32_t access_to_cluster(const struct broker *b, const struct request_row *row);

#endif
