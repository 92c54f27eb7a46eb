/* What the files of the function library share. The prices in their rows and functions decide
 * verdicts, so no release may raise one. */
#ifndef CEL_LIBRARY_H
#define CEL_LIBRARY_H

#include "cel/function.h"

enum { CEL_VALUE_DEPTH_MAX = 128 }; /* of a value that is compared or formatted */

/* A row: its name, implementation, variant and price, then the types of its result and arguments.
 */
#define CEL_FUNCTION(name, call, variant, steps, result, ...)                                      \
    {                                                                                              \
        name, false, result, {__VA_ARGS__}, call, variant, steps, NULL                             \
    }
#define CEL_METHOD(name, call, variant, steps, result, ...)                                        \
    {                                                                                              \
        name, true, result, {__VA_ARGS__}, call, variant, steps, NULL                              \
    }
#define CEL_ROWS(rows)                                                                             \
    {                                                                                              \
        rows, sizeof(rows) / sizeof *(rows)                                                        \
    }

extern const struct cel_overloads cel_arithmetic_overloads, cel_order_overloads,
    cel_conversion_overloads, cel_sequence_overloads, cel_string_overloads, cel_format_overloads,
    cel_time_overloads, cel_pattern_overloads, cel_list_overloads;

static inline struct cel_value cel_over_budget(void)
{
    return cel_error("the budget is exhausted");
}

static inline uint64_t cel_int_magnitude(int64_t i)
{
    return i < 0 ? 0 - (uint64_t)i : (uint64_t)i;
}

/* Of any number. A decimal that is too large gives an infinity. */
double cel_number_to_double(const struct cel_value *number);
/* string(v), for a kind that has this conversion. */
struct cel_value cel_to_string(struct cel_run *run, const struct cel_value *v);

/* A string that grows in scratch memory. Set only `run` to start one. */
struct cel_builder {
    struct cel_run *run;
    uint8_t *p;
    size_t n, capacity;
};

/* Costs a step besides the memory. False, now and later: the budget is exhausted. */
bool cel_builder_add(struct cel_builder *b, struct slice s);
struct cel_value cel_builder_string(const struct cel_builder *b);

/* Like cel_alloc, for any count. */
struct cel_value *cel_alloc_values(struct cel_run *run, size_t count);

#endif
