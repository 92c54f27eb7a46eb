/* writ survey: samples the topics of any Kafka cluster, and passes them to survey/survey.h. Besides
 * those of a login, its only requests are Metadata, DescribeConfigs, ListOffsets and Fetch. */
#ifndef COMMANDS_SURVEY_COMMAND_H
#define COMMANDS_SURVEY_COMMAND_H

#include "cli/tool.h"

int survey_run(struct cli *c);

#endif
