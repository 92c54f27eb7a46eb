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

/* Who wrote the text. Only in a file do omitted fields get today's defaults. */
enum parse_form {
    PARSE_FILE,
    PARSE_RESPONSE,
    PARSE_STORED,
    PARSE_VERBATIM, /* a stored text that is to be written again as it was */
};

/* The member of a stored contract that has today's defaults, in the spelling of release 0.7.0. */
#define STORED_MARKER_NAME  "edition"
#define STORED_MARKER_VALUE "2027"

/* "source=append", "past=7d", or both, separated by a space. Releases before 0.8.0 could store the
 * group `timestamp` as this tag. */
#define TIMESTAMP_TAG "writ.timestamp"

static inline bool contract_has_timestamp(const struct contract *c)
{
    return c->timestamp.source != TIMESTAMP_UNSET || c->timestamp.past_ms >= 0;
}

struct parse {
    const struct json_doc *doc;
    struct arena *arena; /* the document's; owns every text that is kept */
    struct document_errors *errors;
    enum parse_form form;
    bool cut;                        /* schema and examples stand elsewhere */
    struct slice schema;             /* with `cut`: see document_parse_cut */
    struct meaningless *meaningless; /* may be NULL */
    int32_t default_replicas;        /* 0: as in the field table */
    bool has_marker;                 /* a result */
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
/* Gives the field a value that is spelled as `standard` is. */
void parse_set_text(struct parse *p, const struct field *f, void *base, const char *text);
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
/* Reads a document as `how` says, whose arena is ignored. */
struct document *parse_document(const struct parse *how, uint32_t node);

/* defaults.c */
void defaults_read(struct parse *p, uint32_t node, struct policy *policy);
void defaults_check_stored(struct parse *p, struct contract *c);
/* Removes the entries of `policy_defaults` that supply nothing any more. */
void defaults_prune(struct contract *c);
/* The JSON that `policy_defaults` has for a field. Empty: none. */
struct slice contract_default_entry(const struct contract *c, const char *path);
/* kept_values.c */
void kept_values_read(struct parse *p, struct contract *c);
/* Is this entry of `policy_defaults` an earlier default? Does the contract have another value? */
bool kept_value_is_entry(struct slice path, struct slice json);
bool kept_value_has_ended(const struct contract *c, struct slice path, struct slice json);
/* removed_fields.c */
bool removed_field_is(const struct field_table *t, struct slice name);
void removed_field_read(struct parse *p, const struct field_table *t, struct slice name,
                        const char *pointer, uint32_t node);
void timestamp_tag_read(struct parse *p, struct contract *c);
/* write.c */
/* A later field is left out while it is unset, unless a file would then get its default. */
bool field_is_written(const struct field *f, const void *base);
void field_write_value(const struct field *f, const void *base, struct bytes *out);
void write_contract_fields(const struct document *d, struct field_set fields, struct bytes *out);
/* A contract that was read as PARSE_VERBATIM, as the release that stored it would show it. */
void write_verbatim(const struct document *d, struct bytes *out);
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

/* Checks the group `once`, and sets what was left out of it (once.c). */
void once_read(struct document_errors *errors, struct contract *c);
int64_t once_default_window_ms(const struct contract *c);
/* Gives a file without `once` that requires signatures one that spans its partitions, unless the
 * `stored` contract (which may be NULL) has done without. */
void once_cover_signatures(struct contract *now, const struct contract *stored);
/* Where a file omits once.window or once.replay, a topic keeps the default of earlier releases. */
void once_keep_earlier_defaults(struct contract *now, const struct contract *stored,
                                bool omits_window, bool omits_replay);

#endif
