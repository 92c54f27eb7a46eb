/* The commands `writ link`. Those that need more than the admin API are in node/commands/backup. */
#ifndef CLI_LINK_H
#define CLI_LINK_H

#include "cli/bodies.h"

/* link.c. An int is an exit code. */
int cli_describe_link(struct cli *c, const char *name);

/* answer_get and answer_send for /v1/links/NAME followed by `below`. The latter takes the name from
 * the command's argument. */
int cli_link_get(const struct cli *c, const char *name, const char *below, struct answer *out);
int cli_link_send(const struct cli *c, const char *method, const char *below,
                  struct body_value body, struct answer *out);
bool cli_link_selects_group(const struct body_link_document *link, struct slice group);
bool cli_link_topic_is(const struct body_linked_topic *topic, const char *state);
/* What stops the topic, what it waits for, or what is unknown about it; or "". */
const char *cli_link_topic_note(const struct body_linked_topic *topic);
void cli_link_print_topics(const struct body_linked_topic_array *topics);

/* link_applications.c. Names the groups that still read one of the topics at the source. The keys
 * of the map are the topics' names. */
struct map;
void cli_link_warn_of_readers(const struct cli *c, const struct map *topics);

/* link_move.c. The link is the command's argument. */
typedef int cli_schema_import(struct cli *c, const char *registry_url);
int cli_link_promote(struct cli *c, cli_schema_import *import);
int cli_link_timeout(const struct cli *c, int64_t *ms);    /* keeps *ms without --timeout */
struct body_text_array cli_link_guards(bool accepts_loss); /* the member "accept" */
/* Requests an action, such as "/resync", for the patterns of --topic or else for all topics.  */
int cli_link_request(const struct cli *c, const char *action, struct body_link_command body,
                     struct answer *plan);
/* Likewise, without topics. */
int cli_link_post(const struct cli *c, const char *action, struct body_value body,
                  struct answer *plan);
/* Reads the link's status, unless status->status is not 200 afterwards. Silence is an error only
 * if *heard_ms, which a response updates, is long ago. */
int cli_link_poll(const struct cli *c, int64_t *heard_ms, struct answer *status);

#endif
