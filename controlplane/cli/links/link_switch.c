/* writ link switchover and failover. The nodes do the work; a command requests it and watches. */
#include "cli/links/link_site.h"

#include "base/codec.h"
#include "base/problem.h"
#include "cli/status.h"
#include "cli/table.h"

enum {
    SWITCH_TIMEOUT_MS = 60000,
    SWITCH_NOTICE_MS = 2000, /* after the timeout, for the other site's last step to arrive */
    SWITCH_GRACE_MS = 15000, /* likewise, for the nodes to give up */
    SWITCH_POLL_MS = 100,
    SWITCH_TELL_MS = 2000,
};

struct role_change {
    struct cli *c;
    bool is_failover, comes_here;
    int64_t timeout_ms, began_ms, told_ms;
    struct answer first, last;                      /* own the following */
    const struct body_link_status *before, *latest; /* the latter is NULL until the first poll */
    const struct body_site *site;                   /* of the newer one */
    const char *told_step;
    struct bytes waited; /* the last reason; the nodes forget it when they give up */
};

static bool is_handing_over(const char *role)
{
    return cli_role_is(role, "preparing") || cli_role_is(role, "draining") ||
           cli_role_is(role, "frozen");
}

static bool has_arrived(const struct role_change *s)
{
    return s->comes_here ? cli_role_is(s->site->role, "primary")
                         : cli_role_is(s->site->role, "standby") && !s->site->has_yielded;
}

/* ---- The request ---- */

static int begin_change(struct role_change *s)
{
    s->timeout_ms = SWITCH_TIMEOUT_MS;
    int rc = cli_link_timeout(s->c, &s->timeout_ms);
    if (rc == 0)
        rc = cli_link_get(s->c, s->c->argument[0], "/status", &s->first);
    s->before = ANSWER_READ(&s->first, link_status);
    s->site = &s->before->site;
    if (rc == 0 && !s->site->is_present)
        rc = cli_fail(CLI_REFUSED, "the source of Link %s is not a site: see writ link promote",
                      s->c->argument[0]);
    return rc;
}

static void end_change(struct role_change *s)
{
    answer_free(&s->first);
    answer_free(&s->last);
    bytes_free(&s->waited);
}

static int request_change(const struct role_change *s)
{
    struct body_site_command body = {.accept = cli_link_guards(s->is_failover),
                                     .dry_run = cli_flag(s->c, "dry-run")};
    struct answer plan;
    char timeout[32];
    (void)snprintf(timeout, sizeof timeout, "%lldms", (long long)s->timeout_ms);
    if (!s->is_failover)
        body.timeout = slice_str(timeout);
    if (!s->is_failover && cli_value(s->c, "max-pause") != NULL)
        body.max_pause = slice_str(cli_value(s->c, "max-pause"));
    int rc = cli_link_post(s->c, s->is_failover ? "/failover" : "/switchover",
                           BODY_VALUE(site_command, &body), &plan);
    answer_free(&plan);
    return rc;
}

/* ---- Watching ---- */

static const char *step_of_change(const struct role_change *s)
{
    const char *primary = s->comes_here ? s->site->partner.role : s->site->role;
    if (s->is_failover)
        return "Taking over";
    if (cli_role_is(primary, "preparing"))
        return "Waiting for the standby to catch up";
    if (cli_role_is(primary, "draining"))
        return "Writes are paused; ending open transactions";
    if (cli_role_is(primary, "frozen"))
        return "Writes are paused; copying the last records";
    return cli_role_is(primary, "standby") ? "Waiting for the new primary to take over"
                                           : "Waiting for the primary to begin";
}

static void tell_step(struct role_change *s)
{
    const char *step = step_of_change(s);
    const char *why = s->site->waiting.detail;
    why = *why ? why : s->latest->problem.detail;
    bool is_news = *why && strcmp(why, bytes_cstr(&s->waited)) != 0 &&
                   (s->waited.n == 0 || clock_monotonic_ms() - s->told_ms >= SWITCH_TELL_MS);
    if (step == s->told_step && !is_news)
        return;
    (void)fprintf(stderr, "%s%s%s\n", step, *why ? ": " : "", why);
    s->told_step = step;
    s->told_ms = clock_monotonic_ms();
    if (*why)
        bytes_clear(&s->waited);
    bytes_add_str(&s->waited, why);
}

/* The node that responds may not have seen the request yet. */
static bool was_given_up(const struct role_change *s, int64_t overdue_ms)
{
    if (s->comes_here)
        return !s->is_failover && overdue_ms > SWITCH_NOTICE_MS && s->site->partner.responds &&
               cli_role_is(s->site->partner.role, "primary");
    return cli_role_is(s->site->role, "primary") && s->site->version > s->before->site.version;
}

static const char *cause_of_delay(struct role_change *s)
{
    if (s->waited.n > 0)
        return bytes_cstr(&s->waited);
    if (!s->is_failover && !s->site->partner.responds)
        return "the other site does not respond";
    if (!s->is_failover && s->comes_here)
        return "the primary did not begin, for example because a restore is open there; see writ "
               "status at that site";
    return "the timeout has passed";
}

static int judge_progress(struct role_change *s)
{
    int64_t overdue_ms = clock_monotonic_ms() - s->began_ms - s->timeout_ms;
    const char *why = cause_of_delay(s);
    if (!s->is_failover && cli_role_is(s->site->role, "deposed"))
        return cli_fail(CLI_REFUSED, "the other site has made a failover: run writ link resync");
    if (was_given_up(s, overdue_ms))
        return cli_fail(CLI_REFUSED,
                        "the switchover was given up, and the roles are unchanged: %s%s", why,
                        s->waited.n > 0 && !phrase_in(PHRASE_MAX_PAUSE, why)
                            ? ". If the standby is only slow or distant, raise --max-pause"
                            : "");
    if (overdue_ms > (s->is_failover ? 0 : SWITCH_GRACE_MS))
        return cli_fail(CLI_REFUSED,
                        "the change has not finished, and this site's role is %s: %s. See writ "
                        "link status at both sites",
                        s->site->role, why);
    tell_step(s);
    return 0;
}

static int watch_change(struct role_change *s)
{
    int64_t heard_ms = s->began_ms = clock_monotonic_ms();
    int rc = 0;
    while (rc == 0 && !has_arrived(s)) {
        struct answer a;
        clock_pause_ms(SWITCH_POLL_MS);
        rc = cli_link_poll(s->c, &heard_ms, &a);
        if (rc != 0 || a.status != 200) {
            answer_free(&a);
            continue;
        }
        answer_free(&s->last);
        s->last = a;
        s->latest = ANSWER_READ(&s->last, link_status);
        s->site = &s->latest->site;
        rc = has_arrived(s) ? 0 : judge_progress(s);
    }
    return rc;
}

static void print_primary(const struct role_change *s)
{
    table_note("%s site is %sthe primary, in term %lld. Point the clients at it.",
               s->comes_here ? "This" : "The other", s->latest != NULL ? "now " : "already ",
               (long long)s->site->term);
}

/* ---- switchover ---- */

static int check_partner(const struct role_change *s)
{
    const struct body_site_partner *partner = &s->site->partner;
    const char *problem = s->before->problem.detail;
    if (cli_role_is(s->site->role, "deposed"))
        return cli_fail(CLI_REFUSED, "this site is deposed: run writ link resync first");
    if (!s->site->partner.responds && *problem)
        return cli_fail(CLI_REFUSED,
                        "a switchover needs both sites: %s. If the primary is lost, see writ link "
                        "failover --help",
                        problem);
    if (cli_role_is(partner->role, "deposed"))
        return cli_fail(CLI_REFUSED, "the other site is deposed: run writ link resync there first");
    if (cli_site_lacks_link_back(s->site))
        return cli_fail(CLI_REFUSED, "the other site has no working Link to this one: apply one "
                                     "there, and set its secret");
    return 0;
}

/* The previous switchover ends at the new primary. This site learns of that some round trips later,
 * and can ask for the next one only then. */
static int await_new_term(struct role_change *s)
{
    int64_t heard_ms = clock_monotonic_ms(), until_ms = heard_ms + SWITCH_GRACE_MS;
    int rc = 0;
    while (rc == 0 && s->site->has_yielded && s->site->partner.responds &&
           clock_monotonic_ms() < until_ms) {
        struct answer a;
        clock_pause_ms(SWITCH_POLL_MS);
        rc = cli_link_poll(s->c, &heard_ms, &a);
        if (rc != 0 || a.status != 200) {
            answer_free(&a);
            continue;
        }
        answer_free(&s->first);
        s->first = a;
        s->before = ANSWER_READ(&s->first, link_status);
        s->site = &s->before->site;
    }
    return rc;
}

static int switch_over(struct role_change *s, const char *to)
{
    bool has_yielded = s->site->has_yielded;
    bool is_leaving = has_yielded || is_handing_over(s->site->role);
    s->comes_here =
        to ? strcmp(to, "here") == 0 : !is_leaving && !cli_role_is(s->site->role, "primary");
    if (s->comes_here ? is_leaving : has_arrived(s) && is_handing_over(s->site->partner.role))
        return cli_fail(CLI_REFUSED, "a switchover in the other direction is under way");
    if (has_arrived(s))
        return 0;
    int rc = is_leaving ? 0 : check_partner(s);
    if (rc == 0 && !is_leaving)
        rc = request_change(s);
    return rc != 0 || cli_flag(s->c, "dry-run") ? rc : watch_change(s);
}

int cli_link_switchover(struct cli *c)
{
    struct role_change s = {.c = c};
    const char *to = cli_value(c, "to"), *pause = cli_value(c, "max-pause");
    int64_t pause_ms = 0;
    if (pause != NULL && (!duration_parse(slice_str(pause), &pause_ms) || pause_ms <= 0))
        return cli_usage(c, "--max-pause must be a duration such as 5s or 1m, not %s", pause);
    if (to != NULL && strcmp(to, "here") != 0 && strcmp(to, "other") != 0)
        return cli_usage(c, "--to takes here or other, not %s", to);
    int rc = begin_change(&s);
    if (rc == 0 && to != NULL && strcmp(to, "here") == 0)
        rc = await_new_term(&s);
    if (rc == 0)
        rc = switch_over(&s, to);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_body(c, BODY_VALUE(site, s.site));
    } else if (rc == 0 && has_arrived(&s)) {
        print_primary(&s);
        cli_site_tell_shared(s.site);
    } else if (rc == 0) {
        table_note("%s site would become the primary. Nothing was changed.",
                   s.comes_here ? "This" : "The other");
        cli_site_print_pair(s.before);
        cli_site_tell_shared(s.site);
        if (s.comes_here)
            status_tell_node_alarms(c);
        else
            table_note("Repeat this at the other site to see its alarms.");
    }
    end_change(&s);
    return rc;
}

/* ---- failover ---- */

static void warn_of_hold(const struct cli *c)
{
    struct answer a = {0};
    const char *scope = answer_any(c, "GET", "/v1/restore/hold", NULL, &a) == 0
                            ? answer_text(a.json, "cluster")
                            : "";
    if (strcmp(scope, "all") == 0)
        (void)fprintf(
            stderr,
            "warning: the site is held, and keeps clients out. With its admin token, or "
            "with --data on one of its nodes, repeat the revocations, the erasures (with "
            "--no-wait) and the changes of masks and permissions that it may lack. Then run "
            "writ restore --open.\n");
    answer_free(&a);
}

static int tell_failover(struct role_change *s, cli_cut_lister *list_cut)
{
    const struct body_site *before = &s->before->site;
    bool is_table = s->c->format == CLI_TABLE, is_done = has_arrived(s);
    if (is_table && is_done)
        print_primary(s);
    if (is_table && !cli_role_is(before->role, "primary")) {
        table_note("%s", is_done ? "It lacks:" : "Nothing was changed. A failover would lose:");
        cli_site_print_loss(s->before);
    }
    (void)fflush(stdout);
    if (is_done)
        warn_of_hold(s->c);
    struct body_failover_cuts result = {.uncopied = before->uncopied};
    struct body_unknown_cuts unknown = {.uncopied = before->uncopied};
    int listed = list_cut(s->c, &result, &s->first.arena);
    bool is_known = result.is_present;
    if (is_known && is_table)
        cli_site_print_cuts(&result, is_done);
    if (is_table && !is_done)
        status_tell_node_alarms(s->c);
    struct slice merged = output_merged(s->site->parsed.json,
                                        is_known ? BODY_VALUE(failover_cuts, &result)
                                                 : BODY_VALUE(unknown_cuts, &unknown),
                                        &s->first.arena);
    /* A script must go on to move the clients, so an unknown list is no failure. */
    if (!is_known)
        (void)fprintf(stderr, "warning: the cut transactions are unknown; repeat the command\n");
    int rc = is_table ? 0 : output_value(s->c, merged);
    if (listed != 0 && cli_value(s->c, "save") != NULL)
        rc = cli_fail((enum cli_exit)listed,
                      "%snot all records are saved; repeat the command with a new directory",
                      is_done ? "this site is the primary, but " : "");
    return rc;
}

static int fail_over(struct role_change *s)
{
    bool is_dry_run = cli_flag(s->c, "dry-run");
    if (has_arrived(s))
        return 0;
    if (cli_role_is(s->site->role, "deposed"))
        (void)fprintf(stderr, "warning: this site has copied nothing since it was the primary. To "
                              "lose nothing, run writ link resync and then a switchover.\n");
    else if (cli_site_has_diverged(s->before))
        (void)fprintf(stderr, "warning: the sites have diverged. What the primary has accepted "
                              "since then stays there as its surplus.\n");
    else if (s->site->partner.responds && s->site->partner.accepts_writes)
        (void)fprintf(stderr,
                      "warning: the primary responded %.1f s ago. If it is still running, writ "
                      "link switchover loses nothing.\n",
                      s->site->partner.age_seconds);
    cli_site_tell_incomplete(s->site);
    if (!is_dry_run && cli_value(s->c, "accept") == NULL)
        return cli_fail(CLI_REFUSED, "a failover loses what has not been copied: see --dry-run, "
                                     "and then add --accept loses-records");
    int rc = request_change(s);
    return rc != 0 || is_dry_run ? rc : watch_change(s);
}

int cli_link_failover(struct cli *c, cli_cut_lister *list_cut)
{
    struct role_change s = {.c = c, .is_failover = true, .comes_here = true};
    const char *accept = cli_value(c, "accept");
    if (accept != NULL && strcmp(accept, "loses-records") != 0)
        return cli_usage(c, "--accept takes loses-records, not %s", accept);
    int rc = begin_change(&s);
    if (rc == 0)
        rc = fail_over(&s);
    if (rc == 0)
        rc = tell_failover(&s, list_cut);
    end_change(&s);
    return rc;
}
