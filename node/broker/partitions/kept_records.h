/* Which records of a quarantine, retry or dead-letter topic are kept (catalogue/kept_records.h).
 *
 * A redrive or a cut removes records by raising the log start, so all that a quarantine has is
 * kept, and its log has the limit as its retention (topics.c). In the other two, the records that
 * the group has committed past have the usual retention. Only the leader decides, as it does for
 * all retention: followers and standby sites copy its log start. */
#ifndef BROKER_PARTITIONS_KEPT_RECORDS_H
#define BROKER_PARTITIONS_KEPT_RECORDS_H

#include "broker/partitions/partition.h"

/* On the leader of any partition: lowers the log start that the usual retention asks for. */
int64_t kept_records_limit_start(const struct broker *b, const struct partition *p, int64_t offset);
/* For alarms and a team's room, and never for deleting: where the kept records probably begin. */
int64_t kept_records_estimate_first(const struct broker *b, const struct partition *p);
/* The size of the log from there on. May read from the disk when that offset has moved. */
int64_t kept_records_size_bytes(const struct broker *b, struct partition *p);
/* In a retry topic: how far other groups have recently committed on its group's behalf; or 0. */
int64_t kept_records_committed_for_group(const struct broker *b, const struct partition *p);
void kept_records_serve_committed(struct broker *b, struct peer_incoming *in);
void kept_records_serve_copies(struct broker *b, struct peer_incoming *in); /* copies_serve.c */

#endif
