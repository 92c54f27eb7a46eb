/* The settings of share groups: their names, their values and their stored form. */
#include "catalogue/groups/group_settings.h"

#include <string.h>

enum { HOUR_MS = 3600000 };

/* A setting is a number in a range, or one of two words, which are stored as 0 and 1. */
static const struct {
    const char *name, *usual;
    int32_t least, most;
    const char *word[2];
} settings[SHARE_SETTINGS] = {
    [SHARE_SESSION_TIMEOUT] = {"share.session.timeout.ms", NULL, 100, HOUR_MS, {NULL}},
    [SHARE_HEARTBEAT_INTERVAL] = {"share.heartbeat.interval.ms", NULL, 10, HOUR_MS, {NULL}},
    [SHARE_LOCK_DURATION] = {"share.record.lock.duration.ms", NULL, 100, 12 * HOUR_MS, {NULL}},
    [SHARE_DELIVERY_LIMIT] = {"share.delivery.count.limit", NULL, 1, 1000, {NULL}},
    [SHARE_LOCKS_MAX] = {"share.partition.max.record.locks", NULL, 1, 100000, {NULL}},
    [SHARE_OFFSET_RESET] = {"share.auto.offset.reset", "earliest", 0, 0, {"earliest", "latest"}},
    [SHARE_ISOLATION] =
        {"share.isolation.level", "read_committed", 0, 0, {"read_committed", "read_uncommitted"}},
    [SHARE_NO_RENEWAL] = {"share.renew.acknowledge.enable", "true", 0, 0, {"true", "false"}},
    [SHARE_ORDERING] = {"share.ordering", "none", 0, 0, {"none", "key"}},
    [SHARE_ASSIGN_ALL] = {"share.assignment", "divided", 0, 0, {"divided", "all"}},
};

const char *view_share_setting_name(enum view_share_setting s)
{
    return settings[s].name;
}

const char *view_share_setting_word(enum view_share_setting s)
{
    return settings[s].usual;
}

static bool take_letter(struct slice *text, uint8_t upper)
{
    if (text->n == 0 || (text->p[0] != upper && text->p[0] != upper + ('a' - 'A')))
        return false;
    *text = slice_of(text->p + 1, text->n - 1);
    return true;
}

/* Consumes a number with this unit, if one is next. */
static bool take_part(struct slice *text, uint8_t unit, int64_t unit_ms, int64_t *ms)
{
    struct slice rest = *text;
    int64_t n = slice_take_digits(&rest, 9), fraction_ms = 0;
    if (n >= 0 && unit == 'S' && rest.n > 0 && rest.p[0] == '.') {
        size_t i = 1;
        for (int64_t place = 100; i < rest.n && rest.p[i] >= '0' && rest.p[i] <= '9'; place /= 10)
            fraction_ms += place * (rest.p[i++] - '0');
        rest = slice_of(rest.p + i, rest.n - i);
    }
    if (n < 0 || !take_letter(&rest, unit))
        return false;
    *text = rest;
    *ms += n * unit_ms + fraction_ms;
    return true;
}

/* ISO 8601's PnDTnHnMn.nS, as Java reads it. Returns -1 for anything else. */
static int64_t iso_duration_ms(struct slice text)
{
    int64_t ms = 0;
    if (!take_letter(&text, 'P'))
        return -1;
    bool complete = take_part(&text, 'D', 24 * (int64_t)HOUR_MS, &ms);
    if (take_letter(&text, 'T')) {
        complete = take_part(&text, 'H', HOUR_MS, &ms);
        complete |= take_part(&text, 'M', 60000, &ms);
        complete |= take_part(&text, 'S', 1000, &ms);
    }
    return complete && text.n == 0 ? ms : -1;
}

bool share_setting_set(struct view_share *share, enum view_share_setting s, struct slice text)
{
    const struct slice by_duration = SLICE_LIT("by_duration:");
    int64_t value = -1;
    if (text.p == NULL) {
        value = 0;
    } else if (text.n > SHARE_SETTING_MAX_BYTES) {
        return false;
    } else if (s == SHARE_OFFSET_RESET && slice_starts(text, by_duration)) {
        share->start_age_ms =
            iso_duration_ms(slice_of(text.p + by_duration.n, text.n - by_duration.n));
        value = share->start_age_ms < 0 ? -1 : SHARE_RESET_BY_DURATION;
    } else if (settings[s].word[0]) {
        for (int i = 0; i < 2; i++)
            value = slice_eq_nocase(text, slice_str(settings[s].word[i])) ? i : value;
    } else {
        struct slice rest = text;
        value = slice_take_digits(&rest, 9);
        value = rest.n || value < settings[s].least || value > settings[s].most ? -1 : value;
    }
    share->text[s] = text;
    share->value[s] = (int32_t)value;
    return value >= 0;
}

const char *share_setting_values(enum view_share_setting s, struct arena *a)
{
    if (s == SHARE_OFFSET_RESET)
        return "latest, earliest, or by_duration: with a duration such as PT1H30M";
    if (settings[s].word[0])
        return arena_printf(a, "%s or %s", settings[s].word[0], settings[s].word[1]);
    return arena_printf(a, "a number from %d to %d", settings[s].least, settings[s].most);
}

enum view_share_setting share_setting_named(struct slice name)
{
    enum view_share_setting s = SHARE_SESSION_TIMEOUT;
    while (s < SHARE_SETTINGS && !slice_eq_str(name, settings[s].name))
        s++;
    return s;
}

struct slice share_settings_encode(const struct view_share *share, struct arena *a)
{
    const char *lines = "";
    for (enum view_share_setting s = SHARE_SESSION_TIMEOUT; s < SHARE_SETTINGS; s++)
        if (share->text[s].p)
            lines =
                arena_printf(a, "%s%s=%.*s\n", lines, settings[s].name, SLICE_FMT(share->text[s]));
    return slice_str(lines);
}

struct view_share share_settings_decode(struct slice lines)
{
    struct view_share share = {0};
    const uint8_t *end;
    while (lines.n > 0 && (end = memchr(lines.p, '\n', lines.n)) != NULL) {
        const uint8_t *equals = memchr(lines.p, '=', (size_t)(end - lines.p));
        enum view_share_setting s =
            equals ? share_setting_named(slice_of(lines.p, (size_t)(equals - lines.p)))
                   : SHARE_SETTINGS;
        if (s < SHARE_SETTINGS &&
            !share_setting_set(&share, s, slice_of(equals + 1, (size_t)(end - equals - 1))))
            share_setting_set(&share, s, SLICE_NULL);
        lines = slice_of(end + 1, lines.n - (size_t)(end + 1 - lines.p));
    }
    return share;
}
