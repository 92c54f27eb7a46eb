#include "cli/link_site.h"

#include "cli/table.h"

static double site_number(const cJSON *object, const char *path)
{
    const cJSON *value = output_member(object, path);
    return cJSON_IsNumber(value) ? value->valuedouble : -1;
}

static void print_and_clear(const char *label, struct bytes *text)
{
    table_fact(label, bytes_cstr(text));
    bytes_clear(text);
}

bool cli_site_is(const cJSON *site, const char *role)
{
    return strcmp(answer_text(site, "role"), role) == 0;
}

static void add_site_role(struct bytes *out, const cJSON *site)
{
    bytes_printf(out, "%s in term %.0f", answer_text(site, "role"), site_number(site, "term"));
}

/* Writes a sentence that ends in the items of the list, unless the list is empty. */
static void tell_site_list(const char *sentence, const cJSON *list)
{
    const cJSON *item;
    if (cJSON_GetArraySize(list) == 0)
        return;
    (void)fflush(stdout);
    (void)fputs(sentence, stderr);
    cJSON_ArrayForEach(item, list)
    {
        (void)fprintf(stderr, "%s%s", cJSON_IsString(item) ? item->valuestring : "?",
                      item->next ? ", " : "\n");
    }
}

void cli_site_tell_shared(const cJSON *site)
{
    tell_site_list("Note: both sites advertise these addresses, which must lead to the primary: ",
                   output_member(site, "shared_addresses"));
}

void cli_site_tell_incomplete(const cJSON *site)
{
    tell_site_list("warning: this site has not caught up with the primary. After a failover, old "
                   "records can be missing too, and not only the newest. Keep any backup that a "
                   "resync has saved. These topics are incomplete: ",
                   output_member(site, "uncopied.incomplete_topics"));
    if (cJSON_IsTrue(output_member(site, "is_resyncing")))
        (void)fprintf(stderr, "warning: after a failover before the resync has caught up, "
                              "transactional groups read all their input again.\n");
}

void cli_site_print_role(const cJSON *site)
{
    struct bytes text = {0};
    if (!cJSON_IsObject(site))
        return;
    add_site_role(&text, site);
    if (cJSON_IsFalse(output_member(site, "accepts_writes")))
        bytes_add_str(&text, "; it accepts no writes");
    print_and_clear("This site", &text);
    tell_site_list(
        "Note: this site has handed over the primary's role, so this node refuses clients on "
        "these listeners (see their option after-handover): ",
        output_member(site, "closed_listeners"));
    bytes_free(&text);
}

void cli_site_print_pair(const cJSON *link_status)
{
    const cJSON *site = output_member(link_status, "site");
    const cJSON *partner = output_member(site, "partner");
    struct bytes text = {0};
    cli_site_print_role(site);
    if (cJSON_IsObject(partner)) {
        add_site_role(&text, partner);
        bytes_printf(&text, ", %.1f s ago (cluster %s)", site_number(partner, "age_seconds"),
                     answer_text(link_status, "source_cluster_id"));
    } else {
        bytes_add_str(&text, "unknown; it has not responded");
    }
    if (cJSON_IsFalse(output_member(partner, "links_back")))
        bytes_add_str(&text, "; it has no Link to this site, which a switchover needs");
    print_and_clear("Other site", &text);
    if (cli_site_is(site, "primary"))
        bytes_add_str(&text, "see writ link status at the standby");
    else if (site_number(link_status, "lag_seconds") >= 0)
        bytes_printf(&text, "%.1f s", site_number(link_status, "lag_seconds"));
    else if (cli_site_is(site, "standby"))
        bytes_add_str(&text, "unknown");
    if (site_number(link_status, "lag_records") >= 0)
        bytes_printf(&text, ", %.0f records", site_number(link_status, "lag_records"));
    print_and_clear("Lag", &text);
    table_fact("Waiting", answer_text(output_member(site, "waiting"), "detail"));
    bytes_free(&text);
}

static const char *problem_code(const cJSON *object)
{
    return answer_text(output_member(object, "problem"), "code");
}

bool cli_site_has_diverged(const cJSON *link_status)
{
    const cJSON *topics = output_member(link_status, "topics"), *topic;
    bool has_diverged = strcmp(problem_code(link_status), "link.went-back") == 0;
    cJSON_ArrayForEach(topic, topics) has_diverged |=
        strcmp(problem_code(topic), "link.diverged") == 0;
    return has_diverged;
}

/* A primary that responds can go on accepting records that it never reports for these topics. */
static void print_uncopied_topics(const cJSON *link_status)
{
    const cJSON *site = output_member(link_status, "site");
    const cJSON *topics = output_member(link_status, "topics"), *topic;
    bool responds = cJSON_IsTrue(output_member(site, "partner.responds"));
    struct bytes text = {0};
    int stalled = 0;
    cJSON_ArrayForEach(topic, topics) stalled +=
        *problem_code(topic) && (responds || strcmp(problem_code(topic), "link.unreachable") != 0);
    if (cli_site_is(site, "standby") && cJSON_GetArraySize(topics) == 0)
        bytes_add_str(&text, "all that the primary has, because this site has copied none");
    else if (stalled > 0)
        bytes_printf(&text,
                     "the newest records of %d that %s not being copied, in addition to the "
                     "reported ones; see writ link status",
                     stalled, stalled == 1 ? "is" : "are");
    print_and_clear("Topics", &text);
    bytes_free(&text);
}

void cli_site_print_loss(const cJSON *link_status)
{
    const cJSON *site = output_member(link_status, "site");
    const cJSON *loss = output_member(site, "uncopied");
    double seconds = site_number(loss, "seconds"), age = site_number(site, "partner.age_seconds");
    struct bytes text = {0};
    if (seconds < 0)
        bytes_add_str(&text, "unknown");
    else
        bytes_printf(&text, "what the primary acknowledged in the last %.1f s", seconds);
    if (seconds >= 0 && cJSON_IsFalse(output_member(site, "partner.responds")))
        bytes_printf(&text, "; about %.1f s of writes if it stopped when it last responded",
                     seconds > age ? seconds - age : 0);
    print_and_clear("Time", &text);
    if (cJSON_IsObject(loss))
        bytes_printf(&text, "%.0f that the primary has reported", site_number(loss, "records"));
    print_and_clear("Records", &text);
    print_uncopied_topics(link_status);
    if (site_number(loss, "catalogue_versions") >= 0)
        bytes_printf(&text, "%.0f changes that the primary has reported",
                     site_number(loss, "catalogue_versions"));
    print_and_clear("Catalogue", &text);
    if (age >= 0)
        bytes_printf(&text, "what it has accepted since its last response, %.1f s ago", age);
    else
        bytes_add_str(&text, "what the primary has; it has not responded to the running nodes");
    if (site_number(loss, "unknown_partitions") > 0)
        bytes_printf(&text, "; how far %.0f partitions are behind, whose copy may be incomplete",
                     site_number(loss, "unknown_partitions"));
    print_and_clear("Unknown", &text);
    bytes_free(&text);
}
