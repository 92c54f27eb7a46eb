/* What the record generators of all formats share: the choices that make one record, and the
 * result of a search for a counterexample. Callers use schema/generator.h and
 * schema/counterexample.h. */
#ifndef BASE_GENERATION_H
#define BASE_GENERATION_H

#include "base/record_format.h"

enum {
    GENERATION_EDGE_CASES = 8,         /* the first records of every seed */
    GENERATION_STEPS = 600 * 1000,     /* work for one record, or for one counterexample */
    GENERATION_BYTES_MAX = 256 * 1024, /* of one record */
    /* Beyond this depth or size, a record gets only what its schema requires. */
    GENERATION_OPTIONAL_DEPTH_MAX = 6,
    GENERATION_OPTIONAL_BYTES_MAX = 16 * 1024,
};

enum generation_style {
    GENERATION_SMALLEST, /* only what is required, with the simplest values */
    GENERATION_LOWEST,   /* every optional part, with lower bounds and short texts */
    GENERATION_HIGHEST,  /* every optional part, with upper bounds and unusual texts */
    GENERATION_RANDOM,
};

struct generation {
    enum generation_style style;
    uint64_t turn;   /* edge cases take alternatives in turn */
    uint64_t random; /* see base/random.h */
    int64_t steps;   /* remaining */
};

/* The choices for the index-th record of a seed. */
struct generation generation_of(uint64_t seed, uint64_t index);
/* Returns false once the work limit is exceeded. */
bool generation_charge(struct generation *g, size_t steps);
/* Changes to GENERATION_SMALLEST if the record is deep or large. Returns the style to restore. */
enum generation_style generation_enter(struct generation *g, uint32_t depth, size_t size_bytes);

/* One of n alternatives. n must not be 0. */
uint32_t generation_pick(struct generation *g, uint32_t n);
bool generation_has_optional(struct generation *g);
/* The number of optional items of a list. */
uint32_t generation_count(struct generation *g);
/* low must not exceed high. */
int64_t generation_integer(struct generation *g, int64_t low, int64_t high);
/* Appends UTF-8. */
void generation_text(struct generation *g, struct bytes *out);
/* Appends a finite IEEE 754 number of 4 or 8 bytes, the lowest byte first. */
void generation_float(struct generation *g, size_t size_bytes, struct bytes *out);

enum counterexample_result {
    COUNTEREXAMPLE_NONE, /* the search has ended without one, which proves nothing */
    COUNTEREXAMPLE_FOUND,
    COUNTEREXAMPLE_UNDECLARED, /* only with a member that the writer's schema does not declare */
    COUNTEREXAMPLE_WORK_LIMIT,
    COUNTEREXAMPLE_UNSUPPORTED, /* there is no search for this format */
};

/* A record that is valid under a writer's schema, and that a reader's rejects or misreads. */
struct counterexample {
    enum counterexample_result result;
    struct bytes json;               /* owned; empty unless FOUND or UNDECLARED */
    struct schema_problem rejection; /* by the reader's schema; empty if the conflict says all */
    bool is_misread;                 /* it is read as another value, which `rejection` names */
};

/* Marks the record as misread, with the JSON of both readings. Long ones are truncated. */
void counterexample_set_readings(struct counterexample *c, struct slice written, struct slice read);

#endif
