#include "doctor/finding.h"

#include "base/check.h"

static const struct finding_row finding_rows[FINDINGS] = {
#define FINDING(check, code, severity, object, meaning, advice, command)                           \
    {code, FINDING_##severity, FINDING_OF_##object, meaning, advice, command},
#include "doctor/findings.def"
#undef FINDING
};

const struct finding_row *finding_at(size_t i)
{
    ASSERT(i < FINDINGS);
    return &finding_rows[i];
}

const struct finding_row *finding_by_code(struct slice code)
{
    for (size_t i = 0; i < FINDINGS; i++)
        if (slice_eq_str(code, finding_rows[i].code))
            return &finding_rows[i];
    return NULL;
}

const char *finding_severity_name(enum finding_severity severity)
{
    return severity == FINDING_CRITICAL ? "critical" : "warning";
}

const char *finding_object_name(enum finding_object object)
{
    static const char *const names[FINDING_OBJECT_KINDS] = {
        [FINDING_OF_CLUSTER] = "Cluster",   [FINDING_OF_NODE] = "Node",
        [FINDING_OF_LISTENER] = "Listener", [FINDING_OF_SETTING] = "Setting",
        [FINDING_OF_LIMIT] = "Limit",       [FINDING_OF_TOPIC] = "Topic",
        [FINDING_OF_GROUP] = "Group",       [FINDING_OF_PRODUCER] = "Producer",
        [FINDING_OF_GRANT] = "Grant",       [FINDING_OF_LINK] = "Link",
        [FINDING_OF_TOKEN] = "Token"};
    return names[object];
}
