/* The secrets that belong to documents: the keys, headers and state of webhooks, and the logins of
 * Links. A backup has them only encrypted, apart from its catalogue. That of a standby's Link is
 * not among them, because a restored cluster must not contact the lost cluster's other site. */
#ifndef CATALOGUE_SAVED_SECRETS_H
#define CATALOGUE_SAVED_SECRETS_H

#include "catalogue/kinds.h"
#include "catalogue/view.h"

/* The place of one secret. It is valid as long as the view. */
struct secret_place {
    enum meta_key key;
    const struct view_document *document;
};

/* Iterates over the places, whether or not they have a secret. *cursor begins at 0. */
bool saved_secret_next(const struct view *v, size_t *cursor, struct secret_place *out);
/* The name of the place's row, which also identifies the secret in a backup. */
const char *saved_secret_name(struct secret_place s, struct arena *a);
bool saved_secret_find(const struct view *v, struct slice name, struct secret_place *out);
/* The row's content as a backup saves it; empty if there is no secret. */
struct slice saved_secret_content(const struct view *v, struct secret_place s, struct arena *a);
/* Appends the name, and the fields of the document that decide who receives the secret. */
void saved_secret_describe(struct secret_place s, struct bytes *out);

/* Did the last complete backup lack any of these secrets, or that of pseudonyms? */
bool view_backup_lacks_secrets(const struct view *v);

#endif
