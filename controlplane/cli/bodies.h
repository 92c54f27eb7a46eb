/* Requests, responses and output whose bodies are declared in bodies/bodies.def. An int is an exit
 * code. */
#ifndef CLI_BODIES_H
#define CLI_BODIES_H

#include "base/map.h"
#include "bodies/bodies.h"
#include "cli/cells.h"

/* The result is valid until answer_free. */
#define ANSWER_READ(answer, type) BODY_READ(type, bytes_slice(&(answer)->body), &(answer)->arena)
/* answer_any and answer_get with a body. */
int answer_send_any(const struct cli *c, const char *method, const char *path,
                    struct body_value body, struct answer *out);
int answer_send(const struct cli *c, const char *method, const char *path, struct body_value body,
                struct answer *out);

int output_body(const struct cli *c, struct body_value body); /* as JSON or YAML */
void output_body_table(struct body_value array, const struct column *columns, size_t n);
void cells_add_body(struct cells *c, struct body_value array);
/* An object as a node has written it, with the members of `more` replaced or added. */
struct slice output_merged(struct slice object, struct body_value more, struct arena *a);
/* As in a table: control characters are escaped, and an empty text is "-". */
const char *output_escaped(struct arena *a, struct slice text);

/* Makes cli_tell_change show the texts of `labels` instead of the names that are their keys. */
void cli_label_changes(struct answer *plan, const struct map *labels);

#endif
