/* Removes the parts of URLs that can hold credentials. */
#ifndef BASE_URI_SECRETS_H
#define BASE_URI_SECRETS_H

#include "base/bytes.h"

/* Appends the text, in which each URL lacks its user information, query and fragment. A URL reaches
 * from "://" to the next white space. Everything up to its last '@' counts as user information,
 * because passwords are often not escaped. */
void uri_add_without_secrets(struct bytes *out, struct slice text);

#endif
