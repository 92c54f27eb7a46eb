/* The checks of findings.def, and their helpers. Internal to the module. */
#ifndef DOCTOR_CHECKS_H
#define DOCTOR_CHECKS_H

#include "base/json_read.h"
#include "doctor/examine.h"
#include "doctor/node_report.h"

#define FINDING(check, ...) void check(struct examination *e);
#include "doctor/findings.def"
#undef FINDING

/* Adds an entry to the finding that is being checked. The name and cause are borrowed. The result
 * is valid until the next call. Of entries with the same name and cause, one is kept. */
struct finding_entry *entry_add(struct examination *e, struct slice name, struct slice cause,
                                const char *fmt, ...) __attribute__((format(printf, 4, 5)));
#define THE_CLUSTER SLICE_LIT(FINDING_CLUSTER_NAME)
struct slice entry_node_name(struct examination *e, int32_t node);  /* "2" */
struct slice entry_node_cause(struct examination *e, int32_t node); /* "node 2" */
/* A rounded duration, such as "3 days". */
const char *entry_duration(struct examination *e, int64_t ms);

/* Iterates over the items of one list in the reports of all nodes. Set only `list` at first. */
struct reported {
    const char *list;
    size_t next_node;
    int32_t node;
    const struct json_doc *doc; /* NULL before the first item */
    uint32_t array, item;
};
bool reported_next(const struct examination *e, struct reported *r);
const char *reported_text(const struct examination *e, const struct reported *r, const char *name);
int64_t reported_int(const struct reported *r, const char *name); /* 0 if it is missing */
bool reported_is(const struct reported *r, const char *name);

#endif
