/* The older versions of schemas in a YAML export, which writ check needs for a transitive
 * compatibility level. They are comments, so the stream has the same documents for every reader. */
#ifndef CLI_EXPORT_HISTORY_H
#define CLI_EXPORT_HISTORY_H

#include "base/json.h"

/* Appends the comments to the YAML of a catalogue (GET /v1/catalogue). Appends nothing if no topic
 * has such a level. Returns false, having appended nothing, if the file would become too large for
 * writ apply. */
bool export_history_write(const struct json_doc *catalogue, struct bytes *yaml);
/* Appends {"subjects":[...]} in the catalogue's format. Returns false if there are no such
 * comments. */
bool export_history_read(struct slice yaml, struct bytes *json);

/* Begins the export for a team, which lacks other teams' topics. JSON has the member "team". */
#define EXPORT_TEAM_MARK "# A baseline for writ check --against."

#endif
