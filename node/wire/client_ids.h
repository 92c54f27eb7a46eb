/* Client IDs that the broker treats specially on connections through the admin listener. */
#ifndef WIRE_CLIENT_IDS_H
#define WIRE_CLIENT_IDS_H

/* An OffsetCommit from this client is a reset: it is atomic and audited. */
#define WIRE_CLIENT_GROUP_RESET "writ-group-reset"

#endif
