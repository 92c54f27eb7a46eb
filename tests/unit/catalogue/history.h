/* Random requests over a few names, most of which are accepted. */
#ifndef TEST_CATALOGUE_HISTORY_H
#define TEST_CATALOGUE_HISTORY_H

#include "help.h"

unsigned pick(struct world *w, unsigned n); /* from 0 to n - 1 */
struct request *random_request(struct world *w);

#endif
