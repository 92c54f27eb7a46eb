/* What the handlers of Produce and Append have in common. */
#ifndef KAFKA_WRITES_H
#define KAFKA_WRITES_H

#include "broker/partitions/produce.h"
#include "broker/sessions/conn.h"

#define WRITES_REDRIVE_UNCLEARED                                                                   \
    "the topic masks personal data, so a redrive needs a Grant with personal: true for it"

/* An append on behalf of the request's connection, with the fields that every write has. */
struct append writes_new_append(struct request_row *row, const struct conn *c);
/* Counts the request against the connection's produce quota. */
void writes_charge(struct broker *b, const struct request_row *row, struct conn *c);
/* The name of the topic with this ID, also if it was deleted, so that its producers can be
 * informed. It is empty if the ID is unknown or another topic has taken the name. */
struct slice writes_topic_name(const struct broker *b, struct request_row *row,
                               const uint8_t topic_id[16]);
/* Checks the permissions for a topic. Returns an error for all its partitions, or 0. */
int16_t writes_refused(struct broker *b, const struct request_row *row, enum append_origin origin,
                       struct slice topic);
/* Hands the batches to their partition, or completes the part with the reason why it cannot. */
void writes_add(struct broker *b, const struct request_row *row, struct produce_part *part,
                struct slice topic, int32_t partition, struct slice records);
/* The part's rejected records, in the arena. */
struct wire_produce_response_record_error *writes_record_errors(struct arena *arena,
                                                                const struct produce_part *part);
/* For struct handler. Batches in progress continue without their connection. */
bool writes_abandon(struct broker *b, struct request_row *row);

#endif
