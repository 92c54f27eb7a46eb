/* The Python module of one topic, while it is being generated. */
#ifndef GENERATE_MODULE_H
#define GENERATE_MODULE_H

#include "base/json.h"
#include "base/map.h"
#include "generate/names.h"

/* A class that was generated for a node of a schema. */
struct module_class {
    uint32_t node;
    struct slice name, full_name; /* the latter is Avro's */
    struct module_class *next;
    size_t start, end; /* in the module's text */
    /* By these, sharing.h compares it. */
    struct slice identity;             /* the name of its type */
    const struct module_class *parent; /* NULL if that name is its own, and not a member's */
    uint64_t shape;
    struct slice types; /* of its fields */
};

struct module {
    struct arena *arena;
    struct names classes;
    struct module_class *made; /* the latest first */
    struct bytes text;         /* source of the classes */
    /* The imports that it needs. */
    bool any, literal, class_var, date, datetime, decimal, field, runtime, uuid;
    bool has_narrowed;    /* a member has a constant in place of its envelope's type */
    bool models;          /* pydantic models (models.h) instead of dataclasses */
    const char *codec;    /* with models: the variable that has the schema's codec */
    struct map *shared;   /* the package's classes (sharing.h) */
    struct bytes imports; /* of the modules that declare some of its classes */
    bool has_shared;      /* some of the standard imports may then be unused */
};

/* Returns the value of a field such as key.partitioner in the Topic document `contract`: the one
 * that it states, or else that of its policy_defaults, or else JSON_NONE. */
uint32_t topic_field(const struct json_doc *doc, uint32_t contract, const char *group,
                     const char *name);

/* Builds a union type annotation such as "str | None". Zero-initialize. */
enum { CHOICES_MAX = 32 };
struct choices {
    struct slice item[CHOICES_MAX];
    size_t n;
    bool any; /* too many members, or one of them is Any */
};
void choices_add(struct choices *c, const char *type);
const char *choices_type(struct choices *c, struct module *m);
/* Returns the union of the type and None. */
const char *type_or_none(const char *type, struct module *m);

/* Takes the next name that is outside the string literals of a type. */
bool type_next_word(struct slice *rest, struct slice *word);
/* Adds the imports that an annotation needs. */
void module_use(struct module *m, const char *type);

/* Chooses the name of a new class, and adds it to m->made. */
struct module_class *class_open(struct module *m, uint32_t node, struct slice hint,
                                struct slice full_name);
/* Adds the class's finished text to the module's. Frees the text and the types of its fields. */
void class_close(struct module *m, struct module_class *c, struct bytes *text, struct bytes *types);
/* Writes the start of a class. base: the class that it extends, or NULL. */
void class_begin(struct module *m, struct bytes *out, struct slice name, const char *base,
                 struct slice about);
/* standard: the default value as Python source; NULL if the field is required. */
void class_field(struct module *m, struct bytes *out, struct names *scope, struct slice name,
                 const char *type, const char *standard, struct slice about);
/* Writes an optional field that new instances have with this literal, and records only if they say
 * so. */
void class_constant(struct module *m, struct bytes *out, struct names *scope, struct slice name,
                    const char *type, const char *literal, struct slice about);

/* python_json.c, python_avro.c: returns the type of a schema's values and adds its classes to
 * the module. hint: the name to use if the schema has none. */
const char *type_of_json(struct module *m, const struct json_doc *schema, struct slice hint);
/* Also stores the type of each node that has one in `known`, which must be zeroed. */
const char *types_of_json(struct module *m, const struct json_doc *schema, struct slice hint,
                          const char **known);
const char *type_of_avro(struct module *m, const struct json_doc *schema, struct slice hint);

#endif
