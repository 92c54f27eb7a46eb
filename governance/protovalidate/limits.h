/* All limits of the protovalidate module. */
#ifndef PROTOVALIDATE_LIMITS_H
#define PROTOVALIDATE_LIMITS_H

enum {
    PV_PROGRAMS_MAX = 4096,           /* of a schema; fields with equal options share theirs */
    PV_SOURCE_BYTES_MAX = 2 << 20,    /* of all expressions that are compiled for a schema */
    PV_OPTION_STEPS_MAX = 16 << 20,   /* to read the options of a schema, or to compare two */
    PV_PREPARED_WEIGHT_MAX = 1 << 20, /* of all patterns of a schema */
    PV_UNSET_STEPS_MAX = 1 << 20,     /* to try the rules of a schema on unset fields */
    PV_UNSET_BYTES_MAX = 8 << 20,
    PV_OPTION_DEPTH_MAX = 32,
    PV_PROBLEMS_MAX = 32, /* compilation stops after so many */
};

#endif
