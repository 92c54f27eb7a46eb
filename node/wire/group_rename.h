/* The steps of GroupRename (def/group_rename.def). Their values are part of the protocol. */
#ifndef WIRE_GROUP_RENAME_H
#define WIRE_GROUP_RENAME_H

#include <stdbool.h>

enum wire_rename_step {
    WIRE_RENAME_DESCRIBE_OLD = 1,
    WIRE_RENAME_DESCRIBE_NEW = 2,
    WIRE_RENAME_CREATE_TOPIC = 3,
    WIRE_RENAME_BEGIN = 4,
    WIRE_RENAME_COPY_SETTINGS = 5,
    WIRE_RENAME_STORE_QUEUE = 6,
    WIRE_RENAME_END = 7,
};

/* In place of a rename's ID: the old group has recently been renamed to this new name. */
enum { WIRE_RENAME_ENDED = -1 };

#define WIRE_RENAME_NEEDS_UPGRADE "renaming a group needs every node at this release or a later one"

/* The other steps go to the coordinator of the old group. */
static inline bool wire_rename_is_at_new(int step)
{
    return step == WIRE_RENAME_DESCRIBE_NEW || step == WIRE_RENAME_STORE_QUEUE;
}

#endif
