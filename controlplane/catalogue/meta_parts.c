#include "catalogue/meta_parts.h"

#include "base/mem.h"
#include "catalogue/kinds.h"

#include <stdatomic.h>

void meta_parts_touch(bool touched[META_PARTS], struct slice row_name)
{
#define PREFIX(text)          slice_starts(row_name, slice_str(text))
#define ROWS(key)             PREFIX(meta_name(META_KEY_##key))
#define ROW(key)              slice_eq_str(row_name, meta_name(META_KEY_##key))
#define VIEW_PART(name, rows) touched[META_PART_##name] |= (rows);
#include "catalogue/state.def"
#undef ROW
#undef ROWS
#undef PREFIX
}

/* Takes a reference to the part. If it cannot be shared, starts a new count and returns false. */
static bool share_meta_part(struct meta_parts *p, enum meta_part part,
                            const bool touched[META_PARTS])
{
    if (p->refs[part] && !touched[part]) {
        atomic_fetch_add_explicit(p->refs[part], 1, memory_order_relaxed);
        return true;
    }
    p->refs[part] = mem_alloc(sizeof *p->refs[part]);
    atomic_init(p->refs[part], 1);
    return false;
}

struct meta_parts meta_parts_build(struct catalogue *c, const struct meta_parts *old,
                                   const bool touched[META_PARTS])
{
    struct meta_parts p = *old;
#define VIEW_PART(name, rows)                                                                      \
    if (!share_meta_part(&p, META_PART_##name, touched))                                           \
        p.name = part_##name##_make(c);
#include "catalogue/state.def"
    return p;
}

/* Returns true if that was the last reference. */
static bool release_meta_part(struct meta_parts *p, enum meta_part part)
{
    if (!p->refs[part] || atomic_fetch_sub_explicit(p->refs[part], 1, memory_order_acq_rel) != 1)
        return false;
    mem_free(p->refs[part]);
    return true;
}

void meta_parts_unref(struct meta_parts *p)
{
#define VIEW_PART(name, rows)                                                                      \
    if (release_meta_part(p, META_PART_##name))                                                    \
        part_##name##_free(p->name);
#include "catalogue/state.def"
}
