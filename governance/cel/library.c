#include "cel/library.h"

const struct cel_overloads *const cel_library[] = {
    &cel_order_overloads,      &cel_arithmetic_overloads,
    &cel_conversion_overloads, &cel_sequence_overloads,
    &cel_string_overloads,     &cel_format_overloads,
    &cel_time_overloads,       &cel_pattern_overloads,
    &cel_list_overloads,       NULL,
};
