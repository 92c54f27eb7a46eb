/* Splices replacements into valid JSON text. */
#include "json/mask.h"

#include "base/mem.h"
#include "json/text_skip.h"

static const uint8_t *mask_container(struct mask_splice *s, const struct mask_place *place,
                                     const uint8_t *p);

static const struct mask_edge *edge_of_escaped(const struct mask_place *place, struct slice raw)
{
    uint8_t *name = mem_alloc(raw.n);
    const struct mask_edge *e = mask_edge_named(place, slice_of(name, json_unescape(raw, name)));
    mem_free(name);
    return e;
}

/* Moves *p from a member's name to its value. */
static const struct mask_edge *edge_of_member(struct slice text, const struct mask_place *place,
                                              const uint8_t **p)
{
    bool is_escaped = false;
    const uint8_t *first = *p + 1, *quote = closing_quote(text, first, &is_escaped);
    struct slice raw = slice_of(first, (size_t)(quote - first));
    *p = json_skip_space(json_skip_space(quote + 1, slice_end(text)) + 1, slice_end(text));
    return is_escaped ? edge_of_escaped(place, raw) : mask_edge_named(place, raw);
}

/* From the opening bracket to after the closing one. Validation has limited the depth. */
static const uint8_t *mask_container(struct mask_splice *s, const struct mask_place *place,
                                     const uint8_t *p)
{
    struct slice text = slice_of(s->begin, (size_t)(s->end - s->begin));
    bool is_object = *p == '{', has_kept = false;
    while (*p != '}' && *p != ']') {
        const uint8_t *before = p, *value = json_skip_space(p + 1, s->end);
        if (*value == '}' || *value == ']')
            return value + 1;
        const struct mask_edge *e = is_object ? edge_of_member(text, place, &value) : &place->item;
        if (e->into && (*value == '{' || *value == '['))
            p = json_skip_space(mask_container(s, e->into, value), s->end);
        else
            p = end_of_child(text, value);
        /* A part that is removed takes the comma before it or, if it is the first, after it. */
        if (e->is_hidden && e->replacement == MASK_ABSENT) {
            mask_hide(s, e, before + !has_kept, p + (!has_kept && *p == ','));
            continue;
        }
        if (e->is_hidden)
            mask_hide(s, e, value, p);
        has_kept = true;
    }
    return p + 1;
}

static void mask_text(const void *context, const struct outline *type,
                      const struct mask_place *place, struct mask_splice *s)
{
    const uint8_t *p = json_skip_space(s->begin, s->end);
    (void)context, (void)type;
    if (place && (*p == '{' || *p == '['))
        (void)mask_container(s, place, p);
}

const struct mask_format json_mask_format = {.outline = json_mask_outline,
                                             .release = json_mask_release,
                                             .replace = json_mask_replace,
                                             .apply = mask_text};
