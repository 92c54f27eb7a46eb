/* Compression of calls and responses that are too large for a message between nodes. */
#ifndef ADMIN_COMPRESS_H
#define ADMIN_COMPRESS_H

#include "base/bytes.h"

/* Compresses in place. Returns false and leaves the text unchanged if it is still too large. */
bool message_compress(struct bytes *text);
/* Decompresses in place, if the text is compressed. Returns false if it is corrupt. */
bool message_decompress(struct bytes *text);

#endif
