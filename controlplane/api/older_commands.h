/* Rejects the requests of a writ command that is too old for a feature in use. The release comes
 * from User-Agent, so this prevents mistakes and is not access control. */
#ifndef API_OLDER_COMMANDS_H
#define API_OLDER_COMMANDS_H

#include "api/internal.h"

/* The level of the command's release. VIEW_LEVEL_LAST for any other client. */
enum view_level api_command_level(const struct api_ctx *x);
/* Responds with command.older and returns false if the route is closed to this command. */
bool api_command_is_recent(struct api_ctx *x);

#endif
