/* The field tables: one row per field of a document, in the order in which documents are written.
 * Parsing, defaults, writing, comparing and docs/reference/contracts.md all follow from them, so a
 * field cannot be accepted and forgotten. Internal to the room and to policy_docs. */
#ifndef POLICY_FIELDS_H
#define POLICY_FIELDS_H

#include "policy/contract.h"
#include "policy/plan_code.h"

enum field_type {
    FIELD_NAME,        /* struct slice: [A-Za-z0-9._-], not "." or ".." */
    FIELD_TEXT,        /* struct slice */
    FIELD_BOOL,        /* bool */
    FIELD_TRISTATE,    /* int32_t: -1 unset, 0, 1 */
    FIELD_CHOICE,      /* an enum, by name; 0: unset when the default is null */
    FIELD_CHOICE_BOOL, /* a bool, by name */
    FIELD_CHOICE_TEXT, /* struct slice, one of the names */
    FIELD_INT,         /* int32_t */
    FIELD_DURATION,    /* int64_t milliseconds; -1: forever, or unset when the default is null */
    FIELD_SIZE,        /* int64_t bytes; -1: unlimited, or unset when the default is null */
    FIELD_TIME,        /* int64_t milliseconds since the epoch; 0: none */
    FIELD_LIST,        /* struct name_list of texts */
    FIELD_CHOICES,     /* struct name_list, each one of the names */
    FIELD_PATTERN,     /* struct slice: a regular expression (PCRE2) */
    FIELD_SOURCE,      /* struct slice: a text, or JSON in place */
    FIELD_SOURCES,     /* struct name_list of such */
    FIELD_TAGS,        /* struct name_list of names at offset, of values at offset2 */
    FIELD_VALUES,      /* the same, and the values are JSON texts */
    FIELD_PUBLIC_KEY,  /* 32 bytes, base64url */
    FIELD_KEYS,        /* struct producer_key *, count at offset2 */
    FIELD_RULES,       /* struct rule_list */
    FIELD_READS,       /* struct producer_reads */
    FIELD_REPLIES,     /* struct producer_replies */
    FIELD_WITH,        /* struct reply_topics: each a name, or a map */
    FIELD_MAP,         /* the fields of `members`, whose offsets are in the same struct */
    FIELD_NOT_BUILT,   /* has a name already, refused by it */
};

struct field_choice {
    const char *name;
    int value;
    bool built;
    const char *about;
};

struct field {
    const char *path; /* dotted, at most two parts; a group's fields stand together */
    enum field_type type;
    uint16_t offset, offset2;
    const struct field_choice *choices; /* ends with a NULL name */
    int64_t least, most;                /* of a number; of a text, list or name its length */
    uint32_t item_most;                 /* longest item of a list, in bytes */
    const char *standard; /* the default as text; "null": unset; NULL: the field is required */
    const char *about;    /* one or two sentences for the reference */
    /* What else parse.c asks of the text, or of each item, as document_describe tells it: a regular
     * expression of JSON Schema, or NULL. */
    const char *form;
    const char *third;   /* of a tristate: a word besides true and false, stored as 2; or NULL */
    bool repeats;        /* of a list: an item may stand in it twice */
    bool or_date;        /* of a time: it can also be a date, as in deprecation.h */
    bool keeps_empty;    /* of a list: an empty one has an `item`, and differs from none */
    bool may_be_forever; /* of a duration that can also be unset: CONTRACT_PAST_FOREVER */
    bool later;          /* came after the first release: written only when it is set */
    /* Of a Topic: does `standard` apply to this contract? NULL: always. */
    bool (*applies)(const struct contract *c);
    /* Of a Topic: the value where `standard` does not apply, and where a complete text lacks the
     * field. NULL: it is `standard`. Any other value is written. */
    const char *otherwise;
    /* Of a map. If it may be `off` instead, that sets the bool at offset. */
    const struct field_table *members;
    bool may_be_off;
};

struct field_table {
    const char *title; /* "Topic" */
    const char *about;
    const struct field *field;
    size_t n;
};

enum { FIELDS_MAX = 96, DOCUMENT_ERRORS_MAX = 100 };

_Static_assert(FIELDS_MAX <= sizeof(struct field_set) * 8, "a set has a bit for each field");

static inline void field_set_add(struct field_set *set, size_t index)
{
    set->word[index / 64] |= UINT64_C(1) << index % 64;
}

static inline void field_set_remove(struct field_set *set, size_t index)
{
    set->word[index / 64] &= ~(UINT64_C(1) << index % 64);
}

static inline bool field_set_has(struct field_set set, size_t index)
{
    return (set.word[index / 64] >> index % 64 & 1) != 0;
}

const struct field_table *field_table_of(enum document_kind kind);
/* The row of a Topic's field, such as "retention.time". NULL if there is none. */
const struct field *contract_field(const char *path);
size_t contract_field_index(const struct field *f);

static inline bool contract_states(const struct contract *c, const struct field *f)
{
    return field_set_has(c->stated, contract_field_index(f));
}

/* The numbers of replicas, whose defaults depend on the cluster. */
static inline bool field_is_count(struct slice path)
{
    return slice_eq_str(path, "replicas") || slice_eq_str(path, "min_insync_replicas");
}

extern const struct field_table team_table, producer_table;
extern const struct field_table grant_table, quota_table, webhook_table, link_table;
extern const struct field_table link_tls_table, link_login_table;
extern const struct field_table reply_table, reply_topic_table;
const struct field_table *field_table_keys(void); /* an element of a Producer's keys */
const struct field_table *field_table_rules(void);
const struct field_table *field_table_reads(void); /* an element of a Producer's reads */

/* Is it the table of a whole document, which has a `kind`? */
static inline bool field_table_has_kind(const struct field_table *t)
{
    return t != field_table_keys() && t != field_table_rules() && t != field_table_reads() &&
           t != &link_tls_table && t != &link_login_table && t != &reply_table &&
           t != &reply_topic_table;
}

#endif
