/* The notation b"..." in which writ read shows bytes, and in which writ send takes a key. Each \xNN
 * is one byte, and a backslash also precedes a quote or another backslash. */
#ifndef COMMANDS_BYTE_LITERAL_H
#define COMMANDS_BYTE_LITERAL_H

#include "base/bytes.h"

void byte_literal_add(struct bytes *out, struct slice s);
/* Replaces *out by the bytes. Returns false unless byte_literal_add writes exactly this text for
 * some bytes. */
bool byte_literal_read(struct slice text, struct bytes *out);

#endif
