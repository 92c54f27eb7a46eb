/* Splices replacements into valid JSON text. */
#include "json/mask.h"

#include "base/decimal.h"
#include "base/mem.h"
#include "json/text_skip.h"

static const struct mask_edge *edge_of_escaped(const struct mask_place *place, struct slice raw)
{
    uint8_t *name = mem_alloc(raw.n);
    const struct mask_edge *e = mask_edge_named(place, slice_of(name, json_unescape(raw, name)));
    mem_free(name);
    return e;
}

/* Moves *p from a member's name to its value. */
static const struct mask_edge *edge_of_member(struct slice text, const struct mask_place *place,
                                              const struct mask_expected **next, const uint8_t **p)
{
    struct slice raw = slice_of(*p + 1, (*next)->name.n);
    bool may_be_next = raw.n < (size_t)(slice_end(text) - raw.p) && raw.p[raw.n] == '"';
    const struct mask_edge *e = may_be_next ? mask_edge_if_next(next, raw) : NULL;
    if (!e) {
        bool is_escaped = false;
        raw.n = (size_t)(closing_quote(text, raw.p, &is_escaped) - raw.p);
        e = is_escaped ? edge_of_escaped(place, raw) : mask_edge_out_of_order(place, next, raw);
    }
    *p = json_skip_space(json_skip_space(slice_end(raw) + 1, slice_end(text)) + 1, slice_end(text));
    return e;
}

/* ---- pseudonyms ---- */

struct slice json_mask_integer(struct slice number, uint8_t room[MASK_ID_TEXT_SIZE])
{
    struct decimal d = decimal_of(number);
    uint64_t magnitude;
    if (decimal_magnitude(&d, &magnitude) && (!d.negative || magnitude <= INT64_MAX))
        return mask_id_digits(d.negative ? 0 - magnitude : magnitude, d.negative, room);
    for (size_t i = d.negative; i < number.n; i++)
        if (number.p[i] < '0' || number.p[i] > '9')
            return SLICE_NULL;
    return number;
}

static enum mask_id_action convert_text(const struct mask_splice *s, const struct mask_edge *e,
                                        const uint8_t *from, const uint8_t *to,
                                        struct mask_pseudonym *made)
{
    struct slice value = slice_of(from, (size_t)(to - from));
    uint8_t room[MASK_ID_TEXT_SIZE], *unescaped = NULL, first = value.p[0];
    struct mask_id id = {e->kind, SLICE_NULL, MASK_STORED_AS_TEXT, e->fit.pseudonyms};
    if (first == 'n')
        return MASK_ID_KEEP;
    if (first == '"') {
        id.id = slice_of(value.p + 1, value.n - 2);
    } else if (first == '-' || (first >= '0' && first <= '9')) {
        id.id = json_mask_integer(value, room);
        id.storage = MASK_STORED_AS_NUMBER;
    }
    if (!id.id.p)
        return MASK_ID_HIDE;
    if (slice_find(id.id, '\\')) {
        unescaped = mem_alloc(id.id.n);
        id.id = slice_of(unescaped, json_unescape(id.id, unescaped));
    }
    enum mask_id_action action = mask_id_convert(s->ids, id, made);
    mem_free(unescaped);
    return action;
}

static void put_text_pseudonym(struct mask_splice *s, const struct mask_edge *e,
                               const uint8_t *from, const uint8_t *to,
                               const struct mask_pseudonym *made)
{
    size_t quote = *from == '"';
    mask_cut(s, e->kind_digest, from + quote, to - quote);
    mask_append(s->out, made->text, made->text_n);
}

/* ---- values ---- */

static inline bool opens_container(const uint8_t *p)
{
    return (*p | 0x20) == '{';
}

/* The end of the token before p. */
static inline const uint8_t *before_space(const uint8_t *p)
{
    while (p[-1] <= ' ')
        p--;
    return p;
}

static inline void drop_space(struct mask_splice *s, const uint8_t *from, const uint8_t *to)
{
    if (s->is_closed && from < to)
        mask_drop(s, from, to);
}

/* From the opening bracket to after the closing one. Validation has limited the depth. A closed
 * mask removes the white space around the parts, which would show where others were. */
static const uint8_t *mask_container(struct mask_splice *s, const struct mask_place *place,
                                     const uint8_t *p)
{
    struct slice text = slice_of(s->begin, (size_t)(s->end - s->begin));
    bool is_object = *p == '{', has_kept = false;
    const struct mask_expected *next = place->expected;
    while (*p != '}' && *p != ']') {
        const uint8_t *before = p, *part = json_skip_space(p + 1, s->end), *value = part;
        if (*value == '}' || *value == ']') {
            drop_space(s, before + 1, part);
            return value + 1;
        }
        const struct mask_edge *e =
            is_object ? edge_of_member(text, place, &next, &value) : &place->item;
        bool is_container = opens_container(value), is_hidden = mask_hides_shape(e, is_container);
        struct mask_pseudonym made;
        enum mask_id_action action = MASK_ID_HIDE;
        if (!e->into || !is_container)
            p = end_of_child(text, value);
        if (!is_hidden && !e->into && !s->is_closed) {
            has_kept = true;
            continue;
        }
        if (is_hidden && e->kind.p) {
            action = convert_text(s, e, value, before_space(p), &made);
            is_hidden = action == MASK_ID_HIDE;
        }
        /* A part that is removed takes the comma before it or, if it is the first, after it. */
        if (is_hidden && e->replacement == MASK_ABSENT) {
            mask_hide(s, e, before + !has_kept, p + (!has_kept && *p == ','));
            continue;
        }
        drop_space(s, before + 1, part);
        if (action == MASK_ID_WRITE)
            put_text_pseudonym(s, e, value, before_space(p), &made);
        else if (e->into && is_container)
            p = json_skip_space(mask_container(s, e->into, value), s->end);
        if (is_hidden)
            mask_hide(s, e, value, p);
        else if (s->is_closed)
            drop_space(s, before_space(p), p);
        has_kept = true;
    }
    return p + 1;
}

static void mask_text(const void *context, const struct mask_edge *root, struct mask_splice *s)
{
    const uint8_t *p = json_skip_space(s->begin, s->end);
    (void)context;
    if (mask_hides_shape(root, opens_container(p))) {
        struct mask_pseudonym made;
        const uint8_t *end = before_space(s->end);
        enum mask_id_action action =
            root->kind.p ? convert_text(s, root, p, end, &made) : MASK_ID_HIDE;
        if (action == MASK_ID_WRITE)
            put_text_pseudonym(s, root, p, end, &made);
        else if (action == MASK_ID_HIDE)
            mask_hide(s, root, s->begin, s->end);
    } else if (root->into && opens_container(p)) {
        (void)mask_container(s, root->into, p);
    }
}

const struct mask_format json_mask_format = {.outline = json_mask_outline,
                                             .release = json_mask_release,
                                             .replace = json_mask_replace,
                                             .fit_ids = json_mask_fit_ids,
                                             .apply = mask_text,
                                             .complete = json_mask_complete};
