/* Client IDs that the broker treats specially. */
#ifndef WIRE_CLIENT_IDS_H
#define WIRE_CLIENT_IDS_H

/* An OffsetCommit from this client, through the admin listener, is a reset: it is atomic and
 * audited. */
#define WIRE_CLIENT_GROUP_RESET "writ-group-reset"
/* A Link at its source. It gets unlisted topics marked as internal (kafka/metadata/listing.c). */
#define WIRE_CLIENT_LINK "writ-link"
/* Prefix of the producers of Kafka Connect's source tasks. */
#define WIRE_CLIENT_CONNECT_PRODUCER "connector-producer-"
/* Prefixes of the clients with which a sink of Kafka Connect creates and writes its dead letters.
 */
#define WIRE_CLIENT_CONNECT_DLQ_ADMIN    "connector-dlq-adminclient-"
#define WIRE_CLIENT_CONNECT_DLQ_PRODUCER "connector-dlq-producer-"

#endif
