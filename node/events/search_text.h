/* Compares what a person has typed or copied with the parts of a record. */
#ifndef EVENTS_SEARCH_TEXT_H
#define EVENTS_SEARCH_TEXT_H

#include "base/bytes.h"

/* Replaces *out by a form of the text in which spellings do not differ. JSON escapes and U+XXXX are
 * decoded, and letters are in lower case. White space becomes one space, or nothing at the
 * ends and beside JSON's punctuation. The text may be any fragment. */
void search_text_normalize(struct slice text, struct bytes *out);
/* Whether the text is these bytes as a signed big-endian integer, as a UUID, or as 0x and hex. */
bool search_text_denotes(struct slice text, struct slice bytes);
/* Replaces *out by the bytes of a text such as 0x7b22 or "7b 22 69", or else by nothing. */
void search_text_read_hex(struct slice text, struct bytes *out);

#endif
