/* Finds the features (features.def) that a document or a whole catalogue uses. A release cannot
 * read state that uses a feature above its level. */
#ifndef CATALOGUE_FEATURES_USED_H
#define CATALOGUE_FEATURES_USED_H

#include "catalogue/view.h"

struct feature_list {
    enum feature item[FEATURES];
    size_t n;
};

/* The features that are apparent without the document's schemas. */
struct feature_list document_features(const struct document *d);

/* As document_write, but without the defaults of fields that this level does not have. */
void document_write_at(const struct document *d, enum view_level level, struct bytes *out);

struct feature_use {
    enum view_level level;   /* VIEW_LEVEL_FIRST: there is none, and the other fields are zero */
    const char *description; /* static, as in features.def */
    const char *kind;        /* static: of the object that uses it */
    struct slice name;       /* of that object; borrowed from the view, and may be empty */
};

/* One of the features with the highest level in the state that a backup saves. Only features that
 * a user has chosen count. Takes time in proportion to the size of the catalogue. */
struct feature_use view_newest_feature(const struct view *v);
/* The same for a document that is not stored yet. `schema` is that of its values, and may be NULL.
 */
struct feature_use document_newest_feature(const struct document *d, const struct schema *schema);

#endif
