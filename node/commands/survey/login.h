/* Opens a connection to a Kafka listener with a survey's settings. */
#ifndef COMMANDS_SURVEY_LOGIN_H
#define COMMANDS_SURVEY_LOGIN_H

#include "commands/client/kafka.h"
#include "commands/survey/settings.h"

/* As kafka_foreign's `connect`. ERR_DENIED: the certificate or the login was rejected. */
int survey_log_in(struct survey_settings *s, struct kafka_node *n, struct err *err);

#endif
