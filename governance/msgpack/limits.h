/* Limits of MessagePack values. The json module defines the limits of schemas. */
#ifndef MSGPACK_LIMITS_H
#define MSGPACK_LIMITS_H

enum {
    MSGPACK_DEPTH_MAX = 128,             /* nesting, as in JSON */
    MSGPACK_VALUE_MAX_BYTES = 256 << 20, /* offsets are 32 bits wide */
    MSGPACK_KEEP_BYTES = 1 << 20,        /* text buffer that a scratch may keep */
};

#endif
