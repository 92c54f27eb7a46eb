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

/* Releases 0.2.0 to 0.4.0 and later ones differ in the names that pydantic writes, and in whether
 * the Consumer confirms the last record of a loop. For 0.6, see module.keeps_0_5. 0.7 declares
 * equal types once (sharing.h).
 *
 * 0.4.0 and 0.5.0 are exact: they give the results of those releases. 0.4 and 0.5 are what release
 * 0.6.0 generated for them, which also has most of that release's additions (module.is_exact). */
enum python_behaviour {
    PYTHON_BEHAVIOUR_0_4_0,
    PYTHON_BEHAVIOUR_0_4,
    PYTHON_BEHAVIOUR_0_5_0,
    PYTHON_BEHAVIOUR_0_5,
    PYTHON_BEHAVIOUR_0_6,
    /* That of an empty directory: 0.6, except that it delivers unknown messages, which programs of
     * release 0.5.0 expect. It never changes, because many builds start from one. A change of
     * results needs a new behaviour, which only --behaviour selects. */
    PYTHON_BEHAVIOUR_DEFAULT,
    PYTHON_BEHAVIOUR_0_7,
    PYTHON_BEHAVIOURS
};

/* A second file with the text of _behaviour.py, which older commands neither replace nor remove. */
#define PYTHON_BEHAVIOUR_COPY "_behaviour.txt"

/* Such as "0.5". The default has no name of its own, and gives "0.6". */
const char *python_behaviour_name(enum python_behaviour behaviour);
/* Returns 0.4 for 0.4.0, 0.5 for 0.5.0, and any other behaviour itself. */
enum python_behaviour python_behaviour_extended(enum python_behaviour behaviour);
bool python_behaviour_is_exact(enum python_behaviour behaviour);
/* Returns the text of the package's _behaviour.py. */
struct slice python_behaviour_file(enum python_behaviour behaviour, struct arena *a);

/* Returns the text of a file such as "contracts/_writ.py", or an empty slice if there is none. The
 * text must stay valid until python_behaviour_find returns. */
typedef struct slice python_read_fn(void *context, const char *path);

/* Returns the behaviour of the existing package of this name, or the default if there is none. If
 * the command of release 0.6.0 has replaced that with its nearest one, returns the earlier
 * behaviour and sets *is_restored. */
enum python_behaviour python_behaviour_find(struct slice package, python_read_fn *read,
                                            void *context, bool *is_restored);

/* documents: an array in the format of `writ apply`; only topics are used. package: the package
 * name, which is converted to a valid Python name. Free the result with generated_free. */
void generate_python(const struct json_doc *documents, struct slice package,
                     enum python_behaviour behaviour, struct generated *out);
/* Adds the lines, each after the topic's name. */
void generated_note(struct generated *g, struct slice topic, struct slice lines);
/* Adds a note if the Topic document has keys, but leaves their partitions to each sender. */
void generated_note_partitioner(struct generated *g, const struct json_doc *doc, uint32_t contract);
void generated_free(struct generated *g);

#endif
