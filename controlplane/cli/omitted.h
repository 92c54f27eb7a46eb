/* Reports on standard error what the lists of a response leave out. */
#ifndef CLI_OMITTED_H
#define CLI_OMITTED_H

#include "base/omissions.h"

void omitted_print(struct omissions *o); /* also frees the entries */
/* The response is a plan or a problem. */
void omitted_print_of_plan(struct slice response);

#endif
