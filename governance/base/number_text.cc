// Uses C++ because C has no equivalent of std::to_chars and std::from_chars.
#include "base/number_text.h"

#include <cfloat>
#include <charconv>
#include <iterator>
#include <cmath>
#include <limits>

namespace
{

template <typename... Arguments> size_t write(char *out, Arguments... arguments)
{
    return static_cast<size_t>(std::to_chars(out, out + NUMBER_TEXT_SIZE, arguments...).ptr - out);
}

// Writes a number that has one to four decimal places, as most amounts do, several times faster
// than the library. Returns 0 for any other. The division is rounded as the reading of the text
// would be, and no other text of at most 15 digits is read as the same double, so this one is the
// shortest.
size_t write_amount(double v, char *out)
{
    constexpr uint64_t scale = 10000;
    const double magnitude = std::fabs(v);
    if (!(magnitude >= 1e-3 && magnitude < 1e11)) // a smaller one may be shorter with an exponent
        return 0;
    const auto scaled = static_cast<uint64_t>(static_cast<int64_t>(magnitude * scale * 2) + 1) / 2;
    uint64_t fraction = scaled % scale;
    if (fraction == 0 || static_cast<double>(scaled) / scale != magnitude)
        return 0;
    char *p = out;
    if (v < 0)
        *p++ = '-';
    p = std::to_chars(p, out + NUMBER_TEXT_SIZE / 2, scaled / scale).ptr;
    *p++ = '.';
    for (; fraction > 0; fraction = fraction * 10 % scale)
        *p++ = static_cast<char>('0' + fraction * 10 / scale);
    return static_cast<size_t>(p - out);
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

// Reads a number such as -12.50 with at most 15 digits. The digits and the power of ten are both
// exact as doubles, so the one division rounds correctly.
bool read_amount(const char *text, size_t n, double *out)
{
    static const double powers[] = {1e0, 1e1, 1e2,  1e3,  1e4,  1e5,  1e6, 1e7,
                                    1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14};
    if (FLT_EVAL_METHOD != 0 || n == 0 || n > std::size(powers))
        return false;
    const size_t first = text[0] == '-' ? 1 : 0;
    size_t decimals = 0;
    int64_t digits = 0;
    for (size_t i = first; i < n; i++) {
        if (text[i] >= '0' && text[i] <= '9')
            digits = digits * 10 + (text[i] - '0');
        else if (text[i] == '.' && decimals == 0 && i > first && i + 1 < n)
            decimals = n - i - 1;
        else
            return false;
    }
    if (n == first)
        return false;
    const double v = static_cast<double>(digits) / powers[decimals];
    *out = first == 1 ? -v : v;
    return true;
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
    const size_t n = write_amount(v, out);
    return n > 0 ? n : write_real(v, 1e15, out);
}

size_t number_write_float(float v, char out[NUMBER_TEXT_SIZE])
{
    return write_real(v, 1e6, out);
}

size_t number_write_shortest(double v, char out[NUMBER_TEXT_SIZE])
{
    const size_t n = write_amount(v, out);
    return n > 0 ? n : write(out, v);
}

size_t number_write_shortest_float(float v, char out[NUMBER_TEXT_SIZE])
{
    return write(out, v);
}

bool number_read_double(const char *text, size_t n, double *out)
{
    if (read_amount(text, n, out))
        return true;
    const auto result = std::from_chars(text, text + n, *out);
    return result.ec == std::errc() && result.ptr == text + n;
}
