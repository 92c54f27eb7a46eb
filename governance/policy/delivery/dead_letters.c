#include "policy/delivery/dead_letters.h"

#include <string.h>

struct slice dead_letters_fallback_name(const struct ladder_name *l, char room[LADDER_NAME_SIZE])
{
    char escaped[LADDER_NAME_SIZE];
    size_t n = 0;
    for (size_t i = 0; i < l->group.n; i++) {
        struct slice part = l->group.p[i] == '.'   ? SLICE_LIT("--2E")
                            : l->group.p[i] == '_' ? SLICE_LIT("--5F")
                                                   : slice_of(l->group.p + i, 1);
        if (n + part.n > sizeof escaped)
            return SLICE_NULL;
        memcpy(escaped + n, part.p, part.n);
        n += part.n;
    }
    struct ladder_name fallback = {.topic = l->topic, .group = slice_of(escaped, n)};
    return n > l->group.n ? ladder_name_of(&fallback, LADDER_DEAD, room) : SLICE_NULL;
}

struct slice derived_name_group(const struct ladder_name *l, char room[LADDER_NAME_SIZE])
{
    char group[LADDER_NAME_SIZE];
    return ladder_group_spell(ladder_group(l, group), room);
}

bool derived_name_parse(struct slice name, struct ladder_name *out)
{
    char group[LADDER_NAME_SIZE], again[LADDER_NAME_SIZE];
    size_t mark_n = sizeof LADDER_DEAD_MARK - 1, at = name.n;
    if (ladder_name_parse(name, out))
        return true;
    while (at > 0 && name.p[at - 1] != '.')
        at--;
    if (at <= mark_n || memcmp(name.p + at - mark_n, LADDER_DEAD_MARK, mark_n) != 0)
        return false;
    *out = (struct ladder_name){slice_of(name.p, at - mark_n), slice_of(name.p + at, name.n - at),
                                LADDER_DEAD};
    struct ladder_name usual = {.topic = out->topic, .group = derived_name_group(out, group)};
    return slice_eq(dead_letters_fallback_name(&usual, again), name) && ladder_topic_ok(out->topic);
}

bool dead_letters_is_own_header(struct slice name)
{
    static const char names[][16] = {"topic", "partition",      "offset",
                                     "group", "delivery.count", "message"};
    bool has_prefix = slice_take(&name, DEAD_LETTER_PREFIX);
    for (size_t i = 0; has_prefix && i < sizeof names / sizeof *names; i++)
        if (slice_eq_str(name, names[i]))
            return true;
    return false;
}
