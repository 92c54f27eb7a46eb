/* Divides the input of writ send into values: lines, or indented JSON values as jq prints them.
 * It performs no I/O, and the values do not depend on the sizes of the pieces that it is given. */
#ifndef COMMANDS_SEND_INPUT_H
#define COMMANDS_SEND_INPUT_H

#include "base/json.h"

enum input_encoding { INPUT_UNDECIDED, INPUT_UNCHANGED, INPUT_UTF16_LE, INPUT_UTF16_BE };

/* Zero-initialize it, and set the first three members. */
struct value_input {
    bool whole;   /* all of it is one value */
    bool raw;     /* no byte is changed, and indented input is one value */
    bool is_json; /* every value must be JSON */

    bool indented;   /* the first line is { or [ */
    uint64_t number; /* of the last value if whole or indented, else of its first line */
    uint64_t lines;
    enum input_encoding encoding;
    struct bytes undecoded, text;
    size_t at; /* of the next value in the text */
    bool ended;
    struct json_doc doc;
};

/* An empty piece ends the input. Returns false if the input is meant as UTF-16, but is not valid.
 */
bool value_input_add(struct value_input *in, struct slice piece);
/* Returns the next value, which is valid until value_input_add, or SLICE_NULL. An indented value
 * includes the blank lines after it; if `is_idle`, they are not awaited. */
struct slice value_input_next(struct value_input *in, bool is_idle);
void value_input_free(struct value_input *in);

#endif
