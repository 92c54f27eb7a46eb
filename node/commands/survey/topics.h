/* Adds topics to a survey, each exactly once, whether it can be read or not. */
#ifndef COMMANDS_SURVEY_TOPICS_H
#define COMMANDS_SURVEY_TOPICS_H

#include "commands/survey/brokers.h"
#include "survey/survey.h"

/* Overwrites the array of names, and prints a line for each topic on standard error. */
void survey_read_topics(struct brokers *b, struct survey *survey, const char **name, size_t n,
                        int64_t sample_n);

#endif
