/* Gets the OAuth tokens for the brokers and the registry. */
#ifndef COMMANDS_SURVEY_TOKEN_H
#define COMMANDS_SURVEY_TOKEN_H

#include "commands/survey/settings.h"

/* Sets *out to a token that is valid now, or to nothing if `t` has no setting. It lives in the
 * arena of the settings. A failure is ERR_DENIED. A later call tries again, unless the issuer has
 * rejected the credentials, because further attempts could lock the account. */
int token_get(struct token_source *t, struct survey_settings *s, struct slice *out,
              struct err *err);

#endif
