/* Every limit of the Protobuf room in one place. */
#ifndef PROTOBUF_LIMITS_H
#define PROTOBUF_LIMITS_H

enum {
    PROTO_SCHEMA_SIZE_MAX = 4 * 1024 * 1024, /* all texts of one schema */
    PROTO_SCHEMA_DEPTH_MAX = 32,             /* brackets in one another: libprotobuf recurses */
    PROTO_REFERENCES_MAX = 256,
    PROTO_PARTS_MAX = 20 * 1000, /* fields, symbols, types and options of one schema */
    PROTO_RANGES_MAX = 1000, /* reserved and extension ranges of a type: compared with each other */
    PROTO_COMPILE_STEPS = 16 * 1000 * 1000, /* of a new schema: bytes of full names, and errors */

    PROTO_VALUE_DEPTH_MAX = 100, /* messages in one another, as Protobuf's own readers have it */
    PROTO_JSON_DEPTH_MAX = 256,  /* nesting of a value given as JSON */
    PROTO_PRINT_MAX = 32 * 1024 * 1024, /* bytes of one value as JSON */
    PROTO_COMPARE_STEPS = 200 * 1000,   /* pairs of fields, where two schemas are compared */
};

#endif
