/* Calls and answers that are too large for a message between nodes travel compressed. */
#ifndef ADMIN_COMPRESS_H
#define ADMIN_COMPRESS_H

#include "base/bytes.h"

bool message_is_compressed(struct slice s);
/* Compresses; false: it is too large still, and stays as it is. */
bool message_compress(struct bytes *text);
/* As it was before; what is not compressed stays. false: damaged. */
bool message_decompress(struct bytes *text);

#endif
