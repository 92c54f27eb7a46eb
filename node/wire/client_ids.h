/* Client IDs that the broker treats specially. */
#ifndef WIRE_CLIENT_IDS_H
#define WIRE_CLIENT_IDS_H

/* An OffsetCommit from this client, through the admin listener, is a reset: it is atomic and
 * audited. */
#define WIRE_CLIENT_GROUP_RESET "writ-group-reset"
/* A Link at its source. It gets unlisted topics marked as internal (kafka/metadata/listing.c). */
#define WIRE_CLIENT_LINK "writ-link"

#endif
