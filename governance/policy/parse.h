/* Internal to the room: what parse.c (the walk over members) and value.c (one field's value) share.
 */
#ifndef POLICY_PARSE_H
#define POLICY_PARSE_H

#include "policy/fields.h"

/* The fields that were rejected only because the contract's other fields give them no meaning. */
struct meaningless {
    const char *pointer[32];
    size_t n;
};

struct parse {
    const struct json_doc *doc;
    struct arena *arena; /* the document's; owns every text that is kept */
    struct document_errors *errors;
    bool cut;                        /* schema and examples stand elsewhere */
    struct meaningless *meaningless; /* may be NULL */
};

enum { POINTER_MAX = sizeof((struct document_error *)0)->pointer };

/* out = parent + "/" + name, escaped (RFC 6901) and cut at the end of out. */
void pointer_child(char out[POINTER_MAX], const char *parent, struct slice name);
void pointer_item(char out[POINTER_MAX], const char *parent, uint32_t index);

void parse_invalid(struct parse *p, const char *pointer, const char *what);
void check_each(struct parse *p, const char *pointer, const struct name_list *list,
                bool (*is_valid)(struct slice item), const char *why);
bool field_name_valid(struct slice s);

void parse_set_default(struct parse *p, const struct field *f, void *base);
void parse_set_field(struct parse *p, const struct field *f, void *base, const char *pointer,
                     uint32_t node);
/* A string as its text; any other value as its JSON. */
struct slice parse_source(struct parse *p, uint32_t node);
/* A whole object by its table; base is the struct, node an object. */
void parse_fields(struct parse *p, const struct field_table *t, void *base, uint32_t node,
                  const char *pointer);

/* The same for only the fields that the object has. */
void parse_some_fields(struct parse *p, const struct field_table *t, void *base, uint32_t node,
                       const char *pointer);
/* document_parse, which also fills *meaningless. */
struct document *document_parse_noting(const struct json_doc *doc, uint32_t node,
                                       struct meaningless *meaningless,
                                       struct document_errors *errors);

/* defaults.c */
void defaults_read(struct parse *p, uint32_t node, struct policy *policy);
void defaults_check_stored(struct parse *p, struct contract *c);
/* grant_check.c */
void check_grant(struct parse *p, struct grant *g); /* sets operations */
void check_quota(struct parse *p, const struct quota *q);
/* reply_check.c */
void check_replies(struct parse *p, const struct producer_replies *replies);
/* webhook_check.c */
void check_webhook(struct parse *p, const struct webhook *w);
void check_destinations(struct parse *p, const struct destination_rules *rules);
/* link_check.c */
void check_link(struct parse *p, struct link_document *l); /* sets the default of groups */

/* The contract's fields that travel as a tag. */
void later_read(struct parse *p, struct contract *c);
/* Checks the group `once`, and sets what was left out of it (once.c). */
void once_read(struct document_errors *errors, struct contract *c);

#endif
