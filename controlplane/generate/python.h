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
    struct arena arena; /* owns the files */
    struct generated_file *file;
    size_t files_n;
    struct bytes notes; /* lines with caveats for the user; not in the arena */
    size_t topics_n;
};

/* documents: an array in the format of `writ apply`; only topics are used. package: the package
 * name, which is converted to a valid Python name. Free the result with generated_free. */
void generate_python(const struct json_doc *documents, struct slice package, struct generated *out);
/* Whether a file of this name in a package belongs to its runtime, now or in a package that an
 * earlier release has generated. Such files carry no mark by which to recognize them. */
bool generated_is_runtime_file(const char *name);
/* Adds the lines, each after the topic's name. */
void generated_note(struct generated *g, struct slice topic, struct slice lines);
/* Adds a note if the Topic document has keys, but leaves their partitions to each sender. */
void generated_note_partitioner(struct generated *g, const struct json_doc *doc, uint32_t contract);
/* Writes the arguments of Topic, in both kinds of package, for the rules of the contract `k` that
 * are checked before a record is sent. */
void generated_put_record_rules(const struct json_doc *doc, uint32_t k, struct arena *a,
                                struct bytes *out);
void generated_free(struct generated *g);

#endif
