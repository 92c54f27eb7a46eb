#include "events/hidden_ids.h"

#include "base/check.h"
#include "catalogue/view_mask.h"
#include "policy/hidden_headers.h"
#include "policy/personal.h"

/* An item of `index` may also name a header that masking always hides. */
static bool hides_header(const struct contract *c, struct slice name)
{
    return personal_marks_header(&c->personal, name) || header_confirms_guess(c, name) ||
           header_may_quote_record(name);
}

static bool hides_item(const struct view_mask *m, const struct contract *c, struct slice item)
{
    struct slice name;
    return personal_item_parse(item, &name) == PERSONAL_IN_HEADER ? hides_header(c, name)
                                                                  : view_mask_hides_item(m, item);
}

bool hidden_ids_contain(const struct view *v, const struct view_topic *origin,
                        const struct record_id *id)
{
    ASSERT(origin && origin->contract);
    if (!id->is_content)
        return hides_header(origin->contract, id->source);
    struct view_mask *m = view_mask_open(v, origin);
    bool is_hidden = hides_item(m, origin->contract, id->source);
    view_mask_close(m);
    return is_hidden;
}

unsigned hidden_ids_kinds(const struct view *v, const struct view_topic *origin)
{
    ASSERT(origin && origin->contract);
    const struct contract *c = origin->contract;
    struct view_mask *m = view_mask_open(v, origin);
    struct slice name;
    unsigned kinds = 0;
    for (size_t i = 0; i < c->index.n; i++)
        if (hides_item(m, c, c->index.item[i]))
            kinds |= HIDDEN_IDS_IN_CONTENT;
    for (size_t i = 0; (name = record_ids_attribute(i)).p; i++)
        if (view_mask_hides_item(m, name))
            kinds |= HIDDEN_IDS_IN_CONTENT;
    for (size_t i = 0; i < c->personal.fields.n; i++)
        if (personal_item_parse(c->personal.fields.item[i], &name) == PERSONAL_IN_HEADER &&
            record_ids_is_id_header(name))
            kinds |= HIDDEN_IDS_IN_HEADERS;
    view_mask_close(m);
    return kinds;
}
