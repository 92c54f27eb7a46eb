/* The persons that a record is about: its IDs at the places of policy/masks/subjects.h. */
#ifndef EVENTS_RECORD_SUBJECT_H
#define EVENTS_RECORD_SUBJECT_H

#include "events/record_ids.h"
#include "policy/masks/erasure_digest.h"
#include "policy/masks/personal.h"

/* The subjects that apply to a topic, which may be derived or deleted and kept. */
struct subject_items record_subject_items(const struct view *v, const struct view_topic *t);

/* Zero-initialize it. It can be reused for any number of records. */
struct record_subjects {
    struct record_subject {
        struct slice id;    /* valid as long as the record_id array that it comes from */
        struct slice place; /* one of the items */
    } * item;
    size_t n;
    /* The further ones are the record's only if another schema version wrote it. */
    size_t certain_n;
    /* Those from n on are the strings and numbers in its strays (strays.h), which may be IDs. */
    size_t possible_n;
    bool is_unreadable; /* a part of the record that has a subject cannot be decoded */
    size_t cap;
    struct arena arena;
};
void record_subjects_free(struct record_subjects *s);

/* Reads a stored record, after record_ids_select_items with the same items. */
void record_subjects_read(struct record_ids *x, const struct subject_items *items,
                          int32_t partition, const struct wire_batch *b,
                          const struct wire_record *r, struct record_subjects *out);

/* Digests of subjects, each with a number of the caller's. Zero-initialize it. A test costs one
 * short hash, whatever the size of the set, and a digest only if that hash matches. */
struct subject_set {
    struct subject_digest {
        uint8_t digest[ERASURE_DIGEST_BYTES], salt[ERASURE_SALT_BYTES];
        size_t tag;
    } * item;
    size_t n, cap;
    bool is_sorted;
};
void subject_set_free(struct subject_set *s);
void subject_set_add(struct subject_set *s, const uint8_t salt[ERASURE_SALT_BYTES],
                     const uint8_t digest[ERASURE_DIGEST_BYTES], size_t tag);
/* Adds those of an erasure, which are at its first digest and in `more`. */
void subject_set_add_all(struct subject_set *s, const uint8_t salt[ERASURE_SALT_BYTES],
                         const uint8_t first[ERASURE_DIGEST_BYTES], struct slice more, size_t tag);
/* The next digest of this ID, or NULL. *at begins as 0. The first call sorts the set. */
const struct subject_digest *subject_set_next(struct subject_set *s, struct slice id, size_t *at);

#endif
