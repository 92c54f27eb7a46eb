/* The *seal* ends the text of a manifest: the member "correction", which is the correction code
 * (tier/correction.h) of all bytes before it, and then, on a line of its own, the SHA-256 of all
 * bytes before that line. Releases 0.3.0 to 0.7.0 wrote only that line. No I/O. */
#ifndef BACKUP_MANIFEST_SEAL_H
#define BACKUP_MANIFEST_SEAL_H

#include "base/bytes.h"

enum manifest_condition {
    MANIFEST_INTACT,
    MANIFEST_CORRECTED,
    MANIFEST_DAMAGED,
    MANIFEST_UNCHECKED, /* it ends otherwise: release 0.2.0 wrote it, or a JSON tool */
};

/* `text` is a JSON object with at least one member, and stays one. */
void manifest_seal(struct bytes *text);
/* Corrects one damaged byte, or one bit of a small text without a code. The text changes only if
 * the result is MANIFEST_CORRECTED. */
enum manifest_condition manifest_correct(struct bytes *text);

#endif
