#include "catalogue/features.h"

#include "catalogue/view.h"

static const struct feature_row rows[FEATURES] = {
#define FEATURE(name, level, word, description) {VIEW_LEVEL_##level, word, description},
#include "catalogue/features.def"
#undef FEATURE
};

const struct feature_row *feature_row(enum feature feature)
{
    return &rows[feature];
}

enum feature feature_of_word(const char *word)
{
    enum feature f = 0;
    while (f < FEATURES && !(rows[f].word && strcmp(rows[f].word, word) == 0))
        f++;
    return f;
}

bool view_allows(const struct view *v, enum feature feature)
{
    return rows[feature].level <= VIEW_LEVEL_LIVE || v->level >= rows[feature].level;
}
