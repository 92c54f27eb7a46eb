/* All limits of the protobuf module. */
#ifndef PROTOBUF_LIMITS_H
#define PROTOBUF_LIMITS_H

enum {
    PROTO_SCHEMA_SIZE_MAX = 4 * 1024 * 1024, /* all texts of one schema */
    PROTO_SCHEMA_DEPTH_MAX = 32,             /* bracket nesting; libprotobuf recurses */
    PROTO_REFERENCES_MAX = 256,
    PROTO_PARTS_MAX = 20 * 1000, /* fields, symbols, types and options of one schema */
    PROTO_RANGES_MAX = 1000,     /* reserved or extension ranges per type; compared pairwise */
    PROTO_COMPILE_STEPS = 16 * 1000 * 1000, /* of a new schema: bytes of full names, and errors */

    PROTO_VALUE_DEPTH_MAX = 100,        /* message nesting, as in Protobuf's own readers */
    PROTO_JSON_DEPTH_MAX = 256,         /* nesting of a value given as JSON */
    PROTO_PRINT_MAX = 32 * 1024 * 1024, /* bytes of one value as JSON */
    PROTO_COMPARE_STEPS = 200 * 1000,   /* pairs of fields in a schema comparison */
};

#endif
