/* A schema as a list of fields, for `writ describe topic`. */
#ifndef CLI_FIELDS_H
#define CLI_FIELDS_H

#include "cli/internal.h"

/* Shared types can multiply, so the list and the work are bounded. */
enum { FIELDS_MAX = 500, FIELDS_DEPTH_MAX = 32, FIELDS_STEPS_MAX = 100000 };

struct fields {
    cJSON *rows;  /* objects with field, type, required and details */
    bool partial; /* a limit was reached */
    /* State of the walk. */
    size_t n, steps, depth;
    struct arena arena;
    struct json_doc doc;
    struct {
        const void *type;
        const char *path;
    } open[FIELDS_DEPTH_MAX];
};

/* format and type are the contract's. Returns false if the schema cannot be read. Call fields_free
 * in either case. */
bool fields_of_schema(struct fields *f, const char *format, struct slice schema, const char *type);
void fields_free(struct fields *f);

/* For the per-format code. A path looks like "lines[].sku"; the path of the whole value is "". */
void fields_of_json(struct fields *f);
void fields_of_avro(struct fields *f);
bool fields_of_protobuf(struct fields *f, struct slice schema, const char *type);

void fields_add(struct fields *f, const char *path, const char *type, const char *required,
                const char *details);
const char *fields_path(struct fields *f, const char *parent, const char *name);
/* Joins two texts, either of which may be empty. */
const char *fields_join(struct fields *f, const char *a, const char *separator, const char *b);
/* A JSON value of f->doc as compact text; "" for JSON_NONE. */
const char *fields_literal(struct fields *f, uint32_t node);
/* A string member of an object of f->doc, on one line; "" if there is none. */
const char *fields_text(struct fields *f, uint32_t node, const char *name);
uint32_t fields_member(const struct fields *f, uint32_t node, const char *name);
/* Counts one step of work. Returns false at the limit. */
bool fields_step(struct fields *f);
/* Starts listing the fields of a type. Returns false at a limit, or if the type contains itself,
 * which is noted in the last row. After true, call fields_leave. */
bool fields_enter(struct fields *f, const void *type, const char *path);
void fields_leave(struct fields *f);

/* The elements of an array, or the member names of an object, whose values are at `i + 1`. */
uint32_t fields_first(const struct fields *f, uint32_t parent, enum json_type type);
uint32_t fields_next(const struct fields *f, uint32_t parent, uint32_t i);
#define FIELDS_EACH(f, i, parent, type)                                                            \
    for (uint32_t i = fields_first(f, parent, type); (i) != JSON_NONE;                             \
         (i) = fields_next(f, parent, i))

#endif
