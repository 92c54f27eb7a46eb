/* Gets the OAuth tokens for the brokers and the registry. */
#ifndef COMMANDS_SURVEY_TOKEN_H
#define COMMANDS_SURVEY_TOKEN_H

#include "commands/survey/settings.h"

/* Sets *out to a token that is valid now, or to nothing if `t` has no setting. It lives in the
 * arena of the settings. A failure is ERR_DENIED, and is final, so that it locks no account. */
int token_get(struct token_source *t, struct survey_settings *s, struct slice *out,
              struct err *err);

#endif
