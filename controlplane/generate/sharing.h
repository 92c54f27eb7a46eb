/* Declares equal classes once in a package. The module of the first topic that has a class declares
 * it, and later modules have an assignment in its place, so their imports form no cycle.
 *
 * Two classes are equal if they have the same name and shape, and so do all classes that their
 * fields lead to. A class without a name of its own is named after its place in its parent. */
#ifndef GENERATE_SHARING_H
#define GENERATE_SHARING_H

#include "generate/module.h"

/* Call it when the module has the classes of its schemas. */
void sharing_apply(struct module *m, struct slice module_name);

#endif
