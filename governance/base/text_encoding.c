#include "base/text_encoding.h"

#include "base/check.h"
#include "base/codec.h"

#include <errno.h>
#include <iconv.h>
#include <inttypes.h>
#include <string.h>

#define UTF8_MARK "\xef\xbb\xbf"

enum { CHARACTER_MAX_BYTES = 4 }; /* in each of the encodings */

/* UTF-32LE precedes UTF-16LE, whose mark is the beginning of its own. */
static const struct mark {
    const char *bytes;
    size_t n;
    const char *encoding;
} marks[] = {
    {UTF8_MARK, 3, "UTF-8"},     {"\xff\xfe\0\0", 4, "UTF-32LE"}, {"\0\0\xfe\xff", 4, "UTF-32BE"},
    {"\xff\xfe", 2, "UTF-16LE"}, {"\xfe\xff", 2, "UTF-16BE"},
};

static const struct mark *find_mark(struct slice s)
{
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        if (slice_starts(s, slice_of(marks[i].bytes, marks[i].n)))
            return &marks[i];
    return NULL;
}

/* Could further bytes complete a mark? */
static bool is_partial_mark(struct slice s)
{
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        if (s.n < marks[i].n && (s.n == 0 || memcmp(s.p, marks[i].bytes, s.n) == 0))
            return true;
    return false;
}

const char *text_marked_encoding(struct slice s)
{
    const struct mark *mark = find_mark(s);
    return mark != NULL ? mark->encoding : NULL;
}

bool text_take_mark(struct slice *s)
{
    return slice_take(s, UTF8_MARK);
}

/* UTF-8 is only validated. It thus needs none of the C library's conversion modules, and has the
 * limits of Unicode, which iconv does not enforce for it. */
static void copy_valid_prefix(struct slice *in, struct bytes *text)
{
    size_t n = utf8_valid(*in) ? in->n : 0;
    for (size_t size = 1; n < in->n && size > 0; n += size)
        size = utf8_sequence(in->p + n, in->p + in->n);
    bytes_add(text, in->p, n);
    *in = slice_from(*in, n);
}

/* The encodings name their byte order and have no other state, so a piece needs no earlier one.
 * Returns false if the C library lacks the encoding. */
static bool convert_valid_prefix(const char *encoding, struct slice *in, struct bytes *text)
{
    iconv_t converter = iconv_open("UTF-8", encoding);
    if ((intptr_t)converter == -1)
        return false;
    size_t room = in->n + in->n / 2, left = in->n; /* two bytes become at most three */
    bytes_reserve(text, room);
    char *from = (char *)(uintptr_t)in->p, *to = (char *)text->p + text->n;
    size_t result = iconv(converter, &from, &left, &to, &room);
    ASSERT(result != (size_t)-1 || errno != E2BIG || left < CHARACTER_MAX_BYTES);
    (void)iconv_close(converter);
    text->n = (size_t)((uint8_t *)to - text->p);
    *in = slice_from(*in, in->n - left);
    return true;
}

/* Counts the line ends from the offset `at` on: \n, \r\n and \r. At a NUL, it cuts the text and
 * returns false. */
static bool count_lines(struct text_decoder *d, struct bytes *text, size_t at)
{
    for (; at < text->n; at++) {
        uint8_t c = text->p[at];
        if (c == 0) {
            text->n = at;
            return false;
        }
        if (c == '\r' || (c == '\n' && !d->follows_return))
            d->line_ends_n++;
        d->follows_return = c == '\r';
    }
    return true;
}

static int refuse(const struct text_decoder *d, const char *before, const char *after,
                  struct err *err)
{
    uint64_t line = d->line_ends_n + 1;
    if (d->name == NULL)
        return err_set(err, ERR_INVALID, "line %" PRIu64 " %s %s%s; save it as UTF-8", line, before,
                       d->encoding, after);
    return err_set(err, ERR_INVALID, "%s:%" PRIu64 ": %s %s%s; save it as UTF-8", d->name, line,
                   before, d->encoding, after);
}

/* Advances *in past what it has appended to *text. */
static int decode(struct text_decoder *d, struct slice *in, bool is_last, struct bytes *text,
                  struct err *err)
{
    if (d->encoding == NULL) {
        if (!is_last && is_partial_mark(*in))
            return 0;
        const struct mark *mark = find_mark(*in);
        d->encoding = "UTF-8";
        if (mark != NULL) {
            d->encoding = mark->encoding;
            *in = slice_from(*in, mark->n);
        }
    }
    if (in->n == 0)
        return 0;
    size_t start = text->n;
    if (strcmp(d->encoding, "UTF-8") == 0)
        copy_valid_prefix(in, text);
    else if (!convert_valid_prefix(d->encoding, in, text))
        return refuse(d, "is", ", which this system's iconv cannot convert", err);
    /* A rest that is shorter than a character is judged together with the next piece. */
    bool is_valid = in->n == 0 || (!is_last && in->n < CHARACTER_MAX_BYTES);
    if (!count_lines(d, text, start) || !is_valid)
        return refuse(d, "is not", " text", err);
    return 0;
}

int text_decode_piece(struct text_decoder *d, struct bytes *undecoded, bool is_last,
                      struct bytes *text, struct err *err)
{
    struct slice rest = bytes_slice(undecoded);
    int rc = decode(d, &rest, is_last, text, err);
    if (rest.n > 0)
        memmove(undecoded->p, rest.p, rest.n);
    undecoded->n = rest.n;
    return rc;
}

static void wipe(struct bytes *b)
{
    if (b->n > 0)
        explicit_bzero(b->p, b->n);
    bytes_free(b);
}

int text_decode(const char *name, struct bytes *text, struct err *err)
{
    struct text_decoder d = {.name = name};
    struct slice rest = bytes_slice(text);
    struct bytes decoded = {0};
    bytes_reserve(&decoded, text->n + text->n / 2 + 1); /* so that it never moves */
    int rc = decode(&d, &rest, true, &decoded, err);
    if (rc != 0) {
        wipe(&decoded);
        return rc;
    }
    wipe(text);
    *text = decoded;
    return 0;
}

int text_decode_if_marked(const char *name, struct bytes *contents, struct err *err)
{
    if (find_mark(bytes_slice(contents)) == NULL)
        return 0;
    return text_decode(name, contents, err);
}
