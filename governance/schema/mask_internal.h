/* What the files of schema/mask.h share. */
#ifndef SCHEMA_MASK_INTERNAL_H
#define SCHEMA_MASK_INTERNAL_H

#include "schema/mask.h"

enum {
    MASK_PLAN_STEPS = 20 * 1000 * 1000, /* work for one plan, with ... */
    MASK_EDGE_STEPS = 50,               /* ... this much for each edge, which bounds its memory */
    MASK_QUERY_STEPS = 1000 * 1000,     /* work for one question about one plan */
    MASK_PATH_DEPTH_MAX = 512,          /* of a question or a listed field */
    MASK_PASSES_MAX = 64,               /* over a graph, to find which parts lead to hidden ones */
};

/* The steps of all pointers are in one array. Each pointer ends with an element that is none. */
struct mask_step {
    struct slice name; /* unescaped */
    bool is_end, is_wildcard;
    bool is_pseudonym;        /* it ends the pointer of one */
    bool selects_items;       /* it is `*` or a number */
    struct slice replacement; /* JSON, if the pointer is a replacement's; else p is NULL */
};

/* The same for the pointers that match exact names. */
struct listed_step {
    struct slice name;
    bool is_end, is_wildcard, is_subtree;
    struct slice kind; /* at the end of a pseudonym's pointer; else p is NULL */
};

struct member_key {
    struct slice name;
    uint32_t member;
};

/* The named types of all versions that have one name. */
struct type_group {
    struct outline *first;
    bool leads_to_tag;
};

struct outline_relations {
    uint32_t id, version;
    bool leads_to_tag;      /* a type inside it, or inside its group, has a tagged part */
    struct member_key *key; /* the names and aliases of its members, sorted */
    uint32_t keys_n;
    struct type_group *group; /* NULL: it has no name */
    struct outline *next_in_group;
};

struct mask_plan {
    struct arena arena;
    bool is_too_complex;
    bool needs_validation; /* it removes parts that some values need */
    struct mask_edge root;
};

struct mask_version {
    struct schema *schema;            /* a reference; NULL: bytes */
    const struct mask_format *format; /* NULL: bytes */
    struct outliner outline;
    _Atomic(struct mask_plan *) *plan; /* owned; for each root, NULL until it is needed */
};

struct schema_mask {
    struct arena arena;
    struct mask_version *version;
    size_t versions_n;
    struct mask_step *step;
    uint32_t steps_n;
    struct listed_step *listed;
    uint32_t listed_n;
    struct slice type;
    bool is_framed, is_closed, needs_declaration, is_text, lists_types;
    bool is_too_complex; /* an outline is incomplete, so no version can be masked */
    bool has_marks;
    bool marks_parts; /* a pointer or a tag selects something inside a value */
};

/* mask_links.c: sets outline.links in all versions. Returns whether any type has a tag. */
bool mask_link_versions(struct schema_mask *m);
/* The position of the first key with this name, or keys_n. */
uint32_t mask_find_key(const struct outline *t, struct slice name);
/* Is the step of a pointer one of the member's names? */
bool mask_step_names(const struct outline *parent, const struct outline_member *member,
                     struct slice step, bool ignores_spelling);
/* Removes the first step of a pointer, which must have one, and returns it unescaped. */
struct slice mask_take_step(struct slice *pointer, struct arena *a);

/* Which members are visible in a part that is shown with all that is inside. */
enum mask_extent {
    EXTENT_ALL,
    EXTENT_DECLARED,      /* by the newest version */
    EXTENT_ONCE_DECLARED, /* by any version, because the newest lacks the part */
};

/* What the versions say about a member. */
struct member_declarations {
    bool in_newest, in_any;
};

/* mask_step.c: what is known about one place of the values of one version. */
struct mask_state {
    const struct outline *own;   /* its type in that version */
    const struct outline **type; /* in all versions, sorted by ID */
    size_t types_n, types_cap;
    uint32_t *cursor; /* the next steps of the pointers that lead here, sorted */
    size_t cursors_n, cursors_cap;
    bool is_hidden, is_tagged;
    bool is_marked;      /* it is hidden, and not only by the pointer of a pseudonym */
    bool is_null_branch; /* of a union, so it holds no data */
    struct slice given;
    /* mask_listed.c sets the rest, and may set is_hidden. */
    uint32_t *listed; /* the next steps of the exact pointers that lead here, sorted */
    size_t listed_n;
    bool shows_all;                                  /* only marks and pseudonyms hide its parts */
    enum mask_extent extent;                         /* limits shows_all */
    bool is_unlisted, hides_scalar, hides_container; /* as in mask_edge, and so are: */
    bool is_closed, is_undeclared;
    uint32_t listed_since;
    struct slice kind;
};

struct mask_stepper {
    const struct schema_mask *mask;
    struct arena temporary; /* owns the states */
    int64_t steps;          /* remaining; the results are incomplete below 0 */
};

struct mask_state mask_state_of_root(struct mask_stepper *k, const struct mask_version *v,
                                     uint32_t root);
/* `member` is one of the own type's, or NULL for a key that it does not list. A NULL `key` then
 * stands for all keys that no version and no pointer names. */
struct mask_state mask_state_of_member(struct mask_stepper *k, const struct mask_state *from,
                                       const struct outline_member *member, struct slice key);
struct mask_state mask_state_of_item(struct mask_stepper *k, const struct mask_state *from);
struct mask_state mask_state_of_branch(struct mask_stepper *k, const struct mask_state *from,
                                       const struct outline_member *branch);
/* For each member of the own type, whether any version gives it this name. It is temporary. */
const bool *mask_members_named(struct mask_stepper *k, const struct mask_state *from,
                               struct slice name);
/* Might something inside be hidden? */
bool mask_state_is_live(const struct schema_mask *m, const struct mask_state *s);

/* mask_declared.c: what a schema declares. */

/* Is it a map, whose entries all count as declared? An object that also lists members is none. */
bool mask_type_is_map(const struct outline *t);
/* Can it have members, of which the schema says nothing at all? */
bool mask_type_is_free_form(const struct outline *t);
/* Does `*` stand for the members that the type does not list? */
bool mask_wildcard_takes_others(const struct outline *t);
/* The extent of two asterisks that stand directly at this place. */
enum mask_extent mask_extent_at(const struct schema_mask *m, const struct mask_state *s);
/* Does the member of `from` count as declared? */
bool mask_is_declared(const struct schema_mask *m, const struct mask_state *from,
                      struct member_declarations found);
/* Do the members count as declared that no version lists? */
bool mask_declares_entries(const struct schema_mask *m, const struct mask_state *s);

/* mask_listed.c: these complete a state `s` that the marks have been applied to. */
void mask_list_root(struct mask_stepper *k, struct mask_state *s);
void mask_list_member(struct mask_stepper *k, const struct mask_state *from,
                      const struct outline_member *member, struct slice key, bool is_declared,
                      struct mask_state *s);
void mask_list_item(struct mask_stepper *k, const struct mask_state *from, struct mask_state *s);
void mask_list_branch(struct mask_stepper *k, const struct mask_state *from,
                      const struct outline_member *branch, struct mask_state *s);
/* Are the names of the members that the own type does not declare hidden? */
bool mask_hides_keys(const struct mask_stepper *k, const struct mask_state *s);
/* Like mask_take_step. */
struct listed_step mask_take_listed(struct slice *pointer, struct arena *a);

/* mask_query.c: a type with its edge, or without one if nothing in it is hidden. */
struct walk_position {
    const struct outline *type;
    const struct mask_edge *edge;
};
/* Appends a slash and the escaped name. */
void mask_add_step(struct bytes *pointer, struct slice name);
/* A union's branch is named only where that tells it from another one that has parts. */
bool mask_names_branches(const struct outline *t);

/* mask_compile.c: never NULL. It lives as long as the mask. */
const struct mask_plan *mask_plan_of(const struct schema_mask *m, const struct mask_version *v,
                                     uint32_t root);
void mask_plan_free(struct mask_plan *p); /* NULL is allowed */

#endif
