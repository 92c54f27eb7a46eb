/* The contract field `personal` (struct personal in contract.h), which says where a topic's records
 * have personal data. */
#ifndef POLICY_PERSONAL_H
#define POLICY_PERSONAL_H

#include "policy/contract.h"
#include "policy/masks/shown.h"
#include "policy/masks/subjects.h"
#include "policy/trace/index.h"
#include "policy/verdict.h"

/* A masked record has this header. Its value is the name of the topic whose contract masked it. */
#define HEADER_MASKED "writ-masked"

enum {
    PERSONAL_FIELDS_MAX = 200,
    PERSONAL_TAGS_MAX = 32,
    PERSONAL_ITEM_MAX_BYTES = 256, /* of a field or a tag; before 0.5.0 also of a replacement */
    PERSONAL_REPLACEMENT_MAX_BYTES = 16384,
};

enum personal_place {
    PERSONAL_INVALID,
    PERSONAL_IN_VALUE,
    PERSONAL_IN_KEY,
    PERSONAL_IN_HEADER,
    PERSONAL_IN_ATTACHMENTS,
};

/* Parses an item of personal.fields: "/POINTER", "value", "key", "key/POINTER", "header:NAME" or
 * "attachments". *detail receives the JSON Pointer or the header's name, borrowed from the item. */
enum personal_place personal_item_parse(struct slice item, struct slice *detail);

/* The inverse for a pointer into the value: the empty one is "value". */
static inline struct slice personal_field_name(struct slice pointer)
{
    return pointer.n > 0 ? pointer : SLICE_LIT("value");
}

/* Is it marked, not listed in `show`, or replaced by a pseudonym? These three do not depend on the
 * mode: a label marks too. */
bool personal_marks_header(const struct personal *p, struct slice name);
bool personal_marks_key(const struct personal *p); /* also a part of it */
bool personal_marks_attachments(const struct personal *p);
/* Does `fields` or `pseudonyms` name the header, in any spelling? */
bool personal_names_header(const struct personal *p, struct slice name);

const char *personal_mode_name(enum personal_mode mode); /* "mask"; NULL if it is unstated */

/* Does this header say that the topic's contract has masked the record? */
static inline bool personal_is_masked_by(struct slice name, struct slice value, struct slice topic)
{
    return slice_eq(name, SLICE_LIT(HEADER_MASKED)) && slice_eq(value, topic);
}
/* Why the topic rejects such a record. */
void personal_masked_verdict(struct verdict *out);
/* True, with that verdict, if one of the headers says so. */
struct sign_header;
bool personal_rejects(struct slice topic, const struct sign_header *header, size_t n,
                      struct verdict *out);

/* The checks that need no schema. */
void personal_check(struct document_errors *errors, const struct contract *c);

/* c may be NULL. Masks also apply while the contract is not enforced. */
static inline bool contract_masks(const struct contract *c)
{
    return c && c->personal.mode == PERSONAL_MASK;
}

static inline bool contract_has_personal_data(const struct contract *c)
{
    return c && c->personal.mode >= PERSONAL_LABEL;
}

#endif
