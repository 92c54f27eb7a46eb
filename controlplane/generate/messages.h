/* Gives each message that a contract lists (schema/messages.h) a class with the message's name.
 *
 * The classes are first generated under the names that the schema alone gives them, which released
 * programs use. They are renamed in the finished text, and the former names remain as aliases. */
#ifndef GENERATE_MESSAGES_H
#define GENERATE_MESSAGES_H

#include "base/map.h"
#include "generate/module.h"
#include "schema/messages.h"

struct message {
    struct slice name, place;
    uint32_t headers;  /* an object in the list, or JSON_NONE */
    uint32_t node;     /* of its JSON Schema, behind references */
    const char *type;  /* of its values; NULL: not known */
    bool is_foreign;   /* the class is protoc's, which cannot be renamed or extended */
    struct slice own;  /* its name in the module */
    bool is_subclass;  /* `own` extends `type` */
    const char *extra; /* further arguments of its declaration */
};

struct messages {
    struct module *m;
    struct json_doc list;
    struct message item[SCHEMA_MESSAGES_MAX];
    size_t n;
    bool is_json;
    struct nested_class *nested; /* the classes within messages */
    struct bytes subtypes;       /* declarations of the branches that a discriminator selects */
    struct bytes types;          /* assignments for the messages that are no class of their own */
    struct bytes aliases;        /* assignments that are not subject to renaming */
    struct map renamed;          /* new names by former name */
    struct bytes notes;          /* lines for the user */
};

/* Reads the list from the Topic document's member SCHEMA_MESSAGES, or else from its schema. Always
 * call messages_finish. */
void messages_open(struct messages *ms, struct module *m, const struct json_doc *doc,
                   uint32_t contract);
/* In place of type_of_json and type_of_avro, for the values. */
const char *messages_type_of(struct messages *ms, const struct json_doc *schema, bool is_avro,
                             struct slice hint);
/* Says that the module has the Protobuf message `full_name` as `class_name`. */
void messages_bind(struct messages *ms, struct slice full_name, struct slice class_name);
/* Call it when the module has all its other classes. Shares them (sharing.h), chooses the names and
 * adds subclasses. Returns the expression for python/messages.py, or NULL if the type alone
 * identifies each message. */
const char *messages_declare(struct messages *ms, struct slice module_name);
/* Renames the classes in the module's whole text, appends the aliases, and frees `ms`. Returns
 * lines for the user, in the module's arena. */
struct slice messages_finish(struct messages *ms, struct bytes *text);

#endif
