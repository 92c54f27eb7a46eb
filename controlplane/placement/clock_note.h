/* What a node stores about its clock, so that neither a restart nor a reboot hides a jump.
 *
 * The text is one line, padded with spaces to CLOCK_NOTE_BYTES:
 *
 *   BOOT_ID OWN_MS JUMPED_MS JUMPED_TO_MS UPTIME_MS HAS_GAP CRC32C
 *
 * The CRC covers the five numbers before it. Releases before 0.7.0 write only the first five
 * fields (0.2.0: four), and ignore the others. */
#ifndef PLACEMENT_CLOCK_NOTE_H
#define PLACEMENT_CLOCK_NOTE_H

#include "placement/clock.h"

#define CLOCK_NO_BOOT_ID "-"

enum {
    CLOCK_NOTE_BYTES = 160,     /* less than a sector, so that an overwrite is atomic */
    CLOCK_NOTE_EACH_MS = 300000 /* this much of CLOCK_STOP_MS may have passed before the stop */
};

struct clock_note {
    int64_t own_ms;                  /* the trusted time minus boot_ms */
    int64_t jumped_ms, jumped_to_ms; /* of a jump that is in doubt; jumped_ms 0: none */
    int64_t uptime_ms;               /* boot_ms when the note was made */
    bool has_gap;
};

enum clock_note_origin {
    CLOCK_NOTE_DAMAGED,
    CLOCK_NOTE_THIS_BOOT,
    CLOCK_NOTE_EARLIER_BOOT,
    CLOCK_NOTE_OUTDATED, /* of an earlier boot, and of a release that did not renew it */
};

/* Returns false if the node has never trusted a time. A time that is in doubt is never noted. */
bool clock_note_make(const struct clock *c, struct clock_note *out);
bool clock_note_is_current(const struct clock_note *stored, const struct clock_note *now);
/* Call after clock_begin. */
void clock_note_apply(const struct clock_note *note, bool has_rebooted, struct clock *c);

void clock_note_encode(const struct clock_note *note, const char *boot_id,
                       char out[CLOCK_NOTE_BYTES]);
/* boot_id and boot_ms are the machine's current ones. */
enum clock_note_origin clock_note_decode(const char *text, const char *boot_id, int64_t boot_ms,
                                         struct clock_note *out);

#endif
