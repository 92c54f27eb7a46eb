#include "commands/records/send_input.h"

#include "base/codec.h"

#define UTF8_MARK SLICE_LIT("\xef\xbb\xbf")

enum { UNDECIDED_MAX_BYTES = 8 << 20 };

static struct slice text_from(struct slice text, size_t at)
{
    return at < text.n ? slice_of(text.p + at, text.n - at) : SLICE_LIT("");
}

static void drop_front(struct bytes *b, size_t n)
{
    if (n > 0)
        memmove(b->p, b->p + n, b->n - n);
    b->n -= n;
}

/* ---- Encodings ---- */

static uint32_t code_unit(const struct value_input *in, size_t at)
{
    size_t high = in->encoding == INPUT_UTF16_LE;
    return (uint32_t)in->undecoded.p[at + high] << 8 | in->undecoded.p[at + 1 - high];
}

/* U+0000 is rejected because it indicates UTF-32, whose mark begins with the same bytes. */
static bool decode_utf16(struct value_input *in)
{
    enum { SURROGATE_MASK = 0xfc00, HIGH = 0xd800, LOW = 0xdc00 };
    size_t at = 0;
    for (; at + 2 <= in->undecoded.n; at += 2) {
        uint32_t c = code_unit(in, at);
        if (c == 0 || (c & SURROGATE_MASK) == LOW)
            return false;
        if ((c & SURROGATE_MASK) == HIGH) {
            if (at + 4 > in->undecoded.n)
                break;
            at += 2;
            if ((code_unit(in, at) & SURROGATE_MASK) != LOW)
                return false;
            c = 0x10000 + ((c - HIGH) << 10) + (code_unit(in, at) - LOW);
        }
        uint8_t encoded[4];
        bytes_add(&in->text, encoded, utf8_put(encoded, c));
    }
    drop_front(&in->undecoded, at);
    return !in->ended || in->undecoded.n == 0;
}

/* Where values need not be text, binary data can begin like UTF-16. It is that encoding if it has a
 * line end in it, or else is valid to its end. */
static void begin_utf16(struct value_input *in)
{
    struct slice all = bytes_slice(&in->undecoded);
    enum input_encoding encoding = all.p[0] == 0xff ? INPUT_UTF16_LE : INPUT_UTF16_BE;
    bool is_text = in->is_json || all.n > UNDECIDED_MAX_BYTES ||
                   memmem(all.p, all.n, encoding == INPUT_UTF16_LE ? "\n\0" : "\0\n", 2);
    if (!is_text && in->ended) {
        struct value_input trial = {.encoding = encoding, .ended = true};
        bytes_add_slice(&trial.undecoded, all);
        is_text = decode_utf16(&trial);
        value_input_free(&trial);
    }
    in->encoding = is_text ? encoding : in->ended ? INPUT_UNCHANGED : INPUT_UNDECIDED;
    drop_front(&in->undecoded, is_text ? 2 : 0);
}

static void detect_encoding(struct value_input *in)
{
    struct slice start = bytes_slice(&in->undecoded);
    in->encoding = INPUT_UNCHANGED;
    if (in->raw || (in->whole && !in->is_json))
        return;
    if (slice_starts(start, UTF8_MARK))
        drop_front(&in->undecoded, UTF8_MARK.n);
    else if (slice_starts(start, SLICE_LIT("\xff\xfe")) ||
             slice_starts(start, SLICE_LIT("\xfe\xff")))
        begin_utf16(in);
    else if (!in->ended && start.n < UTF8_MARK.n && !slice_find(start, '\n'))
        in->encoding = INPUT_UNDECIDED;
}

bool value_input_add(struct value_input *in, struct slice piece)
{
    drop_front(&in->text, in->at);
    in->at = 0;
    in->ended = piece.n == 0;
    bytes_add_slice(&in->undecoded, piece);
    if (in->encoding == INPUT_UNDECIDED)
        detect_encoding(in);
    if (in->encoding != INPUT_UNCHANGED)
        return in->encoding == INPUT_UNDECIDED || decode_utf16(in);
    bytes_add_slice(&in->text, bytes_slice(&in->undecoded));
    bytes_clear(&in->undecoded);
    return true;
}

void value_input_free(struct value_input *in)
{
    bytes_free(&in->undecoded);
    bytes_free(&in->text);
    json_free(&in->doc);
}

/* ---- Values ---- */

/* Removes a line from *rest, and returns it without its ending; SLICE_NULL if none is complete. */
static struct slice take_input_line(const struct value_input *in, struct slice *rest)
{
    const uint8_t *end = slice_find(*rest, '\n');
    if (!end && (!in->ended || rest->n == 0))
        return SLICE_NULL;
    struct slice line = slice_of(rest->p, end ? (size_t)(end - rest->p) : rest->n);
    *rest = text_from(*rest, line.n + 1);
    line.n -= line.n > 0 && line.p[line.n - 1] == '\r';
    return line;
}

static bool begins_with_any(struct slice line, const char *characters)
{
    return line.n > 0 && line.p[0] != 0 && strchr(characters, line.p[0]);
}

static bool is_one_of(struct slice line, const char *characters)
{
    return line.n == 1 && begins_with_any(line, characters);
}

static bool has_only_spaces(struct slice line)
{
    while (begins_with_any(line, " \t\r"))
        line = slice_from(line, 1);
    return line.n == 0;
}

static bool is_json_text(struct value_input *in, struct slice text)
{
    static const struct json_limits lenient = {.max_depth = 1000, .allow_duplicates = true};
    return json_parse(&in->doc, text, &lenient, NULL) == 0;
}

static bool begins_block(struct slice text)
{
    return begins_with_any(text, "{[") || slice_starts(text, UTF8_MARK);
}

/* Where any text is valid, a word that only begins like a scalar is part of the value before it. */
static bool begins_scalar(struct value_input *in, struct slice text)
{
    if (!begins_with_any(text, "\"-0123456789tfn"))
        return false;
    struct slice line = take_input_line(in, &text);
    return in->is_json || (line.p && is_json_text(in, line));
}

/* Whether the bracket with which `line` begins cannot continue the object that `text` begins. */
static bool interrupts_object(struct value_input *in, struct slice text, struct slice line)
{
    size_t at = (size_t)(line.p - text.p);
    return in->is_json && text.p[0] == '{' && begins_with_any(line, "{[") &&
           !is_json_text(in, slice_of(text.p, at + 1)) && in->doc.error_offset == at;
}

/* A value ends where a line that closes it is followed by one that begins another, which cannot
 * happen inside a JSON value, or where the next begins although it was not closed. A malformed
 * value therefore takes no neighbour with it. */
static struct slice next_indented(struct value_input *in, struct slice text, bool is_idle)
{
    struct slice rest = text, line = take_input_line(in, &rest);
    bool closed = !begins_with_any(line, "{[") || is_json_text(in, line);
    while (!closed || !(begins_block(rest) || begins_scalar(in, rest))) {
        bool follows_indented = begins_with_any(line, " \t");
        line = take_input_line(in, &rest);
        if (follows_indented && line.p && interrupts_object(in, text, line)) {
            rest = slice_from(text, (size_t)(line.p - text.p));
            break;
        }
        if (!line.p && (in->ended || (is_idle && closed && is_json_text(in, text))))
            break;
        if (!line.p)
            return SLICE_NULL;
        if (begins_with_any(line, "}]") && begins_block(slice_from(line, 1))) {
            rest = slice_from(text, (size_t)(line.p + 1 - text.p)); /* files were concatenated */
            break;
        }
        if (!has_only_spaces(line))
            closed = begins_with_any(line, "}]") && has_only_spaces(slice_from(line, 1));
    }
    in->at += text.n - rest.n;
    in->number++;
    return slice_of(text.p, text.n - rest.n);
}

/* jq prints {} and scalars on one line, so indented values can also follow single lines. */
static struct slice next_line_or_block(struct value_input *in, struct slice text)
{
    struct slice rest = text, value = take_input_line(in, &rest);
    uint64_t lines = 1;
    if (in->is_json && is_one_of(value, "{[")) {
        struct slice after = rest, line = take_input_line(in, &after);
        uint64_t inner = 0;
        for (; begins_with_any(line, " \t"); inner++)
            line = take_input_line(in, &after);
        if (!line.p && !in->ended)
            return SLICE_NULL;
        if (is_one_of(line, "}]")) {
            value.n = (size_t)(slice_end(line) - value.p);
            rest = after;
            lines = inner + 2;
        }
    }
    in->at += text.n - rest.n;
    in->number = in->lines + 1;
    in->lines += lines;
    return value;
}

struct slice value_input_next(struct value_input *in, bool is_idle)
{
    while (!in->whole) {
        struct slice text = text_from(bytes_slice(&in->text), in->at), rest = text;
        struct slice line = take_input_line(in, &rest);
        if (!line.p)
            return SLICE_NULL;
        in->indented |= in->lines == 0 && is_one_of(line, "{[");
        if (in->indented && in->raw) {
            in->whole = true;
        } else if ((in->is_json || in->indented) && slice_starts(line, UTF8_MARK)) {
            in->at += UTF8_MARK.n; /* files were concatenated */
        } else if (in->indented ? has_only_spaces(line) : line.n == 0) {
            in->at += text.n - rest.n;
            in->lines++;
        } else {
            return in->indented ? next_indented(in, text, is_idle) : next_line_or_block(in, text);
        }
    }
    if (!in->ended || in->number > 0)
        return SLICE_NULL;
    in->number = 1;
    return text_from(bytes_slice(&in->text), 0);
}
