#include "events/hidden_ids.h"

#include "base/check.h"
#include "catalogue/masks/view_mask.h"
#include "policy/frameworks.h"
#include "policy/masks/hidden_headers.h"
#include "policy/masks/personal.h"
#include "policy/masks/undeclared.h"

/* An item of `index` may also name a header that masking always hides. */
static bool hides_header(const struct contract *c, struct slice name)
{
    return contract_hides_header(c, name) || header_confirms_guess(c, name) ||
           header_may_quote_record(name);
}

/* An attribute of a CloudEvent is a header in binary mode, and a member of the value otherwise. */
static bool is_marked_attribute(const struct contract *c, struct slice item)
{
    struct arena a = {0};
    struct slice pointer;
    bool is_marked = false;
    for (size_t i = 0; (pointer = record_ids_attribute(i)).p; i++)
        if (slice_eq(item, pointer)) {
            struct slice name = slice_from(pointer, 1);
            is_marked = personal_names_header(
                &c->personal, slice_str(arena_printf(&a, "ce_%.*s", SLICE_FMT(name))));
        }
    arena_free(&a);
    return is_marked;
}

static bool hides_item(const struct view_mask *m, const struct contract *c, struct slice item)
{
    struct slice name;
    if (personal_item_parse(item, &name) == PERSONAL_IN_HEADER)
        return hides_header(c, name);
    return view_mask_hides_item(m, item) || is_marked_attribute(c, item);
}

/* `index` ignores the case of a header's name, but `show` does not. */
static bool has_hidden_spelling(const struct contract *c, const struct wire_record *record,
                                struct slice item)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    struct slice name;
    if (personal_item_parse(item, &name) != PERSONAL_IN_HEADER)
        return false;
    for (wire_header_iter_init(&it, record); wire_header_next(&it, &h);)
        if (slice_eq_nocase(h.key, name) && hides_header(c, h.key))
            return true;
    return false;
}

/* Does the mask remove an undeclared member from this record's key? True if it cannot read it. */
static bool changes_key(const struct view_mask *m, const struct wire_record *record)
{
    const struct contract *c = view_mask_contract(m);
    struct view_mask_input in = {.is_key = true, .data = record->key, .at.partition = -1};
    if (!record->key.p || !contract_limits_key(c))
        return false;
    struct schema_scratch *scratch = schema_scratch_new();
    struct bytes masked = {0};
    (void)frameworks_strip_window(c->key.window, record->key, &in.data);
    (void)wire_record_header_find(record, FRAME_KEY_HEADER, &in.frame_header);
    bool changes = view_mask_apply(m, &in, scratch, &masked) != MASK_DONE ||
                   !slice_eq(bytes_slice(&masked), in.data);
    bytes_free(&masked);
    schema_scratch_free(scratch);
    return changes;
}

/* Without the record, a whole key may have such a member. */
static bool may_hide_item(const struct view_mask *m, const struct contract *c, struct slice item)
{
    return hides_item(m, c, item) || (slice_eq_str(item, "key") && contract_limits_key(c));
}

bool hidden_ids_contain(const struct view *v, const struct view_topic *origin,
                        const struct wire_record *record, const struct record_id *id)
{
    ASSERT(origin && origin->contract);
    if (!id->is_content)
        return hides_header(origin->contract, id->source);
    struct view_mask *m = view_mask_open(v, origin);
    bool is_hidden = hides_item(m, origin->contract, id->source) ||
                     has_hidden_spelling(origin->contract, record, id->source) ||
                     (slice_eq_str(id->source, "key") && changes_key(m, record));
    view_mask_close(m);
    return is_hidden;
}

/* Without the record, a header counts as hidden if `show` would hide another spelling of it. */
bool hidden_ids_contain_item(const struct view *v, const struct view_topic *origin,
                             struct slice item)
{
    struct slice name;
    struct view_mask *m = view_mask_open(v, origin);
    bool is_hidden = may_hide_item(m, origin->contract, item) ||
                     (personal_item_parse(item, &name) == PERSONAL_IN_HEADER &&
                      personal_is_closed(&origin->contract->personal));
    view_mask_close(m);
    return is_hidden;
}

bool hidden_ids_contain_key(const struct view *v, const struct view_topic *origin,
                            const struct wire_record *record)
{
    struct view_mask *m = view_mask_open(v, origin);
    bool is_hidden = view_mask_hides_item(m, SLICE_LIT("key")) || changes_key(m, record);
    view_mask_close(m);
    return is_hidden;
}

static bool names_id_header(const struct name_list *items)
{
    struct slice name;
    for (size_t i = 0; i < items->n; i++)
        if (personal_item_parse(items->item[i], &name) == PERSONAL_IN_HEADER &&
            record_ids_is_id_header(name))
            return true;
    return false;
}

/* Without `show`, an attribute that the schema lacks is as visible as its header. */
static bool hides_attribute(const struct view_mask *m, const struct contract *c, struct slice item)
{
    const struct schema_mask *value = view_mask_schema(m);
    if (personal_is_closed(&c->personal) || schema_mask_matches(value, item) ||
        schema_mask_covers(value, SLICE_LIT("")))
        return hides_item(m, c, item);
    return is_marked_attribute(c, item);
}

unsigned hidden_ids_kinds(const struct view *v, const struct view_topic *origin)
{
    ASSERT(origin && origin->contract);
    const struct contract *c = origin->contract;
    struct view_mask *m = view_mask_open(v, origin);
    struct slice name;
    unsigned kinds = 0;
    for (size_t i = 0; i < c->index.n; i++)
        if (may_hide_item(m, c, c->index.item[i]))
            kinds |= HIDDEN_IDS_IN_CONTENT;
    for (size_t i = 0; (name = record_ids_attribute(i)).p; i++)
        if (hides_attribute(m, c, name))
            kinds |= HIDDEN_IDS_IN_CONTENT;
    if (personal_is_closed(&c->personal) || names_id_header(&c->personal.fields) ||
        names_id_header(&c->personal.pseudonym_places))
        kinds |= HIDDEN_IDS_IN_HEADERS;
    view_mask_close(m);
    return kinds;
}
