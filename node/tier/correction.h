/* Corrects small damage in metadata whose SHA-256 is known, because one wrong bit there would make
 * all records that it describes unreadable. The digest confirms each correction. */
#ifndef TIER_CORRECTION_H
#define TIER_CORRECTION_H

#include "base/bytes.h"

enum { CORRECTION_CODE_BYTES = 16 };

/* The *correction code* of data: the sum of its bytes, and the sum of each byte times its position,
 * as 64-bit big-endian numbers. It is stored, and identifies one changed byte. */
void correction_code(struct slice data, uint8_t out[CORRECTION_CODE_BYTES]);
/* Changes the one byte by which the data differs from its code. Returns false, and changes nothing,
 * if there is no such byte. Larger damage can resemble that, so check the digest afterwards. */
bool correction_apply(uint8_t *data, size_t n, const uint8_t code[CORRECTION_CODE_BYTES]);
/* For data that a release before 0.8.0 stored without a code: flips each bit in turn until the data
 * has this SHA-256. Returns false, and changes nothing, if none fits. The time grows with the
 * square of n, and is about a second for 16 KiB. */
bool correction_search(uint8_t *data, size_t n, const uint8_t *sha256);

#endif
