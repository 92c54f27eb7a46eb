/* Some documents have less authority if they come from a team: a Grant that denies, the Grant of
 * an access request, a Policy, and a Webhook whose author had no clearance for its topic. A row of
 * `meta` marks these. Any other document, including one from an earlier release, counts as an
 * administrator's. */
#ifndef CATALOGUE_AUTHORS_H
#define CATALOGUE_AUTHORS_H

#include "catalogue/rows.h"
#include "catalogue/view.h"

struct row team_author_row(enum document_kind kind, struct slice name, struct arena *a);
bool view_is_by_team(const struct view *v, enum document_kind kind, struct slice name);
/* Has an access request created this Grant of the view? Anybody can write one of the same form. */
bool view_grant_is_requested(const struct view *v, const struct grant *g);

/* For preview.c: the marks of `base`, which is borrowed and may be NULL, with exceptions. */
struct part_authors;
struct part_authors *part_authors_extend(const struct part_authors *base);
void part_authors_reverse(struct part_authors *p, enum document_kind kind, struct slice name);

#endif
