/* An array of a message whose elements the caller encodes itself. This is for arrays so long that
 * filling a struct for each element and interpreting its table would dominate the request. */
#ifndef WIRE_ARRAY_WRITER_H
#define WIRE_ARRAY_WRITER_H

#include "base/bytes.h"

/* As an array's count: its pointer is to a struct wire_array_writer. Decoding never yields it. */
enum { WIRE_ARRAY_WRITTEN = -2 };

struct wire_array_writer {
    int32_t n;
    /* Appends the n elements, without their count. */
    void (*write)(const struct wire_array_writer *self, bool flexible, struct bytes *out);
};

/* Appends one element of the response's array of structs that is at this offset in its struct.
 * Errors as in wire_encode_response. */
int wire_encode_element(int16_t api_key, int16_t version, size_t array_offset, const void *element,
                        struct bytes *out);

#endif
