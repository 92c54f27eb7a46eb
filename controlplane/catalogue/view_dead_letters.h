/* Finds a group's dead-letter topic, which may have a fallback name (policy/dead_letters.h). */
#ifndef CATALOGUE_VIEW_DEAD_LETTERS_H
#define CATALOGUE_VIEW_DEAD_LETTERS_H

#include "catalogue/view.h"
#include "policy/dead_letters.h"

/* `group` is not escaped. Returns NULL if there is none. */
const struct view_topic *view_dead_letters(const struct view *v, struct slice topic,
                                           struct slice group);

#endif
