/* The places at which a record names a person, the kinds of those IDs, and their canonical form.
 *
 * `personal.subjects` maps each place to a kind, and every place counts. `personal.subject` and
 * `personal.former_subjects` declare no kind, and only the first place that a record has counts. */
#ifndef POLICY_SUBJECTS_H
#define POLICY_SUBJECTS_H

#include "policy/contract.h"
#include "policy/trace/index.h"

#define SUBJECT_KIND_EMAIL "email" /* its IDs ignore case */
#define SUBJECT_KIND_RULE  "1 to 64 lower-case letters, digits, '-', '_' or '.', such as customer"

enum { SUBJECT_KIND_MAX_BYTES = 64 };

bool subject_kind_is_valid(struct slice kind);
bool subject_kind_ignores_case(struct slice kind);
/* The spelling in which equal IDs of this kind have equal bytes. `id` is text, so a number is in
 * its shortest decimal form. The kind may be empty. The result is part of `id` or of `room`, which
 * is overwritten. Digests and pseudonyms depend on it, so it must never change. */
struct slice subject_canonical(struct slice kind, struct slice id, struct bytes *room);

/* Items of `index` that identify a person. Either all of them have a kind, or none has. */
struct subject_items {
    struct slice item[INDEX_ITEMS_MAX], kind[INDEX_ITEMS_MAX];
    size_t n;
};
struct subject_items personal_subjects(const struct personal *p); /* borrows from p */

static inline bool subject_items_have_kinds(const struct subject_items *s)
{
    return s->n > 0 && s->kind[0].n > 0;
}

/* c may be NULL. */
static inline bool contract_has_subjects(const struct contract *c)
{
    return c && (c->personal.subject.n > 0 || c->personal.subject_places.n > 0);
}

bool subject_items_have(const struct subject_items *s, struct slice item);
/* How the pointer of an item of `index` is read: FIELD_PATH_AS_SUBJECTS if it is one of these items
 * and they have kinds, and otherwise FIELD_PATH_AS_INDEX. */
unsigned subject_items_path_options(const struct subject_items *s, struct slice item);
/* The items that can hold an ID of this kind: all of them, if they or the ID have no kind. */
struct subject_items subject_items_of_kind(const struct subject_items *s, struct slice kind);
/* The items that have the kind of one of the given ones. Both sets have a bit for each index. */
uint64_t subject_items_alike(const struct subject_items *s, uint64_t given);
/* As text, with one item on each line: "PLACE", or "KIND=PLACE". */
struct slice subject_items_join(const struct subject_items *s, struct arena *a);
struct subject_items subject_items_split(struct slice text);

/* Validates `personal.subjects`, and adds its places to `index`, whose array is then in `a`. */
void subjects_read(struct document_errors *errors, struct contract *c, struct arena *a);

#endif
