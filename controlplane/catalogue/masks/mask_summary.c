#include "catalogue/masks/mask_summary.h"

#include "catalogue/pack.h"
#include "policy/masks/personal.h"

enum { SUMMARY_MAX_BYTES = 16 << 10 }; /* beyond it, the whole value counts as hidden */

/* These numbers are stored. */
enum summary_entry {
    SUMMARY_ITEM,    /* of personal.fields, outside the value */
    SUMMARY_PARTLY,  /* a pointer that is hidden in some versions or messages */
    SUMMARY_COVERED, /* a pointer that is always hidden */
    /* Since release 0.5.0: */
    SUMMARY_CLOSED,    /* the contract has personal.show; the name is empty */
    SUMMARY_SHOWN,     /* an item of that */
    SUMMARY_PSEUDONYM, /* a place of personal.pseudonyms, followed by ... */
    SUMMARY_KIND,      /* ... its kind */
};

struct summary_fields {
    const struct schema_mask *mask;
    struct bytes packed;
};

static void summarize_field(void *arg, const struct schema_mask_field *f)
{
    struct summary_fields *s = arg;
    if (f->edge->is_unlisted)
        return;
    pack_u64(&s->packed,
             schema_mask_covers(s->mask, f->pointer) ? SUMMARY_COVERED : SUMMARY_PARTLY);
    pack_slice(&s->packed, f->pointer);
}

static void pack_entry(struct bytes *out, enum summary_entry entry, struct slice name)
{
    pack_u64(out, entry);
    pack_slice(out, name);
}

/* An item of `show` that has no room counts as hidden. */
static void summarize_lists(const struct personal *p, struct bytes *out)
{
    size_t start = out->n;
    if (personal_is_closed(p))
        pack_entry(out, SUMMARY_CLOSED, SLICE_LIT(""));
    for (size_t i = 0; i < p->show.n && out->n - start < SUMMARY_MAX_BYTES; i++)
        pack_entry(out, SUMMARY_SHOWN, p->show.item[i]);
    for (size_t i = 0; i < p->pseudonym_places.n; i++) {
        pack_entry(out, SUMMARY_PSEUDONYM, p->pseudonym_places.item[i]);
        pack_entry(out, SUMMARY_KIND, p->pseudonym_kinds.item[i]);
    }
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
        pack_entry(out, SUMMARY_COVERED, SLICE_LIT(""));
    }
    for (size_t i = 0; i < items->n; i++) {
        if (personal_item_parse(items->item[i], &detail) == PERSONAL_IN_VALUE)
            continue;
        pack_entry(out, SUMMARY_ITEM, items->item[i]);
    }
    summarize_lists(&origin->contract->personal, out);
    bytes_free(&fields.packed);
    view_mask_close(mask);
}

bool mask_summary_precedes(struct slice summary, int64_t created_ms, int64_t updated_ms)
{
    struct unpack u = unpack_of(summary);
    return unpack_i64(&u) == created_ms && unpack_i64(&u) <= updated_ms && !u.failed;
}

/* The lists of the summarized contract, except its marks in the value. They borrow from the
 * summary. */
static struct personal read_lists(struct unpack u, struct arena *a)
{
    size_t most = (size_t)(u.end - u.p) / 2 + 1; /* an entry has at least two bytes */
    struct personal p = {.mode = PERSONAL_MASK};
    struct name_list *const lists[] = {[SUMMARY_ITEM] = &p.fields,
                                       [SUMMARY_CLOSED] = &p.show,
                                       [SUMMARY_SHOWN] = &p.show,
                                       [SUMMARY_PSEUDONYM] = &p.pseudonym_places,
                                       [SUMMARY_KIND] = &p.pseudonym_kinds};
    while (!u.failed && u.p < u.end) {
        uint64_t entry = unpack_u64(&u);
        struct slice name = unpack_slice(&u);
        struct name_list *list = !u.failed && entry <= SUMMARY_KIND ? lists[entry] : NULL;
        if (list && !list->item)
            list->item = arena_zalloc(a, most, sizeof *list->item);
        if (list && name.n > 0)
            list->item[list->n++] = name;
    }
    if (p.pseudonym_kinds.n != p.pseudonym_places.n)
        p.pseudonym_places.n = 0;
    return p;
}

/* Does the place get a pseudonym that it did not have? */
static bool gains_pseudonym(const struct personal *was, const struct view_mask *mask,
                            struct slice item)
{
    const struct personal *now = &view_mask_contract(mask)->personal;
    for (size_t i = 0; i < now->pseudonym_places.n; i++) {
        struct slice place = now->pseudonym_places.item[i];
        if ((personal_item_includes(place, item) || personal_item_includes(item, place)) &&
            !slice_eq(personal_pseudonym_kind(was, place), now->pseudonym_kinds.item[i]))
            return true;
    }
    return false;
}

static bool is_still_hidden(uint64_t entry, struct slice name, const struct view_mask *mask,
                            bool declared_only)
{
    const struct schema_mask *now = view_mask_schema(mask);
    const struct personal *lists = &view_mask_contract(mask)->personal;
    if (entry == SUMMARY_CLOSED)
        return personal_is_closed(lists);
    if (entry == SUMMARY_ITEM || (entry == SUMMARY_PSEUDONYM && name.n > 0 && name.p[0] != '/'))
        return view_mask_hides_item(mask, name);
    if (entry > SUMMARY_COVERED)
        return true;
    if (name.n > 0 && !schema_mask_matches(now, name))
        return declared_only || schema_mask_hides(now, name);
    return entry == SUMMARY_COVERED ? schema_mask_covers(now, name) : schema_mask_hides(now, name);
}

struct slice mask_summary_revealed(struct slice summary, const struct view_mask *mask,
                                   bool declared_only)
{
    struct unpack u = unpack_of(summary);
    struct slice found = SLICE_NULL;
    struct arena a = {0};
    (void)unpack_i64(&u);
    (void)unpack_i64(&u);
    const struct personal was = read_lists(u, &a);
    while (!u.failed && u.p < u.end && !found.p) {
        uint64_t entry = unpack_u64(&u);
        struct slice name = unpack_slice(&u);
        if (!u.failed &&
            (!mask || !is_still_hidden(entry, name, mask, declared_only) ||
             (entry <= SUMMARY_COVERED && gains_pseudonym(&was, mask, personal_field_name(name)))))
            found = personal_field_name(name);
    }
    if (!found.p && mask)
        found = personal_find_widening(&was, &view_mask_contract(mask)->personal).item;
    arena_free(&a);
    return u.failed ? SLICE_LIT("value") : found;
}
