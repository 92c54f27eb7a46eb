// Uses C++ because C has no equivalent of std::to_chars and std::from_chars.
#include "base/number_text.h"

#include <charconv>
#include <cmath>
#include <limits>

namespace
{

template <typename... Arguments> size_t write(char *out, Arguments... arguments)
{
    return static_cast<size_t>(std::to_chars(out, out + NUMBER_TEXT_SIZE, arguments...).ptr - out);
}

template <typename Real> size_t write_real(Real v, double exponent_from, char *out)
{
    using limits = std::numeric_limits<Real>;
    const double wide = static_cast<double>(v), magnitude = std::fabs(wide);
    // Where %g uses no exponent, the shortest text is the one that the loop below would find.
    if (v == 0 || (magnitude >= 1e-4 && magnitude < exponent_from))
        return write(out, v, std::chars_format::fixed);
    for (int digits = limits::digits10;; digits++) {
        const size_t n = write(out, wide, std::chars_format::general, digits);
        double read = 0;
        if (digits == limits::max_digits10 ||
            (number_read_double(out, n, &read) && static_cast<Real>(read) == v))
            return n;
    }
}

} // namespace

size_t number_write_signed(int64_t v, char out[NUMBER_TEXT_SIZE])
{
    return write(out, v);
}

size_t number_write_unsigned(uint64_t v, char out[NUMBER_TEXT_SIZE])
{
    return write(out, v);
}

size_t number_write_double(double v, char out[NUMBER_TEXT_SIZE])
{
    return write_real(v, 1e15, out);
}

size_t number_write_float(float v, char out[NUMBER_TEXT_SIZE])
{
    return write_real(v, 1e6, out);
}

bool number_read_double(const char *text, size_t n, double *out)
{
    const auto result = std::from_chars(text, text + n, *out);
    return result.ec == std::errc() && result.ptr == text + n;
}
