#include "cel/double.h"

#include <charconv>

size_t cel_double_to_chars(double v, char text[CEL_DOUBLE_TEXT_SIZE])
{
    auto result = std::to_chars(text, text + CEL_DOUBLE_TEXT_SIZE, v, std::chars_format::general);
    return static_cast<size_t>(result.ptr - text);
}

double cel_float_widen(float v)
{
    char text[CEL_DOUBLE_TEXT_SIZE];
    double wide = v;
    std::from_chars(text, std::to_chars(text, text + sizeof text, v).ptr, wide);
    return wide;
}
