/* The structure of a schema in terms that all formats share: which places a value has, what they
 * are called, and which of them carry one of the wanted tags (docs/internals/erasure.md). */
#ifndef BASE_OUTLINE_H
#define BASE_OUTLINE_H

#include "base/ascii_space.h"
#include "base/json.h"

enum outline_kind {
    OUTLINE_SCALAR,
    OUTLINE_RECORD, /* in a JSON Schema, it may also allow other members, or an array */
    OUTLINE_MAP,
    OUTLINE_ARRAY,
    OUTLINE_UNION,  /* its members are the branches, of which the value names one */
    OUTLINE_OPAQUE, /* it has parts that the schema does not describe, and is only hidden whole */
};

struct outline_member {
    /* Its name, and then its aliases. A Protobuf field's last one stands for its number. */
    const struct slice *name;
    uint32_t names_n;
    struct outline *type;
    bool is_tagged, is_required;
    bool is_alternative; /* a member of a Protobuf oneof */
    bool is_conditional; /* only some values require it; known only if outliner.is_closed */
};

/* One type. Types may refer to each other cyclically. */
struct outline {
    enum outline_kind kind;
    struct slice name; /* the full name of a named type */
    struct outline_member *member;
    uint32_t n;
    struct outline *other; /* of a map's values, or of members that are not listed; NULL: none */
    struct outline *item;  /* of an array's items; NULL: it is never an array */
    bool is_tagged;
    bool is_open;                    /* the schema says nothing about it */
    bool admits_unmatched;           /* `other` describes only the members that match a pattern */
    bool needs_others, needs_items;  /* removing them could make the value invalid */
    bool compares_parts;             /* so could replacing a part, as under oneOf */
    bool compares_items;             /* so could changing an item, but not removing all */
    bool may_be_one_item;            /* it is declared as an array or as a single value */
    bool may_be_scalar;              /* a scalar other than null is among its declared types */
    bool admits_scalar;              /* it has parts, but a value may be a scalar instead */
    bool is_one_value;               /* it has parts, but stands for a time, a number or a text */
    bool has_numbers;                /* Protobuf: names are not stored, and their spelling varies */
    bool has_positions;              /* Avro: only their order identifies the members */
    const void *source;              /* the format's own type */
    struct outline *older, *newer;   /* in the list of all types, by creation */
    struct outline_relations *links; /* for the module schema */
};

/* The state in which a format outlines one schema. */
struct outliner {
    struct arena *arena; /* owns the result */
    const struct slice *tag;
    size_t tags_n;
    struct slice type; /* the contract's */
    bool is_framed;    /* values may select one of several roots */
    bool is_closed;    /* the mask lists what to show */
    bool lists_types;  /* the types that the schema lists are roots too */

    struct outline *first, *last;
    struct outline **root; /* the first is the default */
    uint32_t roots_n;
    uint32_t main_roots_n; /* so many come first that are not also the types of fields */
    bool needs_validation; /* valid replacements do not ensure a valid result */
    void *context;         /* the format's own, for its other functions */
};

static inline struct outline *outline_add(struct outliner *o, enum outline_kind kind,
                                          const void *source)
{
    struct outline *t = arena_alloc(o->arena, sizeof *t);
    *t = (struct outline){.kind = kind, .source = source, .older = o->last};
    *(o->last ? &o->last->newer : &o->first) = t;
    return o->last = t;
}

static inline void outline_set_root(struct outliner *o, struct outline *root)
{
    o->root = arena_alloc(o->arena, sizeof(struct outline *));
    o->root[0] = root;
    o->roots_n = o->main_roots_n = 1;
}

static inline bool outline_tag_has_part(struct slice tag, struct slice separators,
                                        struct slice wanted)
{
    for (size_t from = 0, to = 0; from < tag.n; from = ++to) {
        while (to < tag.n && !slice_find(separators, (char)tag.p[to]))
            to++;
        if (slice_eq_nocase(wanted, ascii_trim(slice_of(tag.p + from, to - from))))
            return true;
    }
    return false;
}

/* Case is ignored, because a schema that spells a tag in two ways means the same by both. For the
 * same reason, a list that is written as text, such as "PII, PHI" or "[\"PII\"]", also counts as
 * each of its parts. Commas are tried alone, because a part may contain the other separators. */
static inline bool outline_tag_matches(struct slice wanted, struct slice tag)
{
    return slice_eq_nocase(wanted, tag) || outline_tag_has_part(tag, SLICE_LIT(","), wanted) ||
           outline_tag_has_part(tag, SLICE_LIT(",;|[]\"'"), wanted);
}

static inline bool outline_wants_tag(const struct outliner *o, struct slice tag)
{
    for (size_t i = 0; i < o->tags_n; i++)
        if (outline_tag_matches(o->tag[i], tag))
            return true;
    return false;
}

/* Does this list have a wanted tag? A single string counts as a list of one. */
static inline bool outline_lists_tag(const struct outliner *o, const struct json_doc *d,
                                     uint32_t list)
{
    struct arena a = {0};
    bool has_tag = false;
    for (uint32_t i = list; list != JSON_NONE && i < d->node[list].next; i++)
        has_tag |= json_type(d, i) == JSON_STRING && outline_wants_tag(o, json_string(d, i, &a));
    arena_free(&a);
    return has_tag;
}

/* The keyword is confluent:tags, in any case and with any separator or none, because a colon
 * cannot be part of an identifier in the languages from which schemas are generated. */
static inline bool outline_is_tags_keyword(struct slice name)
{
    struct slice first = SLICE_LIT("confluent"), last = SLICE_LIT("tags");
    size_t n = first.n + last.n;
    return (name.n == n || name.n == n + 1) && slice_eq_nocase(slice_of(name.p, first.n), first) &&
           slice_eq_nocase(slice_from(name, name.n - last.n), last);
}

/* The first value of that keyword in an object after the value `after`, which may be JSON_NONE. */
static inline uint32_t outline_next_tags(const struct json_doc *d, uint32_t object, uint32_t after)
{
    struct arena a = {0};
    uint32_t name = after == JSON_NONE ? json_first(d, object) : json_sibling(d, object, after);
    while (name != JSON_NONE && !outline_is_tags_keyword(json_string(d, name, &a)))
        name = json_sibling(d, object, name + 1);
    arena_free(&a);
    return name == JSON_NONE ? JSON_NONE : name + 1;
}

/* Does this node of a schema text have a wanted tag? */
static inline bool outline_has_tag(const struct outliner *o, const struct json_doc *d,
                                   uint32_t node)
{
    if (!o->tags_n || json_type(d, node) != JSON_OBJECT)
        return false;
    uint32_t list = outline_next_tags(d, node, JSON_NONE);
    while (list != JSON_NONE && !outline_lists_tag(o, d, list))
        list = outline_next_tags(d, node, list);
    return list != JSON_NONE;
}

#endif
