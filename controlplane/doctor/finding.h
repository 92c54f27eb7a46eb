/* The table of findings (findings.def). */
#ifndef DOCTOR_FINDING_H
#define DOCTOR_FINDING_H

#include "base/slice.h"

enum finding_severity { FINDING_CRITICAL, FINDING_WARNING };

enum finding_object {
    FINDING_OF_CLUSTER,
    FINDING_OF_NODE,
    FINDING_OF_LISTENER,
    FINDING_OF_SETTING,
    FINDING_OF_LIMIT,
    FINDING_OF_TOPIC,
    FINDING_OF_GROUP,
    FINDING_OF_PRODUCER,
    FINDING_OF_GRANT,
    FINDING_OF_LINK,
    FINDING_OF_TOKEN,
    FINDING_OBJECT_KINDS
};

#define FINDING_CLUSTER_NAME "cluster" /* of the only object of that kind */

struct finding_row {
    const char *code;
    enum finding_severity severity;
    enum finding_object object;
    const char *meaning, *advice;
    const char *command; /* NULL: each object has its own */
};

enum {
#define FINDING(check, ...) FINDING_INDEX_##check,
#include "doctor/findings.def"
#undef FINDING
    FINDINGS
};

const struct finding_row *finding_at(size_t i);
const struct finding_row *finding_by_code(struct slice code); /* NULL: there is none */
const char *finding_severity_name(enum finding_severity severity);
const char *finding_object_name(enum finding_object object); /* "Topic" */

#endif
