/* What the requests of consumer groups (KIP-848) and of share groups (KIP-932) have in common. */
#ifndef KAFKA_GROUP_REQUESTS_H
#define KAFKA_GROUP_REQUESTS_H

#include "broker/coordinators/groups.h"
#include "kafka/handlers.h"

#define GROUP_TOPICS_HIDDEN "the group reads topics that the client may not describe"

/* Returns 0 if the client may describe all of these topics, or else an error, with a message in
 * *why. */
int16_t subscription_refused(const struct broker *b, const struct request_row *row,
                             const struct slice *topic, int32_t topics_n, const char **why);
/* Returns the error that replaces the shard's response to a heartbeat, or 0 to send that response.
 * `may_be_old` is what groups_may_be_old returned when the request arrived. */
int16_t heartbeat_overruled(bool may_be_old, const struct group_reply *reply,
                            int16_t response_error);
/* Returns COORDINATOR_LOAD_IN_PROGRESS if a commit names a partition that this node may only not
 * have learned of, or else 0. franz-go does not repeat a commit after UNKNOWN_TOPIC_OR_PARTITION,
 * and looks only at the first partition's error. Such items lose their own error. */
int16_t commit_await_view(const struct broker *b, struct group_commit_item *item, size_t items_n);
/* Sets *out to the IDs without their repetitions, in the row's arena, and returns their number. */
int32_t distinct_group_ids(struct broker *b, struct request_row *row, const struct slice *id,
                           int32_t ids_n, struct slice **out);

#endif
