/* The feature gate for rolling upgrades. Anything that an older node could not read or would handle
 * differently is a row of features.def, and waits until the cluster has reached the row's level. */
#ifndef CATALOGUE_FEATURES_H
#define CATALOGUE_FEATURES_H

#include "base/slice.h"

#include <stdbool.h>

/* The controller raises the cluster level when all nodes have reported that they support it. */
enum view_level {
    VIEW_LEVEL_FIRST,   /* release 0.1.0 */
    VIEW_LEVEL_ONCE,    /* release 0.2.0 */
    VIEW_LEVEL_THIRD,   /* release 0.3.0 */
    VIEW_LEVEL_FOURTH,  /* release 0.4.0 */
    VIEW_LEVEL_FIFTH,   /* release 0.5.0 */
    VIEW_LEVEL_SIXTH,   /* release 0.6.0 */
    VIEW_LEVEL_SEVENTH, /* release 0.7.0 */
    VIEW_LEVEL_EIGHTH,  /* release 0.8.0 */
    /* The lowest level of a running cluster. Lower ones occur only in stored data. */
    VIEW_LEVEL_LIVE = VIEW_LEVEL_SEVENTH,
    VIEW_LEVEL_LAST = VIEW_LEVEL_EIGHTH,
};

/* The release that introduced the level, such as "0.3.0". */
const char *level_release(enum view_level level);
/* The level of a release "MAJOR.MINOR.PATCH". A later release has VIEW_LEVEL_LAST. Returns false,
 * and leaves *out unchanged, for any other text. */
bool level_of_release(struct slice release, enum view_level *out);

enum feature {
#define FEATURE(name, level, description) FEATURE_##name,
#include "catalogue/features.def"
#undef FEATURE
    FEATURES
};

struct feature_row {
    enum view_level level;
    const char *description;
};

const struct feature_row *feature_row(enum feature feature);

struct view;

/* Has the cluster reached the feature's level? Decisions use plan_needs instead. */
bool view_allows(const struct view *v, enum feature feature);

#endif
