#include "api/health/paths.h"

#include "alarm/table.h"

static size_t position_of(const struct paths *p, int32_t node)
{
    size_t i = 0;
    while (i < p->n && p->node[i] != node)
        i++;
    return i;
}

void paths_add_node(struct paths *p, int32_t node)
{
    if (p->n < PATHS_NODES_MAX)
        p->node[p->n++] = node;
}

void paths_observe(struct paths *p, int32_t observer, int32_t other, enum path_observation what)
{
    size_t a = position_of(p, observer);
    size_t b = position_of(p, other);
    if (a == p->n || b == p->n || a == b)
        return;
    p->seen[a][b] |= (uint8_t)what;
    p->runs[a] = true;
    p->runs[b] |= what == PATH_CONNECTED;
}

/* A node that is down, or has only just started, is at the end of no path. */
static bool is_broken(const struct paths *p, size_t from, size_t to)
{
    return p->runs[from] && p->runs[to] &&
           ((p->seen[from][to] & PATH_UNREACHED) || (p->seen[to][from] & PATH_UNHEARD));
}

bool paths_is_cut(const struct paths *p, int32_t node)
{
    size_t a = position_of(p, node);
    for (size_t b = 0; a < p->n && b < p->n; b++)
        if (is_broken(p, a, b) || is_broken(p, b, a))
            return true;
    return false;
}

/* Are the paths to (or from) all other running nodes broken, and are there several? */
static bool are_all_broken(const struct paths *p, size_t a, bool is_outward)
{
    size_t others = 0;
    for (size_t b = 0; b < p->n; b++) {
        if (b == a || !p->runs[b])
            continue;
        if (!(is_outward ? is_broken(p, a, b) : is_broken(p, b, a)))
            return false;
        others++;
    }
    return others > 1;
}

static void raise_pair(int32_t a, int32_t b, bool forth, bool back, struct alarms *out)
{
    if (forth && back)
        ALARM_RAISE(PATH_BROKEN_BOTH_WAYS, out, a, b);
    else
        ALARM_RAISE(PATH_BROKEN, out, forth ? a : b, forth ? b : a);
}

void paths_raise(const struct paths *p, struct alarms *out)
{
    bool reaches_none[PATHS_NODES_MAX];
    bool is_reached_by_none[PATHS_NODES_MAX];
    size_t pairs = 0;
    for (size_t a = 0; a < p->n; a++) {
        reaches_none[a] = are_all_broken(p, a, true);
        is_reached_by_none[a] = are_all_broken(p, a, false);
        if (reaches_none[a])
            ALARM_RAISE(PATHS_FROM_NODE_BROKEN, out, p->node[a]);
        if (is_reached_by_none[a])
            ALARM_RAISE(PATHS_TO_NODE_BROKEN, out, p->node[a]);
    }
    for (size_t a = 0; a < p->n; a++) {
        for (size_t b = a + 1; b < p->n; b++) {
            bool forth = is_broken(p, a, b) && !reaches_none[a] && !is_reached_by_none[b];
            bool back = is_broken(p, b, a) && !reaches_none[b] && !is_reached_by_none[a];
            if ((forth || back) && pairs++ < PATHS_STATEMENTS_MAX)
                raise_pair(p->node[a], p->node[b], forth, back, out);
        }
    }
    if (pairs > PATHS_STATEMENTS_MAX)
        ALARM_RAISE(PATHS_OMITTED, out, pairs - PATHS_STATEMENTS_MAX);
}
