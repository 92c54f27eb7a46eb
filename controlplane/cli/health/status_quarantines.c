#include "cli/health/health.h"

#include "base/mem.h"

#include <stdlib.h>

enum { QUARANTINES_NAMED_MAX = 10 };

struct quarantine_sum {
    const char *topic, *expires_at; /* borrowed; the time is empty if there is none */
    double records;
    bool at_risk;
};

static int compare_expiry(const char *a, const char *b)
{
    return *a && *b ? strcmp(a, b) : !*a - !*b;
}

static int compare_urgency(const void *left, const void *right)
{
    const struct quarantine_sum *a = left, *b = right;
    return a->at_risk != b->at_risk ? b->at_risk - a->at_risk
                                    : compare_expiry(a->expires_at, b->expires_at);
}

static void add_quarantine(const cJSON *item, struct quarantine_sum *sums, size_t *n)
{
    const char *topic = answer_text(item, "topic"), *expires_at = answer_text(item, "expires_at");
    struct quarantine_sum *q = sums;
    while (q < sums + *n && strcmp(q->topic, topic) != 0)
        q++;
    if (q == sums + *n)
        sums[(*n)++] = (struct quarantine_sum){.topic = topic, .expires_at = ""};
    q->records += cJSON_GetNumberValue(output_member(item, "records"));
    q->at_risk |= cJSON_IsTrue(output_member(item, "at_risk"));
    if (compare_expiry(expires_at, q->expires_at) < 0)
        q->expires_at = expires_at;
}

static void tell_quarantine(const struct quarantine_sum *q)
{
    const char *suffix = strrchr(q->topic, '.');
    table_note("%s%s has up to %.0f record%s%s%s: see writ redrive %.*s --dry-run",
               q->at_risk ? "WARNING: quarantined records expire soon. " : "", q->topic, q->records,
               q->records > 1 ? "s" : "", *q->expires_at ? "; the oldest expires at " : "",
               q->expires_at, suffix ? (int)(suffix - q->topic) : 0, q->topic);
}

void status_tell_quarantines(const cJSON *nodes)
{
    const cJSON *node, *item;
    size_t reports = 0, n = 0;
    cJSON_ArrayForEach(node, nodes) reports +=
        (size_t)cJSON_GetArraySize(output_member(node, "quarantines"));
    struct quarantine_sum *sums = mem_zalloc(reports + 1, sizeof *sums);
    cJSON_ArrayForEach(node, nodes)
    {
        cJSON_ArrayForEach(item, output_member(node, "quarantines")) add_quarantine(item, sums, &n);
    }
    qsort(sums, n, sizeof *sums, compare_urgency);
    for (size_t i = 0; i < n && i < QUARANTINES_NAMED_MAX; i++)
        tell_quarantine(&sums[i]);
    if (n > QUARANTINES_NAMED_MAX)
        table_note("Further quarantines have records: writ status -o json lists %zu", n);
    mem_free(sums);
}
