#include "catalogue/features.h"

#include "catalogue/view.h"

static const char releases[][8] = {"0.1.0", "0.2.0", "0.3.0", "0.4.0",
                                   "0.5.0", "0.6.0", "0.7.0", "0.8.0"};
_Static_assert(sizeof releases / sizeof releases[0] == VIEW_LEVEL_LAST + 1,
               "name the release of the new level");

const char *level_release(enum view_level level)
{
    return releases[level];
}

bool level_of_release(struct slice release, enum view_level *out)
{
    if (release.n == 0 || release.p[0] < '0' || release.p[0] > '9')
        return false;
    enum view_level level = VIEW_LEVEL_FIRST;
    /* The patch number is ignored. */
    while (level < VIEW_LEVEL_LAST &&
           !slice_starts(release, slice_of(releases[level], strlen(releases[level]) - 1)))
        level++;
    *out = level;
    return true;
}

static const struct feature_row rows[FEATURES] = {
#define FEATURE(name, level, description) {VIEW_LEVEL_##level, description},
#include "catalogue/features.def"
#undef FEATURE
};

const struct feature_row *feature_row(enum feature feature)
{
    return &rows[feature];
}

bool view_allows(const struct view *v, enum feature feature)
{
    return v->level >= rows[feature].level;
}
