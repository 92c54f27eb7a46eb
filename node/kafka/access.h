/* What each handler asks before it does anything with a resource that a request names. */
#ifndef KAFKA_ACCESS_H
#define KAFKA_ACCESS_H

#include "broker/conn.h"
#include "policy/access.h"

/* For people: beside the error, where the answer has room for it. */
#define ACCESS_REFUSED "the client does not have permission to do this"

/* 0: the client may. Else Kafka's error for the type of resource: 29 (topic), 30 (group), 31
 * (cluster), 53 (transactional id). `name` is the resource's; SLICE_NULL: the cluster, or any topic
 * at all. What the request's row in wire/api.def does not declare is refused. Nodes are not asked:
 * their certificate has let them in. */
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
/* access_refused with a sentence for people in *message when it is refused. */
int16_t access_refused_text(const struct broker *b, const struct request_row *row,
                            enum access_operation operation, enum access_resource resource,
                            struct slice name, const char **message);
/* For responses that Kafka fills with every name for whoever has this operation on the cluster: is
 * it an ACL on the cluster that allows it? A role, a team or a token does not reach that far. */
bool access_lists_all(const struct broker *b, const struct request_row *row,
                      enum access_operation operation);
/* May the name appear in such a response? all: the result of access_lists_all. */
bool access_may_list(const struct broker *b, const struct request_row *row, bool all,
                     enum access_resource resource, struct slice name);
/* It may write to no topic, but it may hand records back, and needs a producer id for that. */
bool access_only_hands_back(const struct broker *b, const struct request_row *row);
/* May it change rights as it likes, and not only those over what its teams own? */
bool access_is_administrator(const struct broker *b, const struct request_row *row);
/* May it put back what the topic has refused? Only by the admin port: writ redrive. */
bool access_may_redrive(const struct broker *b, const struct request_row *row, struct slice topic);
/* May it have the topics of a retry ladder made, of which this name is one? Who may hand back may.
 */
bool access_may_hand_back(const struct broker *b, const struct request_row *row,
                          struct slice topic);
/* groups_find for a client that needs this right on the group. */
int16_t access_group(struct broker *b, const struct request_row *row,
                     enum access_operation operation, struct slice group, bool may_be_empty,
                     struct coordinator **out);
/* To make this topic: a right on the cluster or on the topic. */
int16_t access_create_refused(const struct broker *b, const struct request_row *row,
                              struct slice topic);
/* What the client may do, as Kafka tells it: a bit for each operation's code (KIP-430). */
int32_t access_to_topic(const struct broker *b, const struct request_row *row,
                        const struct view_topic *t);
int32_t access_to_group(const struct broker *b, const struct request_row *row, struct slice group);
int32_t access_to_cluster(const struct broker *b, const struct request_row *row);

#endif
