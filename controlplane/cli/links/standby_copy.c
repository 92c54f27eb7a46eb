#include "cli/links/standby_copy.h"

#include "apiclient/answer.h"
#include "os/clock.h"

#include <stdio.h>

enum { COPY_WAIT_MS = 3000, COPY_PAUSE_MS = 25 };

static bool has_copied(const struct answer *a, uint64_t version)
{
    const cJSON *copied = cJSON_GetObjectItemCaseSensitive(a->json, "copied_version");
    return cJSON_IsNumber(copied) && copied->valuedouble >= (double)version;
}

void standby_copy_await(struct client_target *t)
{
    if (t->standby_version == 0)
        return;
    int64_t until_ms = clock_monotonic_ms() + COPY_WAIT_MS;
    struct answer a = {0};
    struct err err;
    t->answer_timeout_ms = COPY_WAIT_MS;
    while (answer_fetch(t, "GET", "/v1/standby/copy", NULL, &a, &err) == 0 &&
           !has_copied(&a, t->standby_version) &&
           cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "responds")) &&
           clock_monotonic_ms() < until_ms) {
        answer_free(&a);
        clock_pause_ms(COPY_PAUSE_MS);
    }
    const char *link = answer_text(a.json, "link");
    if (!has_copied(&a, t->standby_version))
        (void)fprintf(stderr,
                      "Warning: the standby%s%s %s this change. Until it has, it serves no "
                      "records, and after a failover you must repeat the change. See writ link "
                      "status.\n",
                      link[0] != '\0' ? " of the Link " : "", link,
                      a.status == 200 ? "has not received" : "may not have received");
    answer_free(&a);
}
