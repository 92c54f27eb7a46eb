/* What a format needs to mask its values: the plan that the module schema has made from its
 * outline, and the output into which it splices replacements (docs/internals/erasure.md). */
#ifndef BASE_MASK_PLAN_H
#define BASE_MASK_PLAN_H

#include "base/field_path.h"
#include "base/json_text.h"
#include "base/mask_id.h"
#include "base/outline.h"

enum {
    MASK_ZERO_DEPTH_MAX = 16, /* nesting of a zero value */
    MASK_ZERO_STEPS = 10000,  /* its parts */
    MASK_ZERO_MAX_BYTES = 1 << 20,
    MASK_DEEP_ZERO_DEPTH_MAX = 128, /* the limits of a second search, if the first finds none */
    MASK_DEEP_ZERO_STEPS = 1000 * 1000,
    MASK_INNER_MAX = 64, /* given values inside one replacement */
};

enum mask_replacement {
    MASK_ABSENT,
    MASK_NULL,
    MASK_DEFAULT,
    MASK_ZERO,
    MASK_GIVEN,      /* by the contract, which takes precedence */
    MASK_IMPOSSIBLE, /* nothing is valid, so values that have the field are withheld */
};

/* What happens to one part of a value. If it is zero, the part is copied. */
struct mask_edge {
    struct slice name;             /* of a member or a key */
    const struct outline *type;    /* NULL: valid values have no such part */
    const struct mask_place *into; /* something inside the part is hidden */
    bool is_hidden, is_tagged, rejects_given;
    bool is_partial;     /* some alternative, or position of a tuple, rejects the replacement */
    bool hides_variants; /* an unlisted variant of the name gets `variant` */
    bool is_unlisted;    /* it is hidden only because the mask does not list it */
    bool is_undeclared;  /* it is an unlisted member that the newest version does not declare */
    bool hides_scalar, hides_container; /* it is hidden if the value has that shape */
    bool is_searched;                   /* only the second search has found the replacement */
    bool uses_inner;                    /* the replacement has all the values given for its parts */
    enum mask_replacement replacement;
    struct slice bytes; /* the encoded replacement */
    uint32_t ordinal;   /* among the members of its place that have a given replacement */
    /* Protobuf: it is hidden in values that may be older than this version, because its number
     * then belonged to a field that is not listed. */
    uint32_t listed_since;
    bool is_closed;                 /* only listed or declared parts of it are visible */
    const struct mask_place *parts; /* as `into`, but also if nothing in it is hidden */
    /* If p is not NULL, the part is hidden by a pseudonym of this kind, where the value allows.
     * With `hides_scalar`, that applies only to scalars. */
    struct slice kind;
    uint32_t kind_digest;
    struct mask_id_fit fit;
};

/* A name that needs no escape in JSON, and the result of mask_edge_named for it. */
struct mask_expected {
    struct slice name;
    const struct mask_edge *edge; /* NULL: no name is expected */
};

/* A value in which something is hidden. */
struct mask_place {
    const struct outline *type;
    struct mask_edge *member; /* parallel to the type's; then come keys that it does not list */
    uint32_t n;
    const struct mask_edge **sorted; /* those that `other` does not describe, by their names */
    uint32_t sorted_n;
    uint64_t initials; /* mask_initial_bit of their names, which spares most members the search */
    /* Most of `sorted` again, by mask_name_slot and the slot after it. Others are NULL. */
    const struct mask_edge **by_hash;
    uint32_t hash_mask;
    const struct mask_expected *expected; /* parallel to `member`, and then one without an edge */
    struct mask_edge other, item;
    struct mask_edge variant; /* is always hidden */
    bool hides_alternative;
    bool hides_only_undeclared; /* nothing else is hidden in it, at any depth */
    bool hides_keys;            /* the mask does not list the names that `other` stands for */
};

/* The first byte that all variants of a name share, or 0. */
static inline int mask_initial(struct slice name)
{
    return name.n == 0 ? 0 : name.p[0] == '-' ? '_' : field_name_fold(name.p[0]);
}

static inline uint64_t mask_initial_bit(struct slice name)
{
    return UINT64_C(1) << (mask_initial(name) % 64);
}

/* Variants of a name differ only in case, hyphens and underscores. A leading separator counts, so
 * `-3` is not a variant of `3`, and `_id` is not one of `id`. */
static inline int mask_variant_compare(struct slice a, struct slice b)
{
    int order = mask_initial(a) - mask_initial(b);
    return order != 0 ? order : field_name_compare(a, b);
}

/* The variants of a name are neighbours in this order. */
static inline int mask_name_compare(struct slice a, struct slice b)
{
    int order = mask_variant_compare(a, b);
    return order != 0 ? order : slice_cmp(a, b);
}

static inline uint32_t mask_name_slot(const struct mask_place *place, struct slice name)
{
    return json_name_hash(name) & place->hash_mask;
}

/* slice_eq without a call, for the short names that most members have. */
static inline bool mask_name_is(struct slice a, struct slice b)
{
    if (a.n != b.n || a.n > 16)
        return slice_eq(a, b);
    if (a.n >= 8)
        return memcmp(a.p, b.p, 8) == 0 && memcmp(a.p + a.n - 8, b.p + a.n - 8, 8) == 0;
    if (a.n >= 4)
        return memcmp(a.p, b.p, 4) == 0 && memcmp(a.p + a.n - 4, b.p + a.n - 4, 4) == 0;
    return a.n == 0 ||
           (a.p[0] == b.p[0] && a.p[a.n / 2] == b.p[a.n / 2] && a.p[a.n - 1] == b.p[a.n - 1]);
}

static inline const struct mask_edge *mask_edge_searched(const struct mask_place *place,
                                                         struct slice name)
{
    const struct mask_edge *unlisted = &place->other;
    if (!(place->initials & mask_initial_bit(name)))
        return unlisted;
    for (uint32_t low = 0, high = place->sorted_n; low < high;) {
        uint32_t middle = (low + high) / 2;
        const struct mask_edge *e = place->sorted[middle];
        if (slice_eq(name, e->name))
            return e;
        int order = mask_variant_compare(name, e->name);
        if (order == 0 && e->hides_variants)
            unlisted = &place->variant;
        if ((order != 0 ? order : slice_cmp(name, e->name)) < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return unlisted;
}

static inline const struct mask_edge *mask_edge_named(const struct mask_place *place,
                                                      struct slice name)
{
    if (place->sorted_n == 0)
        return &place->other;
    const struct mask_edge *const *slot = place->by_hash + mask_name_slot(place, name);
    for (int i = 0; i < 2 && slot[i]; i++)
        if (mask_name_is(name, slot[i]->name))
            return slot[i];
    return mask_edge_searched(place, name);
}

/* Members usually come in the schema's order, so the name at *next is tried before any search. */
static inline const struct mask_edge *mask_edge_if_next(const struct mask_expected **next,
                                                        struct slice name)
{
    return (*next)->edge && mask_name_is(name, (*next)->name) ? (*next)++->edge : NULL;
}

/* Like mask_edge_named. It also moves *next behind that member. */
static inline const struct mask_edge *mask_edge_out_of_order(const struct mask_place *place,
                                                             const struct mask_expected **next,
                                                             struct slice name)
{
    const struct mask_edge *e = mask_edge_named(place, name);
    if (e != &place->other && e != &place->variant)
        *next = place->expected + (e - place->member) + 1;
    return e;
}

/* Copies a payload with edits, which come in the order of their positions. The bytes between two
 * edits are copied at once. */
struct mask_splice {
    const uint8_t *begin, *end;
    const uint8_t *copied; /* the output accounts for everything before it */
    struct bytes *out;
    const struct mask_ids *ids; /* may be NULL */
    uint32_t oldest;            /* the oldest version that the value may have */
    bool is_closed;             /* the encoding must not show how many parts were removed */
    uint32_t edits;
    uint64_t hidden_digest; /* of the positions of the hidden bytes */
    bool has_failed;        /* the output must not be used */
};

/* bytes_add, inlined, because most pieces are short. */
static inline void mask_append(struct bytes *out, const uint8_t *p, size_t n)
{
    if (n == 0)
        return;
    if (out->cap - out->n < n)
        bytes_reserve(out, n);
    memcpy(out->p + out->n, p, n);
    out->n += n;
}

static inline void mask_copy_to(struct mask_splice *s, const uint8_t *p)
{
    mask_append(s->out, s->copied, (size_t)(p - s->copied));
    s->copied = p;
}

/* Where a byte that has not been copied yet will be in the output. */
static inline size_t mask_position(const struct mask_splice *s, const uint8_t *p)
{
    return s->out->n + (size_t)(p - s->copied);
}

static inline void mask_drop(struct mask_splice *s, const uint8_t *from, const uint8_t *to)
{
    mask_copy_to(s, from);
    s->copied = to;
    s->edits++;
}

/* Drops the part. The caller appends what takes its place. */
static inline void mask_cut(struct mask_splice *s, uint32_t kind_digest, const uint8_t *from,
                            const uint8_t *to)
{
    mask_drop(s, from, to);
    s->hidden_digest = json_hash_mix(s->hidden_digest + 1 + kind_digest,
                                     (uint64_t)(from - s->begin) << 32 | (uint64_t)(to - s->begin));
}

static inline void mask_hide(struct mask_splice *s, const struct mask_edge *e, const uint8_t *from,
                             const uint8_t *to)
{
    mask_cut(s, 0, from, to);
    mask_append(s->out, e->bytes.p, e->bytes.n);
    s->has_failed |= e->replacement == MASK_IMPOSSIBLE;
}

/* Whether a value of this shape is hidden, by its replacement or by a pseudonym. */
static inline bool mask_hides_shape(const struct mask_edge *e, bool is_container)
{
    return e->is_hidden || (is_container ? e->hides_container : e->hides_scalar);
}

/* Replaces n bytes of the output, such as a length that an edit has made wrong. */
static inline void mask_patch(struct mask_splice *s, size_t position, size_t n, struct slice with)
{
    struct bytes *out = s->out;
    if (with.n != n) {
        bytes_reserve(out, with.n);
        memmove(out->p + position + with.n, out->p + position + n, out->n - position - n);
        out->n = out->n - n + with.n;
    }
    if (with.n)
        memcpy(out->p + position, with.p, with.n);
}

/* A value that the contract gives for a part of a hidden field. */
struct mask_given {
    struct slice pointer; /* from that field, with `*` for items */
    struct slice json;
};

/* What a format says about a replacement. */
struct mask_findings {
    bool is_partial, is_searched; /* as in mask_edge */
    uint64_t inner_used;          /* a bit for each inner value */
};

/* A part that needs a replacement. */
struct mask_target {
    const struct outline *parent;        /* NULL: the part is the whole value */
    const struct outline_member *member; /* NULL: it is that, an item, or a map's value */
    const struct outline *type;
    bool is_item;
    struct slice given; /* JSON; if p is not NULL, nothing else is tried */
    uint32_t ordinal;   /* as in mask_edge */
    const struct mask_given *inner;
    size_t inner_n;
    struct mask_findings *findings;
};

static inline const struct mask_given *mask_given_at(const struct mask_target *t,
                                                     struct slice pointer)
{
    for (size_t i = 0; i < t->inner_n; i++)
        if (slice_eq(t->inner[i].pointer, pointer))
            return &t->inner[i];
    return NULL;
}

static inline void mask_given_use(const struct mask_target *t, const struct mask_given *given)
{
    t->findings->inner_used |= UINT64_C(1) << (given - t->inner);
}

/* `context` is outliner.context. Only `outline` and `release` may change it. */
struct mask_format {
    /* False: the schema is too complex. `compiled` is borrowed until `release`. */
    bool (*outline)(const void *compiled, struct outliner *o);
    void (*release)(void *context); /* optional; also called after a failure */
    /* Appends the encoding of the first valid one of null, the default and zero. */
    enum mask_replacement (*replace)(const void *context, const struct mask_target *target,
                                     struct bytes *out);
    struct mask_id_fit (*fit_ids)(const void *context, const struct mask_target *target);
    /* Edits a valid payload. If the root is hidden, it has a kind. */
    void (*apply)(const void *context, const struct mask_edge *root, struct mask_splice *s);
    /* Optional. Appends an invalid masked value with other contents in its hidden parts, which make
     * it valid. False: it has found none. */
    bool (*complete)(const void *context, const struct mask_edge *root, struct slice masked,
                     struct bytes *out);
};

#endif
