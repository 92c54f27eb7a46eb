/* A typed Python package from contracts: a module for each topic with the classes of its values,
 * and what they stand on (python/). Pure: documents in, files out. */
#ifndef GENERATE_PYTHON_H
#define GENERATE_PYTHON_H

#include "base/arena.h"
#include "base/json.h"

struct generated_file {
    const char *path; /* "contracts/shop_orders.py" */
    struct slice text;
};

struct generated {
    struct arena arena; /* owns all below */
    struct generated_file *file;
    size_t files_n;
    const char **note; /* what is not as one might expect, for people */
    size_t notes_n;
    size_t topics_n;
};

/* documents: an array of documents as `writ apply` takes them; all but topics are passed over.
 * package: what Python calls it; made legal. Free with generated_free. */
void generate_python(const struct json_doc *documents, struct slice package, struct generated *out);
void generated_free(struct generated *g);

#endif
