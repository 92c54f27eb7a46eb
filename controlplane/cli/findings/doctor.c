#include "cli/findings/doctor.h"

#include "cli/table.h"

enum { DOCTOR_OBJECTS_SHOWN = 10, DOCTOR_OBJECTS_MAX = 100000 };

/* Clients choose the names of groups, so control characters must not reach the terminal. */
__attribute__((format(printf, 1, 2))) static void print_doctor_line(const char *fmt, ...)
{
    struct bytes text = {0};
    va_list ap;
    va_start(ap, fmt);
    bytes_vprintf(&text, fmt, ap);
    va_end(ap);
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == 0xc2 && i + 1 < text.n && text.p[i + 1] < 0xa0)
            text.p[i] = text.p[i + 1] = '?';
        if (text.p[i] < ' ' || text.p[i] == 0x7f)
            text.p[i] = '?';
    }
    (void)puts(bytes_cstr(&text));
    bytes_free(&text);
}

static int get_findings(const struct cli *c, const char *code, int objects, struct answer *a)
{
    struct bytes path = {0};
    bytes_printf(&path, "/v1/findings?objects=%d", objects);
    query_add(&path, "finding", code);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, a);
    bytes_free(&path);
    return rc;
}

/* ---- The list ---- */

/* Objects that have the same command are printed together, followed by it. */
static void print_doctor_finding(const struct body_finding *f)
{
    long long more = f->total - (int64_t)f->objects.n;
    print_doctor_line("%s: %s", f->severity, f->code);
    table_note("%s %s", f->meaning, f->advice);
    BODY_EACH (o, f->objects) {
        if (strcmp(f->kind, "Cluster") == 0)
            print_doctor_line("  Cluster: %s", o->detail);
        else
            print_doctor_line("  %s %.*s: %s", f->kind, SLICE_FMT(o->name), o->detail);
        if (o + 1 == f->objects.item + f->objects.n || strcmp(o[1].command, o->command) != 0)
            print_doctor_line("    Fix: %s", o->command);
    }
    if (more > 0)
        print_doctor_line("  And %lld more, which writ doctor --finding %s lists.", more, f->code);
    (void)printf("\n");
}

static void print_acceptances(const struct body_finding_list *list)
{
    BODY_EACH (a, list->accepted) {
        print_doctor_line("accepted: %.*s of %.*s %.*s%s", SLICE_FMT(a->code), SLICE_FMT(a->kind),
                          SLICE_FMT(a->name),
                          strcmp(a->state, "unused") == 0    ? " (no longer present)"
                          : strcmp(a->state, "unknown") == 0 ? " (not known to be present)"
                                                             : "");
        print_doctor_line("  %.*s, by %.*s at %s", SLICE_FMT(a->reason), SLICE_FMT(a->by), a->at);
    }
}

static void print_doctor_list(const struct cli *c, const struct body_finding_list *list)
{
    size_t findings = list->items.n, accepted = list->accepted.n;
    long long hidden = list->hidden;
    bool is_partial = hidden > 0 || list->unknown.n > 0;
    BODY_EACH (item, list->items)
        print_doctor_finding(item);
    if (cli_flag(c, "accepted"))
        print_acceptances(list);
    BODY_EACH (item, list->unknown)
        print_doctor_line("unknown: node %d %s.", (int)item->node, item->reason);
    if (hidden > 0)
        print_doctor_line("unknown: you may not see %lld further %s.", hidden,
                          hidden == 1 ? "entry" : "entries");
    if (findings > 0)
        (void)printf("%zu finding%s.", findings, findings == 1 ? "" : "s");
    else
        (void)printf(is_partial ? "No findings in what could be examined." : "No findings.");
    if (accepted > 0)
        (void)printf(" %zu accepted%s.", accepted,
                     cli_flag(c, "accepted") ? "" : ", which writ doctor --accepted lists");
    (void)printf("\n");
}

/* Notes are no findings, so they change neither the standard output nor the exit code. */
static void print_doctor_notes(const struct body_finding_list *list)
{
    (void)fflush(stdout);
    BODY_EACH (shared, list->shared_pseudonyms) {
        (void)fputs("writ: note: the teams ", stderr);
        for (size_t i = 0; i < shared->teams.n; i++)
            (void)fprintf(stderr, "%s%.*s",
                          i == 0                    ? ""
                          : i + 1 < shared->teams.n ? ", "
                                                    : " and ",
                          SLICE_FMT(shared->teams.item[i]));
        (void)fprintf(stderr,
                      " use pseudonyms of the kind \"%.*s\", so each can compute those of the "
                      "others; if that is not intended, rename the kind in one team's contracts\n",
                      SLICE_FMT(shared->kind));
    }
}

int cli_doctor(struct cli *c)
{
    const char *code = cli_value(c, "finding"), *bundle = cli_value(c, "bundle");
    bool lists_all = code || bundle || c->format != CLI_TABLE;
    struct answer a = {0};
    int rc = get_findings(c, code, lists_all ? DOCTOR_OBJECTS_MAX : DOCTOR_OBJECTS_SHOWN, &a);
    const struct body_finding_list *list = ANSWER_READ(&a, finding_list);
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0 && !bundle)
        print_doctor_list(c, list);
    if (rc == 0 && c->format == CLI_TABLE && !code)
        print_doctor_notes(list);
    /* A report is needed most when something fails, so it is also written without the findings. */
    if (bundle && rc != CLI_UNREACHABLE && !(code && a.status != 200) && a.status != 401 &&
        a.status != 403)
        rc = doctor_write_bundle(c, bundle, &a);
    if (rc == 0 && cli_flag(c, "check") &&
        (a.status != 200 || list->items.n > 0 || list->hidden > 0 || list->unknown.n > 0))
        rc = CLI_REFUSED;
    answer_free(&a);
    return rc;
}

/* ---- Acceptances ---- */

static int post_acceptance(const struct cli *c, const char *path, struct body_value body)
{
    struct answer a;
    int rc = answer_send(c, "POST", path, body, &a);
    answer_free(&a);
    return rc;
}

/* A request for each selected object, with the causes that it has now. Its entries are adjacent.
 * Texts end before any NUL, which an acceptance cannot have. */
static struct body_finding_accept_request_array
plan_acceptances(const struct cli *c, const struct body_finding *finding, struct arena *a)
{
    struct body_finding_accept_request_array all = {0};
    struct body_finding_accept_request *last = NULL;
    BODY_EACH (entry, finding->objects) {
        struct slice name = slice_str(arena_strdup(a, entry->name));
        struct slice cause = slice_str(arena_strdup(a, entry->cause));
        if (c->arguments_n > 1 && !slice_eq_str(name, c->argument[1]))
            continue;
        if (!last || !slice_eq(last->name, name))
            last = BODY_ADD(&all, a);
        last->code = slice_str(c->argument[0]);
        last->name = name;
        last->reason = slice_str(cli_value(c, "reason"));
        if (cause.n > 0 && !cli_flag(c, "any-cause"))
            *BODY_ADD(&last->causes, a) = cause;
    }
    return all;
}

static int accept_listed(const struct cli *c, const struct body_finding *finding, struct arena *a)
{
    const char *code = c->argument[0], *name = c->arguments_n > 1 ? c->argument[1] : NULL;
    int rc = 0;
    struct body_finding_accept_request_array all = plan_acceptances(c, finding, a);
    if (all.n == 0)
        return cli_fail(CLI_REFUSED,
                        "%s is not listed%s%s: it does not apply, or is already accepted", code,
                        name ? " for " : "", name ? name : "");
    if (all.n > 1 && !cli_flag(c, "all"))
        return cli_usage(c, "%s has several objects: name one, or pass --all", code);
    for (size_t i = 0; i < all.n && rc == 0; i++) {
        rc = post_acceptance(c, "/v1/findings/accept",
                             BODY_VALUE(finding_accept_request, &all.item[i]));
        if (rc == 0)
            print_doctor_line("Accepted %s for %.*s.", code, SLICE_FMT(all.item[i].name));
    }
    return rc;
}

int cli_doctor_accept(struct cli *c)
{
    struct answer a = {0};
    if (!cli_value(c, "reason"))
        return cli_usage(c, "--reason is required: say why the risk is acceptable");
    if (cli_flag(c, "all") && c->arguments_n > 1)
        return cli_usage(c, "specify either one object or --all");
    int rc = get_findings(c, c->argument[0], DOCTOR_OBJECTS_MAX, &a);
    const struct body_finding_array *listed = &ANSWER_READ(&a, finding_list)->items;
    if (rc == 0)
        rc = accept_listed(c, listed->n > 0 ? listed->item : &(struct body_finding){0}, &a.arena);
    answer_free(&a);
    return rc;
}

int cli_doctor_revoke(struct cli *c)
{
    const char *name = c->arguments_n > 1 ? c->argument[1] : "cluster";
    struct body_finding_revoke_request body = {.code = slice_str(c->argument[0]),
                                               .name = slice_str(name)};
    int rc = post_acceptance(c, "/v1/findings/revoke", BODY_VALUE(finding_revoke_request, &body));
    if (rc == 0)
        print_doctor_line("%s is no longer accepted for %s.", c->argument[0], name);
    return rc;
}
