#include "catalogue/masks/view_assignment.h"

#include "catalogue/masks/view_mask.h"
#include "policy/masks/hidden_headers.h"
#include "policy/masks/personal.h"

struct hidden_search {
    const struct view_mask *mask;
    struct slice found;
};

/* Every mask hides some headers, also without marks. */
bool view_mask_hides_read_item(const struct view_mask *m, struct slice item)
{
    struct slice name = item;
    if (slice_take(&name, "header:") && (slice_eq_str(name, "*") || header_may_quote_record(name) ||
                                         header_confirms_guess(view_mask_contract(m), name)))
        return true;
    return view_mask_hides_item(m, item);
}

static void note_if_hidden(void *arg, struct slice item)
{
    struct hidden_search *s = arg;
    if (!s->found.p && view_mask_hides_read_item(s->mask, item))
        s->found = item;
}

struct slice view_assignment_reveals(const struct view *v, const struct view_topic *origin,
                                     const struct assignment *s, struct arena *a)
{
    if (!contract_masks(origin->contract))
        return SLICE_NULL;
    struct view_mask *mask = view_mask_open(v, origin);
    const struct schema_mask *of_value = view_mask_schema(mask);
    struct hidden_search search = {.mask = mask};
    if (s->header.p || !of_value || !schema_mask_covers(of_value, s->pointer))
        (void)expression_list_items(s->expression, a, note_if_hidden, &search);
    view_mask_close(mask);
    return search.found;
}
