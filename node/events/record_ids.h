/* Extracts the IDs by which a trace finds a record: those in well-known headers and CloudEvents
 * attributes, and those that the contract's field `index` names. */
#ifndef EVENTS_RECORD_IDS_H
#define EVENTS_RECORD_IDS_H

#include "catalogue/view.h"
#include "policy/trace/index.h"
#include "wire/batch.h"

/* Of one record, without their aliases and those at places of personal.subjects. */
enum { RECORD_IDS_MAX = 1000 };

struct record_id {
    struct slice text;
    struct slice source; /* the header's name, or the item of `index` */
    bool is_content;     /* part of the key or value, or named by the contract */
    bool is_normal;      /* the text is a trace_id_normal, and is found by any of its spellings */
    bool is_alias;       /* another spelling of an earlier ID of the record */
    bool is_respelled;   /* another ID of the record is its usual spelling */
    bool is_pseudonym;   /* that alias is its pseudonym_as_id */
    bool is_ambiguous;   /* the record has it under one of several schema versions */
    bool is_doubtful;    /* and that version is not the most likely one */
};

/* Was it read at this item of `index`? A well-known header is a source by its own name. */
bool record_id_is_from(const struct record_id *id, struct slice place);

/* The sources of IDs that need no item in `index`: well-known headers, and the i-th pointer into a
 * structured CloudEvent (SLICE_NULL after the last). */
bool record_ids_is_id_header(struct slice name);
struct slice record_ids_attribute(size_t i);

struct subject_items;
struct record_ids; /* the working memory of one thread */
struct record_ids *record_ids_new(void);
void record_ids_free(struct record_ids *x); /* NULL is allowed */

/* The topic whose contract describes the records of t: for a quarantine, retry or dead-letter
 * topic the original one, otherwise t. */
const struct view_topic *record_ids_origin(const struct view *v, const struct view_topic *t);
/* Differs between two versions of a topic if their records may have different IDs. */
uint64_t record_ids_digest(const struct view *v, const struct view_topic *t);
/* Selects the topic of the following records. Both are borrowed until then; t may be NULL. */
void record_ids_select(struct record_ids *x, const struct view *v, const struct view_topic *t);
/* The same, as if `index` had only these items, whose texts are borrowed too. `t` must not be NULL.
 */
void record_ids_select_items(struct record_ids *x, const struct view *v, const struct view_topic *t,
                             const struct subject_items *items);
/* From now on, only a record's size limits the number of its IDs. */
void record_ids_lift_limit(struct record_ids *x);
/* Is the selected topic an ordinary one, whose records have IDs only if they have headers? */
bool record_ids_needs_headers(const struct record_ids *x);
/* The decoder, as it was set up for the last record. */
struct values *record_ids_values(struct record_ids *x);
/* Can a record of the selected topic have IDs without having headers? */
bool record_ids_reads_content(const struct record_ids *x);
/* Whether keys and values are the JSON or text that an HTTP sender gave, whatever their format. */
void record_ids_expect_json(struct record_ids *x, bool on);
/* For an arriving record. Returns the number of IDs. They are valid until the next call, and as
 * long as the record. */
size_t record_ids_read(struct record_ids *x, const struct wire_record *r,
                       const struct record_id **out);
/* The same for a stored record. *undecodable tells whether a key or value that `index` names could
 * not be decoded, or the record has more than RECORD_IDS_MAX. */
size_t record_ids_read_stored(struct record_ids *x, int32_t partition, const struct wire_batch *b,
                              const struct wire_record *r, const struct record_id **out,
                              bool *undecodable);
/* May the last record have further subjects in this part of it? Unlike *undecodable, this is also
 * true of a key or value that is not the JSON that `index` expects. */
bool record_ids_lacks(const struct record_ids *x, enum index_source part);
/* Those of the last record, valid as long as its IDs (strays.h). */
const struct strays *record_ids_strays(const struct record_ids *x);
/* Indexes have an entry with this erasure_index_hash for each record that lacks IDs in any part,
 * or has strays. */
#define RECORD_IDS_LACKING UINT32_C(0x6c61636b)
bool record_ids_lacks_any(const struct record_ids *x);

/* For indexes, which store it. All spellings of a trace ID have the same hash. */
uint32_t record_ids_hash(struct slice id, uint64_t key);
/* The same from an ID's erasure_index_hash. */
uint32_t record_ids_rehash(uint32_t index_hash, uint64_t key);

#endif
