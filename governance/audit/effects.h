/* What an audit record is about, besides its principal and its target. `doc` is the parsed record.
 */
#ifndef AUDIT_EFFECTS_H
#define AUDIT_EFFECTS_H

#include "base/json.h"

bool audit_is_approval(const struct json_doc *doc);
/* Has this principal approved it, or is this the token with which it was requested? */
bool audit_involves(const struct json_doc *doc, struct slice name);
/* "Change/ID": does it approve or end that change? The name of a topic: does it change or approve
 * access to that topic? */
bool audit_concerns(const struct json_doc *doc, struct slice target, struct arena *a);
/* Does d, an old or new document in a record's detail, apply to the topic? */
bool audit_document_covers(const struct json_doc *doc, uint32_t d, struct slice topic,
                           struct arena *a);
/* `pattern` is a name, or a prefix and '*'. */
bool audit_pattern_covers(struct slice pattern, struct slice name);

#endif
