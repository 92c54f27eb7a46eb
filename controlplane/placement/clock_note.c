#include "placement/clock_note.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/crc32c.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { OWN, JUMPED, JUMPED_TO, UPTIME, HAS_GAP, CRC, FIELDS };

bool clock_note_make(const struct clock *c, struct clock_note *out)
{
    bool is_doubted = c->jumped && !c->sure;
    *out = (struct clock_note){.own_ms = c->has_gap ? c->own_ms : c->offset_ms,
                               .jumped_ms = is_doubted ? c->jumped_ms : 0,
                               .jumped_to_ms = is_doubted ? c->jumped_to_ms : 0,
                               .uptime_ms = c->look_ms,
                               .has_gap = c->has_gap};
    return c->has_basis;
}

bool clock_note_is_current(const struct clock_note *stored, const struct clock_note *now)
{
    return stored->jumped_ms == now->jumped_ms && stored->has_gap == now->has_gap &&
           llabs(stored->own_ms - now->own_ms) < CLOCK_JUMP_MS / 2 &&
           now->uptime_ms - stored->uptime_ms < CLOCK_NOTE_EACH_MS;
}

/* A reboot starts the period of doubt again, because it interrupts the clock's steady run. */
void clock_note_apply(const struct clock_note *note, bool has_rebooted, struct clock *c)
{
    if (has_rebooted)
        clock_resume(c, note->own_ms + note->uptime_ms - c->look_ms, true, 0, 0);
    else
        clock_resume(c, note->own_ms, note->has_gap, note->jumped_ms, note->jumped_to_ms);
}

static uint32_t checksum(const int64_t field[FIELDS])
{
    uint32_t crc = 0;
    for (size_t i = 0; i < CRC; i++) {
        uint8_t bytes[8];
        be64_put(bytes, (uint64_t)field[i]);
        crc = crc32c(crc, bytes, sizeof bytes);
    }
    return crc;
}

void clock_note_encode(const struct clock_note *note, const char *boot_id,
                       char out[CLOCK_NOTE_BYTES])
{
    const int64_t f[FIELDS] = {note->own_ms, note->jumped_ms, note->jumped_to_ms, note->uptime_ms,
                               note->has_gap};
    int n = snprintf(out, CLOCK_NOTE_BYTES,
                     "%s %" PRId64 " %" PRId64 " %" PRId64 " %" PRId64 " %" PRId64 " %" PRIu32,
                     boot_id, f[OWN], f[JUMPED], f[JUMPED_TO], f[UPTIME], f[HAS_GAP], checksum(f));
    ASSERT(n > 0 && n < CLOCK_NOTE_BYTES);
    memset(out + n, ' ', (size_t)(CLOCK_NOTE_BYTES - n));
    out[CLOCK_NOTE_BYTES - 1] = '\n';
}

/* Returns the number of fields, or 0 if the text has anything else. */
static size_t read_fields(const char *at, int64_t field[FIELDS])
{
    size_t n = 0;
    for (; n < FIELDS && *at == ' ' && at[1] != ' ' && at[1] != '\n'; n++) {
        char *end;
        field[n] = strtoll(at, &end, 10);
        if (end == at || field[n] > INT64_MAX / 8 || field[n] < INT64_MIN / 8)
            return 0;
        at = end;
    }
    while (*at == ' ')
        at++;
    return *at == '\n' ? n : 0;
}

enum clock_note_origin clock_note_decode(const char *text, const char *boot_id, int64_t boot_ms,
                                         struct clock_note *out)
{
    int64_t f[FIELDS] = {0};
    const char *numbers = strchr(text, ' ');
    size_t n = numbers ? read_fields(numbers, f) : 0;
    bool is_of_earlier_release = n == UPTIME || n == HAS_GAP;
    if (!is_of_earlier_release && (n != FIELDS || f[CRC] != checksum(f)))
        return CLOCK_NOTE_DAMAGED;
    *out = (struct clock_note){f[OWN], f[JUMPED], f[JUMPED_TO], f[UPTIME], f[HAS_GAP] != 0};
    /* If either boot ID is missing, only a lower uptime proves a reboot. */
    struct slice id = slice_of(text, (size_t)(numbers - text));
    bool has_ids = strcmp(boot_id, CLOCK_NO_BOOT_ID) != 0 && !slice_eq_str(id, CLOCK_NO_BOOT_ID);
    if ((!has_ids || slice_eq_str(id, boot_id)) && boot_ms >= f[UPTIME] && boot_ms >= f[JUMPED])
        return CLOCK_NOTE_THIS_BOOT;
    return is_of_earlier_release ? CLOCK_NOTE_OUTDATED : CLOCK_NOTE_EARLIER_BOOT;
}
