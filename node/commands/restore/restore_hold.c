#include "commands/restore/steps.h"

#include "base/codec.h"
#include "catalogue/kept_records.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/retention.h"
#include "commands/backup/backup.h"
#include "commands/restore/restore.h"
#include "decide/restore/archive_trial.h"

/* ---- What opening the cluster affects ---- */

static bool tell_unmasked(const struct view *v, const struct view_topic *t)
{
    const char *why = view_would_not_mask(v, t->contract) ? "access control is off"
                      : contract_has_personal_data(t->contract) && !contract_masks(t->contract)
                          ? "its contract does not have personal.mode: mask"
                          : NULL;
    if (why != NULL)
        (void)printf("No mask: %.*s has personal data, and %s.\n", SLICE_FMT(t->name), why);
    return why != NULL;
}

static int find_arrival(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                        int64_t *time_ms, struct err *err)
{
    const struct wire_fetch_response_partition *got = NULL;
    struct arrivals arrivals = {0};
    int rc = records_fetch_up_to(k, topic, partition, offset, 1, &got, err);
    if (rc == 0)
        arrivals_raise_all(&arrivals, got->arrivals);
    *time_ms = arrivals_time_at(&arrivals, offset);
    arrivals_free(&arrivals);
    return rc;
}

/* Whether the partition begins with a record that was stamped and has arrived before that time. */
static int has_expired(struct kafka *k, struct slice topic, int32_t partition, int64_t time_ms,
                       bool *out, struct err *err)
{
    int64_t first = -1, kept = -1, arrived_ms = -1;
    int rc = kafka_offset(k, topic, partition, 0, &first, err);
    if (rc == 0 && first >= 0)
        rc = kafka_offset(k, topic, partition, time_ms, &kept, err);
    if (rc == 0 && kept != first)
        rc = find_arrival(k, topic, partition, first, &arrived_ms, err);
    *out = rc == 0 && kept != first && arrived_ms < time_ms;
    return rc;
}

static bool tell_expired(struct kafka *k, const struct view *v, const struct view_topic *t)
{
    int64_t retention_ms = view_longest_retention_ms(v, t);
    int64_t time_ms = retention_ms < 0 ? 0 : clock_now_ms() - retention_ms;
    char retention[TIME_TEXT_SIZE], grace[TIME_TEXT_SIZE];
    bool expires = false;
    struct err err;
    int rc = 0;
    if (time_ms <= 0 || t->cleanup == CLEANUP_COMPACT)
        return false;
    for (int32_t i = 0; i < t->partitions_n && rc == 0 && !expires; i++)
        rc = has_expired(k, t->name, i, time_ms, &expires, &err);
    duration_text(retention_ms, retention);
    duration_text(return_grace_ms(retention_ms), grace);
    if (rc != 0)
        (void)printf("May expire: %.*s has a retention of %s, and could not be checked: %s.\n",
                     SLICE_FMT(t->name), retention, err.msg);
    else if (expires)
        (void)printf("Will expire: %.*s has records that are older than its retention of %s. They "
                     "stay for %s after the cluster is opened.\n",
                     SLICE_FMT(t->name), retention, grace);
    return rc != 0 || expires;
}

static int tell_topics(const struct cli *c, const struct view *v)
{
    struct kafka k = {0};
    struct err err;
    size_t n = 0;
    int exit = kafka_open(&k, cli_nodes(c));
    k.backs_up = k.accepts_blank = true;
    if (exit == 0 && kafka_metadata(&k, true, &err) != 0)
        exit = parts_fail(&err);
    for (size_t i = 0; i < v->topics_n && exit == 0; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        n += !t->internal && tell_expired(&k, v, t);
        n += tell_unmasked(v, t);
    }
    if (exit == 0 && n == 0)
        (void)puts("No records have expired, and all declared personal data is masked.");
    kafka_close(&k);
    return exit;
}

static void ignore_response(void *arg, struct slice response)
{
    (void)arg;
    (void)response;
}

int restore_try_archive(struct archive *a, const struct archive_selection *s,
                        const struct view **out)
{
    struct err err;
    int rc = archive_try(a, s, GOVERNANCE_ON, ignore_response, NULL, out, &err);
    return rc != 0 ? parts_fail(&err) : 0;
}

int restore_try_current(const struct cli *c, const struct archive_selection *s,
                        const struct view **out)
{
    struct answer a = {0};
    struct archive *archive = NULL;
    struct err err;
    int exit = answer_get(c, "GET", "/v1/restore/catalogue", NULL, &a);
    if (exit == 0 && archive_open(bytes_slice(&a.body), clock_now_ms(), &archive, &err) != 0)
        exit = parts_fail(&err);
    if (exit == 0)
        exit = restore_try_archive(archive, s, out);
    archive_free(archive);
    answer_free(&a);
    return exit;
}

/* Reads the current catalogue, which the operator may have changed since the restore. */
static int tell_effects(const struct cli *c)
{
    const struct view *v = NULL;
    int exit = restore_try_current(c, &(struct archive_selection){.no_permissions = true}, &v);
    if (exit == 0)
        exit = tell_topics(c, v);
    if (v != NULL)
        view_unref(v);
    return exit;
}

/* ---- The hold ---- */

int restore_read_hold(const struct cli *c, bool *is_all_held)
{
    struct answer a = {0};
    int exit = answer_get(c, "GET", "/v1/restore/hold", NULL, &a);
    *is_all_held = exit == 0 && strcmp(answer_text(a.json, "cluster"), "all") == 0;
    answer_free(&a);
    return exit;
}

int restore_hold_open(const struct cli *c)
{
    struct answer a = {0};
    if (c->arguments_n > 0 || cli_flag(c, "hold") || cli_flag(c, "give-up") ||
        cli_flag(c, "beside") || cli_value(c, "topic") != NULL)
        return cli_usage(c, "--open opens everything that is held, and takes no backup, and no "
                            "option but --dry-run");
    if (cli_flag(c, "dry-run"))
        return tell_effects(c);
    bool is_held;
    /* A failure of these two must not keep a cluster closed. */
    if (restore_read_hold(c, &is_held) == 0 && is_held && tell_effects(c) != 0)
        (void)fputs("Warning: what will expire or has no mask could not be listed.\n", stderr);
    int exit = answer_get(c, "DELETE", "/v1/restore/hold", NULL, &a);
    if (exit == 0)
        (void)puts(cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "was_held"))
                       ? "Opened: clients are admitted under the current contracts and Grants."
                       : "Nothing was held.");
    answer_free(&a);
    return exit;
}

bool restore_hold_tell(const struct cli *c)
{
    struct answer a = {0};
    bool is_held = answer_any(c, "GET", "/v1/restore/hold", NULL, &a) == 0 &&
                   cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "held"));
    const char *scope = answer_text(a.json, "cluster");
    if (is_held)
        (void)fprintf(stderr,
                      "%s. Repeat the changes of contracts and Grants, the revocations and the "
                      "erasures since the backup. Then run writ restore --open.\n",
                      strcmp(scope, "all") == 0 ? "The cluster is held, and clients are kept out"
                      : strcmp(scope, "refusing") == 0
                          ? "All topics are held, and cannot be read"
                          : "The restored topics are held, and cannot be read");
    answer_free(&a);
    return is_held;
}
