/* All that --where and --set of writ redrive do to one record. */
#ifndef COMMANDS_REDRIVE_EDIT_H
#define COMMANDS_REDRIVE_EDIT_H

#include "base/json.h"
#include "cli/tool.h"
#include "wire/batch.h"

enum redrive_edit_result { REDRIVE_EDIT_UNSELECTED, REDRIVE_EDIT_SELECTED, REDRIVE_EDIT_FAILED };

struct redrive_edit;

/* Reads the topic, --group, --where, --set and the options of a signing key. Without --where, every
 * record is selected. The principal is copied. Returns 0, or an exit code after printing a message.
 * Call redrive_edit_free in either case. */
int redrive_edit_open(struct cli *c, struct slice principal, struct redrive_edit **out);
void redrive_edit_free(struct redrive_edit *e); /* NULL is allowed */

/* `source` is the quarantine or the dead-letter topic. The arguments are borrowed until the next
 * call. With REDRIVE_EDIT_FAILED, *why has a message that never quotes the record. */
enum redrive_edit_result redrive_edit_select(struct redrive_edit *e, struct slice source,
                                             int32_t partition, const struct wire_batch *b,
                                             const struct wire_record *r, struct err *why);
/* Applies --set to the record that was just selected. *out is valid until the next call. Returns 0,
 * or ERR_INVALID with such a message. */
int redrive_edit_correct(struct redrive_edit *e, struct wire_record *out, struct err *why);

/* With --dry-run: the first selected records, before and after. The second writes the member
 * "preview" of an open object. Neither writes anything without --where and --set. */
void redrive_edit_preview_print(const struct redrive_edit *e);
void redrive_edit_preview_json(const struct redrive_edit *e, struct json_writer *w);
/* Appends the body of POST /v1/topics/NAME/redrive, which also checks the guard reveals-data. Send
 * it before anything is changed. It appends nothing without --where and --set. */
void redrive_edit_audit(const struct redrive_edit *e, struct bytes *body);

#endif
