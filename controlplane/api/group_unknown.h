/* The detail of a node's 404 for a group that it would coordinate. */
#ifndef API_GROUP_UNKNOWN_H
#define API_GROUP_UNKNOWN_H

#define API_GROUP_UNKNOWN "there is no such group"

#endif
