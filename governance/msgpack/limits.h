/* Limits of MessagePack values; those of schemas are json's. */
#ifndef MSGPACK_LIMITS_H
#define MSGPACK_LIMITS_H

enum {
    MSGPACK_DEPTH_MAX = 128,             /* nesting, as in JSON */
    MSGPACK_VALUE_MAX_BYTES = 256 << 20, /* places are 32 bits wide */
    MSGPACK_KEEP_BYTES = 1 << 20,        /* memory for texts that stays in a scratch */
};

#endif
