/* The table as text: --help, docs/reference/configuration.md, deploy/writ.conf.sample. */
#include "main/conf_key.h"

enum { HELP_COLUMN = 30, HELP_WIDTH = 98, SAMPLE_WIDTH = 98 };

static const char *type_name(enum conf_type type)
{
    static const char *const name[] = {
        [CONFIG_TEXT] = "text",        [CONFIG_ADDRESS] = "host:port",
        [CONFIG_LIST] = "text",        [CONFIG_LISTEN] = "host:port|off",
        [CONFIG_BOOL] = "on|off",      [CONFIG_GOVERNANCE] = "on|optional|off",
        [CONFIG_NUMBER] = "number",    [CONFIG_SIZE] = "size",
        [CONFIG_DURATION] = "duration"};
    return name[type];
}

/* Words of text broken to width, each line but the first after prefix. */
static void wrap(struct bytes *out, const char *text, const char *prefix, size_t width, size_t used)
{
    while (*text) {
        size_t n = strcspn(text, " ");
        if (used && used + 1 + n > width) {
            bytes_printf(out, "\n%s", prefix);
            used = 0;
        } else if (used) {
            bytes_add_u8(out, ' ');
            used++;
        }
        bytes_add(out, text, n);
        used += n;
        text += n + strspn(text + n, " ");
    }
    bytes_add_u8(out, '\n');
}

void conf_help(struct bytes *out)
{
    char prefix[HELP_COLUMN + 1];
    memset(prefix, ' ', HELP_COLUMN);
    prefix[HELP_COLUMN] = 0;
    bytes_add_str(out, "usage: writ serve [--config FILE] [--key value]...\n\n"
                       "Runs a node. Keys are the same in the file (key: value) and as flags; "
                       "flags take precedence.\nA key that is in neither is read from the "
                       "environment: WRIT_LOG_LEVEL for log-level.\n");
    for (size_t i = 0; i < conf_keys_n; i++) {
        const struct conf_key *k = &conf_keys[i];
        if (k->section) {
            bytes_printf(out, "\n%s\n", k->section);
            continue;
        }
        size_t start = out->n;
        bytes_printf(out, "  --%s %s", k->key, type_name(k->type));
        size_t used = out->n - start;
        if (used + 1 > HELP_COLUMN)
            bytes_printf(out, "\n%s", prefix);
        else
            bytes_add(out, prefix, HELP_COLUMN - used);
        struct bytes text = {0};
        bytes_add_str(&text, k->help);
        if (*k->fallback)
            bytes_printf(&text, " [%s]", k->fallback);
        wrap(out, bytes_cstr(&text), prefix, HELP_WIDTH - HELP_COLUMN, 0);
        bytes_free(&text);
    }
}

/* The first section of the second page. */
#define TUNING_SECTION "Topics"

static void markdown_introduction(enum conf_page page, struct bytes *out)
{
    static const char *const word[] = {"markdown", "markdown-node", "markdown-tuning"};
    bytes_printf(out,
                 "<!-- Generated from node/main/conf_table.h by `writ check-config --print %s`. "
                 "Do not edit. -->\n",
                 word[page]);
    if (page == CONF_PAGE_TUNING) {
        bytes_add_str(out, "# Configuration: defaults, limits and disk\n"
                           "[Configuration](configuration.md) describes the file and its syntax, "
                           "and the settings for the node, its listeners and the cluster.\n");
        return;
    }
    bytes_add_str(
        out,
        "# Configuration\n"
        "`writ serve --config FILE` reads a file of `key: value` lines (YAML); each key is "
        "also a flag (`--key value`), and flags take precedence. Unknown keys are rejected. "
        "`writ check-config FILE` validates a file. "
        "[deploy/writ.conf.sample](../../deploy/writ.conf.sample) is a commented file with "
        "all defaults.\n\n"
        "A key that neither a flag nor the file sets is read from the environment. The "
        "variable is `WRIT_` and the key in upper case with underscores, such as "
        "`WRIT_LOG_LEVEL`. The items of a list are separated by semicolons or newlines. Empty "
        "variables are ignored, and so are names that are not keys. An invalid value stops the "
        "node, as it does in the file. Only `writ serve` and `writ check-config` read "
        "these variables; `writ check-config /dev/null` validates them alone.\n\n"
        "Sizes are in bytes or have a unit (`64KiB`, `1GiB`). Durations always have a unit "
        "(`500ms`, `30s`, `5m`, `7d`).\n");
    if (page == CONF_PAGE_NODE)
        bytes_add_str(out, "\nThe settings for topics, consumer groups, limits, the disk, the "
                           "rejection ledger and stopping are printed by `--print "
                           "markdown-tuning`.\n");
}

void conf_markdown(enum conf_page page, struct bytes *out)
{
    enum conf_page current = CONF_PAGE_NODE;
    markdown_introduction(page, out);
    for (size_t i = 0; i < conf_keys_n; i++) {
        const struct conf_key *k = &conf_keys[i];
        if (k->section && strcmp(k->section, TUNING_SECTION) == 0)
            current = CONF_PAGE_TUNING;
        if (page != CONF_PAGE_ALL && page != current)
            continue;
        if (k->section) {
            bytes_printf(out,
                         "\n"
                         "## %s\n"
                         "| key | type | default | description |\n"
                         "|---|---|---|---|\n",
                         k->section);
            continue;
        }
        bytes_printf(out, "| `%s` | %s | %s%s%s | %s |\n", k->key,
                     k->type == CONFIG_BOOL         ? "on, off"
                     : k->type == CONFIG_GOVERNANCE ? "on, optional, off"
                     : k->type == CONFIG_LISTEN     ? "host:port, off"
                     : k->type == CONFIG_LIST       ? "list of texts"
                                                    : type_name(k->type),
                     *k->fallback ? "`" : "", k->fallback, *k->fallback ? "`" : "", k->help);
    }
}

void conf_line(struct bytes *out, const char *key, const char *value)
{
    for (size_t i = 0; i < conf_keys_n; i++) {
        if (!conf_keys[i].key || strcmp(conf_keys[i].key, key))
            continue;
        bytes_add_str(out, "\n# ");
        wrap(out, conf_keys[i].help, "# ", SAMPLE_WIDTH - 2, 0);
        bytes_printf(out, "%s: %s\n", key, value);
    }
}

void conf_sample(struct bytes *out)
{
    bytes_add_str(out, "# Configuration of a Writ node: key: value, all keys with their "
                       "defaults.\n"
                       "# Generated from node/main/conf_table.h by `writ check-config --print "
                       "sample`.\n"
                       "# Reference: docs/reference/configuration.md\n");
    for (size_t i = 0; i < conf_keys_n; i++) {
        const struct conf_key *k = &conf_keys[i];
        if (k->section) {
            bytes_printf(out, "\n# ---- %s ----\n", k->section);
            continue;
        }
        bytes_add_str(out, "\n# ");
        wrap(out, k->help, "# ", SAMPLE_WIDTH - 2, 0);
        /* What has no useful default is shown with an example. */
        bytes_printf(out, "%s%s: %s\n", k->sample && strcmp(k->key, "data") ? "#" : "", k->key,
                     k->sample      ? k->sample
                     : *k->fallback ? k->fallback
                                    : "\"\"");
    }
}
