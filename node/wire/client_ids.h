/* Client ids that have a meaning for the broker on connections through the admin listener. */
#ifndef WIRE_CLIENT_IDS_H
#define WIRE_CLIENT_IDS_H

/* Its OffsetCommit is a reset: it succeeds or fails as a whole, and it is audited. */
#define WIRE_CLIENT_GROUP_RESET "writ-group-reset"

#endif
