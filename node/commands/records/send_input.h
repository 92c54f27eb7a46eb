/* Divides the input of writ send into values: lines, or indented JSON values as jq prints them.
 * It performs no I/O, and the values do not depend on the sizes of the pieces that it is given. */
#ifndef COMMANDS_SEND_INPUT_H
#define COMMANDS_SEND_INPUT_H

#include "base/json.h"

#include "base/text_encoding.h"

/* Zero-initialize it, and set the first three members and decoder.name. */
struct value_input {
    bool whole;   /* all of it is one value */
    bool raw;     /* no byte is changed, and indented input is one value */
    bool is_json; /* every value must be JSON */

    bool indented;   /* the first line is { or [ */
    uint64_t number; /* of the last value if whole or indented, else of its first line */
    uint64_t lines;
    struct text_decoder decoder;
    struct bytes undecoded, text;
    size_t at; /* of the next value in the text */
    bool ended;
    struct json_doc doc;
};

/* The input is text, unless it is raw or is one value that need not be JSON. */
bool value_input_is_text(const struct value_input *in);
/* An empty piece ends the input. Returns 0, or the error of decoding, after which only
 * value_input_free may be called. */
int value_input_add(struct value_input *in, struct slice piece, struct err *err);
/* Returns the next value, which is valid until value_input_add, or SLICE_NULL. An indented value
 * includes the blank lines after it; if `is_idle`, they are not awaited. */
struct slice value_input_next(struct value_input *in, bool is_idle);
void value_input_free(struct value_input *in);

#endif
