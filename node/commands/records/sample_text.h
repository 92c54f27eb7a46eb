/* Finds a value in a text that may repeat it in another case, or with escapes. */
#ifndef COMMANDS_SAMPLE_TEXT_H
#define COMMANDS_SAMPLE_TEXT_H

#include "base/arena.h"

enum { SAMPLE_FORMS_MAX = 4 }; /* the text, and up to three levels of escapes undone */

struct sample_forms {
    struct slice form[SAMPLE_FORMS_MAX];
    size_t n;
};

/* In lower case, and with a space for each plus sign. The results are in `a`. */
struct slice sample_fold(struct slice text, struct arena *a);
struct sample_forms sample_forms_of(struct slice text, struct arena *a);
bool sample_forms_contain(const struct sample_forms *forms, struct slice folded);

#endif
