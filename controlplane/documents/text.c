#include "documents/text.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/mem.h"
#include "os/files.h"

#include <ctype.h>
#include <string.h>

size_t text_line(struct slice text, size_t offset)
{
    size_t line = 1;
    for (size_t i = 0; i < offset && i < text.n; i++)
        line += text.p[i] == '\n' || (text.p[i] == '\r' && i + 1 < text.n && text.p[i + 1] != '\n');
    return line;
}

/* Detects UTF-16 by its byte order mark or by the zero byte in the first character, since every
 * document begins with ASCII. Returns 'l' for little-endian, 'b' for big-endian, or 0 if it is
 * not UTF-16. */
static char utf16_order(struct slice s)
{
    if (s.n < 2)
        return 0;
    if ((s.p[0] == 0xFF && s.p[1] == 0xFE) || (s.p[0] != 0 && s.p[0] < 0x80 && s.p[1] == 0))
        return 'l';
    if ((s.p[0] == 0xFE && s.p[1] == 0xFF) || (s.p[0] == 0 && s.p[1] != 0 && s.p[1] < 0x80))
        return 'b';
    return 0;
}

static bool from_utf16(struct slice s, bool big, struct bytes *out)
{
    for (size_t i = 0; i < s.n; i += 2) {
        if (i + 1 == s.n)
            return false;
        uint32_t c = big ? (uint32_t)s.p[i] << 8 | s.p[i + 1] : (uint32_t)s.p[i + 1] << 8 | s.p[i];
        if (c == 0xFEFF && i == 0)
            continue;
        if (c >= 0xDC00 && c <= 0xDFFF)
            return false;
        if (c >= 0xD800 && c <= 0xDBFF) {
            if (s.n - i < 4)
                return false;
            i += 2;
            uint32_t low =
                big ? (uint32_t)s.p[i] << 8 | s.p[i + 1] : (uint32_t)s.p[i + 1] << 8 | s.p[i];
            if (low < 0xDC00 || low > 0xDFFF)
                return false;
            c = 0x10000 + ((c - 0xD800) << 10) + (low - 0xDC00);
        }
        bytes_reserve(out, 4);
        out->n += utf8_put(out->p + out->n, c);
    }
    return true;
}

static const char *known_file(struct slice s)
{
    static const struct {
        const char *start;
        size_t n;
        const char *what;
    } known[] = {
        {"\x1f\x8b", 2, "is compressed with gzip; unpack it first"},
        {"\x28\xb5\x2f\xfd", 4, "is compressed with zstd; unpack it first"},
        {"PK\x03\x04", 4,
         "is a zip archive (such as a spreadsheet or an office document), not a text file"},
        {"%PDF-", 5, "is a PDF, not a text file"},
        {"\xff\xfe\0\0", 4, "is UTF-32; save it as UTF-8"},
        {"\0\0\xfe\xff", 4, "is UTF-32; save it as UTF-8"},
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (s.n >= known[i].n && memcmp(s.p, known[i].start, known[i].n) == 0)
            return known[i].what;
    }
    return NULL;
}

static size_t first_invalid(struct slice s)
{
    size_t i = 0;
    for (size_t n = 1; i < s.n && n > 0; i += n)
        n = utf8_sequence(s.p + i, s.p + s.n);
    return i;
}

/* The code point of a non-ASCII byte in Windows-1252, or 0 if it is not a letter or symbol. */
static uint32_t windows_1252(uint8_t byte)
{
    static const uint16_t signs[32] = {
        0x20AC, 0,      0x201A, 0x0192, 0x201E, 0x2026, 0x2020, 0x2021, 0x02C6, 0x2030, 0x0160,
        0x2039, 0x0152, 0,      0x017D, 0,      0,      0x2018, 0x2019, 0x201C, 0x201D, 0x2022,
        0x2013, 0x2014, 0x02DC, 0x2122, 0x0161, 0x203A, 0x0153, 0,      0x017E, 0x0178};
    return byte >= 0xA0 ? byte : byte >= 0x80 ? signs[byte - 0x80] : 0;
}

/* Text has no NUL and few control characters, unlike keys, images and other binary files. */
static bool looks_binary(struct slice s)
{
    size_t controls = 0, n = s.n < 4096 ? s.n : 4096;
    for (size_t i = 0; i < n; i++) {
        if (s.p[i] == 0)
            return true;
        controls += s.p[i] < 0x20 && s.p[i] != '\n' && s.p[i] != '\r' && s.p[i] != '\t';
    }
    return controls > n / 50;
}

static int refuse_encoding(const char *name, struct slice s, size_t at, struct err *err)
{
    uint32_t c = windows_1252(s.p[at]);
    size_t line = text_line(s, at);
    if (looks_binary(s))
        return err_set(err, ERR_INVALID, "%s is not a text file (byte %zu is 0x%02x)", name, at + 1,
                       s.p[at]);
    if (c == 0)
        return err_set(err, ERR_INVALID,
                       "%s:%zu: is not UTF-8 (byte 0x%02x); save the file as UTF-8", name, line,
                       s.p[at]);
    char sign[5] = "";
    sign[utf8_put((uint8_t *)sign, c)] = '\0';
    return err_set(err, ERR_INVALID,
                   "%s:%zu: is not UTF-8 but probably Windows-1252 (byte 0x%02x would be \"%s\"); "
                   "save the file as UTF-8",
                   name, line, s.p[at], sign);
}

int text_decode(const char *name, struct bytes *text, struct err *err)
{
    struct slice s = bytes_slice(text);
    const char *what = known_file(s);
    if (what != NULL)
        return err_set(err, ERR_INVALID, "%s %s", name, what);
    char order = utf16_order(s);
    if (order != 0) {
        struct bytes out = {0};
        if (!from_utf16(s, order == 'b', &out)) {
            bytes_free(&out);
            return err_set(err, ERR_INVALID, "%s is UTF-16, but damaged; save it as UTF-8", name);
        }
        bytes_free(text);
        *text = out;
        return 0;
    }
    if (slice_starts(s, SLICE_LIT("\xEF\xBB\xBF"))) {
        text->n -= 3;
        memmove(text->p, text->p + 3, text->n);
        s = bytes_slice(text);
    }
    if (utf8_valid(s))
        return 0;
    return refuse_encoding(name, s, first_invalid(s), err);
}

uint32_t *text_lines_of(const struct json_doc *doc, size_t first_line)
{
    uint32_t *line = mem_alloc(doc->n * sizeof *line);
    uint32_t at = 0, now = (uint32_t)first_line;
    for (uint32_t i = 0; i < doc->n; i++) { /* nodes are in text order */
        for (; at < doc->node[i].start; at++)
            now += doc->text.p[at] == '\n';
        line[i] = now;
    }
    return line;
}

int text_decode_secret(const char *name, struct bytes *text, struct err *err)
{
    struct slice s = bytes_slice(text);
    bool marked = slice_starts(s, SLICE_LIT("\xEF\xBB\xBF")) ||
                  slice_starts(s, SLICE_LIT("\xFF\xFE")) || slice_starts(s, SLICE_LIT("\xFE\xFF"));
    return marked ? text_decode(name, text, err) : 0;
}

int text_read_secret(const char *path, size_t most, struct bytes *out, struct err *err)
{
    int rc = file_read(path, most, out, err);
    return rc != 0 ? rc : text_decode_secret(path, out, err);
}

/* Returns a hint about the invalid JSON at this offset. */
static const char *json_hint(struct slice s, size_t at)
{
    static const struct {
        const char *start, *hint;
    } hints[] = {
        {"'", "; strings must be in double quotes"},
        {"//", "; JSON has no comments"},
        {"/*", "; JSON has no comments"},
        {"#", "; JSON has no comments"},
        {"\xE2\x80\x9C", "; these are typographic quotes; JSON requires \""},
        {"\xE2\x80\x9D", "; these are typographic quotes; JSON requires \""},
        {"\xE2\x80\x9E", "; these are typographic quotes; JSON requires \""},
        {"\xC2\xA0", "; this is a non-breaking space, often copied from a web page"},
        {"<", "; this looks like HTML or XML"},
        {"NaN", "; JSON has neither NaN nor Infinity"},
        {"Infinity", "; JSON has neither NaN nor Infinity"},
        {"-Infinity", "; JSON has neither NaN nor Infinity"},
        {"```", "; this line is Markdown"},
    };
    struct slice rest = slice_of(s.p + at, s.n - at);
    if (s.n == 0)
        return "; the file is empty";
    for (size_t i = 0; i < sizeof hints / sizeof hints[0]; i++) {
        if (slice_starts(rest, slice_str(hints[i].start)))
            return hints[i].hint;
    }
    size_t before = at;
    while (before > 0 && isspace(s.p[before - 1]))
        before--;
    bool closes = rest.n > 0 && (rest.p[0] == '}' || rest.p[0] == ']');
    return closes && before > 0 && s.p[before - 1] == ',' ? "; remove the trailing comma before it"
                                                          : "";
}

int text_refuse_json(const char *name, const struct json_doc *doc, struct err *err)
{
    size_t at = doc->error_offset < doc->text.n ? doc->error_offset : doc->text.n;
    return err_set(err, ERR_INVALID, "%s:%zu: not JSON: %s%s", name, text_line(doc->text, at),
                   doc->error, json_hint(doc->text, at));
}
