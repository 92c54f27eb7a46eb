// Uses C++ because std::to_chars prints the shortest exact decimal (Ryu); C has no equivalent.
#include <charconv>
#include <cstddef>

enum { REAL_BYTES = 32 };

extern "C" size_t real_text(double v, char *out)
{
    return static_cast<size_t>(std::to_chars(out, out + REAL_BYTES, v).ptr - out);
}

extern "C" size_t real_text_single(float v, char *out)
{
    return static_cast<size_t>(std::to_chars(out, out + REAL_BYTES, v).ptr - out);
}
