#include "catalogue/masks/mask_summary.h"

#include "catalogue/pack.h"
#include "policy/personal.h"

enum { SUMMARY_MAX_BYTES = 16 << 10 }; /* beyond it, the whole value counts as hidden */

/* These numbers are stored. */
enum summary_entry {
    SUMMARY_ITEM,    /* of personal.fields, outside the value */
    SUMMARY_PARTLY,  /* a pointer that is hidden in some versions or messages */
    SUMMARY_COVERED, /* a pointer that is always hidden */
};

struct summary_fields {
    const struct schema_mask *mask;
    struct bytes packed;
};

static void summarize_field(void *arg, const struct schema_mask_field *f)
{
    struct summary_fields *s = arg;
    pack_u64(&s->packed,
             schema_mask_covers(s->mask, f->pointer) ? SUMMARY_COVERED : SUMMARY_PARTLY);
    pack_slice(&s->packed, f->pointer);
}

void mask_summary_write(const struct view *v, const struct view_topic *origin, struct bytes *out)
{
    const struct name_list *items = &origin->contract->personal.fields;
    struct view_mask *mask = view_mask_open(v, origin);
    struct summary_fields fields = {.mask = view_mask_schema(mask)};
    struct slice detail;
    pack_i64(out, origin->created_ms);
    pack_i64(out, origin->updated_ms);
    if (schema_mask_fields(fields.mask, summarize_field, &fields) &&
        fields.packed.n <= SUMMARY_MAX_BYTES) {
        bytes_add_slice(out, bytes_slice(&fields.packed));
    } else {
        pack_u64(out, SUMMARY_COVERED);
        pack_slice(out, SLICE_LIT(""));
    }
    for (size_t i = 0; i < items->n; i++) {
        if (personal_item_parse(items->item[i], &detail) == PERSONAL_IN_VALUE)
            continue;
        pack_u64(out, SUMMARY_ITEM);
        pack_slice(out, items->item[i]);
    }
    bytes_free(&fields.packed);
    view_mask_close(mask);
}

bool mask_summary_precedes(struct slice summary, int64_t created_ms, int64_t updated_ms)
{
    struct unpack u = unpack_of(summary);
    return unpack_i64(&u) == created_ms && unpack_i64(&u) <= updated_ms && !u.failed;
}

static bool is_still_hidden(uint64_t entry, struct slice name, const struct view_mask *mask,
                            bool declared_only)
{
    const struct schema_mask *now = view_mask_schema(mask);
    if (entry == SUMMARY_ITEM)
        return view_mask_hides_item(mask, name);
    if (name.n > 0 && !schema_mask_matches(now, name))
        return declared_only || schema_mask_hides(now, name);
    return entry == SUMMARY_COVERED ? schema_mask_covers(now, name) : schema_mask_hides(now, name);
}

struct slice mask_summary_revealed(struct slice summary, const struct view_mask *mask,
                                   bool declared_only)
{
    struct unpack u = unpack_of(summary);
    (void)unpack_i64(&u);
    (void)unpack_i64(&u);
    while (!u.failed && u.p < u.end) {
        uint64_t entry = unpack_u64(&u);
        struct slice name = unpack_slice(&u);
        if (!u.failed && (!mask || !is_still_hidden(entry, name, mask, declared_only)))
            return personal_field_name(name);
    }
    return u.failed ? SLICE_LIT("value") : SLICE_NULL;
}
