/* JSON Schema (drafts 4, 6, 7, 2019-09, 2020-12): a schema text compiled once into an immutable
 * program, which any number of threads may run at the same time, each with its own scratch.
 *
 * Compiling resolves every $ref; what is not in the text or among the given references is refused,
 * nothing is ever fetched. Running recurses to a small fixed depth at most, allocates only until
 * the scratch has grown to the payloads at hand, and is bounded in steps, in memory and in regular
 * expression work. */
#ifndef JSON_PROGRAM_H
#define JSON_PROGRAM_H

#include "base/err.h"
#include "base/json.h"
#include "base/record_format.h"
#include "base/slice.h"

enum json_dialect {
    JSON_DIALECT_DEFAULT, /* what $schema says; without it 2020-12 */
    JSON_DRAFT_4 = 4,
    JSON_DRAFT_6 = 6,
    JSON_DRAFT_7 = 7,
    JSON_DRAFT_2019 = 8,
    JSON_DRAFT_2020 = 9,
};

struct json_compile_options {
    bool check_formats;        /* "format" asserts */
    bool bounded;              /* it may take JSON_COMPILE_STEPS */
    bool brief;                /* its patterns may have JSON_PATTERNS_BRIEF_BYTES */
    bool keeps_references;     /* a subschema that only has a $ref keeps its own rule */
    enum json_dialect dialect; /* of texts without $schema */
};

/* What a schema says that has no effect, or not the one that was meant. path is a JSON Pointer into
 * the schema. */
struct json_warning {
    struct slice path, message;
};

struct json_program;
struct json_scratch_run;

/* The row of this format in schema/schema.c. */
extern const struct record_format json_record_format;

/* A reference is named as $ref has it: by its $id, or by a URI, absolute or relative.
 * All slices are borrowed during the call only. On failure *problem and *err (each may be NULL)
 * say why: ERR_INVALID, or ERR_LIMIT for a limit of limits.h. */
int json_program_compile(struct slice text, const struct schema_reference *refs, size_t refs_n,
                         const struct json_compile_options *options, struct json_program **out,
                         struct schema_problem *problem, struct err *err);
void json_program_free(struct json_program *program);
/* The first few, owned by the program. */
size_t json_program_warnings(const struct json_program *program, const struct json_warning **list);
size_t json_program_warnings_omitted(const struct json_program *program, bool *is_exact);
/* Do releases before 0.5.0 reject the schema? */
bool json_program_is_newer(const struct json_program *program);
size_t json_program_size(const struct json_program *program); /* bytes of memory */

struct json_scratch_run *json_scratch_new(void);
void json_scratch_free(struct json_scratch_run *scratch);

/* Problems are stored in document order, up to max (0 is allowed: the verdict alone); *found says
 * how many. */
enum schema_verdict json_program_run(const struct json_program *program, struct slice payload,
                                     struct json_scratch_run *scratch,
                                     struct schema_problem *problems, size_t max, size_t *found);

/* A value of another format, which its reader has put here as the JSON that it stands for. What the
 * tape refers to must outlive the run. */
struct json_doc *json_scratch_tape(struct json_scratch_run *scratch);
enum schema_verdict json_program_run_tape(const struct json_program *program,
                                          struct json_scratch_run *scratch,
                                          struct schema_problem *problems, size_t max,
                                          size_t *found);

/* Is every value that is valid under `writer`, and has only members that it declares, valid under
 * `reader`? If not, or if that cannot be shown, *found, which may be NULL, gets the reasons.
 * With `strict`, the values may have any members. */
bool json_program_takes(const struct json_program *reader, const struct json_program *writer,
                        bool strict, struct schema_conflicts *found);
/* Does `newer` allow any value in a place where `older` says what a value is? Allowing further
 * types, such as null by anyOf, is not that. */
bool json_program_leaves_open(const struct json_program *newer, const struct json_program *older);

#endif
