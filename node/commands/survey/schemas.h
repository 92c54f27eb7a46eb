/* Looks up a survey's schemas, with their references, in the source's registry. */
#ifndef COMMANDS_SURVEY_SCHEMAS_H
#define COMMANDS_SURVEY_SCHEMAS_H

#include "commands/survey/settings.h"
#include "survey/survey.h"

struct schemas;

/* Sends no request. Without a registry in the settings, *out is NULL. */
int schemas_open(struct survey_settings *settings, struct schemas **out, struct err *err);
void schemas_close(struct schemas *s);                      /* NULL is allowed */
struct survey_registry schemas_registry(struct schemas *s); /* NULL gives no callbacks */
/* A sentence about the first lookup that failed, or NULL. `s` may be NULL. */
const char *schemas_failure(const struct schemas *s);

#endif
