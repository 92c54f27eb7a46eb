#include "cli/display.h"

#include "base/codec.h"

#include <locale.h>
#include <string.h>
#include <wchar.h>

/* Output is always UTF-8, so widths come from that locale and not from the user's. */
static size_t cells_of(uint32_t code)
{
    static locale_t utf8;
    if (utf8 == NULL)
        utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
    if (utf8 == NULL)
        return code >= 0x1100 ? 2 : 1;
    locale_t before = uselocale(utf8);
    int cells = wcwidth((wchar_t)code);
    (void)uselocale(before);
    return cells < 0 ? 1 : (size_t)cells;
}

/* Returns the length of the character at text.p[at]. terminal_guard escapes control characters and
 * invalid bytes, so these count with the width of their escape sequence. */
static size_t character(struct slice text, size_t at, size_t *cells)
{
    const uint8_t *p = text.p + at;
    size_t n = utf8_sequence(p, text.p + text.n);
    if (n <= 1) {
        *cells = n == 0 || p[0] < 0x20 ? 4 : p[0] == 0x7F ? 6 : 1;
        return 1;
    }
    uint32_t code = p[0] & (0xFFU >> (n + 1));
    for (size_t i = 1; i < n; i++)
        code = code << 6 | (p[i] & 0x3FU);
    *cells = code < 0xA0 ? 6 : cells_of(code);
    return n;
}

size_t display_width(struct slice text)
{
    size_t width = 0, cells = 0;
    for (size_t at = 0; at < text.n; width += cells)
        at += character(text, at, &cells);
    return width;
}

struct slice display_line(struct slice *rest, size_t width)
{
    size_t end = 0, used = 0, space = 0, punctuation = 0;
    while (end < rest->n && rest->p[end] != '\n') {
        size_t cells, n = character(*rest, end, &cells);
        if (rest->p[end] == ' ')
            space = end;
        if (used + cells > width && end > 0) {
            end = space > 0 ? space : punctuation > end / 2 ? punctuation : end;
            break;
        }
        if (rest->p[end] != '\0' && strchr(",./-_", rest->p[end]) != NULL)
            punctuation = end + 1;
        used += cells;
        end += n;
    }
    struct slice line = slice_of(rest->p, end);
    if (end < rest->n && (rest->p[end] == ' ' || rest->p[end] == '\n'))
        end++;
    if (end > 0)
        *rest = slice_of(rest->p + end, rest->n - end);
    return line;
}

void display_wrap(FILE *out, struct slice text, size_t indent, size_t width)
{
    size_t room = width > indent ? width - indent : 1;
    int pad = 0;
    do {
        struct slice line = display_line(&text, room);
        (void)fprintf(out, "%*s%.*s\n", pad, "", SLICE_FMT(line));
        pad = (int)indent;
    } while (text.n > 0);
}

void display_size(double size_bytes, struct bytes *out)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
    size_t unit = 0;
    for (; size_bytes >= 1023.95 && unit + 1 < sizeof units / sizeof units[0]; unit++)
        size_bytes /= 1024;
    bytes_printf(out, "%.*f %s", unit > 0, size_bytes, units[unit]);
}

void display_duration(double ms, struct bytes *out)
{
    static const struct {
        long long seconds;
        char name;
    } units[] = {{86400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}};
    long long whole = ms < 1e18 ? (long long)ms : 1000000000000000000LL, s = whole / 1000;
    size_t i = 0;
    if (whole > 0 && whole < 1000) {
        bytes_printf(out, "%lldms", whole);
        return;
    }
    if (s < 10 && whole % 1000 >= 100) {
        bytes_printf(out, "%lld.%llds", s, whole % 1000 / 100);
        return;
    }
    while (units[i].seconds > 1 && s < units[i].seconds)
        i++;
    bytes_printf(out, "%lld%c", s / units[i].seconds, units[i].name);
    long long rest = units[i].seconds > 1 ? s % units[i].seconds / units[i + 1].seconds : 0;
    if (rest > 0)
        bytes_printf(out, " %lld%c", rest, units[i + 1].name);
}
