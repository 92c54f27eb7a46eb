/* Who may create join tokens: the setting join-role. The catalogue records the controller's value
 * with each join token, so a node that joins without the setting enforces it too. */
#ifndef CATALOGUE_JOINS_H
#define CATALOGUE_JOINS_H

#include <stdbool.h>

struct view;

enum { TOKEN_SECRET_BYTES = 32 };

enum join_role { JOIN_ROLE_UNSET, JOIN_ROLE_OPERATOR, JOIN_ROLE_ADMINISTRATOR };

bool view_joins_are_reserved(const struct view *v); /* to administrators */

#endif
