/* The one conversion of bytes to text, for every text file or stream that a user gives.
 *
 * Text is UTF-8, unless it begins with the byte order mark of another encoding. Nothing is guessed.
 * Text has no NUL, so UTF-16 without a mark is an error too. The result is UTF-8 without the mark.
 *
 * An error is ERR_INVALID, and begins with "NAME:LINE:", or with "line LINE" if `name` is NULL. It
 * quotes nothing of the text, which may be a secret. */
#ifndef BASE_TEXT_ENCODING_H
#define BASE_TEXT_ENCODING_H

#include "base/bytes.h"
#include "base/err.h"

/* Zero-initialize it, and set `name`, which is borrowed. It owns nothing. */
struct text_decoder {
    const char *name;
    const char *encoding; /* NULL until the first bytes have been seen */
    uint64_t line_ends_n; /* in the text so far */
    bool follows_return;  /* the last character was \r */
};

/* Moves the complete characters of *undecoded to the end of *text. Up to three bytes stay, to which
 * the caller appends the next piece. After an error, *text has all that precedes the fault. */
int text_decode_piece(struct text_decoder *d, struct bytes *undecoded, bool is_last,
                      struct bytes *text, struct err *err);
/* The same for a whole text, in place. It leaves no copy in freed memory. */
int text_decode(const char *name, struct bytes *text, struct err *err);
/* For a file that may also be binary, such as a key in PEM or DER: only a byte order mark makes it
 * text. Without one, it stays as it is. */
int text_decode_if_marked(const char *name, struct bytes *contents, struct err *err);

/* The encoding that the byte order mark at the start of `s` names, or NULL. */
const char *text_marked_encoding(struct slice s);
/* Removes UTF-8's byte order mark from the start of *s, and returns whether there was one. It is
 * for the bodies of requests, and for the places at which files were concatenated. */
bool text_take_mark(struct slice *s);

#endif
