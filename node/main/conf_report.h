/* The settings as a node reports them to writ doctor and in a bundle. */
#ifndef MAIN_CONF_REPORT_H
#define MAIN_CONF_REPORT_H

#include "base/json.h"
#include "main/conf.h"

/* Writes an item for each key (doctor/node_report.h). A text that may hold a secret is withheld. */
void conf_report(const struct config *c, struct json_writer *w);

#endif
