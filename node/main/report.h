/* What the node tells writ doctor about itself (doctor/node_report.h). On the API thread. */
#ifndef MAIN_REPORT_H
#define MAIN_REPORT_H

#include "base/json.h"
#include "doctor/usage.h"

struct node;

void report_node(void *node, struct json_writer *w);           /* admin_hooks.report */
void report_usage(void *node, struct usage out[USAGE_LIMITS]); /* admin_hooks.usage */

#endif
