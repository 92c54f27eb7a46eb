/* What one caller may know of the catalogue. The permission to describe Producers, Grants and
 * Policies is not given by name, but these documents name topics, groups and transactional ids. A
 * caller sees a document if it concerns a name that the caller may describe. */
#ifndef CATALOGUE_VIEWER_H
#define CATALOGUE_VIEWER_H

#include "base/arena.h"
#include "catalogue/view.h"

struct viewer {
    struct access_question caller; /* its need and name are not used */
    access_function *allows;
    struct arena *arena;
    bool all_documents;
    /* For each position among the topics, how many before it are visible. Computed when needed. */
    uint32_t *visible_before;
};

enum visibility { VISIBLE_NOT, VISIBLE_PARTLY, VISIBLE_WHOLLY };

/* The slices and view of `caller`, and the arena, are borrowed for the viewer's lifetime. */
struct viewer viewer_of(const struct access_question *caller, access_function *allows,
                        struct arena *arena);
bool viewer_may(const struct viewer *s, struct access_need need, struct slice name);
bool viewer_is_member(const struct viewer *s, struct slice team);
bool viewer_sees_topic(const struct viewer *s, struct slice name);
/* Does the name, or a name with this prefix, belong to something that the caller may see? */
bool viewer_sees_pattern(struct viewer *s, enum access_resource resource, struct slice pattern);
enum visibility viewer_sees_document(struct viewer *s, const struct document *d);
/* A partly visible document without the hidden names. Borrows from d and the arena. */
struct document viewer_visible_part(struct viewer *s, const struct document *d);

#endif
