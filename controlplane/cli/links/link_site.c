#include "cli/links/link_site.h"

#include "cli/table.h"

static void print_and_clear(const char *label, struct bytes *text)
{
    table_fact(label, bytes_cstr(text));
    bytes_clear(text);
}

bool cli_role_is(const char *role, const char *name)
{
    return strcmp(role, name) == 0;
}

bool cli_site_lacks_link_back(const struct body_site *site)
{
    return BODY_HAS(&site->partner, links_back) && !site->partner.links_back;
}

/* Writes a sentence that ends in the items of the list, unless the list is empty. */
static void tell_site_list(const char *sentence, struct body_slice_array list)
{
    if (list.n == 0)
        return;
    (void)fflush(stdout);
    (void)fputs(sentence, stderr);
    for (size_t i = 0; i < list.n; i++)
        (void)fprintf(stderr, "%.*s%s", SLICE_FMT(list.item[i]), i + 1 < list.n ? ", " : "\n");
}

void cli_site_tell_shared(const struct body_site *site)
{
    tell_site_list("Note: both sites advertise these addresses, which must lead to the primary: ",
                   site->shared_addresses);
}

void cli_site_tell_incomplete(const struct body_site *site)
{
    tell_site_list("warning: this site has not caught up with the primary. After a failover, old "
                   "records can be missing too, and not only the newest. Keep any backup that a "
                   "resync has saved. These topics are incomplete: ",
                   site->uncopied.incomplete_topics);
    if (site->is_resyncing)
        (void)fprintf(stderr, "warning: after a failover before the resync has caught up, "
                              "transactional groups read all their input again.\n");
}

void cli_site_print_role(const struct body_site *site)
{
    struct bytes text = {0};
    if (!site->is_present)
        return;
    bytes_printf(&text, "%s in term %lld", site->role, (long long)site->term);
    if (BODY_HAS(site, accepts_writes) && !site->accepts_writes)
        bytes_add_str(&text, "; it accepts no writes");
    print_and_clear("This site", &text);
    tell_site_list(
        "Note: this site has handed over the primary's role, so this node refuses clients on "
        "these listeners (see their option after-handover): ",
        site->closed_listeners);
    bytes_free(&text);
}

void cli_site_print_pair(const struct body_link_status *link_status)
{
    const struct body_site *site = &link_status->site;
    const struct body_site_partner *partner = &site->partner;
    struct bytes text = {0};
    cli_site_print_role(site);
    if (partner->is_present) {
        bytes_printf(&text, "%s in term %lld", partner->role, (long long)partner->term);
        bytes_printf(&text, ", %.1f s ago (cluster %.*s)", partner->age_seconds,
                     SLICE_FMT(link_status->source_cluster_id));
    } else {
        bytes_add_str(&text, "unknown; it has not responded");
    }
    if (cli_site_lacks_link_back(site))
        bytes_add_str(&text, "; it has no Link to this site, which a switchover needs");
    print_and_clear("Other site", &text);
    if (cli_role_is(site->role, "primary"))
        bytes_add_str(&text, "see writ link status at the standby");
    else if (link_status->lag_seconds >= 0)
        bytes_printf(&text, "%.1f s", link_status->lag_seconds);
    else if (cli_role_is(site->role, "standby"))
        bytes_add_str(&text, "unknown");
    if (link_status->lag_records >= 0)
        bytes_printf(&text, ", %lld offsets", (long long)link_status->lag_records);
    print_and_clear("Lag", &text);
    table_fact("Waiting", site->waiting.detail);
    bytes_free(&text);
}

bool cli_site_has_diverged(const struct body_link_status *link_status)
{
    bool has_diverged = strcmp(link_status->problem.code, "link.went-back") == 0;
    BODY_EACH (topic, link_status->topics)
        has_diverged |= strcmp(topic->problem.code, "link.diverged") == 0;
    return has_diverged;
}

/* A primary that responds can go on accepting records that it never reports for these topics. */
static void print_uncopied_topics(const struct body_link_status *link_status)
{
    const struct body_site *site = &link_status->site;
    bool responds = site->partner.responds;
    struct bytes text = {0};
    int stalled = 0;
    BODY_EACH (topic, link_status->topics)
        stalled += *topic->problem.code &&
                   (responds || strcmp(topic->problem.code, "link.unreachable") != 0);
    if (cli_role_is(site->role, "standby") && link_status->topics.n == 0)
        bytes_add_str(&text, "all that the primary has, because this site has copied none");
    else if (stalled > 0)
        bytes_printf(&text,
                     "the newest records of %d that %s not being copied, in addition to the "
                     "reported ones; see writ link status",
                     stalled, stalled == 1 ? "is" : "are");
    print_and_clear("Topics", &text);
    bytes_free(&text);
}

void cli_site_print_loss(const struct body_link_status *link_status)
{
    const struct body_site *site = &link_status->site;
    const struct body_site_uncopied *loss = &site->uncopied;
    double seconds = loss->seconds, age = site->partner.is_present ? site->partner.age_seconds : -1;
    struct bytes text = {0};
    if (seconds < 0)
        bytes_add_str(&text, "unknown");
    else
        bytes_printf(&text, "what the primary acknowledged in the last %.1f s", seconds);
    if (seconds >= 0 && site->partner.is_present && !site->partner.responds)
        bytes_printf(&text, "; about %.1f s of writes if it stopped when it last responded",
                     seconds > age ? seconds - age : 0);
    print_and_clear("Time", &text);
    if (loss->is_present)
        bytes_printf(&text, "%lld that the primary has reported", (long long)loss->records);
    print_and_clear("Records", &text);
    print_uncopied_topics(link_status);
    if (loss->catalogue_versions >= 0)
        bytes_printf(&text, "%lld changes that the primary has reported",
                     (long long)loss->catalogue_versions);
    print_and_clear("Catalogue", &text);
    if (age >= 0)
        bytes_printf(&text, "what it has accepted since its last response, %.1f s ago", age);
    else
        bytes_add_str(&text, "what the primary has; it has not responded to the running nodes");
    if (loss->unknown_partitions > 0)
        bytes_printf(&text, "; how far %lld partitions are behind, whose copy may be incomplete",
                     (long long)loss->unknown_partitions);
    print_and_clear("Unknown", &text);
    bytes_free(&text);
}
