#include "commands/records/send_input.h"

static struct slice text_from(struct slice text, size_t at)
{
    return at < text.n ? slice_of(text.p + at, text.n - at) : SLICE_LIT("");
}

bool value_input_is_text(const struct value_input *in)
{
    return !in->raw && (in->is_json || !in->whole);
}

int value_input_add(struct value_input *in, struct slice piece, struct err *err)
{
    int rc = 0;
    in->text.n -= in->at;
    if (in->at > 0)
        memmove(in->text.p, in->text.p + in->at, in->text.n);
    in->at = 0;
    if (value_input_is_text(in)) {
        bytes_add_slice(&in->undecoded, piece);
        rc = text_decode_piece(&in->decoder, &in->undecoded, piece.n == 0, &in->text, err);
    } else {
        bytes_add_slice(&in->text, piece);
    }
    in->ended = piece.n == 0;
    return rc;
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
    return begins_with_any(text, "{[") || text_take_mark(&text);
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
        struct slice unmarked = line;
        if (in->indented && in->raw) {
            in->whole = true;
        } else if ((in->is_json || in->indented) && text_take_mark(&unmarked)) {
            in->at += line.n - unmarked.n; /* files were concatenated */
        } else if (in->raw ? line.n == 0 : has_only_spaces(line)) {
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
