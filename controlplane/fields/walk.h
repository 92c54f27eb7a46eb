/* The state of a walk through a schema, and the functions that make the rows of the table. */
#ifndef FIELDS_WALK_H
#define FIELDS_WALK_H

#include "fields/fields.h"
#include "protobuf/protobuf.h"
#include "schema/json_targets.h"

/* Shared types can multiply, so the list and the work are bounded. */
enum { FIELDS_DEPTH_MAX = 32, FIELDS_STEPS_MAX = 100000 };
/* The budget of a walk in a node. A unit of work is about one comparison. Whatever reads a text
 * must either count its length or copy all of it to the arena, each time that it does so. */
enum { FIELDS_WORK_MAX = 50000000, FIELDS_BYTES_PER_UNIT = 16, FIELDS_MEMORY_MAX_BYTES = 32 << 20 };

struct fields {
    struct slice schema;
    struct proto_message *message; /* of Protobuf; the other formats have `doc` */
    struct fields_row *row;        /* of the table */
    bool partial;                  /* a limit was reached */
    bool has_budget;
    size_t n, steps, depth, work;
    struct arena arena;
    struct json_doc doc;
    struct json_targets targets; /* of a JSON Schema */
    struct {
        const void *type;
        const char *path;
    } open[FIELDS_DEPTH_MAX];
};

/* Counts work. Returns false once the budget is spent, and from then on every object and array of
 * f->doc appears to be empty. */
bool fields_spend(struct fields *f, size_t work);
/* The schema that the node's $ref or $dynamicRef names, or JSON_NONE. */
uint32_t fields_json_target(struct fields *f, uint32_t node);
/* The definition of a type that is given by its name, or else the node itself. */
uint32_t fields_avro_definition(struct fields *f, uint32_t node);

/* For the per-format code. A path looks like "lines[].sku"; the path of the whole value is "". */
void fields_of_json(struct fields *f);
void fields_of_avro(struct fields *f);
void fields_of_protobuf(struct fields *f);

void fields_add(struct fields *f, const char *path, const char *type, const char *required,
                const char *details);
const char *fields_path(struct fields *f, const char *parent, const char *name);
/* Joins two texts, either of which may be empty. */
const char *fields_join(struct fields *f, const char *a, const char *separator, const char *b);
/* A JSON value of f->doc as compact text; "" for JSON_NONE. */
const char *fields_literal(struct fields *f, uint32_t node);
/* A string member of an object of f->doc, on one line; "" if there is none. */
const char *fields_text(struct fields *f, uint32_t node, const char *name);
uint32_t fields_member(struct fields *f, uint32_t node, const char *name);
uint32_t fields_member_slice(struct fields *f, uint32_t object, struct slice name);
bool fields_string_is(struct fields *f, uint32_t node, const char *text);
/* Counts one step of work. Returns false at the limit. */
bool fields_step(struct fields *f);
/* Starts listing the fields of a type. Returns false at a limit, or if the type contains itself,
 * which is noted in the last row. After true, call fields_leave. */
bool fields_enter(struct fields *f, const void *type, const char *path);
void fields_leave(struct fields *f);

/* The elements of an array, or the member names of an object, whose values are at `i + 1`. */
uint32_t fields_first(struct fields *f, uint32_t parent, enum json_type type);
uint32_t fields_next(struct fields *f, uint32_t parent, uint32_t i);
#define FIELDS_EACH(f, i, parent, type)                                                            \
    for (uint32_t i = fields_first(f, parent, type); (i) != JSON_NONE;                             \
         (i) = fields_next(f, parent, i))

#endif
