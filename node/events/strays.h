/* Follows the places of personal.subjects through renamed fields, and collects a record's strays:
 * the parts that no schema version explains, where a place has led to no ID. A person's ID may be
 * in them (docs/internals/erasure.md). Places are given as indexes of the selected items. */
#ifndef EVENTS_STRAYS_H
#define EVENTS_STRAYS_H

#include "base/json.h"
#include "catalogue/view.h"
#include "policy/masks/subjects.h"
#include "schema/field_names.h"

/* Zero-initialize it. */
struct strays {
    struct stray {
        struct slice text; /* a string, or JSON */
        uint64_t places;   /* as bits */
    } * item;
    size_t n, cap; /* set n to 0 for each record */
    /* The rest is private. */
    const struct view *view;
    const struct view_topic *origin;
    const struct subject_items *subjects;
    struct arena arena;
    struct field_names *names; /* for each place, once they are needed */
    struct stray_miss {
        uint32_t node;
        size_t place, step;
    } * miss;
    size_t misses_n, misses_cap;
};
void strays_free(struct strays *s);
/* Borrows all three. */
void strays_select(struct strays *s, const struct view *v, const struct view_topic *origin,
                   const struct subject_items *subjects);
/* Changes `digest` by the other names that the contract's places have. */
uint64_t strays_digest(const struct view *v, const struct view_topic *origin, uint64_t digest);

/* The member of the object that is the step's field under another name, or JSON_NONE. */
uint32_t strays_find_renamed(struct strays *s, const struct json_doc *doc, struct stray_miss at);
void strays_add(struct strays *s, struct slice text, uint64_t places); /* borrows the text */
/* The step at this offset of the place's pointer selects nothing in the node. */
void strays_note_miss(struct strays *s, struct stray_miss at);
/* Ends a document. The misses of the `wanted` places become strays, whose texts are in `a`. */
void strays_settle(struct strays *s, const struct json_doc *doc, uint64_t wanted, struct arena *a);

bool stray_is_blank(const struct json_doc *doc, uint32_t node); /* null, "", [] or {} */

static inline bool stray_may_be_json(struct slice text)
{
    return text.n > 1 && (text.p[0] == '{' || text.p[0] == '[' || text.p[0] == '"');
}

#endif
