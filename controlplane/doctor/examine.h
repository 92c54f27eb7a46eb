/* Evaluates the table of findings over a view and the reports of the nodes. */
#ifndef DOCTOR_EXAMINE_H
#define DOCTOR_EXAMINE_H

#include "base/json.h"
#include "catalogue/findings/acceptances.h"
#include "doctor/finding.h"

/* One object of a finding. An object has an entry for each cause, such as each rule that it
 * violates or each node on which it applies. Accepting one cause does not hide another. */
struct finding_entry {
    const struct finding_row *row;
    struct slice name, cause; /* the cause may be empty */
    const char *detail;
    const char *command;         /* as in the table, which is the default */
    struct slice topic;          /* a topic that the entry names besides its object; may be empty */
    struct slice group;          /* likewise a group */
    const struct document *user; /* likewise a document that uses the topic; may be NULL */
    const char *usage;           /* follows the detail for those who may see all teams; or NULL */
    int64_t due_ms; /* when it expires, or the estimated time at which a limit is reached; or 0 */
    const struct view_acceptance *acceptance; /* NULL: it is not accepted */
};

struct examined_node {
    int32_t id;
    struct json_doc report; /* node_report.h; the caller owns it */
};

/* Results that are expensive to compute, kept between examinations. Zero-initialize it. */
struct examination_memory {
    struct map weaknesses; /* by topic ID */
};
void examination_memory_free(struct examination_memory *m);

struct examination {
    /* Set by the caller. All are borrowed, and the entries' texts are in the arena or the view. */
    const struct view *view;
    int64_t now_ms;
    const struct examined_node *node; /* those that have reported */
    size_t nodes_n;
    struct arena *arena;
    struct examination_memory *memory;

    struct finding_entry *entry; /* in the order of the table, and then by name and cause */
    size_t n, cap;
    size_t unexamined_contracts; /* left for the next examination */

    const struct finding_row *row; /* that is being checked */
    struct flows *flows;           /* merged from the reports */
};

void examine(struct examination *e);
void examination_free(struct examination *e);
/* The entry's command with its name and cause, quoted for a shell. */
const char *finding_entry_command(const struct finding_entry *entry, struct arena *a);

#endif
