#include "policy/delivery/retry.h"

#include "base/check.h"
#include "base/codec.h"
#include "policy/plan_code.h"

#include <stdio.h>

const char *const ladder_header_name[LADDER_HEADERS] = {
    [LADDER_REASON] = "writ-retry-reason",     [LADDER_ORIGIN] = "writ-retry-origin",
    [LADDER_ATTEMPTS] = "writ-retry-attempts", [LADDER_BY] = "writ-retry-by",
    [LADDER_NEXT] = "writ-retry-next",         [LADDER_REDRIVES] = "writ-retry-redrives",
    [LADDER_REFUSED] = "writ-retry-refused",
};

/* ---- groups ---- */

enum { ESCAPE_BYTES = 4 };

static int upper_digit(uint8_t c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

/* Returns the byte that the escape at position i encodes, or -1 if there is no escape. */
static int escape_at(struct slice s, size_t i)
{
    if (s.n - i < ESCAPE_BYTES || s.p[i] != '-' || s.p[i + 1] != '-')
        return -1;
    int high = upper_digit(s.p[i + 2]), low = upper_digit(s.p[i + 3]);
    return high < 0 || low < 0 ? -1 : high * 16 + low;
}

static bool is_plain(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
}

struct slice ladder_group_spell(struct slice group, char room[LADDER_NAME_SIZE])
{
    size_t n = 0;
    for (size_t i = 0; i < group.n; i++) {
        /* A dash that would be read as the start of an escape is escaped too. */
        bool plain = is_plain(group.p[i]) && escape_at(group, i) < 0;
        if (n + (plain ? 1 : ESCAPE_BYTES) >= LADDER_NAME_SIZE)
            return SLICE_NULL;
        if (plain)
            room[n++] = (char)group.p[i];
        else
            n += (size_t)snprintf(room + n, ESCAPE_BYTES + 1, "--%02X", group.p[i]);
    }
    return slice_of(room, n);
}

struct slice ladder_group(const struct ladder_name *l, char room[LADDER_NAME_SIZE])
{
    size_t n = 0;
    if (l->group.n >= LADDER_NAME_SIZE)
        return SLICE_NULL;
    for (size_t i = 0; i < l->group.n; n++) {
        int byte = escape_at(l->group, i);
        room[n] = (char)(byte < 0 ? l->group.p[i] : byte);
        i += byte < 0 ? 1 : ESCAPE_BYTES;
    }
    return slice_of(room, n);
}

/* Only the canonical escaping is valid, so that each group has exactly one set of retry topics. */
static bool is_spelled_right(const struct ladder_name *l)
{
    char group[LADDER_NAME_SIZE], again[LADDER_NAME_SIZE];
    return l->group.n > 0 && slice_eq(ladder_group_spell(ladder_group(l, group), again), l->group);
}

/* ---- names ---- */

/* Returns the length of the retry or dead-letter marker at the start of `rest`, or 0 if there is
 * none. */
static size_t mark_of(struct slice rest, int *rung)
{
    size_t n = sizeof LADDER_RUNG_MARK - 1;
    *rung = LADDER_DEAD;
    if (slice_starts(rest, SLICE_LIT(LADDER_DEAD_MARK)))
        return sizeof LADDER_DEAD_MARK - 1;
    if (!slice_starts(rest, SLICE_LIT(LADDER_RUNG_MARK)) || rest.n < n + 2 || rest.p[n] < '1' ||
        rest.p[n] > '0' + LADDER_RUNGS_MAX || rest.p[n + 1] != '.')
        return 0;
    *rung = rest.p[n] - '0';
    return n + 2;
}

/* Splits at the first marker, because a group's name may contain more of them. */
bool ladder_name_parse(struct slice name, struct ladder_name *out)
{
    for (size_t i = 1; i + 1 < name.n && name.n < LADDER_NAME_SIZE; i++) {
        if (name.p[i] != '.' || (name.p[i + 1] != 'r' && name.p[i + 1] != 'd'))
            continue;
        size_t n = mark_of(slice_of(name.p + i, name.n - i), &out->rung);
        if (n == 0)
            continue;
        out->topic = slice_of(name.p, i);
        out->group = slice_of(name.p + i + n, name.n - i - n);
        return is_spelled_right(out);
    }
    return false;
}

struct slice ladder_name_of(const struct ladder_name *l, int rung, char room[LADDER_NAME_SIZE])
{
    int n = rung == LADDER_DEAD
                ? snprintf(room, LADDER_NAME_SIZE, "%.*s" LADDER_DEAD_MARK "%.*s",
                           SLICE_FMT(l->topic), SLICE_FMT(l->group))
                : snprintf(room, LADDER_NAME_SIZE, "%.*s" LADDER_RUNG_MARK "%d.%.*s",
                           SLICE_FMT(l->topic), rung, SLICE_FMT(l->group));
    return n < LADDER_NAME_SIZE ? slice_of(room, (size_t)n) : SLICE_NULL;
}

struct slice ladder_dead_name(struct slice topic, struct slice group, char room[LADDER_NAME_SIZE])
{
    char spelled[LADDER_NAME_SIZE];
    struct ladder_name l = {.topic = topic, .group = ladder_group_spell(group, spelled)};
    return l.group.p ? ladder_name_of(&l, LADDER_DEAD, room) : SLICE_NULL;
}

bool ladder_topic_ok(struct slice topic)
{
    char room[LADDER_NAME_SIZE];
    struct ladder_name l = {.topic = topic, .group = SLICE_LIT("g")};
    return ladder_name_parse(ladder_name_of(&l, 1, room), &l) && l.topic.n == topic.n;
}

/* ---- the contract's field ---- */

int64_t ladder_delay_ms(const struct contract *c, int rung)
{
    int64_t ms = 0;
    ASSERT(rung >= 1 && (size_t)rung <= c->retry.n);
    bool good = duration_parse(c->retry.item[rung - 1], &ms);
    ASSERT(good); /* ensured by ladder_check */
    return ms;
}

void ladder_check(struct document_errors *errors, const struct contract *c)
{
    for (size_t i = 0; i < c->retry.n; i++) {
        char at[32];
        int64_t ms = 0;
        (void)snprintf(at, sizeof at, "/retry/%zu", i);
        /* The text is stored as it is, and releases before 0.4.0 cannot read years. */
        struct slice text = c->retry.item[i];
        if (!duration_parse(text, &ms) || text.p[text.n - 1] == 'y' || ms < LADDER_DELAY_MIN_MS ||
            ms > LADDER_DELAY_MAX_MS)
            document_errors_add(errors, VIOLATION_VALUE_INVALID, at,
                                "must be a duration from 100ms to 30d, such as 10s or 5m");
    }
    if (c->name.n == 0 || ladder_topic_ok(c->name))
        return;
    if (c->retry.n == 0 && contract_has_dead_letters(c))
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/queue/dead_letters",
                            "needs topics named <name>.dead.<group>, so the name must have at "
                            "most 239 bytes and no part \"dead\" or \"retry-1\" after a dot");
    if (c->retry.n > 0)
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/retry",
                            "needs topics named <name>.retry-1.<group>, so the name must have at "
                            "most 239 bytes and no part \"dead\" or \"retry-1\" after a dot");
}
