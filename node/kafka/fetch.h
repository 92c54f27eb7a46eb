/* What the files of Fetch share: how it is answered, who may ask as a follower, and where a
 * consumer reads. */
#ifndef KAFKA_FETCH_H
#define KAFKA_FETCH_H

#include "broker/fetch_wait.h"

/* ---- fetch_response.c ---- */

/* The topic that is meant, by name or id. */
struct topic_row *fetch_topic(const struct broker *b, const struct request_row *row,
                              const struct wire_fetch_request_topic *in);
/* For read_committed: the aborted transactions within what was found. In the step in which that was
 * found, since the log may forget them while it is brought into memory. */
void fetch_find_aborted(struct request_row *row);
/* Answers with what was found. */
void fetch_answer(struct broker *b, struct request_row *row);
/* One error for all of it. */
void fetch_refuse(struct broker *b, struct request_row *row, int16_t error);

/* ---- fetch_gaps.c: offsets without a record ---- */

/* Sets part->from behind what is known to have no record, at most to the limit. */
void fetch_pass_known_gap(struct fetch_part *part, int64_t limit);
/* Once part->range is verified, finds what is to be sent of it. True: nothing, and part->from has
 * moved behind it. */
bool fetch_sift(struct broker *b, struct fetch_part *part, int64_t limit);
/* Does the part's response end with an empty batch that takes the consumer over a gap? */
bool fetch_has_filler(const struct fetch_part *part);
void fetch_put_filler(const struct fetch_part *part, struct bytes *out);
/* Of the part's records in the response, with that batch. */
uint64_t fetch_size_bytes(const struct fetch_part *part);

/* ---- fetch_replica.c ---- */

/* Who asks: *follower is the node, -1 a consumer. proven: the connection's node. 0, or the error
 * for all of it. */
int16_t fetch_who(const struct request_row *row, int32_t proven, int32_t *follower);
/* Has the reader's log (or a consumer's position) parted from this one? (KIP-320, KIP-595) */
bool fetch_has_parted(struct fetch_part *part);
/* What the follower's request says of its log counts before anything is read for it. */
int16_t fetch_progress(struct broker *b, struct fetch_part *part,
                       const struct wire_fetch_request_partition *in);

/* ---- fetch_nearest.c: consumers that name their rack ---- */

/* This node does not lead the partition, which exists: the part gets the replica here, or is sent
 * on to the leader, or gets an error. */
void fetch_begin_following(struct broker *b, struct fetch_part *part, const struct topic_row *t,
                           int32_t index);
/* True: the consumer is not served here, but sent on. */
bool fetch_send_on(const struct broker *b, struct fetch_part *part);
/* An answer of this node as leader sends the connection's consumer on. */
void fetch_count_sent_on(const struct broker *b, struct conn *c);

#endif
