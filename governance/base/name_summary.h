/* The first few of many names, for a message: "a, b, c and 12 more". */
#ifndef BASE_NAME_SUMMARY_H
#define BASE_NAME_SUMMARY_H

#include "base/arena.h"

/* Initialize only `arena`, which owns the texts, and `shown_max`. */
struct name_summary {
    struct arena *arena;
    size_t shown_max;
    size_t n; /* also those that are not shown */
    const char *shown;
};

/* " and 12 more", or "" if all are shown. */
static inline const char *name_summary_rest(struct arena *a, size_t n, size_t shown_max)
{
    return n > shown_max ? arena_printf(a, " and %zu more", n - shown_max) : "";
}

static inline void name_summary_add(struct name_summary *s, struct slice name)
{
    if (s->n++ < s->shown_max)
        s->shown = arena_printf(s->arena, "%s%s%.*s", s->shown ? s->shown : "",
                                s->shown ? ", " : "", SLICE_FMT(name));
}

static inline const char *name_summary_text(const struct name_summary *s)
{
    return arena_printf(s->arena, "%s%s", s->shown ? s->shown : "",
                        name_summary_rest(s->arena, s->n, s->shown_max));
}

#endif
