/* The list of erasures as JSON (docs/reference/erasures.md): its one reader and its one writer. A
 * list needs no view. It contains digests, each of which can confirm a guess of a person's ID. */
#ifndef CATALOGUE_ERASURE_LIST_H
#define CATALOGUE_ERASURE_LIST_H

#include "base/err.h"
#include "catalogue/erasure/erasure_step.h"

struct erasure_list;

struct erasure_list *erasure_list_new(void);
void erasure_list_free(struct erasure_list *l); /* NULL is allowed */

/* Adds the erasures and steps that the list lacks. Their sequences are 0. Those that a summary
 * supersedes are dropped. Fails with ERR_INVALID or, for a newer format, ERR_UNSUPPORTED; the list
 * must then be freed. */
int erasure_list_read(struct erasure_list *l, struct slice text, struct err *err);
/* Likewise for one step of a view's erasure. */
void erasure_list_add_step(struct erasure_list *l, const struct view_erasure *e, size_t step);
/* Likewise for a step that the erasure does not have, which is copied. */
void erasure_list_extend(struct erasure_list *l, const struct view_erasure *e,
                         const struct erasure_step *step);

void erasure_list_write(const struct erasure_list *l, struct bytes *out);
/* Appends the next part, which is a valid list of about ERASURE_PIECE_BYTES or one step. Importing
 * all parts equals importing the list. `at` begins zeroed. False: nothing was left. */
enum { ERASURE_PIECE_BYTES = 256 << 10 };
struct erasure_cursor {
    size_t erasure, step;
};
bool erasure_list_write_piece(const struct erasure_list *l, struct erasure_cursor *at,
                              struct bytes *out);

/* All erasures of a view, as one list or as a JSON array of such parts. */
void view_erasures_write(const struct view *v, struct bytes *out);
void view_erasures_write_pieces(const struct view *v, struct bytes *out);

/* In the order in which they were added. The results are valid until something is added. */
size_t erasure_list_n(const struct erasure_list *l);
const struct view_erasure *erasure_list_at(const struct erasure_list *l, size_t i);
const struct erasure_step *erasure_list_step(const struct erasure_list *l, size_t i, size_t step);

/* Are these the same topic, or copies of one through restores? The partitions are not used. An ID
 * or origin that is not known is zero. */
bool erasure_topics_are_related(const struct erasure_topic *a, const struct erasure_topic *b);

#endif
