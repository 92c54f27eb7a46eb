/* Decodes the signatures of successive records. The members of a group differ only in their proofs,
 * so what they share is decoded once: it is more than half of the base64 of a record. */
#ifndef SIGN_DECODER_H
#define SIGN_DECODER_H

#include "sign/sign.h"

/* Zero-initialize, and do not move. */
struct sign_decoder {
    struct sign_envelope envelope;
    uint8_t group_jws[SIGN_HEADER_MAX_BYTES]; /* the text from which `envelope` was decoded */
    size_t group_jws_n;                       /* 0: `envelope` is not that of a group */
};

/* Gives the results of sign_decode, in d->envelope. They are valid until the next call. */
enum sign_status sign_decoder_next(struct sign_decoder *d, struct slice header_value, char *detail);

#endif
