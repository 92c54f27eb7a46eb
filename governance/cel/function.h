/* Functions and operators, as rows of overloads: those of the library, and those of a host.
 *
 * Operators have CEL's names: _+_ _-_ _*_ _/_ _%_ -_ _<_ _<=_ _>_ _>=_. A name may have a
 * namespace, as in strings.quote. The evaluator itself implements ! && || ?: == != in, indexing,
 * dyn(), type() and the macros, so these have no rows. */
#ifndef CEL_FUNCTION_H
#define CEL_FUNCTION_H

#include "cel/value.h"

enum { CEL_ARGS_MAX = 4 };                 /* including the receiver */
enum { CEL_PREPARED_WEIGHT_MAX = 100000 }; /* of all calls in an expression */
enum { CEL_SHARED_EFFORT_MAX = 200000 };   /* of all expressions that share a counter */

struct cel_call {
    struct cel_run *run;
    /* The receiver is first. They have the kinds of the signature, and none is an error. The
     * elements of a list or map may have any kind, and may be errors. */
    const struct cel_value *args;
    const struct cel_overload *overload;
    const void *prepared;
};

/* Work that is done once, such as compiling a pattern. */
struct cel_preparer {
    /* constants[i] is NULL unless argument i is known at compile time, and has the signature's
     * kind. Returns NULL, or why the expression is invalid (static, or in the arena). */
    const char *(*prepare)(const struct cel_value *const *constants, struct arena *a, void **out);
    void (*release)(void *prepared); /* may be NULL; not called with NULL */
    /* May be NULL. They stand for the memory that it may hold, and the time that it took. */
    size_t (*weight)(const void *prepared);
    size_t (*effort)(const void *prepared);
    /* May be NULL. The costly part, with a result like `prepare`. If the environment defers it,
     * the overload's `call` does it. */
    const char *(*finish)(void *prepared, struct arena *a);
};

/* The first row that matches the kinds of the arguments is called, a host's before the library's.
 * It must depend only on its arguments, because a call with constants runs at compile time. */
struct cel_overload {
    const char *name;
    bool member; /* written as a.name(b) */
    const struct cel_type *result;
    const struct cel_type *args[CEL_ARGS_MAX]; /* NULL after the last */
    /* Charges for work that grows with the arguments. Fails by returning cel_error(). */
    struct cel_value (*call)(const struct cel_call *c);
    int variant;                         /* for rows that share `call` */
    uint32_t steps;                      /* the fixed price, beyond the instruction's one step */
    const struct cel_preparer *preparer; /* may be NULL */
};

struct cel_overloads {
    const struct cel_overload *rows;
    size_t n;
};

/* What the compiler and the evaluator need from the library. */

extern const struct cel_overloads *const cel_library[]; /* ends with NULL */

/* A bool, or an error found in a or b. Numbers of different kinds are compared by value, and other
 * different kinds are unequal. Charges for what it reads. */
struct cel_value cel_equal(struct cel_run *run, const struct cel_value *a,
                           const struct cel_value *b);
/* Any text that decimal_parse accepts. False: it is not a number, or does not fit exactly. */
bool cel_decimal_parse(struct slice text, struct cel_decimal *out);
/* Correctly rounded. False: it is not a number, or is too large. */
bool cel_double_parse(struct slice text, double *out);

#endif
