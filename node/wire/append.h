/* The constants of Append (def/produce_append.def). Their values are part of the protocol. */
#ifndef WIRE_APPEND_H
#define WIRE_APPEND_H

enum { WIRE_APPEND_VERSION = 9 };

/* The message of NOT_ENOUGH_REPLICAS by which a restore knows that it only has to wait. */
#define WIRE_APPEND_AWAITS_UPLOADS "the disk is nearly full; waiting for uploads to the tier store"
/* The message of NOT_ENOUGH_REPLICAS for a producer that arrives before a topic's promotion. */
#define WIRE_APPEND_AWAITS_PROMOTION                                                               \
    "topic.linked: the topic accepts records after its promotion (writ link promote); try again"

enum wire_append_purpose {
    WIRE_PURPOSE_REDRIVE = 1,
    WIRE_PURPOSE_REDRIVE_DRY_RUN = 2,
    WIRE_PURPOSE_RESTORE = 3,
    WIRE_PURPOSE_OBJECT = 4,
    WIRE_PURPOSE_UNCONVERTED = 5,
    WIRE_PURPOSE_REPAIR = 6,
    WIRE_PURPOSE_LINK = 7,
    WIRE_PURPOSE_STANDBY = 8,
    WIRE_PURPOSE_WAITING = 9,
    WIRE_PURPOSE_MOVE = 10,
};

#endif
