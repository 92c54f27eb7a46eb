/* Reports to the cluster where a backup is, and which erasures it has applied
 * (catalogue/restore/backup_locations.h). */
#include "commands/backup/save.h"

#include "base/check.h"
#include "cli/bodies.h"
#include "cli/context.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/utsname.h>

enum { LOCATION_TIMEOUT_MS = 5000 };

struct slice save_location_name(const char *where, struct arena *a)
{
    char path[PATH_MAX];
    struct slice name = slice_str(realpath(where, path) != NULL ? path : where);
    while (name.n > 1 && name.p[name.n - 1] == '/')
        name.n--;
    return arena_copy(a, name);
}

/* A backup must be possible without a majority, so this waits only briefly. */
static int call_cluster(struct save *s, const char *path, const struct bytes *request,
                        struct bytes *response, struct err *err)
{
    struct client_target *t = s->c->target;
    int64_t timeout_ms = t->answer_timeout_ms;
    int status = 0;
    t->answer_timeout_ms = LOCATION_TIMEOUT_MS;
    int rc =
        client_call(t, request != NULL ? "POST" : "GET", path, request, &status, response, err);
    t->answer_timeout_ms = timeout_ms;
    if (rc != 0 || status / 100 == 2)
        return rc;
    struct json_doc problem = {0};
    const char *detail = "the request was rejected";
    if (json_parse(&problem, bytes_slice(response), NULL, NULL) == 0 &&
        json_type(&problem, json_get(&problem, 0, "detail")) == JSON_STRING)
        detail = json_cstr(&problem, json_get(&problem, 0, "detail"), &s->notes);
    json_free(&problem);
    return err_set(err, status == 404 ? ERR_UNSUPPORTED : ERR_UNAVAILABLE, "%s", detail);
}

void save_read_erasure_sequence(struct save *s)
{
    struct bytes response = {0};
    struct err ignored;
    if (s->c->instead == NULL &&
        call_cluster(s, "/v1/backups/erasures", NULL, &response, &ignored) == 0)
        s->erasure_sequence =
            BODY_READ(erasure_sequence, bytes_slice(&response), &s->notes)->sequence;
    bytes_free(&response);
}

static void report_location(struct save *s, const char *where, int64_t sequence, bool is_new)
{
    struct bytes request = {0}, response = {0};
    struct utsname machine;
    struct err err;
    ASSERT(s->m.id != NULL);
    if (s->c->instead != NULL)
        return;
    struct body_backup_location_report report = {.id = slice_str(s->m.id),
                                                 .location = save_location_name(where, &s->notes),
                                                 .host = SLICE_LIT(""),
                                                 .sequence = sequence,
                                                 .is_new = is_new,
                                                 .only_erases = s->only_erases};
    if (slice_starts(report.location, SLICE_LIT("/")) && uname(&machine) == 0)
        report.host = slice_str(machine.nodename);
    body_append(&request, BODY_VALUE(backup_location_report, &report));
    int rc = call_cluster(s, "/v1/backups/location", &request, &response, &err);
    if (rc != 0 && rc != ERR_UNSUPPORTED) /* release 0.7.0 records no locations */
        (void)fprintf(stderr,
                      "Warning: the cluster has not recorded this run for its erasures: %s.\n",
                      err.msg);
    bytes_free(&request);
    bytes_free(&response);
}

/* The run may be killed after it has saved records, so the cluster must learn of it first. A backup
 * without records has nothing to erase, because the nodes filter what they send. */
void save_report_begun(struct save *s, const char *where)
{
    bool is_new = manifest_all_topics_n(&s->m) == 0;
    report_location(s, where, is_new ? s->erasure_sequence : 0, is_new);
}

void save_report_erased(struct save *s, const char *where)
{
    report_location(s, where, s->erasure_sequence, false);
}

/* The given lists may be old, so the manifest is compared with the cluster's own. */
void save_report_given_erasures(struct save *s, const char *where)
{
    struct erasing current = {.list = erasure_list_new()};
    struct bytes list = {0};
    struct err ignored;
    if (context_target(s->c) == 0)
        save_read_erasure_sequence(s);
    if (s->erasure_sequence > 0 &&
        call_cluster(s, "/v1/erasures/export", NULL, &list, &ignored) == 0 &&
        erasure_list_read(current.list, bytes_slice(&list), &ignored) == 0 &&
        erasing_is_completed(&current, &s->m))
        save_report_erased(s, where);
    else
        (void)fprintf(stderr, "Note: erasures may still wait for this backup. They stop if this "
                              "command can reach their cluster, and has its current list.\n");
    bytes_free(&list);
    erasing_free(&current);
}
