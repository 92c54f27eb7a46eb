/* Generates a typed Python package from contracts: one module per topic with the classes of its
 * values, plus the runtime that they need (python/). Performs no I/O. */
#ifndef GENERATE_PYTHON_H
#define GENERATE_PYTHON_H

#include "base/arena.h"
#include "base/json.h"

struct generated_file {
    const char *path; /* "contracts/shop_orders.py" */
    struct slice text;
};

struct generated {
    struct arena arena; /* owns all fields below */
    struct generated_file *file;
    size_t files_n;
    const char **note; /* caveats to show to the user */
    size_t notes_n;
    size_t topics_n;
};

/* documents: an array in the format of `writ apply`; only topics are used. package: the package
 * name, which is converted to a valid Python name. Free the result with generated_free. */
void generate_python(const struct json_doc *documents, struct slice package, struct generated *out);
void generated_free(struct generated *g);

#endif
