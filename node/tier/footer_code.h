/* The last section of an object's footer, which has the correction code (tier/correction.h) of all
 * bytes before that code. Releases before 0.8.0 ignore it. */
#ifndef TIER_FOOTER_CODE_H
#define TIER_FOOTER_CODE_H

#include "base/bytes.h"

/* After the other sections. */
void tier_footer_add_code(struct bytes *footer);
/* Corrects one byte of a footer that does not have this SHA-256, or one bit of a small footer
 * without a code. Returns false, and changes nothing, if the damage is larger. */
bool tier_footer_correct(uint8_t *footer, size_t n, const uint8_t *sha256);

#endif
