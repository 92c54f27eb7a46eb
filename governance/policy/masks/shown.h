/* `personal.show` and `personal.pseudonyms`: what they say about the places outside the value, and
 * whether a change of them lists more. */
#ifndef POLICY_SHOWN_H
#define POLICY_SHOWN_H

#include "policy/contract.h"

enum { PERSONAL_SHOW_MAX = 1000 };

/* Is everything hidden that `show` does not list? An empty list differs from none. */
static inline bool personal_is_closed(const struct personal *p)
{
    return p->show.item != NULL;
}

static inline bool personal_has_lists(const struct personal *p)
{
    return personal_is_closed(p) || p->pseudonym_places.n > 0;
}

/* Does the item `wide`, read as one of `show`, stand for all that `item` stands for? */
bool personal_item_includes(struct slice wide, struct slice item);
/* Does `show` have this item, or one that includes it? Marks may still hide it. */
bool personal_lists(const struct personal *p, struct slice item);
/* The kind of the pseudonym for exactly this item, or SLICE_NULL. */
struct slice personal_pseudonym_kind(const struct personal *p, struct slice item);
struct slice personal_header_kind(const struct personal *p, struct slice name);
bool personal_lists_header(const struct personal *p, struct slice name);

/* Do keys pass through a mask? Otherwise they are copied. */
bool personal_masks_key(const struct personal *p);
/* Do readers without clearance get no key at all? */
bool personal_drops_key(const struct personal *p);

struct personal_widening {
    enum { WIDENS_NOTHING, WIDENS_TO_OPEN, WIDENS_TO_VISIBLE, WIDENS_TO_PSEUDONYM } how;
    struct slice item; /* static, or borrowed from one of the two; SLICE_NULL: nothing */
};
/* The first thing that the lists of `now` show beyond those of `was`. It compares headers and
 * attachments completely. Values and keys also depend on their schemas. */
struct personal_widening personal_find_widening(const struct personal *was,
                                                const struct personal *now);

#endif
