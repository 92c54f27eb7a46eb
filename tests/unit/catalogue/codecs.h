/* Every codec of state.def and messages.def, through the functions that the product calls. */
#ifndef TEST_CATALOGUE_CODECS_H
#define TEST_CATALOGUE_CODECS_H

#include "catalogue/catalogue.h"

struct codec_run {
    struct catalogue *catalogue; /* its rows of meta are overwritten */
    struct arena arena;
    struct bytes out;
};

struct codec {
    const char *name;
    /* Decodes `in` and appends it to run->out encoded again. Appends nothing if it is rejected.
     * With in.p NULL, it encodes an example whose fields have distinct values. */
    void (*recode)(struct codec_run *run, struct slice in);
};

extern const struct codec codecs[]; /* the last has no name */
enum { CODECS_OF_0_4_0 = 25 };      /* these come first */

#endif
